/* Finds the tables that references join, so that a commit has them before it leaves the loop.
 */
#include "inside.h"

#include <cell/internal/array.h>
#include <stdio.h>

/* The references within one store. Counted, because its users wait. */
struct driver_links {
	struct driver_links *next;
	unsigned refs;
	char store[SCHEMA_NAME_MAX + 1];
	size_t n;
	struct joined {
		char child[SCHEMA_NAME_MAX + 1], parent[SCHEMA_NAME_MAX + 1];
	} all[];
};

static void links_unrefp(struct driver_links **links)
{
	if (*links && --(*links)->refs == 0)
		free(*links);
	*links = NULL;
}

void driver_links_forget(struct driver *driver)
{
	for (struct driver_links *it; (it = driver->links);) {
		driver->links = it->next;
		links_unrefp(&it);
	}
}

static struct driver_links *links_new(const struct driver_record *records, size_t n)
{
	struct driver_links *links;
	size_t total = 0;

	for (size_t i = 0; i < n; i++)
		total += records[i].table->n_references;
	links = calloc(1, sizeof *links + total * sizeof *links->all);
	if (!links)
		return NULL;
	links->refs = 1;
	for (size_t i = 0; i < n; i++)
		for (size_t k = 0; k < records[i].table->n_references; k++) {
			struct joined *it = &links->all[links->n++];

			(void)snprintf(it->child, sizeof it->child, "%s", records[i].name);
			(void)snprintf(it->parent, sizeof it->parent, "%s",
				       records[i].table->references[k].table);
		}
	return links;
}

static struct driver_links *links_find(const struct driver *driver, const char *store)
{
	struct driver_links *it = driver->links;

	while (it && strcmp(it->store, store) != 0)
		it = it->next;
	return it;
}

static int links_get(struct driver_session *s, const char *store, struct driver_links **ret)
{
	const struct driver_filter filter = { .store = store, .only_current = true };
	struct driver *driver = s->driver;
	struct driver_links *links;

	while (!(links = links_find(driver, store))) {
		uint64_t n_forgets = driver->n_forgets;
		struct driver_record *records;
		size_t n;
		int r = driver_list(s, &filter, &records, &n);

		if (r)
			return r;
		if (links_find(driver, store) || n_forgets != driver->n_forgets)
			continue;
		links = links_new(records, n);
		if (!links)
			return no_memory(cell_error_slot(s->call), "the references");
		(void)snprintf(links->store, sizeof links->store, "%s", store);
		links->next = driver->links;
		driver->links = links;
	}
	links->refs++;
	*ret = links;
	return 0;
}

int driver_commit_add(struct driver_commit *commit, struct driver_view *view)
{
	struct driver_view **slot =
		array_push(commit->env.arena, commit->views, commit->n_views);

	if (!slot)
		return no_memory(commit->env.err, "the tables of a commit");
	*slot = driver_view_ref(view);
	return 0;
}

static int table_add(struct driver_session *s, struct driver_commit *commit,
		     const char *store, const char *name)
{
	const struct table_table_ref ref = { .store = store, .name = name };
	DRIVER_VIEW *view = NULL;
	int r;

	for (size_t i = 0; i < commit->n_views; i++)
		if (strcmp(commit->views[i]->name, name) == 0 &&
		    strcmp(commit->views[i]->store, store) == 0)
			return 0;
	r = driver_view_load(s, &ref, &view);
	/* A write that needs the table says so. */
	if (r == CELL_NOT_FOUND)
		return 0;
	return r ?: driver_commit_add(commit, view);
}

static int neighbours_add(struct driver_session *s, struct driver_commit *commit,
			  const struct driver_view *view)
{
	cell_cleanup(links_unrefp) struct driver_links *links = NULL;
	int r = links_get(s, view->store, &links);

	for (size_t i = 0; !r && i < links->n; i++) {
		const struct joined *it = &links->all[i];

		if (strcmp(it->child, view->name) == 0)
			r = table_add(s, commit, view->store, it->parent);
		else if (strcmp(it->parent, view->name) == 0)
			r = table_add(s, commit, view->store, it->child);
	}
	return r;
}

int driver_links_add(struct driver_session *s, struct driver_commit *commit)
{
	int r = 0;

	for (size_t i = 0; !r && i < commit->n_views; i++)
		r = neighbours_add(s, commit, commit->views[i]);
	return r;
}
