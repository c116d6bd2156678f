/* Sessions, the records of an engine's tables, the cache of their views, and who may use
 * them. */
#include "inside.h"

#include <cell/internal/encode.h>
#include <cell/internal/clock.h>
#include <cell/internal/facts.h>
#include <cell/internal/table/rules.h>
#include <cell/internal/table/tapped.h>
#include <cell/internal/table/grant.h>
#include <cell/internal/table/moving.h>
#include <cell/internal/table/personal.h>
#include <stdlib.h>

struct driver_cached {
	struct driver_cached *next;
	struct driver_view *view;
};

struct driver_env driver_env_of(struct cell_call *call, const struct driver *driver)
{
	return (struct driver_env){ .seal = driver->seal,
				    .arena = cell_arena(call),
				    .err = cell_error_slot(call) };
}

int driver_open(struct driver_session *s)
{
	int r = s->driver->ops->open ? s->driver->ops->open(s) : 0;

	s->is_open = r == 0;
	return r;
}

void driver_close(struct driver_session *s)
{
	if (s->is_open && s->driver->ops->close)
		s->driver->ops->close(s);
	if (s->is_open && !s->is_passive)
		driver_wake(s->driver);
	/* The cell's own jobs and the looks of watchers are no use of it. */
	if (s->is_open && !s->is_passive && !s->is_long &&
	    cell_call_peer(s->call) != cell_call_peer(s->driver->call))
		driver_hurry(s->driver);
	s->is_open = false;
}

/* ---- records ---- */

static bool record_matches(const struct driver_record *it, const struct driver_filter *filter)
{
	return (!filter->store || strcmp(it->store, filter->store) == 0) &&
	       (!filter->name || strcmp(it->name, filter->name) == 0) &&
	       (!filter->version || it->version == filter->version) &&
	       (!filter->only_current || it->is_current) &&
	       (!filter->word ||
		memmem(it->body.at, it->body.len, filter->word, strlen(filter->word)));
}

static int record_compare(const void *left, const void *right)
{
	const struct driver_record *a = left, *b = right;

	return strcmp(a->store, b->store) ?: strcmp(a->name, b->name) ?: b->is_current - a->is_current;
}

int driver_list(struct driver_session *s, const struct driver_filter *filter,
		struct driver_record **ret, size_t *ret_n)
{
	struct cell_error *err = cell_error_slot(s->call);
	struct cell_arena *arena = cell_arena(s->call);
	struct driver_record *all = NULL;
	size_t n_all = 0, n = 0;
	int r = s->driver->ops->list(s, filter, &all, &n_all);

	*ret_n = 0;
	if (r)
		return r;
	for (size_t i = 0; i < n_all; i++) {
		struct table_table *table;

		if (!record_matches(&all[i], filter))
			continue;
		table = cell_arena_alloc(arena, sizeof *table);
		if (!table)
			return no_memory(err, "the tables");
		r = message_decode(arena, &table_table_type, all[i].body, table, err);
		if (r)
			return cell_wrap(err, r, "the declaration of table '%s'",
					 all[i].name);
		all[i].table = table;
		all[n++] = all[i];
	}
	if (n)
		qsort(all, n, sizeof *all, record_compare);
	*ret = all;
	*ret_n = n;
	return 0;
}

int driver_current(struct driver_session *s, const char *store, const char *name,
		   struct driver_record *ret)
{
	const struct driver_filter filter = { .store = store,
					      .name = name,
					      .only_current = true };
	struct driver_record *records;
	size_t n;
	int r = driver_list(s, &filter, &records, &n);

	if (r)
		return r;
	if (!n)
		return cell_refuse(s->call, CELL_NOT_FOUND, "no table '%s' in store '%s'",
				   name, store);
	*ret = records[0];
	return 0;
}

/* The record of REF's version, under any name; or NULL. */
static int version_find(struct driver_session *s, const struct table_table_ref *ref,
			const struct driver_record **ret)
{
	const struct driver_filter filter = { .store = ref->store, .version = ref->version };
	struct driver_record *records;
	size_t n;
	int r = driver_list(s, &filter, &records, &n);

	*ret = NULL;
	for (size_t i = 0; i < n; i++)
		if (!*ret || strcmp(records[i].name, ref->name) == 0)
			*ret = &records[i];
	return r;
}

int driver_name_now(struct driver_session *s, const struct table_table_ref *ref,
		    const char **ret)
{
	const struct driver_record *record;
	int r = version_find(s, ref, &record);

	*ret = record ? record->name : NULL;
	return r;
}

/* ---- the cache ---- */

/* VERSION 0: the newest. The versions of an external table know nothing of each other. */
static struct driver_view *cached_find(const struct driver *driver, const char *store,
				       const char *name, uint64_t version)
{
	for (const struct driver_cached *it = driver->cached; it; it = it->next) {
		struct driver_view *view = it->view;
		bool is_newest = view->now == view && !view->is_external;
		bool is_version = version ? view->schema->version == version : is_newest;

		if (is_version && strcmp(view->name, name) == 0 &&
		    strcmp(view->store, store) == 0)
			return view;
	}
	return NULL;
}

static void cached_add(struct driver *driver, struct driver_view *view)
{
	struct driver_cached *it;

	if (cached_find(driver, view->store, view->name, view->schema->version))
		return;
	it = malloc(sizeof *it);
	if (!it)
		return;
	*it = (struct driver_cached){ .next = driver->cached, .view = driver_view_ref(view) };
	driver->cached = it;
}

/* A NAME that is not cached may be a former one, so then all tables of STORE are dropped. */
void driver_forget(struct driver *driver, const char *store, const char *name)
{
	bool is_known = store && cached_find(driver, store, name, 0);
	struct driver_cached **at = &driver->cached;

	driver->n_forgets++;
	driver_links_forget(driver);
	while (*at) {
		struct driver_cached *it = *at;

		if (store && (strcmp(it->view->store, store) != 0 ||
			      (is_known && strcmp(it->view->name, name) != 0))) {
			at = &it->next;
			continue;
		}
		*at = it->next;
		driver_view_unref(it->view);
		free(it);
	}
}

const struct driver_view *driver_expiring(const struct driver *driver, size_t i)
{
	for (const struct driver_cached *it = driver->cached; it; it = it->next)
		if (it->view->now == it->view && it->view->schema->expires && i-- == 0)
			return it->view;
	return NULL;
}

struct driver_view *driver_encrypted(const struct driver *driver, size_t i)
{
	for (const struct driver_cached *it = driver->cached; it; it = it->next)
		if (it->view->now == it->view && it->view->has_encrypted && i-- == 0)
			return it->view;
	return NULL;
}

static bool is_plain(void *driver, const struct table_table_ref *ref)
{
	const struct driver_view *view = cached_find(driver, ref->store, ref->name, 0);

	return view && !table_has_secret(view->schema->told);
}

bool driver_guard_tap(void *driver, const struct cell_method *method,
		      struct cell_bytes request)
{
	return table_request_is_plain(method, request, is_plain, driver);
}

/* ---- views ---- */

int driver_view_of(struct cell_call *call, const struct driver_record *record,
		   struct driver_view *now, struct driver_view **ret)
{
	struct cell_error *err = cell_error_slot(call);
	struct schema *schema;
	int r = schema_new(&schema, record->body.at, record->body.len, err)
			?: driver_view_new(ret, schema, now, err);

	if (r)
		return r;
	(*ret)->is_adopted = record->is_adopted;
	(*ret)->expiry_waits = record->expiry_waits;
	return 0;
}

int driver_bind(struct driver_session *s, struct driver_view *view)
{
	const int r = s->driver->ops->bind ? s->driver->ops->bind(s, view) : 0;

	view->bound_us = clock_us(CLOCK_MONOTONIC);
	return r;
}

static int newest_load(struct driver_session *s, const char *store, const char *name,
		       struct driver_view **ret)
{
	struct driver_view *cached = cached_find(s->driver, store, name, 0);
	struct driver_record record;

	if (cached) {
		*ret = driver_view_ref(cached);
		return 0;
	}
	return driver_current(s, store, name, &record) ?: driver_view_of(s->call, &record, NULL, ret) ?: driver_bind(s, *ret);
}

/* *RET may be set after a failure, too. */
static int version_load(struct driver_session *s, const struct driver_record *record,
			struct driver_view **ret)
{
	struct driver_view *cached =
		cached_find(s->driver, record->store, record->name, record->version);
	DRIVER_VIEW *now = NULL;
	const char *member;
	int r;

	if (cached) {
		*ret = driver_view_ref(cached);
		return 0;
	}
	if (record->is_current)
		return driver_view_of(s->call, record, NULL, ret) ?: driver_bind(s, *ret);
	r = newest_load(s, record->store, record->name, &now)
		    ?: driver_view_of(s->call, record, now, ret);
	if (r)
		return r;
	/* Binding checks the columns, but cannot see their members or marks. */
	if (!s->driver->ops->has_filters || (*ret)->schema->has_nested ||
	    personal_stamp_column(now->schema->told) >= 0)
		r = migration_coexists((*ret)->schema, now->schema, &member,
				       cell_error_slot(s->call));
	if (r || !s->driver->ops->has_filters)
		return r;
	return driver_bind(s, *ret);
}

int driver_moving_find(struct driver_session *s, const struct table_table_ref *ref,
		       const struct driver_record **ret)
{
	const struct table_table_ref anywhere = { .name = ref->name,
						  .version = ref->version };
	const struct driver_record *record;
	const struct driver_view *cached;
	struct driver_record now;
	int r = version_find(s, &anywhere, &record);

	*ret = NULL;
	if (r || !record)
		return r;
	r = driver_current(s, record->store, record->name, &now);
	if (r || !table_is_moving_from(now.table, ref->store))
		return r;
	/* Another node may have moved it. */
	cached = cached_find(s->driver, now.store, now.name, 0);
	if (cached && cached->schema->version != now.version)
		driver_forget(s->driver, now.store, now.name);
	*ret = record;
	return 0;
}

static int refuse_unknown(struct driver_session *s, const struct table_table_ref *ref)
{
	struct driver_record record;
	int r = driver_current(s, ref->store, ref->name, &record);

	if (r == CELL_NOT_FOUND)
		return cell_refuse(s->call, CELL_FAILED_PRECONDITION,
				   "no table '%s' in store '%s': provision it again",
				   ref->name, ref->store);
	if (r)
		return r;
	return cell_refuse(
		s->call, CELL_FAILED_PRECONDITION,
		"table '%s' of store '%s' is not known in this version: provision it again",
		ref->name, ref->store);
}

static int ref_load(struct driver_session *s, const struct table_table_ref *ref,
		    struct driver_view **ret)
{
	const struct driver_record *record;
	int r = driver_external_view(s, ref, ret);

	if (r != DRIVER_NOT_EXTERNAL)
		return r;
	if (!ref->version)
		return newest_load(s, ref->store, ref->name, ret);
	r = version_find(s, ref, &record);
	if (!r && !record)
		r = driver_moving_find(s, ref, &record);
	if (r)
		return r;
	return record ? version_load(s, record, ret) : refuse_unknown(s, ref);
}

/*
 * An engine that takes older views learns of another node's migration when a statement fails.
 * Changed members of a nested column make none fail. A command names no version, and its
 * filter may use what is new. So for those, ask the catalog.
 */
static bool needs_refresh(const struct driver_session *s, const struct table_table_ref *ref,
			  const struct driver_view *cached)
{
	const struct cell_peer *peer = cell_call_peer(s->call);
	const bool is_command = !ref->version && (peer->is_outside || !*peer->cell) &&
				peer != cell_call_peer(s->driver->call);

	if (cached->is_external)
		return false;
	return s->driver->ops->has_filters && (cached->schema->has_nested || is_command);
}

static int cached_refresh(struct driver_session *s, struct driver_view *cached)
{
	DRIVER_VIEW *view = driver_view_ref(cached);
	struct driver_record record;
	int r = driver_current(s, view->store, view->name, &record);

	if (r && r != CELL_NOT_FOUND)
		return r;
	if (r || record.version != view->now->schema->version)
		driver_forget(s->driver, view->store, view->name);
	return 0;
}

int driver_view_load(struct driver_session *s, const struct table_table_ref *ref,
		     struct driver_view **ret)
{
	struct driver *driver = s->driver;
	struct driver_view *cached = cached_find(driver, ref->store, ref->name, ref->version);
	uint64_t n_forgets = driver->n_forgets;
	DRIVER_VIEW *view = NULL;
	int r;

	if (cached && needs_refresh(s, ref, cached)) {
		r = cached_refresh(s, cached);
		if (r)
			return r;
		cached = cached_find(driver, ref->store, ref->name, ref->version);
	}
	if (cached) {
		*ret = driver_view_ref(cached);
		return 0;
	}
	r = ref_load(s, ref, &view);
	if (r)
		return r;
	/* If a table has changed meanwhile, the view serves only this call. */
	if (n_forgets == driver->n_forgets) {
		/* Another node may have migrated the table. */
		cached = cached_find(driver, view->store, view->name, 0);
		if (cached && !view->is_external &&
		    cached->schema->version != view->now->schema->version)
			driver_forget(driver, view->store, view->name);
		cached_add(driver, view->now);
		cached_add(driver, view);
	}
	*ret = cell_steal(&view);
	return 0;
}

int driver_check_current(struct driver_session *s, const struct driver_view *view)
{
	struct driver_record record;
	int r;

	if (view->is_external)
		return 0;
	r = driver_current(s, view->store, view->name, &record);
	if (r || record.version == view->schema->version)
		return r;
	driver_forget(s->driver, view->store, view->name);
	return cell_refuse(s->call, CELL_ABORTED, "the table has changed");
}

/* ---- grants ---- */

static enum grant caller_grant(const struct driver_session *s, const struct driver_view *view)
{
	const struct table_table *table = view->now->schema->told;
	const struct cell_peer *peer = cell_call_peer(s->call);

	/* The cell's own tasks may use all tables. */
	if (table->shared || peer == cell_call_peer(s->driver->call) || peer->is_outside ||
	    !*peer->cell || strcmp(peer->cell, view->store) == 0 ||
	    table_is_moving_from(table, peer->cell))
		return GRANT_WRITE;
	return grant_of_caller(table, s->call);
}

/* Whether the caller is the table's own program. Commands name no version. */
static bool is_program(const struct driver_session *s, const struct table_table_ref *ref,
		       const struct driver_view *view)
{
	const struct cell_peer *peer = cell_call_peer(s->call);

	if (!ref->version || peer == cell_call_peer(s->driver->call))
		return false;
	return peer->is_outside || !*peer->cell || strcmp(peer->cell, view->store) == 0 ||
	       (view->schema->told->shared && !facts_shipped(peer->cell));
}

int driver_view_find(struct driver_session *s, const struct table_table_ref *ref,
		     struct driver_view **ret)
{
	DRIVER_VIEW *view = NULL;
	int r;

	if (!ref)
		return cell_refuse(s->call, CELL_INVALID_ARGUMENT, "no table is named");
	r = driver_view_load(s, ref, &view);
	if (r)
		return r;
	if (caller_grant(s, view) == GRANT_NONE)
		return cell_refuse(
			s->call, CELL_PERMISSION_DENIED,
			"store '%s' is private to its program; cell '%s' may not use it",
			ref->store, cell_call_peer(s->call)->cell);
	if (view->now->expiry_waits && view->schema->expires && is_program(s, ref, view))
		view->now->has_program = true;
	if (view->is_external)
		driver_external_note_use(s, ref);
	else
		rules_note_use(s->call, ref, TABLE_LOCAL);
	*ret = cell_steal(&view);
	return 0;
}

struct driver_view *driver_view_cached(struct driver_session *s,
				       const struct table_table_ref *ref)
{
	struct driver_view *view =
		ref ? cached_find(s->driver, ref->store, ref->name, ref->version) : NULL;

	if (!view || view->is_external || caller_grant(s, view) == GRANT_NONE)
		return NULL;
	rules_note_use(s->call, ref, TABLE_LOCAL);
	return driver_view_ref(view);
}

int driver_check_write(const struct driver_session *s, const struct driver_view *view)
{
	if (caller_grant(s, view) == GRANT_WRITE)
		return 0;
	return cell_refuse(s->call, CELL_PERMISSION_DENIED, GRANT_ONLY_READ_TEXT,
			   cell_call_peer(s->call)->cell, view->name, view->store);
}
