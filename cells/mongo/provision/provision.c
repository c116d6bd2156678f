/*
 * MongoDB cannot build an index in a transaction. So the dry pass finds the tables that will
 * change, and their new indexes are built first. The real pass is one transaction. After it,
 * each collection keeps the indexes of the declaration that it then has.
 */
#include "collection.h"

#include <cell/internal/driver/provision.h>
#include <cell/internal/memory.h>
#include <sodium.h>

/* The dry pass's result for one declaration. */
struct plan {
	const char *collection; /* NULL: the table stays as it is */
	struct cell_bytes body;
	bool is_adopted;
};

/* A session's `own`, over both passes. */
struct provisioning {
	struct catalog catalog; /* first, for session.c */
	struct driver_provision *all;
	struct plan *plans;
	size_t n;
	bool has_changes, moves_fields;
};

static int64_t id_new(void)
{
	int64_t id;

	randombytes_buf(&id, sizeof id);
	return id | 1;
}

static int prepare(struct driver_provision *p)
{
	struct layout layout;
	int r = layout_init(&layout, p->after, "", cell_arena(p->call),
			    cell_error_slot(p->call));

	for (size_t i = 0; !r && i < p->after->n_columns; i++) {
		const struct field *field = &layout.fields[i];
		const char *member = field->column->name;
		int first = layout_find(&layout, field->name);

		if (!field_name_is_valid(field->name))
			r = driver_provision_refuse(p, member, "field", FIELD_NAME_RULE);
		else if (first != (int)i)
			r = driver_provision_refuse(p, member, "field",
						    "'%s' has the field '%s' already",
						    layout.fields[first].column->name,
						    field->name);
	}
	return r;
}

/* ---- indexes ---- */

static int indexes_apply(struct link *link, const char *collection, struct cell_bytes body,
			 bool trims)
{
	cell_cleanup(schema_freep) struct schema *schema = NULL;
	struct cell_error *err = cell_error_slot(link->call);
	struct layout layout;
	int r = schema_new(&schema, body.at, body.len, err);

	if (!r)
		r = layout_init(&layout, schema, collection, cell_arena(link->call), err);
	if (!r)
		r = collection_build(link, &layout);
	if (!r && trims)
		r = collection_trim(link, collection, &layout);
	return r;
}

static int indexes_settle(struct link *link, const struct catalog *catalog,
			  const char *collection)
{
	const struct catalog_table *table = catalog_owner(catalog, collection);

	if (!table)
		return collection_trim(link, collection, NULL);
	return indexes_apply(link, collection, table->body, true);
}

/* ---- the two passes ---- */

static bool will_change(const struct driver_provision *p, const struct catalog_table *table)
{
	if (p->n_changes)
		return true;
	for (size_t i = 0; table && i < table->n_records; i++)
		if (table->records[i].version == p->after->version)
			return false;
	return true;
}

static int plan_make(struct provisioning *state, struct driver_provision *p,
		     struct plan *plan)
{
	const struct table_table *was = (p->stored ? p->stored->schema : p->after)->told;
	struct cell_arena *arena = cell_arena(p->call);
	struct layout after;

	if (!will_change(p, catalog_find(&state->catalog, was->store, was->name)))
		return 0;
	*plan = (struct plan){
		.collection =
			catalog_collection(&state->catalog, was->store, was->name, arena),
		.body = p->body,
		.is_adopted = p->is_adopted,
	};
	if (!plan->collection || layout_init(&after, p->after, "", arena, NULL))
		return no_memory(cell_error_slot(p->call), "a migration");
	state->has_changes = true;
	if (p->stored && p->stored->own)
		state->moves_fields |= rewrite_moves_fields(p->stored->own, &after);
	return 0;
}

static int catalog_reload(struct link *link, struct catalog *catalog)
{
	struct head head;

	return head_read(link, &head) ?: catalog_load(link, &head, catalog);
}

static int migrating_set(struct link *link, bool is_on)
{
	return head_update(link, BCON_NEW("$set", "{", "migrating", BCON_BOOL(is_on), "}"),
			   NULL);
}

static int changes_begin(struct link *link, struct provisioning *state)
{
	int r = state->catalog.generation ? 0 : head_create(link);
	struct head head;

	for (const struct plan *plan = state->plans; !r && plan < state->plans + state->n;
	     plan++)
		if (plan->collection)
			r = indexes_apply(link, plan->collection, plan->body, false);
	/* Else another instance would read a moved field as NULL. */
	if (!r && state->moves_fields)
		r = migrating_set(link, true) ?: cell_sleep_ms(link->call, CATALOG_LEASE_MS);
	if (r)
		return r;
	return head_lock(link, 1, &head) ?: catalog_load(link, &head, &state->catalog);
}

/* After the transaction, whatever its outcome. */
static int changes_settle(struct link *link, struct provisioning *state)
{
	int r;

	link_abort(link);
	r = catalog_reload(link, &state->catalog);
	if (!r && state->moves_fields)
		r = migrating_set(link, false);
	for (size_t i = 0; !r && i < state->n; i++)
		if (state->plans[i].collection)
			r = indexes_settle(link, &state->catalog, state->plans[i].collection);
	return r;
}

/* Clean up after the error R, and keep it. A slow index goes on being built. */
static int changes_undo(struct link *link, struct provisioning *state, int r)
{
	const struct cell_error error = *cell_error_slot(link->call);

	if (r != CELL_UNAVAILABLE)
		(void)changes_settle(link, state);
	*cell_error_slot(link->call) = error;
	return r;
}

static int dry_begin(struct driver_session *s, struct driver_provision *all, size_t n)
{
	struct provisioning *state = cell_arena_calloc(cell_arena(s->call), 1, sizeof *state);
	struct plan *plans = cell_arena_calloc(cell_arena(s->call), n, sizeof *plans);
	struct link *link;

	if (!state || !plans)
		return no_memory(cell_error_slot(s->call), "a migration");
	session_close(s);
	*state = (struct provisioning){ .all = all, .plans = plans, .n = n };
	s->own = state;
	return session_link(s, &link) ?: catalog_reload(link, &state->catalog);
}

static int begin(struct driver_provision *all, size_t n)
{
	struct driver_session *s = all->session;
	struct provisioning *state = s->own;
	int r;

	if (all->is_dry)
		return dry_begin(s, all, n);
	state->all = all;
	r = state->has_changes ? changes_begin(s->connection, state) : 0;
	return r ? changes_undo(s->connection, state, r) : 0;
}

static int end(struct driver_session *s, bool commits)
{
	struct provisioning *state = s->own;
	int r = 0;

	if (state->all->is_dry) {
		for (size_t i = 0; !r && i < state->n; i++)
			r = plan_make(state, &state->all[i], &state->plans[i]);
		return r;
	}
	if (!state->has_changes)
		return 0;
	if (commits)
		r = link_commit(s->connection);
	if (r || !commits)
		return changes_undo(s->connection, state, r);
	return changes_settle(s->connection, state);
}

/* ---- the changes ---- */

static struct plan *plan_of(const struct driver_provision *p)
{
	struct provisioning *state = p->session->own;

	return &state->plans[p - state->all];
}

/* Another instance may have provisioned since the dry pass. */
static int plan_check(const struct driver_provision *p, const char *collection)
{
	if (plan_of(p)->collection && strcmp(plan_of(p)->collection, collection) == 0)
		return 0;
	return cell_refuse(p->call, CELL_ABORTED,
			   "another declaration has changed %s at the same time; build again",
			   p->after->told->name);
}

static int create(struct driver_provision *p)
{
	const struct table_table *table = p->after->told;
	struct cell_arena *arena = cell_arena(p->call);
	const char *collection =
		catalog_collection(p->session->own, table->store, table->name, arena);
	struct layout layout;

	if (!collection || layout_init(&layout, p->after, collection, arena, NULL))
		return no_memory(cell_error_slot(p->call), "table %s", table->name);
	if (p->is_dry)
		return collection_inspect(p->session->connection, &layout, &p->is_adopted);
	p->is_adopted = plan_of(p)->is_adopted;
	return plan_check(p, collection);
}

/* Apply UPDATE to a table's entry in the catalog, and free it. */
static int entry_update(struct driver_session *s, const char *store, const char *name,
			bson_t *update)
{
	struct link *link = s->connection;
	struct head head;
	int r = link_run(link, LINK_WRITE,
			 BCON_NEW("update", OWN_TABLES, "updates", "[", "{", "q", "{",
				  "store", BCON_UTF8(store), "name", BCON_UTF8(name), "}",
				  "u", BCON_DOCUMENT(update), "upsert", BCON_BOOL(true), "}",
				  "]"),
			 NULL);

	bson_destroy(update);
	if (!r)
		r = head_update(link,
				BCON_NEW("$set", "{", "generation", BCON_INT64(id_new()),
					 "}"),
				&head);
	return r ?: catalog_load(link, &head, s->own);
}

static int table_rename(struct driver_provision *p, struct driver_view *from,
			struct driver_view *to)
{
	const struct layout *layout = from->own;
	int r = plan_check(p, layout->collection);

	if (!r && catalog_find(p->session->own, to->store, to->name))
		r = cell_refuse(p->call, CELL_FAILED_PRECONDITION,
				"table '%s' exists already", to->name);
	if (!r)
		r = entry_update(p->session, from->store, from->name,
				 BCON_NEW("$set", "{", "store", BCON_UTF8(to->store), "name",
					  BCON_UTF8(to->name), "}"));
	if (r || !from->has_encrypted)
		return r;
	return session_bind(p->session, to) ?: rewrite_documents(p->session, from, to);
}

static int migrate(struct driver_provision *p, const struct migration *migration,
		   struct driver_view *from, struct driver_view *to)
{
	const struct layout *layout = from->own;
	int r = plan_check(p, layout->collection) ?: session_bind(p->session, to);

	if (!r &&
	    (driver_migration_rewrites(migration) || rewrite_moves_fields(layout, to->own)))
		r = rewrite_documents(p->session, from, to);
	return r;
}

static int remember(struct driver_provision *p, const struct driver_record *record)
{
	const char *collection = plan_of(p)->collection;
	int64_t version = (int64_t)record->version;

	/* clang-format off */
	return entry_update(p->session, record->store, record->name, BCON_NEW(
		"$setOnInsert", "{", "_id", BCON_INT64(id_new()),
			"collection", BCON_UTF8(collection),
			"adopted", BCON_BOOL(record->is_adopted), "}",
		"$set", "{", "current", BCON_INT64(version), "}",
		"$addToSet", "{", "versions", "{", "version", BCON_INT64(version), "body",
			BCON_BIN(BSON_SUBTYPE_BINARY, record->body.at, (uint32_t)record->body.len),
		"}", "}"));
	/* clang-format on */
}

const struct driver_provision_ops mongo_provision = {
	.prepare = prepare,
	.begin = begin,
	.end = end,
	.create = create,
	.rename = table_rename,
	.migrate = migrate,
	.remember = remember,
};
