/* Seals and opens rows for tools, which know a table only by its declaration. */
#include <cell/internal/table/personal.h>

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/personal.h>

int personal_value_open(struct cell_call *call, const struct table_column *column,
			const struct value *sealed, struct value *ret)
{
	struct cell_bytes text = { 0 };

	if (sealed->kind != VALUE_NULL) {
		const struct cell_bytes envelope = { .at = sealed->bytes,
						     .len = sealed->len };
		int r = cell_personal_open(call, envelope, &text);

		if (r < 0)
			return cell_wrap(cell_error_slot(call), r, "opening '%s'",
					 column->name);
	}
	return personal_value_decode(column, text, cell_arena(call), ret,
				     cell_error_slot(call));
}

int personal_row_open(struct cell_call *call, const struct table_table *table,
		      struct value *values)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < table->n_columns; i++) {
		const struct table_column *column = &table->columns[i];
		const int sealed = personal_hidden_of(table, column->name, PERSONAL_SEALED);

		if (sealed >= 0 && values[i].kind == VALUE_NULL)
			r = personal_value_open(call, column, &values[sealed], &values[i]);
	}
	return r;
}

int personal_value_hash(struct cell_call *call, const struct table_table *table,
			const struct table_column *column, const struct value *value,
			struct value *ret)
{
	struct cell_arena *arena = cell_arena(call);
	const char *kind = personal_kind_of(table) ?: "";
	const char *store = cell_arena_strndup(arena, kind, strcspn(kind, "/"));
	const struct cell_bytes text = personal_value_encode(column, value, arena);
	uint8_t *hash = cell_arena_alloc(arena, CELL_PERSONAL_HASH_BYTES);

	if (!store || !text.at || !hash)
		return no_memory(cell_error_slot(call), "a hash");
	*ret = (struct value){ .kind = VALUE_BYTES,
			       .bytes = hash,
			       .len = CELL_PERSONAL_HASH_BYTES };
	return cell_personal_hash(call, store, PERSONAL_HASH_DOMAIN, text, hash);
}

const char *personal_subject_print(const struct table_table *table,
				   const struct value *values, struct cell_arena *arena)
{
	const char *kind = personal_kind_of(table);
	const int column = personal_subject_of(table);
	const struct value *id;

	if (!kind || column < 0)
		return NULL;
	id = &values[column];
	if (id->kind == VALUE_INT)
		return cell_arena_printf(arena, "%s:%" PRId64, kind, id->integer);
	if (id->kind == VALUE_UINT)
		return cell_arena_printf(arena, "%s:%" PRIu64, kind, id->natural);
	if (id->kind == VALUE_TEXT && id->len)
		return cell_arena_printf(arena, "%s:%.*s", kind, (int)id->len, id->bytes);
	if (id->kind == VALUE_BYTES && id->len == 16)
		return cell_arena_printf(arena, "%s:%s", kind,
					 personal_uuid_print(id->bytes, arena) ?: "");
	return NULL;
}

static int column_seal(struct cell_call *call, const struct table_table *table,
		       const struct table_column *column, const struct value *value,
		       struct value *values)
{
	const char *subject = personal_subject_print(table, values, cell_arena(call));
	const struct cell_bytes text = personal_value_encode(column, value, cell_arena(call));
	const int hash = personal_hidden_of(table, column->name, PERSONAL_HASH);
	const bool is_audited = personal_is_audited(table, column->name);
	struct cell_bytes envelope;
	int r;

	if (!text.at)
		return no_memory(cell_error_slot(call), "its value");
	if (!subject)
		return cell_fail(cell_error_slot(call), CELL_INVALID_ARGUMENT,
				 "it is personal data, but the row names no subject");
	r = cell_personal_seal(call, subject, is_audited ? CELL_PERSONAL_AUDITED : 0, text,
			       &envelope);
	if (r < 0)
		return r;
	values[personal_hidden_of(table, column->name, PERSONAL_SEALED)] = (struct value){
		.kind = VALUE_BYTES, .bytes = envelope.at, .len = envelope.len
	};
	if (hash < 0)
		return 0;
	return personal_value_hash(call, table, column, value, &values[hash]);
}

int personal_row_seal(struct cell_call *call, const struct table_table *table,
		      struct value *values)
{
	const int stamp = personal_stamp_column(table);
	const struct value *clear;

	if (stamp < 0)
		return 0;
	clear = arena_copy(cell_arena(call), values, table->n_columns * sizeof *values);
	if (!clear)
		return no_memory(cell_error_slot(call), "a row");
	(void)personal_row_clear(table, values);
	values[stamp] =
		(struct value){ .kind = VALUE_INT, .integer = personal_stamp_of(table) };
	for (size_t i = 0; i < table->n_columns; i++) {
		const struct table_column *column = &table->columns[i];
		int r;

		if (clear[i].kind == VALUE_NULL || !personal_is_member(table, column->name))
			continue;
		r = column_seal(call, table, column, &clear[i], values);
		if (r < 0)
			return cell_wrap(cell_error_slot(call), r, "%s.%s", table->name,
					 column->name);
	}
	return 0;
}
