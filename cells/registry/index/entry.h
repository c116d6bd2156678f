/*
 * An entry of an index's log: one signed change to one package. Pure.
 *
 * The signature covers the hash of the package's previous entry, so nobody can replay an
 * entry. It does not cover the place in the log, so a lost push needs no new signature.
 */
#pragma once

#include "listing.h"

#define ENTRY_NAMESPACE "cell-index"

enum entry_action {
	ENTRY_RELEASE,
	ENTRY_YANK,
	ENTRY_UNYANK,
	ENTRY_MOVE,
	ENTRY_KEY,
	ENTRY_RETIRE
};

struct entry {
	enum entry_action action;
	const char *after; /* NULL in a package's first entry */
	int64_t time_s;    /* by the signer's clock */
	struct listing
		package; /* the name; to release or move, the address; the description */
	struct release release; /* to yank or unyank, only the version and the reason */
	struct listing_key key; /* for ENTRY_KEY and ENTRY_RETIRE */

	const char *signature;
	const char *signer;
};

/* The text to sign. */
const char *entry_statement(const struct entry *entry);

/* The statement, the signature and the signer. */
const char *entry_format(const struct entry *entry);

/* "release json 1.2.0", for messages. */
const char *entry_title(const struct entry *entry);

/* Take an entry from FIELDS. Returns 0 or CELL_DATA_LOSS. */
int entry_parse(struct fields *fields, struct entry *ret_entry, struct cell_error *err);

/* Verify the signature. Returns 0 or CELL_UNAUTHENTICATED. */
int entry_verify(const struct entry *entry, struct cell_error *err);
