/* Rows on their way into an index: cut into terms, and collected for one write. Pure. */
#pragma once

#include "layout.h"

#include <cell/internal/strbuf.h>
#include <cell/internal/table/reader.h>

#define BATCH_SEEN 32768
/* Among the words, "=habitacion=habit" gives a word's variant. */
#define VARIANT_MARK "="

struct document {
	const char *key; /* in hexadecimal; NULL: a later document has the same */
	bool is_gone;
	uint8_t length;                 /* in terms: see length_of() */
	const char *texts[CLASSES_MAX]; /* terms, each with a space behind it */
	const char **filters;           /* in their stored form, and then its expiry */
};

/* A zeroed one is empty. */
struct batch {
	struct cell_arena arena;
	struct document *documents;
	size_t n;
	struct strbuf words; /* for typos and prefixes, each with a space behind it */
	uint64_t *seen;      /* BATCH_SEEN hashes of words that were given before; or NULL */
	size_t n_cut;        /* rows that had too many terms */
};

/*
 * Add ROW, which is of SCHEMA, with at most MAX_TERMS terms. Returns 0, -ENOMEM, or
 * CELL_INVALID_ARGUMENT for a damaged row.
 */
int batch_add(struct batch *batch, const struct layout *layout, const struct schema *schema,
	      const struct table_reader_row *row, size_t max_terms, struct cell_error *err);

/* Before the write: keep only the last document of each key. Returns 0 or -ENOMEM. */
int batch_settle(struct batch *batch);

/* After the write. */
void batch_clear(struct batch *batch);
/* Also forgets which words were given. BATCH may be used again. */
void batch_deinit(struct batch *batch);

/* A length is kept in one byte: exactly up to 128, and then in steps of 4 %. */
unsigned length_of(uint8_t length);
