/*
 * Rows as documents, and scans as filters. Pure. The functions append to an open document.
 * They return 0, or an error of field.h.
 */
#pragma once

#include "field.h"
#include "path.h"

#include <cell/internal/driver/scan.h>

struct witnesses;

/* One version of a table, in its collection. */
struct layout {
	const struct schema *schema;
	struct field *fields; /* one for each column */
	const char *collection;
	const struct driver_view *view; /* that is bound to it; or NULL */
	struct witnesses *witnesses;    /* of an external view; or NULL */
	int64_t table;                  /* its number in the catalog */
};

/* *ret lives in ARENA, with a copy of COLLECTION. 0 or -ENOMEM. */
int layout_init(struct layout *ret, const struct schema *schema, const char *collection,
		struct cell_arena *arena, struct cell_error *err);
/* The column whose field is NAME, or -1. */
int layout_find(const struct layout *layout, const char *name);

/* An index would not find a document by a default that it lacks. */
static inline bool field_may_be_missing(const struct field *field)
{
	return !field->is_indexed && field->form != FORM_SEALED;
}

/* ---- document.c ---- */

/* The row of DOC. It points into DOC and ARENA. An error names the document and the field. */
int document_read(const struct layout *layout, const bson_t *doc, struct value **ret,
		  struct cell_arena *arena, struct cell_error *err);
/* The fields of ROW that are not NULL. */
int document_write(bson_t *doc, const struct layout *layout, const struct value *row,
		   struct cell_error *err);
/*
 * The $set and $unset that turn BEFORE, a row of FROM, into AFTER, one of TO. They touch no
 * other field, and are left out if nothing differs. STORED is the document of BEFORE; it may
 * be empty unless document_needs_stored().
 */
int document_update(bson_t *update, const bson_t *stored, const struct layout *from,
		    const struct value *before, const struct layout *to,
		    const struct value *after, struct cell_error *err);
bool document_needs_stored(const struct layout *layout, const struct value *before,
			   const struct value *after);

/* ---- filter.c ---- */

/* The filter for the documents that are equal to ROW in the columns of KEY. */
int filter_key(bson_t *filter, const struct layout *layout, const struct schema_key *key,
	       const struct value *row, struct cell_error *err);
int filter_scan(bson_t *filter, const struct layout *layout, const struct driver_scan *scan,
		struct cell_error *err);

/* ---- index.c ---- */

/* The names of our indexes begin so. Others are never dropped. */
#define INDEX_PREFIX "cell:"

/* The fields that order KEY, as `sort` takes them. */
void index_order(bson_t *order, const struct layout *layout, const struct schema_key *key,
		 bool is_backwards);
/* Whether KEY's only index leaves out documents that lack its fields. */
bool index_is_partial(const struct layout *layout, const struct schema_key *key);
/* The filter for the documents that the unique index of KEY has. For bson_destroy(). */
bson_t *index_condition(const struct layout *layout, const struct schema_key *key);
/* The indexes that LAYOUT needs, as the array of createIndexes. For bson_destroy(). */
bson_t *index_list(const struct layout *layout);
bool index_list_has(const bson_t *list, const char *name);
