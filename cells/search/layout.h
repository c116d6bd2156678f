/*
 * A declaration, checked: which members an index has, and in what form. Pure.
 *
 * Members of one weight share a class, which is a column of FTS5 or a weight of PostgreSQL.
 * A filter's value is stored as a text whose bytes sort as the values do. A list is stored as
 * a JSON array of such texts.
 */
#pragma once

#include <cell/internal/table/schema.h>
#include <search.cell.h>

/* PostgreSQL has four weights. */
#define CLASSES_MAX 4
#define FILTERS_MAX 32
#define WEIGHT_MAX  100

struct layout {
	struct cell_arena arena;
	struct cell_bytes bytes; /* of the declaration */
	struct search_declaration declaration;
	struct sb_stemmer *stemmer; /* or NULL */
	size_t n_classes, n_filters;
	unsigned weights[CLASSES_MAX];
	const struct table_column *filters[FILTERS_MAX];
};

/* From an encoded Declaration. Returns 0, -ENOMEM, or CELL_INVALID_ARGUMENT. */
int layout_new(struct layout **ret, struct cell_bytes bytes, struct cell_error *err);
void layout_free(struct layout *layout);
void layout_freep(struct layout **layout);
bool layout_equal(const struct layout *a, const struct layout *b);

/* The class of FIELD, which has a weight. */
size_t layout_class(const struct layout *layout, const struct search_field *field);
/* The place of MEMBER among the filters, or -1. */
int layout_filter(const struct layout *layout, const char *member);

/* Why COLUMN cannot be searched, or be a filter: "is secret". NULL if it can. */
const char *column_obstacle(const struct table_column *column, bool is_text);

/* COLUMN among the VALUES of a row of SCHEMA. It is NULL if the table has lost the column. */
struct value column_value(const struct table_column *column, const struct schema *schema,
			  const struct value *values);

/* Take the next text off VALUE, which is one text or a list of them. False at the end. */
bool value_next_text(struct value *value, struct value *ret_text);

/* The stored form of a row's VALUE of COLUMN, in ARENA; NULL for NULL. Returns 0 or -ENOMEM.
 */
int filter_store(const struct table_column *column, struct value value,
		 struct cell_arena *arena, const char **ret);
/* The same for one value or item. */
int filter_encode(const struct value *value, struct cell_arena *arena, const char **ret);
/* The same for what a caller wrote. CELL_INVALID_ARGUMENT: it is no value of COLUMN. */
int filter_parse(const struct table_column *column, const char *text,
		 struct cell_arena *arena, const char **ret, struct cell_error *err);
/* The other way. */
const char *filter_print(const struct table_column *column, const char *stored,
			 struct cell_arena *arena);

/* The stored form of a time at which a row of SCHEMA expires. NULL without memory. */
const char *expiry_encode(const struct schema *schema, int64_t time_us,
			  struct cell_arena *arena);
