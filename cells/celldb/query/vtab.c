/* A source as a virtual table of SQLite. Only the columns that it asks for are decoded. */
#include "statement.h"

#include "../storage/rows.h"

#include <cell/internal/memory.h>
#include <cell/internal/part.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/table/sql_value.h>
#include <endian.h>
#include <math.h>
#include <strings.h>

struct vtab_cursor {
	sqlite3_vtab_cursor base;
	struct vtab *table;
	struct vtab_cursor *next; /* spare one */
	struct source_cursor *source;
	struct source_row row;
	bool has_ended;
	struct part field; /* of the row: the last that was read; number 0 = none */
	struct plan_range range;
};

static const char *sql_type_of(const struct table_column *column, enum value_kind kind)
{
	if (kind == VALUE_DECIMAL)
		return "TEXT COLLATE decimal";
	if (column->type == TABLE_COLUMN_TYPE_DATE)
		return "TEXT";
	if (kind < VALUE_REAL)
		return "INTEGER";
	if (kind == VALUE_REAL)
		return "REAL";
	if (kind == VALUE_TEXT)
		return "TEXT";
	return "BLOB";
}

static int columns_declare(struct vtab *table, sqlite3 *db)
{
	const struct schema *declared = table->source->declared,
			    *schema = table->source->table->schema;
	struct strbuf sql = strbuf_new(&table->statement->arena);

	table->columns =
		cell_arena_calloc(sql.arena, declared->n_columns, sizeof *table->columns);
	strbuf_put(&sql, "CREATE TABLE x(");
	for (size_t i = 0; table->columns && i < declared->n_columns; i++) {
		const struct table_column *declaration = declared->columns[i].told;
		int live = schema_column_by_number(schema, declaration->number);
		const struct table_column *now =
			live < 0 ? declaration : schema->columns[live].told;
		enum value_kind kind = now->repeated ? VALUE_LIST : value_kind_of(now->type);

		table->columns[i] =
			(struct vtab_column){ .live = live,
					      .number = declaration->number,
					      .kind = kind,
					      .exact = column_is_exact(now) ? now->type : 0,
					      .is_plain = !now->repeated && !now->encrypted };
		strbuf_put(&sql, "\"%s\" %s, ", declaration->name, sql_type_of(now, kind));
	}
	strbuf_put(&sql, "\"row key\" BLOB HIDDEN PRIMARY KEY) WITHOUT ROWID");
	table->n_columns = declared->n_columns;
	if (!table->columns || sql.failed)
		return SQLITE_NOMEM;
	return sqlite3_declare_vtab(db, sql.text);
}

static int on_connect(sqlite3 *db, void *userdata, int, const char *const *,
		      sqlite3_vtab **ret, char **ret_error)
{
	struct vtab *table = userdata;
	const struct table_table *declaration = table->source->declared->told;
	int code;

	for (const struct vtab *other = table->statement->tables; other < table; other++)
		if (strcasecmp(other->source->declared->told->name, declaration->name) == 0) {
			*ret_error = sqlite3_mprintf("two tables are called '%s'",
						     declaration->name);
			return SQLITE_ERROR;
		}
	table->statement->is_declaring = true;
	code = columns_declare(table, db);
	table->statement->is_declaring = false;
	if (code)
		*ret_error = sqlite3_mprintf("table '%s': %s", declaration->name,
					     sqlite3_errmsg(db));
	table->is_used = true;
	*ret = &table->base;
	return code;
}

static int on_disconnect(sqlite3_vtab *)
{
	return SQLITE_OK;
}

/* Never called. With it, a write reaches the authorizer, which refuses it by name. */
static int on_update(sqlite3_vtab *, int, sqlite3_value **, sqlite3_int64 *)
{
	return SQLITE_READONLY;
}

/* ---- cursors ---- */

/* A subquery opens its cursors again for each row, so they are kept. */
static int on_open(sqlite3_vtab *base, sqlite3_vtab_cursor **ret)
{
	struct vtab *table = (struct vtab *)base;
	struct vtab_cursor *cursor = table->spare;
	size_t n = table->source->table->schema->n_columns,
	       size = table->source->ops->cursor_size;

	if (cursor) {
		table->spare = cursor->next;
	} else {
		cursor = sqlite3_malloc64(sizeof *cursor + 2 * n * sizeof(struct value) +
					  size);
		if (!cursor)
			return SQLITE_NOMEM;
		cursor->table = table;
		cell_arena_init(&cursor->range.long_texts, 0);
		cursor->range.from = (struct value *)(cursor + 1);
		cursor->range.to = cursor->range.from + n;
		memset(cursor->range.from, 0, 2 * n * sizeof(struct value) + size);
		cursor->source = (struct source_cursor *)(cursor->range.to + n);
		cursor->source->source = table->source;
		table->source->columns_used = table->columns_used;
	}
	*ret = memset(&cursor->base, 0, sizeof cursor->base);
	return SQLITE_OK;
}

static int on_close(sqlite3_vtab_cursor *base)
{
	struct vtab_cursor *cursor = (struct vtab_cursor *)base;

	cursor->next = cursor->table->spare;
	cursor->table->spare = cursor;
	return SQLITE_OK;
}

void vtab_reset(struct vtab *table)
{
	for (struct vtab_cursor *cursor; (cursor = table->spare); sqlite3_free(cursor)) {
		table->spare = cursor->next;
		table->source->ops->close(cursor->source);
		cell_arena_deinit(&cursor->range.long_texts);
	}
	seal_close(cell_steal(&table->seal));
	cell_arena_deinit(&table->scratch);
}

static int on_next(sqlite3_vtab_cursor *base)
{
	struct vtab_cursor *cursor = (struct vtab_cursor *)base;
	struct vtab *table = cursor->table;
	int r = table->source->ops->next(cursor->source, &cursor->row,
					 &table->statement->error);

	cursor->has_ended = r;
	cursor->field.field = 0;
	table->statement->rows_read += !r;
	return r < 0 ? SQLITE_ERROR : SQLITE_OK;
}

static int on_filter(sqlite3_vtab_cursor *base, int number, const char *text, int,
		     sqlite3_value **arguments)
{
	struct vtab_cursor *cursor = (struct vtab_cursor *)base;
	struct vtab *table = cursor->table;

	cursor->has_ended =
		!plan_range(&cursor->range, table->source->table, number, text, arguments);
	if (cursor->has_ended)
		return SQLITE_OK;
	return table->source->ops->seek(cursor->source, &cursor->range.range,
					&table->statement->error) < 0
		       ? SQLITE_ERROR
		       : on_next(base);
}

static int on_eof(sqlite3_vtab_cursor *base)
{
	return ((struct vtab_cursor *)base)->has_ended;
}

/* ---- columns ---- */

/*
 * COLUMN out of BYTES, which row_key() made of KEY. False if it is not there, or not as it is
 * in the row: a key has no -0.0, and its bytes are escaped.
 */
static bool from_key(const struct schema *schema, const struct schema_key *key,
		     struct cell_store_bytes bytes, int column, struct value *ret)
{
	const uint8_t *at = bytes.at, *end = at + bytes.len, *stop;
	size_t place = 0;

	if (key->descending)
		return false;
	while (place < key->n && key->columns[place] != column)
		place++;
	for (size_t i = 0; place < key->n && at < end; i++, at = stop) {
		ret->kind = *at++ ? value_kind_of(schema->columns[key->columns[i]].told->type)
				  : VALUE_NULL;
		if (ret->kind == VALUE_NULL)
			stop = at;
		else if (ret->kind == VALUE_BOOL)
			stop = at + 1;
		else if (ret->kind == VALUE_TEXT)
			stop = at + strnlen((const char *)at, (size_t)(end - at)) + 2;
		else
			stop = at + 8;
		if (ret->kind == VALUE_BYTES || ret->kind == VALUE_DECIMAL || stop > end)
			return false;
		if (i < place)
			continue;
		if (ret->kind == VALUE_BOOL)
			ret->boolean = *at;
		else if (ret->kind == VALUE_TEXT)
			*ret = (struct value){ VALUE_TEXT, .bytes = at,
					       .len = (size_t)(stop - at) - 2 };
		else if (ret->kind != VALUE_NULL)
			ret->natural = __builtin_bswap64(cell_load_u64(at)) ^
				       (uint64_t)(ret->kind == VALUE_INT) << 63;
		return ret->kind != VALUE_REAL;
	}
	return false;
}

/* A stored row has its fields by rising number, and was checked when it was written. */
static void from_row(struct vtab_cursor *cursor, const struct vtab_column *column,
		     struct value *ret)
{
	const uint8_t *at = cursor->row.bytes.at, *end = at + cursor->row.bytes.len;
	struct part *field = &cursor->field;
	float single = 0;

	if (field->field && field->field <= column->number)
		at = field->end;
	else
		field->field = 0;
	while (field->field < column->number && part_next(&at, end, field))
		;
	ret->kind = field->field == column->number ? column->kind : VALUE_NULL;
	ret->natural = field->value;
	if (ret->kind == VALUE_BOOL) {
		ret->boolean = field->value;
	} else if (ret->kind >= VALUE_TEXT) {
		ret->bytes = field->at;
		ret->len = part_len(field);
	} else if (ret->kind == VALUE_REAL && cell_decode_float(field->at, end, &single)) {
		ret->real = single;
		if (part_len(field) == sizeof(double))
			(void)cell_decode_double(field->at, end, &ret->real);
	}
}

/* SQLite has no number for VALUE. */
static int give_unfit(sqlite3_context *out, const struct vtab *table, int i,
		      const struct value *value)
{
	const struct table_table *declaration = table->source->declared->told;
	const uint64_t big = htobe64(value->natural);

	if (!table->columns[i].may_be_large)
		return cell_fail(&table->statement->error, CELL_OUT_OF_RANGE,
				 "%s.%s has %s, which SQL cannot hold", declaration->name,
				 declaration->columns[i].name,
				 value->kind == VALUE_UINT ? "a value above 2^63 - 1"
							   : "a NaN");
	sqlite3_result_blob(out, &big, sizeof big, SQLITE_TRANSIENT);
	return 0;
}

/* A decimal or a date, as text. */
static __attribute__((noinline)) int give_exact(sqlite3_context *out,
						enum table_column_type type, struct value value)
{
	char room[CELL_DATE_TEXT_SIZE];

	/* A stored date is valid. */
	(void)sql_value_spell(&value, &(struct table_column){ .type = type }, room);
	if (value.kind == VALUE_TEXT)
		sqlite3_result_text(out, (const char *)value.bytes, (int)value.len,
				    SQLITE_TRANSIENT);
	return 0;
}

static int give(sqlite3_context *out, const struct vtab *table, int i,
		const struct value *value, bool is_lasting)
{
	void (*keep)(void *) = is_lasting ? SQLITE_STATIC : SQLITE_TRANSIENT;

	if (CELL_UNLIKELY(!sql_can_hold(value)))
		return give_unfit(out, table, i, value);
	if (CELL_UNLIKELY((size_t)i < table->n_columns && table->columns[i].exact))
		return give_exact(out, table->columns[i].exact, *value);
	if (CELL_UNLIKELY((size_t)i < table->n_columns && table->columns[i].uses) &&
	    late_check_column(table, (size_t)i, value, &table->statement->error) < 0)
		return table->statement->error.code;
	/* The hidden column is not lasting. */
	if (value->kind >= VALUE_TEXT && is_lasting && table->columns[i].is_deferred &&
	    deferred_put(&table->statement->deferred, out, value))
		return 0;
	switch (value->kind) {
	case VALUE_NULL: break;
	case VALUE_BOOL: sqlite3_result_int64(out, value->boolean); break;
	case VALUE_INT:
	case VALUE_UINT: sqlite3_result_int64(out, value->integer); break;
	case VALUE_REAL: sqlite3_result_double(out, value->real); break;
	case VALUE_TEXT:
		sqlite3_result_text(out, (const char *)value->bytes ?: "", (int)value->len,
				    keep);
		break;
	default:
		sqlite3_result_blob(out, (const char *)value->bytes ?: "", (int)value->len,
				    keep);
	}
	return 0;
}

/* The fields NUMBER of ROW. A list of texts has several, which stand together. */
static struct cell_store_bytes fields_of(struct cell_store_bytes row, uint32_t number)
{
	const uint8_t *at = row.at, *end = at + row.len, *first = at, *last = at;
	struct part field;

	while (part_next(&at, end, &field) && field.field <= number) {
		if (field.field < number)
			first = field.end;
		last = field.end;
	}
	return (struct cell_store_bytes){ first, (size_t)(last - first) };
}

/*
 * Lists and encrypted columns. The loop's keys may change under us, so a run reads its own.
 * It is not inlined, to keep the path of plain columns short.
 */
__attribute__((noinline)) static int give_decoded(sqlite3_context *out,
						  struct vtab_cursor *cursor, int i)
{
	struct vtab *table = cursor->table;
	struct cell_arena *arena = &table->scratch;
	const struct catalog_table *live = table->source->table;
	struct cell_store_bytes bytes =
		fields_of(cursor->row.bytes, table->columns[i].number);
	struct cell_error *err = &table->statement->error;
	struct value *values = rows_values(live, arena);
	int r = 0;

	if (!values)
		r = no_memory(err, "a row");
	if (r == 0 && live->has_sealed && !table->seal)
		r = seal_open(&table->seal, table->source->keys, err);
	if (r == 0 && cursor->row.is_plain)
		r = row_decode(live->schema, bytes.at, bytes.len, values, arena, err);
	else if (r == 0)
		r = rows_decode(&(struct view){ .seal = table->seal }, live, cursor->row.key,
				bytes, values, arena, err);
	if (r >= 0)
		r = give(out, table, i, &values[table->columns[i].live], false);
	cell_arena_reset(arena);
	return r;
}

static int column_give(struct vtab_cursor *cursor, sqlite3_context *out, int i)
{
	const struct vtab *table = cursor->table;
	const struct vtab_column *column = &table->columns[i];
	const struct source *source = table->source;
	const struct catalog_table *live = source->table;
	struct source_row *row = &cursor->row;
	struct value value = { VALUE_BYTES, .bytes = row->key.at, .len = row->key.len };

	if ((size_t)i == table->n_columns)
		return give(out, table, i, &value, false);
	if (column->live < 0)
		return 0;
	if (!row->bytes.at) {
		int r;

		if (from_key(live->schema, &live->indexes[cursor->range.range.index].key,
			     row->entry, column->live, &value) ||
		    from_key(live->schema, &live->indexes[0].key, row->key, column->live,
			     &value))
			return give(out, table, i, &value, source->is_lasting);
		r = source->ops->fetch(cursor->source, row, &table->statement->error);
		if (r < 0)
			return r;
	}
	if (!column->is_plain)
		return give_decoded(out, cursor, i);
	from_row(cursor, column, &value);
	return give(out, table, i, &value, source->is_lasting);
}

static int on_column(sqlite3_vtab_cursor *base, sqlite3_context *out, int i)
{
	return column_give((struct vtab_cursor *)base, out, i) < 0 ? SQLITE_ERROR : SQLITE_OK;
}

/* Without xCreate, the module's name is that of its one table. */
const sqlite3_module vtab_module = {
	.xConnect = on_connect,
	.xBestIndex = plan_choose,
	.xDisconnect = on_disconnect,
	.xOpen = on_open,
	.xClose = on_close,
	.xFilter = on_filter,
	.xNext = on_next,
	.xEof = on_eof,
	.xColumn = on_column,
	.xUpdate = on_update,
};
