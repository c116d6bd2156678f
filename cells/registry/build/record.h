/* The build record of a release: its products, and the tools that made them. Pure. */
#pragma once

#include "../base/memory.h"

#include <cell/error.h>

#define RECORD_ENTRIES_MAX 1024

/* The line "KEY: VALUE", such as "tool cc: cc (Debian 12.2.0-14) 12.2.0". */
struct record_entry {
	const char *key;
	const char *value;
};

/* A zeroed record is empty. */
struct record {
	struct record_entry *entries;
	size_t n;
};

enum verdict { VERDICT_EQUAL, VERDICT_DIFFERS, VERDICT_NOT_COMPARABLE };

struct difference {
	const char *key;
	const char *published; /* NULL: that record lacks the key */
	const char *local;
};

struct comparison {
	enum verdict verdict;
	struct difference *differences; /* of the tools if not comparable, else of products */
	size_t n_differences;
};

/* Add an entry, unless KEY has one. VALUE is cut, and reduced to printable ASCII. */
void record_add(struct record *record, const char *key, const char *value);

/* Add the hash of the product at PATH. */
void record_add_product(struct record *record, const char *path, const char *hash);

/* "" for an empty record. */
const char *record_format(const struct record *record);

/* Returns 0, CELL_INVALID_ARGUMENT, or CELL_FAILED_PRECONDITION for another version. */
int record_parse(const char *text, struct record *ret, struct cell_error *err);

/* Equal products are equal with any tools. Others differ only if the tools are the same. */
struct comparison record_compare(const struct record *published, const struct record *local);

/* "equal", "differs" or "not comparable". */
const char *verdict_name(enum verdict verdict);
