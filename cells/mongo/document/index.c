/*
 * MongoDB counts a missing field as a value, so each unique index leaves such documents out.
 * Then NULLs do not clash, and a migration can build the index before it fills the field.
 */
#include "document.h"

#include <cell/internal/fnv.h>

/* Whether KEY alone orders all rows. */
static bool is_total(const struct layout *layout, const struct schema_key *key)
{
	for (size_t i = 0; i < key->n; i++)
		if (layout->fields[key->columns[i]].column->nullable)
			return false;
	return key->is_unique || key == &layout->schema->keys[0];
}

/* The server has this index by itself. */
static bool is_id(const struct layout *layout, const struct schema_key *key)
{
	return key->n == 1 && strcmp(layout->fields[key->columns[0]].name, FIELD_ID) == 0;
}

bool index_is_partial(const struct layout *layout, const struct schema_key *key)
{
	return key->n && is_total(layout, key) && !is_id(layout, key);
}

static void order_put(bson_t *order, const struct layout *layout,
		      const struct schema_key *key, size_t n, bool is_backwards)
{
	int column;

	for (size_t i = 0;
	     i < n && (column = driver_order_column(layout->schema, key, i)) >= 0; i++)
		(void)BSON_APPEND_INT32(order, layout->fields[column].name,
					schema_key_descends(key, i) == is_backwards ? 1 : -1);
}

void index_order(bson_t *order, const struct layout *layout, const struct schema_key *key,
		 bool is_backwards)
{
	order_put(order, layout, key, is_total(layout, key) ? key->n : SIZE_MAX,
		  is_backwards);
}

bson_t *index_condition(const struct layout *layout, const struct schema_key *key)
{
	bson_t *condition = bson_new();

	for (size_t i = 0; i < key->n; i++) {
		const struct field *field = &layout->fields[key->columns[i]];

		/* Other programs may store a null. */
		if (field->column->nullable)
			BCON_APPEND(condition, field->name, "{", "$type", field_type(field),
				    "}");
		else
			BCON_APPEND(condition, field->name, "{", "$exists", BCON_BOOL(true),
				    "}");
	}
	return condition;
}

bool index_list_has(const bson_t *list, const char *name)
{
	bson_iter_t at;
	bson_t index;

	if (!bson_iter_init(&at, list))
		return false;
	while (bson_iter_next(&at))
		if (doc_open(&at, &index) && strcmp(doc_text(&index, "name"), name) == 0)
			return true;
	return false;
}

/* The name ends with a hash of the definition, so a changed index is another one. */
static void index_add(bson_t *list, const struct layout *layout, const struct schema_key *key,
		      bool is_unique)
{
	cell_cleanup(doc_freep) bson_t *order = bson_new();
	bson_t *index;
	char name[128];

	order_put(order, layout, key, is_unique ? key->n : SIZE_MAX, false);
	index = BCON_NEW("key", BCON_DOCUMENT(order));
	if (is_unique) {
		cell_cleanup(doc_freep) bson_t *condition = index_condition(layout, key);

		BCON_APPEND(index, "unique", BCON_BOOL(true), "partialFilterExpression",
			    BCON_DOCUMENT(condition));
	}
	(void)snprintf(name, sizeof name, INDEX_PREFIX "%s:%08x",
		       layout->fields[key->columns[0]].name,
		       fnv32(FNV32_BASIS, bson_get_data(index), index->len));
	(void)BSON_APPEND_UTF8(index, "name", name);
	if (index_list_has(list, name))
		bson_destroy(index);
	else
		doc_push(list, index);
}

static void key_add(bson_t *list, const struct layout *layout, const struct schema_key *key)
{
	if (!key->n || is_id(layout, key))
		return;
	if (key->is_unique || is_total(layout, key))
		index_add(list, layout, key, true);
	if (!is_total(layout, key))
		index_add(list, layout, key, false);
}

bson_t *index_list(const struct layout *layout)
{
	const struct schema *schema = layout->schema;
	bson_t *list = bson_new();

	for (size_t i = 0; i < schema->n_keys; i++)
		key_add(list, layout, &schema->keys[i]);
	for (size_t i = 0; i < schema->told->n_references; i++) {
		uint16_t column =
			(uint16_t)schema_column_by_number(schema,
							  schema->told->references[i].column);

		key_add(list, layout, &(struct schema_key){ .n = 1, .columns = &column });
	}
	return list;
}
