/*
 * A listing: all that an index knows about one package. Its text is the package's file. Pure.
 */
#pragma once

#include "../release/release.h"
#include "../base/text.h"

struct listing_key {
	const char *key;
	int64_t expires_at_s; /* 0: never */
	bool is_retired;      /* it signs nothing new; its releases stay good */
};

struct listing {
	const char *name;
	const char *address;
	const char *summary; /* these three may be "" */
	const char *license;
	const char *keywords; /* with spaces between them */
	const char *head;     /* the hash of the package's last entry in the log */
	struct listing_key *keys;
	size_t n_keys;
	struct release *releases; /* the lowest version first */
	size_t n_releases;
};

/* These three return NULL if there is none. */
struct listing_key *listing_key(const struct listing *listing, const char *key);
struct release *listing_release(const struct listing *listing, const char *version);
/* The highest release that is offered. A pre-release counts only if there is no other. */
const struct release *listing_latest(const struct listing *listing);

/*
 * The release VERSION, or for NULL the latest, if it is offered.
 * Returns 0, CELL_NOT_FOUND, or CELL_PERMISSION_DENIED if it is revoked.
 */
int listing_choose(const struct listing *listing, const char *version,
		   const struct release **ret_release, struct cell_error *err);

const char *listing_format(const struct listing *listing);

/* Returns 0 or CELL_DATA_LOSS. */
int listing_parse(const char *text, size_t len, struct listing *ret_listing,
		  struct cell_error *err);

/* Log entries have these two groups of fields, too: summary to keywords, version to needs. */
void listing_add_description(struct strings *parts, const struct listing *listing);
void listing_take_description(struct fields *fields, struct listing *listing);
void listing_add_release(struct strings *parts, const struct release *release);
void listing_take_release(struct fields *fields, struct release *release);
