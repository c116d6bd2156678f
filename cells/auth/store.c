/*
 * cellc would fix the database when this cell is built. A setting chooses it, so the tables
 * are declared here when the cell starts. A column's number is its place in its list: append
 * only.
 */
#include "store.h"

#include "auth.h"

#include "celldb.cell.h"
#include "core.cell.h"
#include "nucleus.cell.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/encode.h>
#include <cell/internal/node.h>
#include <cell/internal/path.h>
#include <cell/internal/restored.h>
#include <cell/internal/state.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/table/mode.h>
#include <cell/internal/table/schema.h>

#define PROBE_MS    10000
#define RETRY_MS    1000
#define STORE       "auth"
#define COUNT(list) (sizeof list / sizeof *list)

#define COLUMN_AT(row, member, column_kind, column_flags, count_at)                          \
	{ .name = #member,                                                                   \
	  .kind = CELL_COLUMN_##column_kind,                                                 \
	  .flags = column_flags,                                                             \
	  .offset = offsetof(struct row, member),                                            \
	  .has_offset = UINT32_MAX,                                                          \
	  .count_offset = count_at,                                                          \
	  .size = sizeof((struct row *)0)->member }
#define COLUMN(row, member, kind) COLUMN_AT(row, member, kind, 0, UINT32_MAX)
#define SECRET(row, member, kind) COLUMN_AT(row, member, kind, CELL_COLUMN_SECRET, UINT32_MAX)
#define TIME(row, member)         COLUMN_AT(row, member, INT64, CELL_COLUMN_TIME, UINT32_MAX)
#define TEXTS(row, member)                                                                   \
	COLUMN_AT(row, member, TEXT, CELL_COLUMN_REPEATED, offsetof(struct row, n_##member))

/* A key on the column at this place, counted from 0. */
#define KEY(key_name, place, unique) { key_name, (const uint16_t[]){ place }, 1, unique }
#define EXPIRES(place)               KEY(SCHEMA_EXPIRES, place, false)

/* The first column is the primary key. */
#define TABLE(noun, table_name, ...)                                                         \
	static const struct cell_table_key noun##_keys[] = { __VA_ARGS__ };                  \
	struct cell_table noun##_table = { .ref = &database,                                 \
					   .store = STORE,                                   \
					   .name = table_name,                               \
					   .row_size = sizeof(struct noun##_row),            \
					   .columns = noun##_columns,                        \
					   .n_columns = COUNT(noun##_columns),               \
					   .keys = noun##_keys,                              \
					   .n_keys = COUNT(noun##_keys) }

static struct cell_ref database;

static const struct cell_column user_columns[] = {
	COLUMN(user_row, name, TEXT), SECRET(user_row, hash, TEXT),
	TEXTS(user_row, roles),       COLUMN(user_row, is_disabled, BOOL),
	TIME(user_row, created),
};
TABLE(user, "users", KEY("name", 0, true));

static const struct cell_column role_columns[] = {
	COLUMN(role_row, name, TEXT),
	TEXTS(role_row, may),
};
TABLE(role, "roles", KEY("name", 0, true));

static const struct cell_column session_columns[] = {
	COLUMN(session_row, id, TEXT),    COLUMN(session_row, user, TEXT),
	TIME(session_row, expires),       COLUMN(session_row, kind, UINT32),
	SECRET(session_row, hash, BLOCK), SECRET(session_row, cookie_hash, BLOCK),
	COLUMN(session_row, label, TEXT), TEXTS(session_row, grants),
	TIME(session_row, created),
};
TABLE(session, "sessions", KEY("id", 0, true), KEY("user", 1, false), EXPIRES(2));

static const struct cell_column key_columns[] = {
	COLUMN(key_row, id, TEXT),
	COLUMN(key_row, public_key, BLOCK),
	COLUMN(key_row, node, TEXT),
	TIME(key_row, expires),
};
TABLE(key, "signing_keys", KEY("id", 0, true), EXPIRES(3));

static const struct cell_column revoked_columns[] = {
	COLUMN(revoked_row, user, TEXT),
	TIME(revoked_row, at),
	TIME(revoked_row, expires),
};
TABLE(revoked, "revoked", KEY("user", 0, true), EXPIRES(2));

/* On a server, an application may have taken any name without a prefix. */
static const struct cell_column profile_columns[] = {
	COLUMN(profile_row, user, TEXT),
	COLUMN(profile_row, email, TEXT),
	COLUMN(profile_row, display_name, TEXT),
};
TABLE(profile, "auth_profiles", KEY("user", 0, true), KEY("email", 1, true));

static const struct cell_column session_profile_columns[] = {
	COLUMN(session_profile_row, session, TEXT),
	COLUMN(session_profile_row, email, TEXT),
	COLUMN(session_profile_row, display_name, TEXT),
	TIME(session_profile_row, expires),
};
TABLE(session_profile, "auth_session_profiles", KEY("session", 0, true), EXPIRES(3));

static const struct cell_column link_columns[] = {
	COLUMN(link_row, id, TEXT),    COLUMN(link_row, email, TEXT),
	TIME(link_row, expires),       COLUMN(link_row, purpose, UINT32),
	SECRET(link_row, hash, BLOCK), COLUMN(link_row, next, TEXT),
	TIME(link_row, created),
};
TABLE(link, "auth_links", KEY("id", 0, true), KEY("email", 1, false), EXPIRES(2));

static const struct cell_column signup_columns[] = {
	COLUMN(signup_row, name, TEXT),
	COLUMN(signup_row, state, UINT32),
	COLUMN(signup_row, url, TEXT),
	COLUMN(signup_row, link_path, TEXT),
	COLUMN(signup_row, mails_per_hour, UINT32),
	TEXTS(signup_row, templates),
};
TABLE(signup, "auth_signup", KEY("name", 0, true));

static const struct cell_column factor_columns[] = {
	COLUMN(factor_row, user, TEXT),
	SECRET(factor_row, key, TEXT),
	COLUMN(factor_row, last_step, INT64),
	SECRET(factor_row, recovery, TEXT),
	COLUMN(factor_row, failures, UINT32),
	TIME(factor_row, failed),
	COLUMN(factor_row, pending_session, TEXT),
	TIME(factor_row, expires),
};
TABLE(factor, "auth_factors", KEY("user", 0, true), EXPIRES(7));

static struct cell_table *const tables[] = {
	&user_table,    &role_table,    &session_table,         &key_table,
	&revoked_table, &profile_table, &session_profile_table, &link_table,
	&signup_table,  &factor_table
};

/* libcell sends these when the database says that it does not know a table. */
static struct cell_provision provisions[COUNT(tables)];
static const struct cell_linked *records[COUNT(tables)];

static enum conf_tables where;

static struct table_column column_declare(const struct cell_column *column)
{
	static const enum table_column_type types[] = {
		[CELL_COLUMN_BOOL] = TABLE_COLUMN_TYPE_BOOL,
		[CELL_COLUMN_UINT32] = TABLE_COLUMN_TYPE_UINT32,
		[CELL_COLUMN_INT64] = TABLE_COLUMN_TYPE_INT64,
		[CELL_COLUMN_TEXT] = TABLE_COLUMN_TYPE_TEXT,
		[CELL_COLUMN_BLOCK] = TABLE_COLUMN_TYPE_BYTES,
	};
	bool is_block = column->kind == CELL_COLUMN_BLOCK;

	return (struct table_column){
		.number = column->number,
		.name = column->name,
		.type = column->flags & CELL_COLUMN_TIME ? TABLE_COLUMN_TYPE_TIME
							 : types[column->kind],
		.repeated = column->flags & CELL_COLUMN_REPEATED,
		.secret = column->flags & CELL_COLUMN_SECRET,
		.length = is_block ? column->size : 0,
		.fixed = is_block,
	};
}

/* Number the columns of TABLE, and encode its declaration. `at` is NULL without memory. */
static struct cell_bytes table_encode(struct cell_table *table, struct cell_arena *arena)
{
	struct cell_column *numbered =
		cell_arena_calloc(arena, table->n_columns, sizeof *numbered);
	struct table_column *columns =
		cell_arena_calloc(arena, table->n_columns, sizeof *columns);
	struct table_index *indexes =
		cell_arena_calloc(arena, table->n_keys, sizeof *indexes);
	struct table_table declared = { .store = STORE,
					.name = table->name,
					.n_columns = table->n_columns,
					.columns = columns,
					.key = indexes,
					.n_indexes = table->n_keys - 1 };

	if (!numbered || !columns || !indexes ||
	    !table_mode_set(&declared, where == CONF_TABLES_RAFT ? TABLE_RAFT : TABLE_LOCAL,
			    0, NULL, arena))
		return (struct cell_bytes){ 0 };
	for (uint32_t i = 0; i < table->n_columns; i++) {
		numbered[i] = table->columns[i];
		numbered[i].number = i + 1;
		columns[i] = column_declare(&numbered[i]);
	}
	numbered[0].flags = where == CONF_TABLES_RAFT ? CELL_COLUMN_HAS_LEADER : 0;
	table->columns = numbered;
	for (size_t i = 0; i < table->n_keys; i++)
		indexes[i] = (struct table_index){
			.name = i ? table->keys[i].name : "",
			.n_columns = 1,
			.columns = &numbered[table->keys[i].columns[0]].number,
			.unique = table->keys[i].is_unique,
		};
	declared.indexes = indexes + 1;
	return message_encode(arena, &table_table_type, &declared);
}

static int table_declare(struct cell_call *call, struct cell_table *table,
			 struct cell_provision *provision)
{
	cell_cleanup(schema_freep) struct schema *schema = NULL;
	struct cell_bytes body = table_encode(table, cell_arena(call));
	uint8_t *digest = cell_arena_alloc(cell_arena(call), sizeof schema->digest);
	int err = body.at && digest
			  ? schema_new(&schema, body.at, body.len, cell_error_slot(call))
			  : no_memory(cell_error_slot(call), "table '%s'", table->name);

	if (err)
		return err;
	table->version = schema->version;
	*provision = (struct cell_provision){
		.linked = { CELL_LINKED_PROVISION, sizeof *provision },
		.ns = table_engine_namespace(table_engine_of_cell(database.cell)),
		.cell = database.cell,
		.name = table->name,
		.digest = memcpy(digest, schema->digest, sizeof schema->digest),
		.body = body.at,
		.body_len = body.len,
	};
	return 0;
}

/* The first use of a table declares all of them. */
static int probe(struct cell_call *call, struct cell_error *trouble)
{
	struct key_row row = { .id = "" };
	int err = cell_table_get(cell_within_ms(call, PROBE_MS), &key_table, 0, &row, &row);

	trouble->code = 0;
	if (err == CELL_NOT_FOUND || !err)
		return 0;
	return cell_fail(trouble, err, "its tables: %s", cell_error(call)->text);
}

/* Local tables may be older than the cluster. Then other nodes have other users. */
static void fork_find(struct cell_call *call, struct cell_error *trouble)
{
	struct celldb_table_list list;
	bool has_raft = false, has_local = false;

	if (celldb_admin_list_tables(cell_within_ms(call, PROBE_MS),
				     &(struct celldb_tables_query){ .store = STORE },
				     &list) < 0)
		return;
	for (size_t i = 0; i < list.n_tables; i++) {
		has_raft |= strcmp(list.tables[i].mode, "raft") == 0;
		has_local |= strcmp(list.tables[i].mode, "local") == 0;
	}
	if (has_raft)
		(void)cell_fail(
			trouble, CELL_FAILED_PRECONDITION, "%s",
			has_local
				? "its tables are local, and other nodes use raft tables; "
				  "move them as Tables in cell-auth(8) shows"
				: "its tables have become raft tables; run `cell retire auth`");
}

static bool may_fork(const struct auth *auth)
{
	return auth->conf.tables == CONF_TABLES_AUTO && where == CONF_TABLES_LOCAL;
}

static int trouble_update(struct auth *auth, struct cell_call *call)
{
	struct cell_error found = { 0 };
	const int err = probe(call, &found);

	if (may_fork(auth))
		fork_find(call, &found);
	if (auth->store_trouble.code && !found.code)
		cell_log(CELL_LOG_INFO, "store", "tables_back", NULL);
	auth->store_trouble = found;
	return err;
}

/* Health cannot wait for a probe. So this repeats it until the tables answer. */
static void probe_task(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct auth *auth = userdata;

	cell_idle_begin(call);
	while (trouble_update(auth, call) < 0 && cell_sleep_ms(call, RETRY_MS) == 0)
		cell_rewind(call, mark);
	cell_idle_end(call);
	auth->is_probing = false;
}

const char *store_trouble(struct auth *auth)
{
	if (auth->store_trouble.code || may_fork(auth))
		(void)store_blame(auth, CELL_UNAVAILABLE);
	return auth->store_trouble.code ? auth->store_trouble.text : NULL;
}

int store_blame(struct auth *auth, int err)
{
	if (err != CELL_UNAUTHENTICATED && err != CELL_NOT_FOUND && !auth->is_probing)
		auth->is_probing = cell_spawn_task(auth->root, probe_task, auth) == 0;
	return err;
}

static int tables_declare(struct cell_call *call, enum conf_tables place)
{
	int err = 0;

	where = place;
	database.cell = conf_engine(where);
	database.linked = records;
	database.linked_end = records + COUNT(records);
	for (size_t i = 0; !err && i < COUNT(tables); i++) {
		err = table_declare(call, tables[i], &provisions[i]);
		records[i] = &provisions[i].linked;
	}
	return err;
}

static bool state_has(struct cell_call *call, const char *name)
{
	const char *path = cell_arena_printf(cell_arena(call), "%s/%s",
					     cell_state_folder() ?: ".", name);

	return path && path_exists(path);
}

/* Whether the tables that this node lacks may be in the backup of another node. */
static bool awaits_restore(struct cell_call *call)
{
	struct core_replicas replicas;

	if (!state_has(call, RESTORED_TIME_FILE))
		return false;
	/* If auth had run here, local tables would have come back with it. */
	if (state_has(call, CELL_DEPLOYED_FILE))
		return true;
	return core_get_replicas(call, &replicas) == 0 && replicas.n_nodes > 0;
}

/*
 * Where the tables are. *RET_PLACE is CONF_TABLES_AUTO if they are new in a mesh. A wrong
 * guess of "local" would hide the users of the cluster, so doubt counts as raft.
 */
static int place_find(struct auth *auth, struct cell_call *call, enum conf_tables *ret_place)
{
	struct celldb_table_name name = { .store = STORE, .name = user_table.name };
	struct celldb_table_description found;
	struct nucleus_node_list mesh = { 0 };
	const uint8_t *pong;
	size_t len;
	int err = cell_invoke_bytes(cell_to(call, "celldb", 0),
				    &(struct cell_ref){ .cell = "celldb" }, CELL_CHANNEL_OPS,
				    "cell.ops.v1.Ops/Ping", NULL, 0, &pong, &len);

	if (err)
		return err;
	err = celldb_admin_describe_table(cell_within_ms(call, PROBE_MS), &name, &found);
	if (!err) {
		*ret_place = strcmp(found.info->mode, "raft") == 0 ? CONF_TABLES_RAFT
								   : CONF_TABLES_LOCAL;
	} else if ((err != CELL_NOT_FOUND && err != CELL_PERMISSION_DENIED) ||
		   awaits_restore(call)) {
		*ret_place = CONF_TABLES_RAFT;
	} else {
		if (*auth->resolver &&
		    (err = nucleus_nodes(cell_to(call, auth->resolver, 0), &mesh)))
			return err;
		*ret_place = mesh.n_nodes > 1 ? CONF_TABLES_AUTO : CONF_TABLES_LOCAL;
	}
	return 0;
}

int store_open(struct auth *auth, struct cell_call *call)
{
	enum conf_tables place = auth->conf.tables;
	int err = place ? 0 : place_find(auth, call, &place);

	err = err ?: tables_declare(call, place ?: CONF_TABLES_RAFT);
	if (err)
		return err;
	err = probe(call, &auth->store_trouble);
	/* A mesh that cannot have raft tables gets local ones. */
	if (place || (err != CELL_FAILED_PRECONDITION && err != CELL_PERMISSION_DENIED))
		return 0;
	cell_log(
		CELL_LOG_WARN, "store", "tables_local",
		"effect=\"users and tokens hold only at this node's front door\" reason=\"%s\"",
		cell_error(call)->text);
	err = tables_declare(call, CONF_TABLES_LOCAL);
	if (!err)
		(void)probe(call, &auth->store_trouble);
	return err;
}

bool store_is_shared(void)
{
	if (where < CONF_TABLES_ENGINE)
		return where != CONF_TABLES_LOCAL;
	return table_engine_has(table_engine_of_cell(database.cell), ENGINE_SAME_ROWS);
}
