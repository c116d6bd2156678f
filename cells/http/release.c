/* The routes that the releases of deployed cells declare: see proto/ops_release.proto. */
#include "door.h"

#include <cell/internal/release.h>
#include <cell/internal/ticket.h>

/* CELL's newest version, and the others behind it. They live as long as the table. */
static const struct http_version *versions_find(const struct door *door, const char *cell,
						size_t *ret_n)
{
	const struct http_stored *stored = &door->table->stored;
	const struct http_version *first = NULL;

	*ret_n = 0;
	for (size_t i = 0; i < stored->n_versions; i++)
		if (strcmp(stored->versions[i].cell, cell) == 0 && (*ret_n)++ == 0)
			first = &stored->versions[i];
	return first;
}

bool release_has_routes(struct door *door, const char *cell)
{
	const struct http_version *newest;
	size_t n;

	/* Another instance may have heard of the release. */
	(void)store_load(door, &(struct cell_error){ 0 });
	newest = versions_find(door, cell, &n);
	return newest && newest->is_released;
}

/* Give VERSION the names that its cell has had, by the release IN. */
static void names_set(const struct ops_release *in, struct http_version *version)
{
	const struct ops_declarations *newest = &in->versions[0];

	for (size_t i = 0; i < newest->n_renamed; i++) {
		if (!starts_with(newest->renamed[i].item, "cell "))
			continue;
		version->n_names = newest->renamed[i].n_cells;
		version->names = newest->renamed[i].cells;
		version->waits =
			in->state == OPS_RELEASE_STATE_ROLLING_OUT && in->n_versions == 1;
	}
}

static int routes_try(struct door *door, struct cell_call *call, const struct ops_release *in)
{
	struct http_version versions[VERSIONS_MAX];
	const struct http_version *old;
	size_t n = 0, n_old;
	int r = store_load(door, cell_error_slot(call));

	if (r < 0)
		return r;
	old = versions_find(door, in->program, &n_old);
	if (!old && in->only_updates)
		return 0;
	if (!in->n_versions) {
		if (!old || old->is_added)
			return 0;
		/* Otherwise follow.c takes them over. */
		for (; !release_withdraws(in, old->is_released) && n < n_old &&
		       n < VERSIONS_MAX;
		     n++) {
			versions[n] = old[n];
			versions[n].is_released = false;
		}
	}
	for (size_t i = 0; i < in->n_versions; i++)
		if (schema_has_marks_of(in->versions[i].schema, HTTP_CELL))
			versions[n++] =
				(struct http_version){ .cell = in->program,
						       .schema = in->versions[i].schema,
						       .site = in->versions[i].site,
						       .is_released = true };
	for (size_t i = 0; i < n; i++)
		versions[i].has_unmarked_peer = n < in->n_versions;
	for (size_t i = 0; in->n_versions && i < n; i++)
		names_set(in, &versions[i]);
	return store_put(door, call, in->program, versions, n, false);
}

static int routes_put(struct door *door, struct cell_call *call, const struct ops_release *in)
{
	int r;

	do
		r = routes_try(door, call, in);
	while (r == CELL_ABORTED);
	/* The cell graphql gives no verdict. UNAVAILABLE would not stop a rollout. */
	if (r == CELL_UNAVAILABLE)
		return cell_wrap(cell_error_slot(call), CELL_ABORTED, "its routes");
	return r;
}

static int match(struct cell_call *call, void *self, const struct ops_release *in)
{
	struct door *door = self;
	int err = release_check(call, door->node, in);

	/* follow_auth() sees to those. */
	if (err || strcmp(in->program, AUTH_CELL) == 0)
		return err;
	err = routes_put(door, call, in);
	if (err != CELL_ALREADY_EXISTS)
		return err;
	/* The other cell may have gone without a word. */
	(void)follow_look(door, call);
	return routes_put(door, call, in);
}

int release_serve(struct door *door, struct cell_call *call)
{
	static const struct ops_releases_handlers handlers = { .match = match };

	return cell_serve(call, &ops_releases_service, &handlers, door);
}
