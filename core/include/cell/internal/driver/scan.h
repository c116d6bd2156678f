/* Scans as an engine gets them, and where it puts their rows. Pure. */
#pragma once

#include <cell/internal/driver/view.h>

/* A mark is a digest of the keys and versions that a scan gave, in order. */
#define DRIVER_MARK_SIZE 32
/* A scan with a limit up to this needs no cursor. It is also a good size for a batch. */
#define DRIVER_SCAN_SHORT 256

/* Rows of one moment, ordered by driver_order_column(). NULL comes first. */
struct driver_scan {
	const struct driver_view *view;
	/* Its columns count. The engine may have no such index, as for a reference. */
	const struct schema_key *key;
	const struct value *from, *to; /* rows; both ends are included */
	size_t n_from, n_to;           /* the leading columns of KEY that they give */
	size_t n_fixed;                /* the leading columns that are equal in both */
	const struct value *after;     /* only rows that come after this one; or NULL */
	bool is_prefix; /* the last column of FROM is a prefix; there is no TO */
	bool is_backwards;
	uint64_t limit; /* 0 = all, or until the sink has enough */

	/* Only an engine with has_filters gets these. */
	const struct expression *where;
	bool only_expired; /* else only rows that have not expired */
	bool only_keys;    /* columns outside the primary key may stay NULL */
};

/* The Ith column that orders KEY: its own, then the rest of the primary key; then -1. */
int driver_order_column(const struct schema *schema, const struct schema_key *key, size_t i);

/* Compare two rows in the columns of KEY, each ascending, as value_compare() does. */
int driver_key_compare(const struct schema_key *key, const struct value *a,
		       const struct value *b);

enum { DRIVER_ENOUGH = 1 };

struct driver_sink {
	/*
	 * Take the next N rows. It keeps nothing of them, and nothing in the arena, so the
	 * engine may rewind that. Returns 0, DRIVER_ENOUGH or an error. Unless it is 0, the
	 * engine ends the scan and returns the same.
	 */
	int (*take)(struct driver_sink *sink, const struct driver_row *rows, size_t n);
};
