/*
 * cell app remove --data: each node deletes what it has of the application's cells.
 *
 * No record tells a node of that later: one that came back with an old order could delete the
 * replicated data of a new deployment. So all members must answer, and nothing is deleted
 * until they have.
 */
#include "cmd_app.h"
#include "cmd_inventory.h"

#include <cell/internal/clock.h>
#include <cell/internal/text.h>

#define LIST_MS  30000
#define ERASE_MS (3600 * 1000)
/*
 * A node may not have heard of the end yet, or may get something from another one after its
 * own turn. So further rounds follow for this long.
 */
#define RETRY_FOR_MS 30000
#define PAUSE_MS     200

/* Choose the cells that APP runs, and those that were last deployed as a part of it. */
static void programs_choose(struct command *command, const struct app *app,
			    struct erasing *erasing)
{
	const char **programs = command_alloc(command, app->n_cells * sizeof *programs);

	for (size_t i = 0; i < app->n_cells; i++)
		if (app_had_last(app, app->cells[i].deployment))
			programs[erasing->erasure.n_programs++] =
				app->cells[i].deployment->cell;
	erasing->erasure.programs = programs;
}

static int node_ask(struct command *command, const char *node,
		    const struct ops_erasure *erasure, struct ops_erased *ret_erased)
{
	const struct deploy_erase_request request = { .node = node, .erasure = erasure };
	struct cell_call *call = command_call(command);
	int err = deploy_agent_erase(cell_within_ms(call,
						    erasure->only_lists ? LIST_MS : ERASE_MS),
				     &request, ret_erased);

	if (err == CELL_UNIMPLEMENTED)
		return command_fail(command, err, "%s cannot delete data; upgrade Cell there",
				    node);
	if (err)
		return command_fail(command, err, "%s: %s", node, cell_error(call)->text);
	return 0;
}

static int spared_add(struct command *command, struct erasing *erasing,
		      const struct ops_spared *spared)
{
	struct ops_erasure *erasure = &erasing->erasure;

	if (strings_have(erasure->spared, erasure->n_spared, spared->item))
		return 0;
	(void)json_object_set_new(erasing->kept, spared->item, json_string(spared->reason));
	return cell_append(command_call(command), erasure->n_spared, erasure->spared,
			   spared->item);
}

/* Ask all nodes what they have. *RET_LEFT is something that has to go, or NULL. */
static int nodes_list(struct command *command, struct erasing *erasing, const char **ret_left)
{
	struct ops_erased *lists = command_alloc(command, erasing->n_nodes * sizeof *lists);
	int err = 0;

	erasing->erasure.only_lists = true;
	for (size_t n = 0; !err && n < erasing->n_nodes; n++) {
		err = node_ask(command, erasing->nodes[n], &erasing->erasure, &lists[n]);
		for (size_t i = 0; !err && i < lists[n].n_spared; i++)
			err = spared_add(command, erasing, &lists[n].spared[i]);
	}
	*ret_left = NULL;
	for (size_t n = 0; !err && n < erasing->n_nodes; n++)
		for (size_t i = 0; i < lists[n].n_items; i++)
			if (!json_object_get(erasing->kept, lists[n].items[i]))
				*ret_left =
					command_text(command, "%s still has the %s",
						     erasing->nodes[n], lists[n].items[i]);
	return err;
}

static int nodes_erase(struct command *command, struct erasing *erasing)
{
	erasing->erasure.only_lists = false;
	for (size_t n = 0; n < erasing->n_nodes; n++) {
		struct ops_erased erased;
		int err = node_ask(command, erasing->nodes[n], &erasing->erasure, &erased);

		if (err)
			return err;
		for (size_t i = 0; i < erased.n_items; i++)
			(void)json_object_set_new(erasing->deleted, erased.items[i],
						  json_true());
	}
	return 0;
}

void erasing_deinit(struct erasing *erasing)
{
	json_decref(erasing->deleted);
	json_decref(erasing->kept);
}

int erasing_begin(struct command *command, const struct app *app, struct erasing *erasing)
{
	const char *left;
	int err = members_list(command, &erasing->nodes, &erasing->n_nodes,
			       &erasing->is_plain_member);

	erasing->deleted = json_object();
	erasing->kept = json_object();
	programs_choose(command, app, erasing);
	if (err)
		return err;
	if (!erasing->erasure.n_programs)
		return app_unknown(command, app->name);
	err = nodes_list(command, erasing, &left);
	if (!err)
		return 0;
	return cell_wrap(&command->error, err,
			 "nothing was changed, as --data needs all members");
}

/* Erase once on each node. CELL_ABORTED: something is left afterwards. */
static int round_run(struct command *command, struct erasing *erasing)
{
	const char *left;
	int err = nodes_list(command, erasing, &left);

	if (err || !left)
		return err;
	err = nodes_erase(command, erasing);
	if (err)
		return err;
	err = nodes_list(command, erasing, &left);
	if (err || !left)
		return err;
	return command_fail(command, CELL_ABORTED, "%s", left);
}

int erasing_run(struct command *command, const struct app *app, struct erasing *erasing)
{
	int err = round_run(command, erasing);
	const uint64_t end_ms = clock_ms(CLOCK_MONOTONIC) + RETRY_FOR_MS;

	while ((err == CELL_ABORTED || err == CELL_UNAVAILABLE) &&
	       clock_ms(CLOCK_MONOTONIC) < end_ms) {
		(void)cell_sleep_ms(command_call(command), PAUSE_MS);
		err = round_run(command, erasing);
	}
	if (!err)
		err = certificates_erase(command, erasing);
	if (!err)
		return 0;
	return cell_wrap(&command->error, err,
			 "%s has ended, but has data left; repeat the command", app->name);
}
