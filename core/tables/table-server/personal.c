#include <cell/internal/table/personal.h>

#include <cell/bytes.h>
#include <cell/internal/fnv.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/former.h>
#include <cell/internal/table/row.h>

/* The column whose name is the first LEN bytes of NAME, and then SUFFIX. */
static int column_find(const struct table_table *table, const char *name, size_t len,
		       const char *suffix)
{
	for (size_t i = 0; i < table->n_columns; i++)
		if (strncmp(table->columns[i].name, name, len) == 0 &&
		    strcmp(table->columns[i].name + len, suffix) == 0)
			return (int)i;
	return -1;
}

const char *personal_kind_of(const struct table_table *table)
{
	const char *space = strchr(former_entry(table, PERSONAL_SUBJECT_ENTRY), ' ');

	return space ? space + 1 : NULL;
}

int personal_subject_of(const struct table_table *table)
{
	const char *entry = former_entry(table, PERSONAL_SUBJECT_ENTRY);

	return column_find(table, entry, strcspn(entry, " "), "");
}

int personal_stamp_column(const struct table_table *table)
{
	if (!personal_kind_of(table))
		return -1;
	return column_find(table, "", 0, PERSONAL_STAMP);
}

int personal_hidden_of(const struct table_table *table, const char *name, const char *suffix)
{
	if (personal_stamp_column(table) < 0)
		return -1;
	return column_find(table, name, strlen(name), suffix);
}

bool personal_is_member(const struct table_table *table, const char *name)
{
	return personal_hidden_of(table, name, PERSONAL_SEALED) >= 0;
}

int personal_member_of(const struct table_table *table, size_t i)
{
	const char *name = table->columns[i].name;
	const size_t len =
		len_before(name, PERSONAL_SEALED) ?: len_before(name, PERSONAL_HASH);

	if (!len || personal_stamp_column(table) < 0)
		return -1;
	return column_find(table, name, len, "");
}

const char *personal_name_of(const struct table_table *table, size_t i)
{
	const int member = personal_member_of(table, i);

	return table->columns[member < 0 ? i : (size_t)member].name;
}

bool personal_is_hidden(const struct table_table *table, size_t i)
{
	return personal_member_of(table, i) >= 0 || personal_stamp_column(table) == (int)i;
}

bool personal_is_audited(const struct table_table *table, const char *name)
{
	for (size_t i = 0; i < table->n_dropped; i++)
		if (strcmp(text_after(table->dropped[i], PERSONAL_AUDITED_ENTRY) ?: "",
			   name) == 0)
			return true;
	return false;
}

bool personal_marks_differ(const struct table_table *a, const struct table_table *b)
{
	for (size_t i = 0; i < b->n_columns; i++)
		if (personal_is_audited(a, b->columns[i].name) !=
		    personal_is_audited(b, b->columns[i].name))
			return true;
	return strcmp(former_entry(a, PERSONAL_SUBJECT_ENTRY),
		      former_entry(b, PERSONAL_SUBJECT_ENTRY)) != 0;
}

uint32_t personal_stamp_of(const struct table_table *table)
{
	uint32_t sum = 0;

	for (size_t i = 0; i < table->n_columns; i++) {
		const int member = personal_member_of(table, i);
		uint8_t bytes[5];

		if (member < 0)
			continue;
		cell_store_u32(bytes, table->columns[i].number);
		bytes[4] = personal_is_audited(table, table->columns[member].name);
		sum ^= fnv32(FNV32_BASIS, bytes, sizeof bytes);
	}
	return 1 + sum % (INT32_MAX - 1);
}

/* A schema whose only column has the number 1. */
struct single {
	struct table_column column;
	struct table_table table;
	struct schema_column checked;
	struct schema schema;
};

static const struct schema *single_init(struct single *it, const struct table_column *column)
{
	static const uint16_t indices[] = { 0, 1 };

	*it = (struct single){
		.column = *column,
		.table = { .name = "envelope", .columns = &it->column, .n_columns = 1 },
		.checked = { .told = &it->column },
		.schema = { .told = &it->table,
			    .n_columns = 1,
			    .columns = &it->checked,
			    .has_lists = column->repeated,
			    .order = indices,
			    .n_numbers = 2,
			    .by_number = indices },
	};
	it->column.number = 1;
	return &it->schema;
}

struct cell_bytes personal_value_encode(const struct table_column *column,
					const struct value *value, struct cell_arena *arena)
{
	struct single single;
	const struct schema *schema = single_init(&single, column);
	uint8_t *bytes = cell_arena_alloc(arena, row_bound(schema, value));

	if (!bytes)
		return (struct cell_bytes){ 0 };
	return (struct cell_bytes){
		.at = bytes, .len = (size_t)(row_encode(schema, value, bytes) - bytes)
	};
}

int personal_value_decode(const struct table_column *column, struct cell_bytes text,
			  struct cell_arena *arena, struct value *ret, struct cell_error *err)
{
	struct single single;

	return row_decode(single_init(&single, column), text.at, text.len, ret, arena, err);
}

bool personal_row_clear(const struct table_table *table, struct value *values)
{
	bool had_any = false;

	for (size_t i = 0; i < table->n_columns; i++) {
		if (personal_member_of(table, i) < 0 &&
		    !personal_is_member(table, table->columns[i].name))
			continue;
		had_any |= values[i].kind != VALUE_NULL;
		values[i] = (struct value){ .kind = VALUE_NULL };
	}
	return had_any;
}
