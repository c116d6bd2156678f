/* Provisioning has one transaction in the file of each store that it changes. */
#include "../sqlite.h"

#include "../file/rows.h"
#include "../file/writer.h"
#include "../layout.h"
#include "../sql/ddl.h"
#include "claim.h"
#include "move.h"
#include "table.h"

static struct store *store_of(const struct driver_provision *p)
{
	return store_find(stores_of(p->session->driver), p->after->told->store);
}

static int prepare(struct driver_provision *p)
{
	const struct table_table *table = p->after->told;
	const char *file = layout_file_of(table);

	if (file && !layout_file_is_valid(file))
		return driver_provision_refuse(
			p, "", "table", "'%s' is not a valid file name; " LAYOUT_FILE_RULE,
			file);
	if (strncasecmp(table->name, DDL_OWN, strlen(DDL_OWN)) == 0 ||
	    strncasecmp(table->name, "sqlite_", strlen("sqlite_")) == 0)
		return driver_provision_refuse(p, "", "table",
					       "names that begin with " DDL_OWN
					       " or sqlite_ are reserved");
	return 0;
}

/* The file that N declarations name for STORE, or "". NULL if none of them is of STORE. */
static const char *file_wanted(const struct store *store, struct driver_provision *all,
			       size_t n)
{
	const char *file = NULL;

	for (size_t i = 0; i < n; i++) {
		if (store_of(&all[i]) != store)
			continue;
		if (layout_file_of(all[i].after->told))
			return layout_file_of(all[i].after->told);
		file = "";
	}
	return file;
}

static int check_file(struct driver_provision *p)
{
	const char *wanted = layout_file_of(p->after->told),
		   *file = strrchr(store_of(p)->path, '/') + 1;

	if (!wanted || strcmp(wanted, file) == 0)
		return 0;
	return driver_provision_refuse(
		p, "", "table",
		"all tables of store '%s' are in one file, which is %s, not %s; "
		"remove `file`, or see cell-sqlite(1) to change it",
		p->after->told->store, file, wanted);
}

static int restage(struct db *db, void *userdata)
{
	struct store *store = userdata;

	return catalog_clean(db, store->name, store->heir)
		       ?: catalog_read(db, store->name, store->heir, &store->staged);
}

/* In the transaction, so that a failed build leaves another application's file as it was. */
static int file_adopt(struct db *db, void *store)
{
	return catalog_create(db) ?: restage(db, store);
}

static int store_take(struct driver_session *s, struct store *store)
{
	int r = task_lock_take(&store->lock, s->call);

	if (r)
		return r;
	store->provisioner = s;
	while (!r && (r = store_load(store, s->call)) == -EBUSY)
		r = store_pause(store, s->call);
	return r;
}

/* A table without `file` may come first. So the default name gives way to another. */
static int store_begin(struct driver_session *s, struct store *store, const char *file)
{
	const char *plain = cell_arena_printf(cell_arena(s->call), "%s.db", store->name);
	int r = 0;

	if (!plain)
		return no_memory(cell_error_slot(s->call), "a name");
	if (!*store->path)
		r = store_create(store, s->call, *file ? file : plain);
	else if (*file && strcmp(file, plain) != 0 &&
		 strcmp(basename(store->path), plain) == 0)
		r = store_rename(store, s->call, file);
	if (!r)
		r = writer_begin(store, s->call);
	return r ?: session_run(s, store, store->is_foreign ? file_adopt : restage, store);
}

struct ending {
	struct store *store;
	bool has_committed; /* perhaps after the caller gave up */
};

static int commit(struct db *db, void *userdata)
{
	struct ending *ending = userdata;
	int r = store_confirm(ending->store, db) ?: db_exec(db, "COMMIT");

	ending->has_committed = r == 0;
	return r;
}

static int end(struct driver_session *s, bool commits)
{
	int r = 0;

	stores_each(store, stores_of(s->driver)) {
		struct ending ending = { .store = store };

		if (store->provisioner != s)
			continue;
		if (commits && !r && store->staged_claim)
			r = claim_store(store, s->call, store->staged_claim == STORE_SHARED);
		else if (commits && !r)
			r = session_run(s, store, commit, &ending);
		store->staged_claim = STORE_UNCLAIMED;
		if (ending.has_committed && !catalog_equal(&store->catalog, &store->staged)) {
			catalog_deinit(&store->catalog);
			store->catalog = store->staged;
			store->staged = (struct catalog){ 0 };
			store->n_migrations++;
			driver_forget(s->driver, NULL, NULL);
		}
		catalog_deinit(&store->staged);
		store->provisioner = NULL;
		store_abandon(store);
		if (ending.has_committed)
			store_settle(store, s->call);
		if (ending.has_committed && store->is_foreign)
			store_reload(store, s->call);
		writer_end(store, s->call);
	}
	return r;
}

/* External tables need no transaction. */
static int store_open(struct store *store, const char *file, struct driver_provision *all,
		      size_t n)
{
	int r = store_take(all->session, store);

	for (size_t i = 0; !r && i < n; i++) {
		const struct table_table *table = all[i].after->told;

		if (store_of(&all[i]) != store)
			continue;
		r = claim_check(&all[i], all, n);
		if (table_is_external(table) && store->staged_claim != STORE_PRIVATE)
			store->staged_claim = table->shared ? STORE_SHARED : STORE_PRIVATE;
	}
	if (r || store->staged_claim)
		return r;
	return store_begin(all->session, store, file);
}

static int begin(struct driver_provision *all, size_t n)
{
	struct store *added;
	int r = 0;

	for (size_t i = 0; !r && i < n; i++)
		r = store_add(stores_of(all->session->driver), all->call,
			      all[i].after->told->store, &added);
	if (!r)
		r = move_begin(all, n);
	stores_each(store, stores_of(all->session->driver)) {
		const char *file = file_wanted(store, all, n);

		if (file && !r)
			r = store_open(store, file, all, n);
	}
	for (size_t i = 0; !r && i < n; i++)
		r = check_file(&all[i]);
	if (r)
		(void)end(all->session, false);
	return r;
}

static int change(struct driver_provision *p, db_fn *fn, struct table_work work)
{
	int r;

	work.store = store_of(p);
	work.to->is_adopted = p->is_adopted;
	r = rows_name(work.to, cell_error_slot(p->call))
		    ?: session_run(p->session, work.store, fn, &work);
	if (r && work.member)
		return driver_provision_refuse(p, work.member, "", "%s",
					       cell_error(p->call)->text);
	p->is_adopted = work.to->is_adopted;
	return r;
}

/* Else any program could adopt the undeclared tables in the file of another. */
static int check_all_shared(struct driver_provision *p)
{
	const struct driver_filter filter = { .store = p->after->told->store,
					      .only_current = true };
	struct driver_record *records;
	size_t n;
	int r = driver_list(p->session, &filter, &records, &n);

	for (size_t i = 0; !r && i < n; i++)
		if (!records[i].table->shared)
			r = cell_refuse(
				p->call, CELL_PERMISSION_DENIED,
				"a shared table cannot adopt one in the file of program '%s'",
				filter.store);
	return r;
}

static int create(struct driver_provision *p)
{
	cell_cleanup(driver_view_unrefp) struct driver_view *view = NULL;
	int r = driver_view_of(p->call, &(struct driver_record){ .body = p->body }, NULL,
			       &view)
			?: change(p, table_create, (struct table_work){ .to = view });

	if (r || !p->is_adopted || !p->after->told->shared)
		return r;
	return check_all_shared(p);
}

static int rename_to(struct driver_provision *p, struct driver_view *from,
		     struct driver_view *to)
{
	return change(p, table_rename, (struct table_work){ .from = from, .to = to })
		       ?: session_run(p->session, store_of(p), restage, store_of(p));
}

static int migrate(struct driver_provision *p, const struct migration *migration,
		   struct driver_view *from, struct driver_view *to)
{
	if (!migration->n_steps)
		return 0;
	return driver_provision_check_drops(p, migration)
		       ?: change(p, table_migrate,
				 (struct table_work){
					 .from = from, .to = to, .migration = migration });
}

static int record_store(struct db *db, void *record)
{
	return catalog_remember(db, record);
}

static int remember(struct driver_provision *p, const struct driver_record *record)
{
	struct driver_record copy = *record;

	return session_run(p->session, store_of(p), record_store, &copy)
		       ?: session_run(p->session, store_of(p), restage, store_of(p));
}

static int drop(struct driver_session *s, const struct driver_record *record, bool only_empty)
{
	struct store *store = store_find(stores_of(s->driver), record->store);
	struct table_dropping dropping = { .name = LAYOUT_NAME(record),
					   .only_empty = only_empty };
	int ended, r = store_take(s, store) ?: store_begin(s, store, "") ?: driver_drop_check(s, record);

	if (!r)
		r = session_run(s, store, table_drop, &dropping)
			    ?: session_run(s, store, restage, store);
	ended = end(s, !r);
	return r ?: ended;
}

static int expiry_store(struct db *db, void *view)
{
	return catalog_expiry_start(db, view);
}

int sqlite_expiry_start(struct driver_session *s, const struct driver_view *view)
{
	struct store *store = rows_store(view);
	int r = writer_run(s, store, expiry_store, view->now);

	for (size_t i = 0; !r && i < store->catalog.n; i++)
		if (store->catalog.records[i].version == view->schema->version)
			store->catalog.records[i].expiry_waits = false;
	return r;
}

const struct driver_provision_ops sqlite_provision = {
	.has_rollback = true,
	.prepare = prepare,
	.begin = begin,
	.end = end,
	.create = create,
	.rename = rename_to,
	.migrate = migrate,
	.remember = remember,
	.drop = drop,
};
