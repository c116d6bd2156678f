#include "cmd_replicate.h"

#include "nucleus.cell.h"
#include "record.h"

#include <cell/cell.h>
#include <cell/internal/stream_overview.h>
#include <string.h>

static bool is_down(const struct nucleus_node_list *mesh, const char *node)
{
	for (size_t i = 0; i < mesh->n_nodes; i++)
		if (strcmp(mesh->nodes[i].name, node) == 0)
			return mesh->nodes[i].state != NUCLEUS_NODE_STATE_ALIVE;
	return false;
}

/* A node that is down may have messages, too. */
static void warn_of_absent(struct command *command, const struct nucleus_node_list *mesh)
{
	for (size_t i = 0; i < mesh->n_nodes; i++)
		if (mesh->nodes[i].state != NUCLEUS_NODE_STATE_ALIVE)
			command_note(
				command,
				"warning: %s is down; when it returns, it moves its "
				"messages, or its health says why not. If only that node "
				"has the topic as local, run this command there",
				mesh->nodes[i].name);
}

/* A node that has a topic as local follows only this command, and not the mesh. */
static int local_check(struct command *command, struct cell_call *call,
		       const struct nucleus_node_list *mesh, const char *topic)
{
	const char *absent = NULL;
	struct stream_overview overview;
	int r;

	for (size_t i = 0; !absent && i < mesh->n_nodes; i++)
		if (mesh->nodes[i].state != NUCLEUS_NODE_STATE_ALIVE)
			absent = mesh->nodes[i].name;
	if (!absent)
		return 0;
	r = stream_survey(call, &overview);
	if (r < 0 || !overview_is_local(&overview, topic))
		return r;
	return command_fail(command, CELL_UNAVAILABLE,
			    "%s is down, and would keep its own topic %s, which is local; "
			    "start that node, or remove it from the mesh",
			    absent, topic);
}

static json_t *moves_json(const struct stream_move_list *list)
{
	json_t *moves = json_array();

	for (const struct stream_move *it = list->moves; it < list->moves + list->n_moves;
	     it++)
		(void)json_array_append_new(moves, json_pack("{s:s, s:I, s:I, s:s}", "node",
							     it->node, "messages",
							     (json_int_t)it->messages, "dead",
							     (json_int_t)it->dead, "trouble",
							     it->trouble));
	return json_pack("{s:o}", "moves", moves);
}

int replicate(struct command *command, struct cell_call *call, const struct stream_name *name)
{
	const struct stream_move *failed = NULL;
	struct nucleus_node_list mesh = { 0 };
	struct stream_move_list list;
	int r = topic_name_check(name->topic, cell_error_slot(call));

	if (r < 0)
		return r;
	(void)nucleus_nodes(call, &mesh);
	r = local_check(command, call, &mesh, name->topic);
	if (r == 0)
		r = stream_replicate(call, name, &list);
	if (r == 0 && command->is_json)
		r = command_json(command, moves_json(&list));
	if (r < 0)
		return r;
	(void)nucleus_nodes(call, &mesh); /* a move takes time */
	for (const struct stream_move *it = list.moves; it < list.moves + list.n_moves;
	     it++) {
		if (is_down(&mesh, it->node))
			continue;
		if (*it->trouble && failed)
			command_note(command, "warning: %s keeps its messages: %s", it->node,
				     it->trouble);
		else if (*it->trouble)
			failed = it;
		else if (it->messages || it->dead)
			command_note(command,
				     "%s has moved %" PRIu64 " message%s and %" PRIu64
				     " dead letter%s",
				     it->node, it->messages, it->messages == 1 ? "" : "s",
				     it->dead, it->dead == 1 ? "" : "s");
	}
	warn_of_absent(command, &mesh);
	if (failed)
		return command_fail(command, CELL_FAILED_PRECONDITION,
				    "%s keeps its messages: %s", failed->node,
				    failed->trouble);
	command_note(command, "topic %s is replicated", name->topic);
	return 0;
}
