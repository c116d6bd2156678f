/*
 * MongoDB cannot build an index in a transaction. So the dry pass finds the tables that will
 * change, and their new indexes are built first. The real pass is one transaction. After it,
 * each collection keeps the indexes of the declaration that it then has. Meanwhile the
 * catalog marks each table, so that an interrupted migration is noticed. A new table has a
 * claim instead.
 */
#include "claim.h"
#include "collection.h"
#include "nested_types.h"

#include <cell/internal/clock.h>
#include <cell/internal/driver/provision.h>
#include <cell/internal/memory.h>
#include <sodium.h>

/* The dry pass's result for one declaration. */
struct plan {
	const char *collection; /* NULL: the table stays as it is */
	struct cell_bytes body; /* none: only its indexes need repair */
	uint64_t version;       /* that it had; 0: it is new */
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

/* While the server builds an index, its migration may be slow rather than interrupted. */
static int needs_repair(struct link *link, const struct catalog_table *table, bool *ret)
{
	struct own_indexes indexes;
	int r;

	*ret = false;
	if (!catalog_is_overdue(table, clock_ms(CLOCK_REALTIME)))
		return 0;
	r = collection_indexes(link, table->collection, &indexes);
	if (!r)
		*ret = !indexes.is_building;
	return r;
}

static int plan_make(struct provisioning *state, struct driver_provision *p,
		     struct plan *plan)
{
	const struct table_table *was = (p->stored ? p->stored->schema : p->after)->told;
	struct cell_arena *arena = cell_arena(p->call);
	const struct catalog_table *table =
		catalog_find(&state->catalog, was->store, was->name);
	bool changes = will_change(p, table), repairs = false;
	cell_cleanup(schema_freep) struct schema *declared = NULL;
	struct layout after;
	const char *collection =
		catalog_collection(&state->catalog, was->store, was->name, arena);
	int r;

	if (!collection)
		return no_memory(cell_error_slot(p->call), "a migration");
	r = nested_types_check(p, collection);
	if (r)
		return r;
	if (!changes)
		r = needs_repair(p->session->connection, table, &repairs);
	if (!changes && !repairs)
		return r;
	*plan = (struct plan){
		.collection = collection,
		.version = table ? table->version : 0,
		.is_adopted = p->is_adopted,
	};
	if (layout_init(&after, p->after, "", arena, NULL))
		return no_memory(cell_error_slot(p->call), "a migration");
	state->has_changes = true;
	if (!changes)
		return 0;
	plan->body = p->body;
	if (!p->stored || !p->stored->own)
		return 0;
	state->moves_fields |= rewrite_moves_fields(p->stored->own, &after);
	r = schema_new(&declared, p->declared->body, p->declared->n_body,
		       cell_error_slot(p->call));
	if (r)
		return r;
	return dependents_check(p->session->connection, p->stored->own, &after,
				declared->told);
}

static int catalog_reload(struct link *link, struct catalog *catalog)
{
	struct head head;

	return head_read(link, &head) ?: catalog_load(link, &head, catalog);
}

/* Tell all instances that the open transaction has changed the catalog. */
static int catalog_publish(struct link *link, struct catalog *catalog)
{
	struct head head;
	int r = head_update(link,
			    BCON_NEW("$set", "{", "generation", BCON_INT64(id_new()), "}"),
			    &head);

	return r ?: catalog_load(link, &head, catalog);
}

/* In the open transaction. */
static int marks_put(struct link *link, struct provisioning *state, uint64_t migrating_ms)
{
	int r = 0;

	for (size_t i = 0; !r && i < state->n; i++)
		if (state->plans[i].collection)
			r = link_run(link, LINK_WRITE,
				     BCON_NEW("update", OWN_TABLES, "updates", "[", "{", "q",
					      "{", "collection",
					      BCON_UTF8(state->plans[i].collection), "}", "u",
					      "{", "$set", "{", "migrating",
					      BCON_INT64((int64_t)migrating_ms), "}", "}",
					      "}", "]"),
				     NULL);
	return r;
}

static int tables_mark(struct link *link, struct provisioning *state, uint64_t migrating_ms)
{
	struct head head;
	int r = head_lock(link, 1, &head) ?: marks_put(link, state, migrating_ms);

	if (r)
		return r;
	return catalog_publish(link, &state->catalog) ?: link_commit(link);
}

/* Call CHANGE for the collection of each new table. */
static int claims_change(struct link *link, const struct provisioning *state,
			 int (*change)(struct link *link, const char *collection))
{
	int r = 0;

	for (size_t i = 0; !r && i < state->n; i++)
		if (state->plans[i].collection && !state->plans[i].version)
			r = change(link, state->plans[i].collection);
	return r;
}

static int race_refuse(struct cell_call *call, const char *name)
{
	return cell_refuse(call, CELL_ABORTED,
			   "another declaration has changed %s at the same time; build again",
			   name);
}

/* Programs that start together take turns. Mostly the first does the work of all. */
static int turn_take(struct driver_session *s, struct provisioning *state)
{
	struct mongo *mongo = mongo_of(s);
	struct link *link;
	int r;

	server_give(&mongo->server, cell_steal(&s->connection));
	r = task_lock_take(&mongo->provisioning, s->call);
	if (r)
		return r;
	r = session_link(s, &link) ?: catalog_reload(link, &state->catalog);
	for (const struct plan *plan = state->plans; !r && plan < state->plans + state->n;
	     plan++) {
		const struct catalog_table *table =
			catalog_owner(&state->catalog, plan->collection ?: "");

		if (table && table->version != plan->version)
			r = race_refuse(s->call, table->name);
	}
	if (r)
		task_lock_release(&mongo->provisioning);
	return r;
}

static int changes_begin(struct link *link, struct provisioning *state)
{
	int r = state->catalog.generation ? 0 : head_create(link);
	struct head head;

	if (!r)
		r = claims_change(link, state, claim_add)
			    ?: tables_mark(link, state, clock_ms(CLOCK_REALTIME));
	for (const struct plan *plan = state->plans; !r && plan < state->plans + state->n;
	     plan++)
		if (plan->body.at)
			r = indexes_apply(link, plan->collection, plan->body, false);
	/* Else another instance would read a moved field as NULL. */
	if (!r && state->moves_fields)
		r = cell_sleep_ms(link->call, CATALOG_LEASE_MS);
	if (r)
		return r;
	return head_lock(link, 1, &head) ?: catalog_load(link, &head, &state->catalog);
}

/* After the transaction, whatever its outcome. Another instance may migrate meanwhile. */
static int changes_settle(struct link *link, struct provisioning *state)
{
	link_abort(link);
	for (int64_t settled = 0;; settled = state->catalog.generation) {
		int r = catalog_reload(link, &state->catalog);

		if (!r && settled == state->catalog.generation)
			return claims_change(link, state, claim_remove)
				       ?: tables_mark(link, state, 0);
		for (size_t i = 0; !r && i < state->n; i++)
			if (state->plans[i].collection)
				r = indexes_settle(link, &state->catalog,
						   state->plans[i].collection);
		if (r)
			return r;
	}
}

/* Clean up after the error R, and keep it. A slow index goes on being built. */
static void changes_undo(struct link *link, struct provisioning *state, int r)
{
	const struct cell_error error = *cell_error_slot(link->call);

	if (r != CELL_UNAVAILABLE)
		(void)changes_settle(link, state);
	*cell_error_slot(link->call) = error;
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
	if (!state->has_changes)
		return 0;
	r = turn_take(s, state);
	if (r)
		return r;
	r = changes_begin(s->connection, state);
	if (r) {
		changes_undo(s->connection, state, r);
		task_lock_release(&mongo_of(s)->provisioning);
	}
	return r;
}

static int end(struct driver_session *s, bool commits)
{
	struct provisioning *state = s->own;
	int r = 0;

	if (state->all->is_dry) {
		for (size_t i = 0; !r && i < state->n; i++)
			if (!table_is_external(state->all[i].after->told))
				r = plan_make(state, &state->all[i], &state->plans[i]);
		return r;
	}
	if (!state->has_changes)
		return 0;
	/* A repair may have taken a mark and its index. If we cannot build that again, health
	 * says so. */
	if (commits)
		r = marks_put(s->connection, state, clock_ms(CLOCK_REALTIME))
			    ?: link_commit(s->connection);
	if (r || !commits)
		changes_undo(s->connection, state, r);
	else
		r = changes_settle(s->connection, state);
	task_lock_release(&mongo_of(s)->provisioning);
	return r;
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
	if (plan_of(p)->body.at && strcmp(plan_of(p)->collection, collection) == 0)
		return 0;
	return race_refuse(p->call, p->after->told->name);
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
	int r = link_run(link, LINK_WRITE,
			 BCON_NEW("update", OWN_TABLES, "updates", "[", "{", "q", "{",
				  "store", BCON_UTF8(store), "name", BCON_UTF8(name), "}",
				  "u", BCON_DOCUMENT(update), "upsert", BCON_BOOL(true), "}",
				  "]"),
			 NULL);

	bson_destroy(update);
	return r ?: catalog_publish(link, s->own);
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

/* A number must not come back, even if its document is deleted before the first insert. */
static int serials_adopt(struct driver_provision *p, const struct driver_record *record)
{
	const struct catalog_table *table =
		catalog_find(p->session->own, record->store, record->name);
	struct layout layout;
	int r;

	if (!table || !record->is_adopted)
		return 0;
	r = layout_init(&layout, p->after, table->collection, cell_arena(p->call),
			cell_error_slot(p->call));
	layout.table = table->id;
	return r ?: serial_adopt(p->session->connection, &layout);
}

static int remember(struct driver_provision *p, const struct driver_record *record)
{
	const char *collection = plan_of(p)->collection;
	int64_t version = (int64_t)record->version;
	/* clang-format off */
	int r = entry_update(p->session, record->store, record->name, BCON_NEW(
		"$setOnInsert", "{", "_id", BCON_INT64(id_new()),
			"collection", BCON_UTF8(collection),
			"adopted", BCON_BOOL(record->is_adopted), "}",
		"$set", "{", "current", BCON_INT64(version),
			"expiry_waits", BCON_BOOL(record->expiry_waits), "}",
		"$addToSet", "{", "versions", "{", "version", BCON_INT64(version), "body",
			BCON_BIN(BSON_SUBTYPE_BINARY, record->body.at, (uint32_t)record->body.len),
		"}", "}"));
	/* clang-format on */

	return r ?: serials_adopt(p, record);
}

int mongo_expiry_start(struct driver_session *s, const struct driver_view *view)
{
	cell_cleanup(catalog_deinit) struct catalog catalog = { 0 };
	struct link *link;
	struct head head;
	int r = session_link(s, &link) ?: head_lock(link, 1, &head);

	if (r)
		return r;
	/* clang-format off */
	r = link_run(link, LINK_WRITE, BCON_NEW("update", OWN_TABLES, "updates", "[", "{",
		"q", "{", "current", BCON_INT64((int64_t)view->schema->version), "}",
		"u", "{", "$set", "{", "expiry_waits", BCON_BOOL(false), "}", "}", "}", "]"), NULL);
	/* clang-format on */
	if (!r)
		r = catalog_publish(link, &catalog) ?: link_commit(link);
	link_abort(link);
	return r;
}

static int drop_refuse(struct driver_session *s, const struct driver_record *record, bool)
{
	const char *collection =
		s->driver->ops->place(s->driver, record->table, cell_arena(s->call));

	if (!collection)
		return no_memory(cell_error_slot(s->call), "a name");
	return cell_refuse(s->call, CELL_FAILED_PRECONDITION,
			   "mongo drops no table; in mongosh, run db['%s'].drop() and "
			   "db['" OWN_TABLES "'].deleteOne({collection: '%s'}), "
			   "then `cell retire mongo` on each node",
			   collection, collection);
}

const struct driver_provision_ops mongo_provision = {
	.prepare = prepare,
	.begin = begin,
	.end = end,
	.create = create,
	.rename = table_rename,
	.migrate = migrate,
	.remember = remember,
	.drop = drop_refuse,
};
