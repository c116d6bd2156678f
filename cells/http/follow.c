/*
 * Without a release, an instance brings its routes when it starts, but nobody says when they
 * end. So we watch the instances of each cell that has routes, and ask them. The versions
 * that run are the ones that count. While none runs, the newest one stays, until the cell
 * itself is gone.
 */
#include "door.h"

#include "core.cell.h"
#include "deploy.cell.h"
#include "nucleus.cell.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/internal/fnv.h>
#include <cell/internal/node.h>
#include <cell/internal/text.h>
#include <cell/internal/ticket.h>

#define ASK_MS   2000
#define START_MS 10000 /* for the cell auth */
#define PAUSE_MS 100  /* between two looks */
#define RETRY_MS 2000 /* after a look or a watch has failed */

/* The node's report on one cell. */
struct survey {
	const char *cell;
	bool wants_all; /* and not only one witness for each revision */
	bool is_known, is_deployed, is_starting;
	struct witness *witnesses;
	size_t n_witnesses;
	unsigned n_instances;
};

static struct cell_call *briefly(struct cell_call *call, const char *cell, uint64_t instance)
{
	return cell_within_ms(cell_to(call, cell, instance), ASK_MS);
}

/* Whether one of the N witnesses in ALL has the revision of WITNESS. */
static bool revision_is_among(const struct witness *witness, const struct witness *all, size_t n)
{
	for (size_t i = 0; witness->revision && i < n; i++)
		if (strcmp(all[i].revision ?: "", witness->revision) == 0)
			return true;
	return false;
}

static int witness_add(struct cell_call *call, struct survey *survey, struct witness witness)
{
	struct witness *added;

	survey->n_instances++;
	if (!survey->wants_all &&
	    revision_is_among(&witness, survey->witnesses, survey->n_witnesses))
		return 0;
	added = array_push(cell_arena(call), survey->witnesses, survey->n_witnesses);
	if (!added || !witness.place)
		return no_memory(cell_error_slot(call), "the instances of %s", survey->cell);
	*added = witness;
	return 0;
}

static int survey_here(struct cell_call *call, struct survey *survey)
{
	struct core_list_request request = { .cell = survey->cell };
	struct core_instance_page page = { .more = true };
	struct core_cell_page cells;
	int err = core_list_cells(call, &request, &cells);

	survey->is_known = !err && cells.n_cells;
	while (!err && page.more && !(err = core_list_instances(call, &request, &page))) {
		for (size_t i = 0; !err && i < page.n_instances; i++) {
			const struct core_instance_info *it = &page.instances[i];
			const char *label = it->n_labels ? it->labels[0] : "";

			request.after = it->instance;
			survey->is_starting |= it->state == CORE_INSTANCE_STATE_STARTING;
			if (it->state == CORE_INSTANCE_STATE_READY)
				err = witness_add(call, survey,
						  (struct witness){
							  survey->cell, it->instance,
							  text_after(label, "revision=") });
		}
	}
	return err;
}

static int survey_mesh(const struct door *door, struct cell_call *call, struct survey *survey)
{
	struct cell_arena *arena = cell_arena(call);
	struct nucleus_discover_cursor found;
	const struct nucleus_entry *it;
	struct deploy_copies copies;
	int err = deploy_agent_list(briefly(call, door->resolver, 0), &copies), end;

	for (size_t i = 0; !err && i < copies.n_deployments; i++)
		if (strcmp(copies.deployments[i].cell, survey->cell) == 0)
			survey->is_deployed = !copies.deployments[i].ended;
	if (err || (survey->is_known && !survey->is_deployed))
		return err;
	found = nucleus_discover(briefly(call, door->resolver, 0),
				 &(struct nucleus_query){ .cell = survey->cell,
							  .passing = true });
	while (!err && (it = nucleus_discover_next(&found))) {
		struct witness witness = { .instance = it->instance };

		if (strcmp(it->node, door->node) == 0)
			continue;
		witness.place = cell_arena_printf(arena, "%s@%s", survey->cell, it->node);
		for (size_t k = 0; k < it->n_labels; k++)
			if (strcmp(it->labels[k].key, "revision") == 0)
				witness.revision =
					cell_arena_strdup(arena, it->labels[k].value);
		err = witness_add(call, survey, witness);
	}
	end = nucleus_discover_end(&found);
	return err ?: end;
}

static int survey_take(const struct door *door, struct cell_call *call, struct survey *survey)
{
	int err = survey_here(call, survey);

	return err || !*door->resolver ? err : survey_mesh(door, call, survey);
}

const struct witness *follow_witnesses(const struct door *door, struct cell_call *call,
				       const char *cell, size_t *ret_n)
{
	struct survey survey = { .cell = cell };

	(void)survey_take(door, call, &survey);
	*ret_n = survey.n_witnesses;
	return survey.witnesses;
}

/* CELL_UNIMPLEMENTED: it has no marks, for only a cell with marks answers on this channel. */
static int schema_ask(struct cell_call *call, struct http_version *version)
{
	struct ops_schema_report *report = cell_arena_alloc(cell_arena(call), sizeof *report);
	struct cell_ref ref = { .cell = version->cell };
	struct cell_bytes bytes;
	int err = report ? cell_invoke_bytes(call, &ref, CELL_CHANNEL_HTTP,
					     "cell.ops.v1.Ops/Schema", NULL, 0, &bytes.at,
					     &bytes.len)
			 : no_memory(cell_error_slot(call), "a schema");

	version->schema = report;
	return err
		       ?: message_decode(cell_arena(call), &ops_schema_report_type, bytes,
					 report, cell_error_slot(call));
}

static void pin_add(struct route_pin *pin, struct witness witness)
{
	witness.place = cell_arena_strdup(&pin->arena, witness.place);
	if (witness.revision)
		witness.revision = cell_arena_strdup(&pin->arena, witness.revision);
	if (witness.place && array_push(&pin->arena, pin->instances, pin->n_instances))
		pin->instances[pin->n_instances - 1] = witness;
}

/* A start function may add services, so a schema need not be any of the stored ones. */
static bool witness_serves(const struct door *door, struct cell_call *call, const struct witness *witness,
			   const struct route *route)
{
	struct http_version version = { .cell = route->cell->ref.cell };

	if (schema_ask(briefly(call, witness->place, witness->instance), &version) < 0)
		return false;
	for (size_t i = 0; i < door->table->n_cells; i++)
		if (door->table->cells[i].report->fingerprint == version.schema->fingerprint)
			return route->cell->report->fingerprint == version.schema->fingerprint;
	return route_is_served_by(route, version.schema);
}

/* The first instance of a revision answers for the others. */
static void pin_fill(const struct door *door, struct cell_call *call,
		     const struct route *route, struct route_pin *pin)
{
	struct survey survey = { .cell = route->cell->ref.cell, .wants_all = true };

	cell_arena_deinit(&pin->arena);
	pin->instances = NULL;
	pin->n_instances = 0;
	pin->n_changes = door->n_changes;
	pin->until_ns = 0;
	(void)survey_take(door, call, &survey);
	for (size_t i = 0; i < survey.n_witnesses; i++) {
		const struct witness *it = &survey.witnesses[i];

		if (route->kind == ROUTE_PORT ||
		    revision_is_among(it, pin->instances, pin->n_instances) ||
		    (!revision_is_among(it, survey.witnesses, i) && witness_serves(door, call, it, route)))
			pin_add(pin, *it);
	}
	if (!cell_call_is_cancelled(call))
		pin->until_ns = cell_now_ns() + RETRY_MS * UINT64_C(1000000);
}

int follow_pin(const struct door *door, struct cell_call *call, const struct route *route,
	       struct route_pin *pin, struct cell_call **ret_call)
{
	const struct witness *next;
	int err = task_lock_take(&pin->finding, call);

	if (err)
		return err;
	if (pin->n_changes != door->n_changes || cell_now_ns() >= pin->until_ns)
		pin_fill(door, call, route, pin);
	task_lock_release(&pin->finding);
	if (!pin->n_instances)
		return cell_fail(cell_error_slot(call), CELL_UNAVAILABLE, "no instance of the right version of %s is ready", route->cell->ref.cell);
	next = &pin->instances[pin->turn++ % pin->n_instances];
	*ret_call = cell_to(call, next->place, next->instance);
	return 0;
}

/* *ret_n versions that run. Later instances come first. */
static int witnesses_ask(struct cell_call *call, const struct survey *survey,
			 struct http_version *versions, size_t *ret_n)
{
	for (size_t i = survey->n_witnesses; i-- > 0;) {
		const struct witness *witness = &survey->witnesses[i];
		int err = schema_ask(briefly(call, witness->place, witness->instance),
				     &versions[*ret_n]);

		/* A version on another node may not serve us. */
		if (err && err != CELL_UNIMPLEMENTED &&
		    (err != CELL_PERMISSION_DENIED || !strchr(witness->place, '@')))
			return err;
		*ret_n += !err;
	}
	return 0;
}

/* A hash of whom SURVEY would ask. */
static uint64_t survey_hash(const struct survey *survey)
{
	uint64_t hash = FNV64_BASIS;

	for (size_t i = 0; i < survey->n_witnesses; i++) {
		const struct witness *it = &survey->witnesses[i];

		hash = fnv64(fnv64(hash, it->place, strlen(it->place)), &it->instance,
			     sizeof it->instance);
	}
	return hash;
}

/* NEWEST is a cell's first version in a table, which the caller holds. */
static int look_at(struct door *door, struct cell_call *call, struct route_cell *newest,
		   const struct http_version *stored)
{
	const uint64_t n_tables = door->n_tables;
	struct survey survey = { .cell = stored->cell };
	struct http_version *versions;
	size_t n = 0;
	int err = survey_take(door, call, &survey);

	newest->n_instances = survey.n_instances;
	if (err || stored->is_released || survey.is_starting ||
	    (survey.n_witnesses && newest->asked == survey_hash(&survey)))
		return err;
	versions =
		cell_arena_calloc(cell_arena(call), survey.n_witnesses + 1, sizeof *versions);
	if (!versions)
		return no_memory(cell_error_slot(call), "the versions of %s", stored->cell);
	for (size_t i = 0; i <= survey.n_witnesses; i++)
		versions[i] = *stored;
	if (!survey.n_witnesses)
		n = survey.is_known || survey.is_deployed || stored->is_added;
	err = witnesses_ask(call, &survey, versions, &n);
	for (size_t i = 0; i < n; i++)
		versions[i].has_unmarked_peer = n < survey.n_witnesses;
	err = err ?: store_load(door, cell_error_slot(call));
	if (err)
		return err;
	/* An instance has registered meanwhile, and the survey may not have it. */
	if (door->n_tables != n_tables)
		return CELL_ABORTED;
	if (!n && !survey.n_witnesses)
		cell_log(
			CELL_LOG_WARN, "routes", "routes_dropped",
			"of=%s reason=\"the node no longer knows the cell; if its folder has "
			"moved, run `cell run PATH`\"",
			stored->cell);
	err = store_put(door, call, stored->cell, versions, n, false);
	/* After a refusal the next look asks again: the other route may have gone. */
	if (!err)
		newest->asked = survey_hash(&survey);
	return err;
}

/* Returns the first error, after it has looked at all cells. */
static int look_once(struct door *door, struct cell_call *call)
{
	struct route_table *table = door->table;
	const struct http_version *stored = table->stored.versions;
	struct cell_error refused = { 0 };
	int first = 0;

	table->n_refs++;
	for (size_t i = 0; i < table->n_cells; i++) {
		const struct cell_arena_mark mark = cell_mark(call);
		int err = i && strcmp(stored[i].cell, stored[i - 1].cell) == 0
				  ? 0
				  : look_at(door, call, &table->cells[i], &stored[i]);

		if (err == CELL_ALREADY_EXISTS || err == CELL_INVALID_ARGUMENT)
			(void)cell_fail(&refused, err,
					"the new routes of %s are not served: %s",
					stored[i].cell, cell_error(call)->text);
		else
			first = first ?: err;
		cell_rewind(call, mark);
	}
	if (refused.code && strcmp(refused.text, door->refused.text) != 0)
		cell_log(CELL_LOG_WARN, "routes", "routes_refused", "reason=\"%s\"",
			 refused.text);
	door->refused = refused;
	route_table_unref(table);
	return first;
}

int follow_auth(struct door *door, struct cell_call *call)
{
	struct http_version version = { .cell = AUTH_CELL };
	const struct route_table *table = door->table;
	int err;

	if (table->auth && !table->needs_auth && !table->auth->is_added)
		return store_put(door, call, AUTH_CELL, NULL, 0, false);
	if (table->auth || !table->needs_auth || door->auth_refused_by == door->n_tables)
		return 0;
	err = schema_ask(cell_within_ms(call, START_MS), &version);
	if (!err && !door->table->auth)
		err = store_put(door, call, AUTH_CELL, &version, 1, true);
	if (err != CELL_ALREADY_EXISTS && err != CELL_UNIMPLEMENTED)
		return err;
	/* An application may have its own /auth/login. */
	door->auth_refused_by = door->n_tables;
	cell_log(CELL_LOG_WARN, "routes", "routes_refused", "of=auth reason=\"%s\"",
		 cell_error(call)->text);
	return 0;
}

int follow_look(struct door *door, struct cell_call *call)
{
	int err = task_lock_take(&door->looking, call);

	if (err)
		return err;
	err = store_load(door, cell_error_slot(call));
	err = err ?: look_once(door, call);
	task_lock_release(&door->looking);
	return follow_auth(door, call) ?: err;
}

int follow_add(struct door *door, struct cell_call *call, const char *cell)
{
	struct http_version version = { .cell = cell };
	struct survey survey = { .cell = cell };
	int err = schema_ask(call, &version);

	if (err == CELL_UNIMPLEMENTED)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "%s has no route; see http-macros(7)", cell);
	err = err ?: survey_take(door, call, &survey);
	version.is_added =
		(!survey.is_known && !survey.is_deployed) || strcmp(cell, AUTH_CELL) == 0;
	if (err)
		return err;
	do {
		if (release_has_routes(door, cell))
			return 0;
		err = store_put(door, call, cell, &version, 1, true);
	} while (err == CELL_ABORTED);
	return err;
}

/* ---- when to look ---- */

static void on_change(struct door *door, const char *cell)
{
	for (size_t i = 0; i < door->table->n_cells; i++)
		if (!*cell || strcmp(door->table->cells[i].ref.cell, cell) == 0) {
			door->n_changes++;
			cell_event_set(&door->wake);
		}
}

static void on_instance(void *userdata, const struct core_instance_info *, const char *cell)
{
	on_change(userdata, cell);
}

/* Another instance has changed the file. */
static void on_file(struct ev_loop *, ev_stat *watcher, int)
{
	cell_event_set(&((struct door *)watcher->data)->wake);
}

static void mesh_task(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct door *door = userdata;

	cell_idle_begin(call);
	do {
		struct nucleus_watch_cursor changes =
			nucleus_watch(cell_to(call, door->resolver, 0),
				      &(struct nucleus_query){ 0 });
		const struct nucleus_entry *entry;

		while ((entry = nucleus_watch_next(&changes)))
			on_change(door, entry->cell);
		(void)nucleus_watch_end(&changes);
		cell_rewind(call, mark);
	} while (!cell_sleep_ms(call, RETRY_MS));
	cell_idle_end(call);
}

static void look_task(struct cell_call *call, void *userdata)
{
	struct door *door = userdata;
	int err;

	cell_idle_begin(call);
	do {
		err = follow_look(door, call);
		if (err && err != CELL_ABORTED)
			cell_log(CELL_LOG_DEBUG, "routes", "look_failed", "reason=\"%s\"",
				 cell_error(call)->text);
	} while (!cell_sleep_ms(call, err && err != CELL_ABORTED ? RETRY_MS : PAUSE_MS) &&
		 (err || !cell_event_wait(call, &door->wake)));
	cell_idle_end(call);
}

int follow_start(struct door *door, struct cell_call *call)
{
	struct core_node_status status;
	const char *file;
	int err = core_status(call, &status);

	if (err)
		return err;
	door->node = status.node;
	door->resolver = status.resolver;
	file = cell_arena_printf(cell_arena(call), "%s/" STORE_FILE, door->state);
	if (!file)
		return no_memory(cell_error_slot(call), "a path");
	ev_stat_init(&door->file, on_file, file, 0);
	door->file.data = door;
	ev_stat_start(cell_loop_ev(call), &door->file);
	cell_on_instance(call, on_instance, door);
	err = core_watch(call, &(struct core_watch_request){ 0 });
	err = err ?: cell_spawn_task(call, look_task, door);
	return err || !*door->resolver ? err : cell_spawn_task(call, mesh_task, door);
}
