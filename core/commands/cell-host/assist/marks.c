#include "marks.h"

#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/table/former.h>
#include <cell/internal/table/mode.h>
#include <cell/internal/table/schema.h>

#define REFUSE(err, ...) cell_fail(err, CELL_INVALID_ARGUMENT, __VA_ARGS__)

/* ---- columns ---- */

/* The position of WORD among three WORDS; "" is the first. */
static int choose(const char *what, const char *word, const char *const words[static 3],
		  struct cell_error *err)
{
	for (int i = 0; i < 3; i++)
		if (!*word || strcmp(word, words[i]) == 0)
			return i;
	return REFUSE(err, "%s is '%s', and must be %s, %s or %s", what, word, words[0],
		      words[1], words[2]);
}

static enum table_column_type column_type(const struct type_field *field)
{
	switch (field->type) {
	case FIELD_BOOL: return TABLE_COLUMN_TYPE_BOOL;
	case FIELD_INT32: return TABLE_COLUMN_TYPE_INT32;
	case FIELD_UINT32: return TABLE_COLUMN_TYPE_UINT32;
	case FIELD_INT64: return TABLE_COLUMN_TYPE_INT64;
	case FIELD_UINT64: return TABLE_COLUMN_TYPE_UINT64;
	case FIELD_FLOAT: return TABLE_COLUMN_TYPE_FLOAT;
	case FIELD_DOUBLE: return TABLE_COLUMN_TYPE_DOUBLE;
	case FIELD_STRING: return TABLE_COLUMN_TYPE_TEXT;
	case FIELD_BYTES: return TABLE_COLUMN_TYPE_BYTES;
	case FIELD_ENUM: return TABLE_COLUMN_TYPE_ENUM;
	case FIELD_MESSAGE:
		return strcmp(field->type_name, ".google.protobuf.Timestamp") == 0
			       ? TABLE_COLUMN_TYPE_TIME
			       : TABLE_COLUMN_TYPE_MESSAGE;
	default: return TABLE_COLUMN_TYPE_UNSPECIFIED;
	}
}

static int values_read(struct table_column *column, const struct type *type,
		       struct cell_arena *arena, struct cell_error *err)
{
	struct table_enum_value *values = NULL;

	if (!type || type->message)
		return REFUSE(err, "the schema lacks its enum");
	/* Each is encoded like a cell.table.v1.EnumValue. */
	descriptor_walk(value, type->descriptor, DESCRIPTOR_ENUM_VALUE) {
		struct table_enum_value *added = array_push(arena, values, column->n_values);
		int r;

		if (!added)
			return no_memory(err, "an enum");
		r = table_enum_value_type.decode(added, value.at, part_len(&value), 0, arena,
						 err);
		if (r < 0)
			return r;
	}
	column->values = values;
	return 0;
}

static int column_mark(struct table_column *column, const struct db_column *mark,
		       struct cell_error *err)
{
	int merge =
		choose("merge", mark->merge, (const char *[]){ "newest", "sum", "max" }, err);

	if (merge < 0)
		return merge;
	if (column->nullable && (mark->key || mark->serial))
		return REFUSE(err,
			      "a %s cannot be optional; in an edition, give it "
			      "features.field_presence = IMPLICIT",
			      mark->key ? "key" : "serial number");
	column->native = table_merge_spell((enum table_merge)merge);
	column->length = mark->length;
	column->fixed = mark->length && column->type == TABLE_COLUMN_TYPE_BYTES;
	column->serial = mark->serial;
	column->fallback = mark->default_;
	column->computed = mark->computed;
	column->encrypted = mark->encrypted;
	column->renamed_from = mark->renamed_from;
	return 0;
}

static int column_read(struct table_column *column, const struct types *types,
		       const struct type_field *field, struct cell_arena *arena,
		       struct cell_error *err)
{
	int r = 0;

	*column = (struct table_column){ .number = field->number,
					 .name = field->name,
					 .type = column_type(field),
					 .nullable = field->is_optional,
					 .repeated = field->is_repeated,
					 .secret = field->is_secret };
	if (!column->type)
		return REFUSE(err,
			      "no column has this type; use int32, int64, uint32 or uint64");
	if (field->is_in_oneof && !field->is_optional)
		return REFUSE(err,
			      "a column cannot be in a oneof; put the oneof into a message");
	if (column->repeated && (field->type == FIELD_MESSAGE || field->type == FIELD_BYTES))
		return REFUSE(err,
			      "a column cannot be a map, or a list of messages or bytes; "
			      "put it into a message");
	if (field->type == FIELD_ENUM)
		r = values_read(column, types_find(types, field->type_name), arena, err);
	return r == 0 && field->column ? column_mark(column, field->column, err) : r;
}

int marks_columns(const struct table_column **ret_columns, const struct type *type,
		  struct cell_arena *arena, struct cell_error *err)
{
	const struct type_message *message = type->message;
	struct table_column *columns;

	if (!type->is_proto3)
		return REFUSE(err, "%s: a row must be a message of proto3", type->name);
	if (message->n_fields == 0 || message->n_fields > SCHEMA_COLUMNS_MAX)
		return REFUSE(err, "%s: a row has 1 to %d fields", type->name,
			      SCHEMA_COLUMNS_MAX);
	columns = cell_arena_calloc(arena, message->n_fields, sizeof *columns);
	if (!columns)
		return no_memory(err, "the columns of %s", type->name);
	for (size_t i = 0; i < message->n_fields; i++) {
		int r = column_read(&columns[i], type->all, &message->fields[i], arena, err);

		if (r < 0)
			return cell_wrap(err, r, "%s.%s", type->name,
					 message->fields[i].name);
	}
	*ret_columns = columns;
	return 0;
}

/* ---- the table ---- */

/* The lists have room for all that the marks can add. */
struct draft {
	struct cell_arena *arena;
	struct cell_error *err;
	struct table_table table;
	struct table_index key, *indexes;
	uint32_t *key_columns;
	struct table_check *checks;
	struct table_reference *references;
};

static int number_of(const struct draft *d, const char *name, uint32_t *ret_number)
{
	for (size_t i = 0; i < d->table.n_columns; i++)
		if (strcmp(d->table.columns[i].name, name) == 0) {
			*ret_number = d->table.columns[i].number;
			return 0;
		}
	return REFUSE(d->err, "no column '%s'", name);
}

static int reference_add(struct draft *d, uint32_t number, const struct db_column *mark)
{
	size_t len = strcspn(mark->ref, ".");
	const char *table = cell_arena_strndup(d->arena, mark->ref, len);
	int on_delete = choose("on_delete", mark->on_delete,
			       (const char *[]){ "restrict", "cascade", "set_null" }, d->err);

	if (on_delete < 0)
		return on_delete;
	if (len == 0)
		return REFUSE(d->err, "ref must name a table");
	d->references[d->table.n_references++] = (struct table_reference){
		.column = number,
		.table = table,
		.ref_column = mark->ref + len + (mark->ref[len] == '.'),
		.on_delete = (enum table_on_delete)on_delete,
	};
	return table ? 0 : no_memory(d->err, "a reference");
}

static int field_add(struct draft *d, const struct type_field *field)
{
	const struct db_column *mark = field->column;
	int r = 0;

	if (!mark)
		return 0;
	if (mark->key)
		d->key_columns[d->key.n_columns++] = field->number;
	if (mark->unique || mark->index)
		d->indexes[d->table.n_indexes++] =
			(struct table_index){ field->name, 1, &field->number, mark->unique };
	if (*mark->check)
		d->checks[d->table.n_checks++] =
			(struct table_check){ mark->check, field->name };
	if (*mark->ref || *mark->on_delete)
		r = reference_add(d, field->number, mark);
	return r < 0 ? cell_wrap(d->err, r, "%s", field->name) : 0;
}

static int index_add(struct draft *d, const struct db_index *mark)
{
	uint32_t *numbers = cell_arena_calloc(d->arena, mark->n_columns, sizeof *numbers);
	const char *name = "";

	for (size_t i = 0; numbers && name && i < mark->n_columns; i++) {
		int r = number_of(d, mark->columns[i], &numbers[i]);

		if (r < 0)
			return cell_wrap(d->err, r, "an index");
		name = cell_arena_printf(d->arena, "%s%s%s", name, i ? "_" : "",
					 mark->columns[i]);
	}
	d->indexes[d->table.n_indexes++] =
		(struct table_index){ *mark->name ? mark->name : name, mark->n_columns,
				      numbers, mark->unique };
	return numbers && name ? 0 : no_memory(d->err, "an index");
}

const struct facts *marks_engine(const struct db_table *mark)
{
	if (*mark->database)
		return table_engine_of_cell(mark->database);
	return mark->postgres ? table_engine_of_cell("postgres") : table_engine_default();
}

static int mode_add(struct draft *d, const struct db_table *mark)
{
	int mode = *mark->replicate ? table_mode_by_name(mark->replicate) : TABLE_LOCAL;
	uint32_t shard = d->key_columns[0], home = 0;

	if (mark->postgres && *mark->database)
		return REFUSE(d->err, "it has both postgres and database; keep database");
	if (!marks_engine(mark))
		return REFUSE(d->err, "there is no database '%s'; see db-engines(7)",
			      mark->database);
	if (strcmp(mark->replicate, "custom") == 0)
		return REFUSE(d->err, "only a program in C can have a custom table; take "
				      "\"gossip\", with a row for each item");
	if (mode < 0)
		return REFUSE(d->err,
			      "replicate is '%s', and must be raft, gossip or sharded",
			      mark->replicate);
	if (mode != TABLE_SHARDED && *mark->shard_key)
		return REFUSE(d->err, "only a sharded table has a shard_key");
	if (mode != TABLE_SHARDED && *mark->home)
		return REFUSE(d->err, "only a sharded table has a home");
	if (mode == TABLE_LOCAL)
		return 0;
	if (marks_engine(mark) != table_engine_default())
		return REFUSE(d->err, "only celldb replicates tables");
	if (mode == TABLE_SHARDED && !*mark->shard_key && d->key.n_columns > 1)
		return REFUSE(d->err, "its key has several columns, so it needs a shard_key");
	if (*mark->shard_key && number_of(d, mark->shard_key, &shard) < 0)
		return cell_wrap(d->err, CELL_INVALID_ARGUMENT, "shard_key");
	if (*mark->home && number_of(d, mark->home, &home) < 0)
		return cell_wrap(d->err, CELL_INVALID_ARGUMENT, "home");
	if (!table_mode_set(&d->table, (enum table_mode)mode, shard, NULL, d->arena) ||
	    !table_home_set(&d->table, home, d->arena))
		return no_memory(d->err, "a table");
	return 0;
}

static int rules_add(struct draft *d, const struct type_message *message)
{
	const struct db_table *mark = message->table;
	const size_t n = message->n_fields;
	int r = 0;

	d->key.columns = d->key_columns = cell_arena_calloc(d->arena, n, sizeof(uint32_t));
	d->table.indexes = d->indexes =
		cell_arena_calloc(d->arena, 2 * n + mark->n_index, sizeof *d->indexes);
	d->table.checks = d->checks =
		cell_arena_calloc(d->arena, n + mark->n_check, sizeof *d->checks);
	d->table.references = d->references =
		cell_arena_calloc(d->arena, n, sizeof *d->references);
	if (!d->key_columns || !d->indexes || !d->checks || !d->references ||
	    (*mark->renamed_from &&
	     !former_name_set(&d->table, mark->renamed_from, d->arena)))
		return no_memory(d->err, "a table");
	for (size_t i = 0; r == 0 && i < n; i++)
		r = field_add(d, &message->fields[i]);
	for (size_t i = 0; r == 0 && i < mark->n_index; i++)
		r = index_add(d, &mark->index[i]);
	for (size_t i = 0; i < mark->n_check; i++)
		d->checks[d->table.n_checks++] = (struct table_check){ mark->check[i], "" };
	/* libcell expects this index behind all others. */
	for (const struct type_field *at = message->fields; at < message->fields + n; at++)
		if (at->column && at->column->expires)
			d->indexes[d->table.n_indexes++] =
				(struct table_index){ SCHEMA_EXPIRES, 1, &at->number, false };
	if (r == 0 && d->key.n_columns == 0)
		return REFUSE(d->err,
			      "it has no key; give a field [(cell.db.column).key = true]");
	return r ?: mode_add(d, mark);
}

/* The first personal field of TYPE or of a message in it; or NULL. SEEN has a flag a type. */
static const char *personal_find(const struct type *type, bool *seen)
{
	const char *found = NULL;

	if (!type || !type->message || seen[type - type->all->at])
		return NULL;
	seen[type - type->all->at] = true;
	for (size_t i = 0; !found && i < type->message->n_fields; i++) {
		const struct type_field *field = &type->message->fields[i];

		if (field->is_personal)
			found = field->name;
		else if (field->type == FIELD_MESSAGE)
			found = personal_find(types_find(type->all, field->type_name), seen);
	}
	return found;
}

static int personal_check(const struct type *type, struct cell_arena *arena,
			  struct cell_error *err)
{
	bool *seen = cell_arena_calloc(arena, type->all->n, sizeof *seen);
	const char *field;

	if (!seen)
		return no_memory(err, "the table of %s", type->name);
	field = personal_find(type, seen);
	if (!field)
		return 0;
	return REFUSE(err,
		      "%s: '%s' is personal data, and only a cell in C can seal a column; "
		      "see db-personal(7)",
		      type->name, field);
}

int marks_table(struct cell_bytes *ret_body, const struct type *type, const char *program,
		struct cell_arena *arena, struct cell_error *err)
{
	const struct type_message *message = type->message;
	const struct db_table *mark = message->table;
	struct draft d = { arena, err, .key.unique = true };
	int r;

	if (!mark || !*mark->name)
		return REFUSE(err, "%s is no table; give it the option (cell.db.table).name",
			      type->name);
	d.table = (struct table_table){ .store = *mark->shared ? mark->shared : program,
					.name = mark->name,
					.n_columns = message->n_fields,
					.key = &d.key,
					.n_dropped = mark->n_dropped,
					.dropped = mark->dropped,
					.doc = mark->doc,
					.shared = *mark->shared != '\0',
					.schema = "" };
	r = personal_check(type, arena, err)
		    ?: marks_columns(&d.table.columns, type, arena, err);
	if (r < 0)
		return r;
	r = rules_add(&d, message);
	if (r < 0)
		return cell_wrap(err, r, "%s", type->name);
	*ret_body = message_encode(arena, &table_table_type, &d.table);
	return ret_body->at ? 0 : no_memory(err, "the table of %s", type->name);
}
