/* The program's tables: for each, what db::table generates for a C program. */
#include "../../../runtime/libcell/call/describe.h"
#include "../../../runtime/table-client/own.h"
#include "inside.h"
#include "marks.h"

#include <cell/internal/array.h>
#include <cell/internal/elf_section.h>
#include <cell/internal/fd.h>
#include <cell/internal/table/database_default.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/table/mode.h>
#include <cell/internal/table/schema.h>
#include <sodium.h>

const struct held_table *held_at(const struct assist *assist, size_t i)
{
	return cell_container_of(assist->records[1 + i], const struct held_table,
				 provision.linked);
}

const struct held_table *held_find(const struct assist *assist, const struct type *type)
{
	for (size_t i = 0; i < assist->n_tables; i++)
		if (held_at(assist, i)->type == type)
			return held_at(assist, i);
	return NULL;
}

/* VALUE as struct cell_column wants a default. NULL without memory. */
static const void *fallback_make(const struct cell_column *column, const struct value *value,
				 struct cell_arena *arena)
{
	struct member *member = cell_arena_calloc(arena, 1, sizeof *member);

	if (!member)
		return NULL;
	switch (column->kind) {
	case CELL_COLUMN_BOOL: member->truth = value->boolean; break;
	case CELL_COLUMN_INT32:
	case CELL_COLUMN_UINT32:
	case CELL_COLUMN_ENUM: member->narrow = (uint32_t)value->natural; break;
	case CELL_COLUMN_FLOAT: member->single = (float)value->real; break;
	case CELL_COLUMN_DOUBLE: member->real = value->real; break;
	case CELL_COLUMN_INT64:
	case CELL_COLUMN_UINT64: member->wide = value->natural; break;
	case CELL_COLUMN_BYTES:
		member->bytes = (struct cell_bytes){ value->len, value->bytes };
		break;
	case CELL_COLUMN_BLOCK: return value->bytes;
	case CELL_COLUMN_TEXT:
		member->pointer =
			cell_arena_strndup(arena, (const char *)value->bytes, value->len);
		return member->pointer ? &member->wide : NULL;
	default: break;
	}
	return &member->wide;
}

/* Tell COLUMNS what an insert fills in. False: no memory. */
static bool columns_complete(struct cell_column *columns, struct schema *schema)
{
	const enum table_mode mode = table_mode_of(schema->told);

	if (mode == TABLE_RAFT || mode == TABLE_SHARDED)
		columns[0].flags |= CELL_COLUMN_HAS_LEADER;
	for (size_t i = 0; i < schema->n_columns; i++) {
		const struct schema_column *it = &schema->columns[i];

		columns[i].flags |=
			(it->told->serial ? CELL_COLUMN_SERIAL : 0) |
			(it->computed ? CELL_COLUMN_COMPUTED : 0) |
			(it->fallback == SCHEMA_FALLBACK_NOW ? CELL_COLUMN_NOW : 0) |
			(it->fallback == SCHEMA_FALLBACK_UUID ? CELL_COLUMN_UUID : 0);
		if (strcmp(it->told->fallback, FALLBACK_DATABASE) == 0)
			columns[i].flags |= COLUMN_DATABASE_DEFAULT;
		if (it->fallback != SCHEMA_FALLBACK_VALUE || it->value.kind == VALUE_NULL)
			continue;
		columns[i].fallback = fallback_make(&columns[i], &it->value, &schema->arena);
		if (!columns[i].fallback)
			return false;
	}
	return true;
}

/* NULL without memory. */
static const struct cell_table_key *keys_make(struct schema *schema)
{
	struct cell_table_key *keys =
		cell_arena_calloc(&schema->arena, schema->n_keys, sizeof *keys);

	for (size_t i = 0; keys && i < schema->n_keys; i++) {
		const struct schema_key *key = &schema->keys[i];
		const char *name = "";

		for (size_t k = 0; name && k < key->n; k++)
			name = cell_arena_printf(&schema->arena, "%s%s%s", name,
						 k ? ", " : "",
						 schema->columns[key->columns[k]].told->name);
		if (!name)
			return NULL;
		keys[i] =
			(struct cell_table_key){ i && i == schema->expires ? key->name : name,
						 key->columns, (uint16_t)key->n,
						 key->is_unique };
	}
	return keys;
}

static int held_fill(struct held_table *held, struct assist *assist, struct cell_bytes body,
		     struct cell_error *err)
{
	const struct facts *engine = marks_engine(held->type->message->table);
	struct cell_ref *ref = assist->engines;
	struct schema *schema = held->schema;
	const struct table_table *told = schema->told;
	int r = layout_init(&held->layout, told->name, told->columns, told->n_columns,
			    &schema->arena, err);

	if (r < 0)
		return r;
	while (ref->cell != engine->name)
		ref++;
	held->table = (struct cell_table){
		.ref = ref,
		.store = told->store,
		.name = told->name,
		.version = schema->version,
		.row_size = held->layout.message.size,
		.columns = held->layout.columns,
		.n_columns = told->n_columns,
		.keys = keys_make(schema),
		.n_keys = schema->n_keys,
	};
	held->provision = (struct cell_provision){
		.linked = { CELL_LINKED_PROVISION, sizeof held->provision },
		.ns = table_engine_namespace(engine),
		.cell = held->table.ref->cell,
		.name = cell_arena_printf(&schema->arena, "table %s", told->name),
		.digest = schema->digest,
		.body = arena_copy(&schema->arena, body.at, body.len),
		.body_len = body.len,
	};
	if (!held->table.keys || !held->provision.name || !held->provision.body ||
	    !columns_complete(held->layout.columns, schema))
		return no_memory(err, "the table %s", told->name);
	return 0;
}

/* Put the table of TYPE behind the first *N records, unless it is among them. */
static int held_add(struct assist *assist, struct cell_call *call, const struct type *type,
		    size_t *n)
{
	const char *program =
		describe_is_wanted() ? cell_program_name(call) : cell_own_name(call);
	cell_cleanup(schema_freep) struct schema *schema = NULL;
	struct cell_error *err = cell_error_slot(call);
	struct held_table *held;
	struct cell_bytes body;
	int r = marks_table(&body, type, program, cell_arena(call), err);

	if (r < 0)
		return r;
	r = schema_new(&schema, body.at, body.len, err);
	if (r < 0)
		return cell_wrap(err, r, "%s", type->name);
	for (size_t i = 0; i < *n; i++) {
		const struct held_table *other = held_at(assist, i);

		if (other->type == type)
			return 0;
		if (strcmp(other->table.name, schema->told->name) == 0)
			return cell_fail(err, CELL_ALREADY_EXISTS,
					 "both %s and %s are the table %s", other->type->name,
					 type->name, other->table.name);
	}
	if (*n == ASSIST_TABLES_MAX)
		return cell_fail(err, CELL_RESOURCE_EXHAUSTED,
				 "%s: a program may have %d tables", type->name,
				 ASSIST_TABLES_MAX);
	held = cell_arena_calloc(&schema->arena, 1, sizeof *held);
	if (!held)
		return no_memory(err, "the table of %s", type->name);
	held->type = type;
	held->schema = cell_steal(&schema);
	assist->records[++*n] = &held->provision.linked;
	return held_fill(held, assist, body, err);
}

int step_declare(const struct step *step)
{
	struct assist *assist = step->assist;
	const size_t n_old = assist->n_tables;
	size_t n = n_old;
	int r = 0;

	if (assist->is_declaring)
		return cell_refuse(step->call, CELL_UNAVAILABLE,
				   "other tables are being declared");
	assist->is_declaring = true;
	for (size_t i = 0; r == 0 && i < step->in->n_types; i++) {
		const struct type *type = step_type(step, &step->in->types[i]);

		r = type ? held_add(assist, step->call, type, &n) : CELL_INVALID_ARGUMENT;
	}
	if (r == 0 && !describe_is_wanted())
		r = provision_all(step->call, records_end(assist), n - n_old);
	while (r < 0 && n > n_old)
		schema_free(held_at(assist, --n)->schema);
	assist->n_tables = n;
	for (size_t i = 0; i < assist->n_engines; i++)
		assist->engines[i].linked_end = records_end(assist);
	/* The outbox and the names of objects go to the database of these tables. */
	if (r == 0)
		r = own_provision_linked(step->call, assist->records, records_end(assist))
			    ?: buckets_declare(assist, step->call);
	assist->refusal = r < 0 ? *cell_error(step->call) : (struct cell_error){ 0 };
	assist->is_declaring = false;
	return r;
}

const char *assist_refusal(const struct host *host)
{
	return host->assist && host->assist->refusal.code ? host->assist->refusal.text : NULL;
}

int assist_describe(struct host *host)
{
	int r = 0;

	for (size_t i = 0; r == 0 && describe_is_wanted() && i < host->assist->n_tables;
	     i++) {
		const struct cell_provision *it = &held_at(host->assist, i)->provision;
		const size_t len = strlen(it->ns) + 1 + 2 * it->body_len;
		uint8_t *field = cell_arena_alloc(cell_arena(host->call), len + 16), *text;

		if (!field)
			return no_memory(cell_error_slot(host->call), "the tables");
		text = cell_encode_varint(cell_encode_varint(field,
							     DESCRIBED_TABLES << 3 | 2),
					  len);
		(void)sodium_bin2hex(stpcpy(stpcpy((char *)text, it->ns), " "),
				     2 * it->body_len + 1, it->body, it->body_len);
		r = fd_write_all(atoi(getenv(DESCRIBE_VARIABLE) ?: "-1"), field,
				 (size_t)(text - field) + len);
	}
	if (r < 0)
		return cell_refuse(host->call, r, "writing the tables: %s", strerror(-r));
	return describe_is_wanted() ? buckets_describe(host->assist, host->call) : 0;
}
