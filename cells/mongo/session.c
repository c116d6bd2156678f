/* Sessions, and the catalog that they see. One that provisions has its own, in `own`. */
#include "mongo.h"

#include "provision/collection.h"

#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/float_member.h>

#define WANTED_MS (10 * 60 * 1000)

static void wanted_note(struct driver_session *s)
{
	mongo_of(s)->wanted_until_ms = clock_ms(CLOCK_MONOTONIC) + WANTED_MS;
}

int session_link(struct driver_session *s, struct link **ret)
{
	struct link *link = s->connection;
	int r = link ? 0 : server_take(s->call, &mongo_of(s)->server, s->is_long, &link);

	if (r && s->own)
		wanted_note(s);
	s->connection = *ret = link;
	return r;
}

void session_close(struct driver_session *s)
{
	server_give(&mongo_of(s)->server, cell_steal(&s->connection));
	if (s->own)
		catalog_deinit(cell_steal(&s->own));
}

static int tables_take(void *catalog, const bson_t *docs, size_t n)
{
	int r = 0;

	for (size_t i = 0; !r && i < n; i++)
		r = catalog_add(catalog, &docs[i]);
	return r;
}

int catalog_load(struct link *link, const struct head *head, struct catalog *catalog)
{
	struct catalog fresh = { .generation = head->generation };
	int r = 0;

	if (catalog->generation == head->generation)
		return 0;
	/* Without a head nothing locks, so no table may be used. */
	if (head->generation)
		r = link_each(link, LINK_READ, BCON_NEW("find", OWN_TABLES), tables_take,
			      &fresh);
	if (r) {
		catalog_deinit(&fresh);
		return r;
	}
	catalog_deinit(catalog);
	*catalog = fresh;
	return 0;
}

int catalog_follow(struct link *link, const struct head *head, struct mongo *mongo)
{
	int r;

	if (mongo->catalog.generation == head->generation)
		return 0;
	r = catalog_load(link, head, &mongo->catalog);
	mongo->lease_ends_ms = 0;
	driver_forget(&mongo->driver, NULL, NULL);
	return r;
}

int catalog_check(const struct catalog *catalog, const struct driver_view *view,
		  struct cell_error *err)
{
	const struct catalog_table *table = catalog_find(catalog, view->store, view->name);
	const struct layout *layout = view->now->own;

	if (view->is_external)
		return 0;
	if (table && table->id == layout->table && table->version == layout->schema->version)
		return 0;
	return cell_fail(err, CELL_ABORTED, "table %s has changed", view->name);
}

static int lease_renew(struct driver_session *s)
{
	uint64_t start_ms = clock_ms(CLOCK_BOOTTIME);
	struct link *link;
	struct head head;
	int r = session_link(s, &link);

	if (r)
		return r;
	r = head_read(link, &head) ?: catalog_follow(link, &head, mongo_of(s));
	if (!r && !catalog_is_migrating(&mongo_of(s)->catalog))
		mongo_of(s)->lease_ends_ms = start_ms + CATALOG_LEASE_MS;
	return r;
}

int session_check(struct driver_session *s, const struct driver_view *view)
{
	int r = 0;

	if (s->own || view->is_external)
		return 0;
	if (clock_ms(CLOCK_BOOTTIME) >= mongo_of(s)->lease_ends_ms)
		r = lease_renew(s);
	return r ?: catalog_check(&mongo_of(s)->catalog, view, cell_error_slot(s->call));
}

static const struct catalog *catalog_of(const struct driver_session *s)
{
	return s->own ?: &mongo_of(s)->catalog;
}

int session_list(struct driver_session *s, const struct driver_filter *filter,
		 struct driver_record **ret, size_t *ret_n)
{
	int r = s->own ? 0 : lease_renew(s);

	/* Commands look into each engine, but only programs name a version. */
	if (r && filter->version)
		wanted_note(s);
	if (r)
		return r;
	if (catalog_list(catalog_of(s), filter, cell_arena(s->call), ret, ret_n))
		return no_memory(cell_error_slot(s->call), "the tables");
	return 0;
}

static int required_find(struct driver_session *s, struct layout *layout)
{
	cell_cleanup(doc_freep) bson_t *entry = NULL;
	bson_iter_t at, name;
	struct link *link;
	int r = session_link(s, &link) ?: collection_find(link, layout->collection, &entry);

	if (r || !doc_find(entry, FIRST_DOC ".options.validator.$jsonSchema.required", &at) ||
	    !bson_iter_recurse(&at, &name))
		return r;
	while (bson_iter_next(&name) && BSON_ITER_HOLDS_UTF8(&name)) {
		const int i = layout_find(layout, bson_iter_utf8(&name, NULL));

		if (i >= 0 && strcmp(layout->fields[i].name, FIELD_ID) != 0)
			layout->fields[i].is_required = true;
	}
	return 0;
}

/* It has no entry in the catalog, so its version numbers it. */
static int external_bind(struct driver_session *s, struct driver_view *view,
			 struct layout *layout)
{
	layout->table = (int64_t)view->schema->version;
	for (size_t i = 0; i < view->schema->n_columns; i++)
		if (layout->fields[i].form == FORM_HEX)
			return cell_refuse(
				s->call, CELL_FAILED_PRECONDITION,
				"MongoDB sorts the bytes of '%s' by their length; give the "
				"member a fixed length, or remove its index",
				layout->fields[i].column->name);
	return 0;
}

int session_bind(struct driver_session *s, struct driver_view *view)
{
	const struct catalog *catalog = catalog_of(s);
	const struct catalog_table *table = catalog_find(catalog, view->store, view->name);
	const char *collection =
		view->is_external
			? external_table_name(view->schema->told)
			: catalog_collection(catalog, view->store, view->name, &view->arena);
	struct layout *layout = cell_arena_alloc(&view->arena, sizeof *layout);
	int r;

	if (!layout || !collection)
		return no_memory(cell_error_slot(s->call), "table %s", view->name);
	r = layout_init(layout, view->schema, collection, &view->arena,
			cell_error_slot(s->call));
	layout->table = table ? table->id : 0;
	layout->view = view;
	layout->is_adopted = view->is_adopted;
	view->own = layout;
	if (!r && view->is_external) {
		layout->witnesses = witnesses_of(&mongo_of(s)->witnesses, collection);
		if (!layout->witnesses)
			return no_memory(cell_error_slot(s->call), "table %s", view->name);
	}
	for (size_t i = 0; !r && i < view->schema->n_columns; i++) {
		view->columns[i].is_date = layout->fields[i].form == FORM_DATE;
		layout->fields[i].is_owners |= view->is_adopted;
		layout->fields[i].column = float_column(view, i);
	}
	if (r || !view->is_external)
		return r;
	return external_bind(s, view, layout) ?: required_find(s, layout);
}
