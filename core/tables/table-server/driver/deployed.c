/* Keeps other meshes from changing the tables of a deployed cell: see struct driver_marks. */
#include "inside.h"

#include <cell/internal/strbuf.h>
#include <cell/internal/text.h>
#include <core.cell.h>

/*
 * A mesh is named by its deployers and this node: "web1 web2 web3". A node alone adds its
 * folder, since two nodes of one machine may have the same name: "web1 (/var/lib/cell)".
 */
#define FOLDER_BEGIN " ("

static int mesh_name(struct cell_call *call, const char **ret_mesh)
{
	struct strbuf text = strbuf_new(cell_arena(call));
	struct core_deployers deployers;
	struct core_node_status status;
	bool is_alone = true;
	int r = core_status(call, &status) ?: core_get_deployers(call, &deployers);

	if (r)
		return r;
	strbuf_put(&text, "%s", status.node);
	for (size_t i = 0; i < deployers.n_nodes; i++) {
		if (strcmp(deployers.nodes[i], status.node) == 0)
			continue;
		strbuf_put(&text, " %s", deployers.nodes[i]);
		is_alone = false;
	}
	if (is_alone)
		strbuf_put(&text, FOLDER_BEGIN "%s)", status.statedir);
	*ret_mesh = strbuf_text(&text);
	return *ret_mesh ? 0 : no_memory(cell_error_slot(call), "a name");
}

/* The node after the one at AT, in the name of a mesh; or NULL. */
static const char *node_next(const char *at)
{
	const char *blank = strchr(at, ' ');

	if (!blank || starts_with(blank, FOLDER_BEGIN))
		return NULL;
	return blank + 1;
}

/* Servers come and go one by one, so one common node is enough. */
static bool is_same_mesh(const char *one, const char *other)
{
	if (!node_next(one) && !node_next(other))
		return strcmp(one, other) == 0;
	for (const char *a = one; a; a = node_next(a)) {
		const size_t len = strcspn(a, " ");

		for (const char *b = other; b; b = node_next(b))
			if (strcspn(b, " ") == len && memcmp(a, b, len) == 0)
				return true;
	}
	return false;
}

/* The first mesh keeps its mark. */
static int store_mark(struct driver_session *s, const char *store, const char *own)
{
	const struct driver_marks *marks = s->driver->ops->marks;
	const char *marked = NULL;
	int r = marks->get(s, store, &marked);

	if (r || (marked && (strcmp(marked, own) == 0 || !is_same_mesh(marked, own))))
		return r;
	return marks->put(s, store, own);
}

void driver_deployed_mark(struct cell_macro_work *work)
{
	DRIVER_SESSION s = { .call = cell_macro_call(work), .driver = cell_macro_self(work) };
	const struct cell_peer *peer = cell_call_peer(s.call);
	const struct core_deployment_request request = { .cell = peer->cell };
	size_t n;
	const struct macro_declared *const *all = cell_provision_together(work, &n);
	const char *own = NULL, *last = "";
	int r;

	if (!s.driver->ops->marks || peer->is_outside ||
	    core_get_deployment(s.call, &request, &(struct core_deployment){ 0 }) < 0)
		return;
	r = mesh_name(s.call, &own) ?: driver_open(&s);
	for (size_t i = 0; !r && i < n; i++) {
		struct table_table table;

		r = table_table_type.decode(&table, all[i]->body, all[i]->n_body, 0,
					    cell_arena(s.call), cell_error_slot(s.call));
		if (r || strcmp(table.store, last) == 0)
			continue;
		last = table.store;
		r = store_mark(&s, table.store, own);
	}
	/* The instance must start, also while the server only reads. */
	if (r)
		cell_log(CELL_LOG_WARN, "table", "not_marked_as_deployed", "of=%s status=%s",
			 peer->cell, cell_status_name(r));
}

int driver_deployed_check(struct driver_session *s, const char *store)
{
	const struct driver_marks *marks = s->driver->ops->marks;
	const char *marked = NULL, *own = NULL;
	int r = marks ? marks->get(s, store, &marked) : 0;

	if (r || !marked)
		return r;
	r = mesh_name(s->call, &own);
	if (r || is_same_mesh(marked, own))
		return r;
	return cell_refuse(
		s->call, CELL_FAILED_PRECONDITION,
		"%s is deployed on %.*s, so this node needs a database of its own; "
		"in a copy, or to take it over, run `%s%s%s`",
		store, (int)strcspn(marked, " "), marked, marks->removal_begin, store,
		marks->removal_end);
}

int driver_deployed_check_place(struct driver_session *s, const struct table_table *near,
				const char *name)
{
	const struct driver_filter filter = { .name = name, .only_current = true };
	struct table_table table = *near;
	struct driver_record *others = NULL;
	const char *place;
	size_t n = 0;
	int r = s->driver->ops->marks ? driver_list(s, &filter, &others, &n) : 0;

	table.name = name;
	place = driver_place(s->call, s->driver, &table);
	for (size_t i = 0; !r && i < n; i++)
		if (strcmp(others[i].store, near->store) != 0 &&
		    strcmp(driver_place(s->call, s->driver, others[i].table), place) == 0)
			r = driver_deployed_check(s, others[i].store);
	return r;
}
