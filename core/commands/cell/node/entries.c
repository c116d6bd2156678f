#include <cell/internal/entries.h>

#include <cell/cell.h>
#include <string.h>

int explain(struct command *command, int err)
{
	struct cell_call *call = command_call(command);
	const struct cell_error error = *cell_error(call);
	struct nucleus_node_list list;

	if (err != CELL_NOT_FOUND)
		return err;
	/* A nucleus always finds its list of nodes. */
	if (nucleus_nodes(call, &list) == CELL_NOT_FOUND)
		return command_fail(command, err,
				    "this node runs no nucleus, so it does not know the "
				    "mesh (node.conf: resolver = nucleus)");
	*cell_error_slot(call) = error;
	return err;
}

const char *health_name(enum nucleus_health health)
{
	static const char *const names[] = { "starting", "passing", "suspect", "critical" };

	return (size_t)health < sizeof names / sizeof names[0] ? names[health] : "?";
}

json_t *labels_json(const struct nucleus_label *labels, size_t n)
{
	json_t *object = json_object();

	for (size_t i = 0; i < n; i++)
		(void)json_object_set_new(object, labels[i].key,
					  json_string(labels[i].value));
	return object;
}

json_t *entry_json(const struct nucleus_entry *entry)
{
	json_t *capabilities = json_array();

	for (size_t i = 0; i < entry->n_capabilities; i++)
		(void)json_array_append_new(capabilities,
					    json_string(entry->capabilities[i]));
	return json_pack("{s:s, s:s, s:I, s:s, s:s, s:I, s:I, s:o, s:o, s:b}", "cell",
			 entry->cell, "node", entry->node, "instance",
			 (json_int_t)entry->instance, "health", health_name(entry->health),
			 "reason", entry->reason, "connections",
			 (json_int_t)entry->connections, "rtt_us", (json_int_t)entry->rtt_us,
			 "labels", labels_json(entry->labels, entry->n_labels),
			 "capabilities", capabilities, "gone",
			 entry->kind == NUCLEUS_ENTRY_KIND_GONE);
}

int labels_parse(struct command *command, const char *text,
		 const struct nucleus_label **ret_labels, size_t *ret_n)
{
	struct cell_arena *arena = cell_arena(command_call(command));
	struct nucleus_label *labels;
	size_t n = 0;

	*ret_n = 0;
	if (!text)
		return 0;
	labels = cell_arena_calloc(arena, strlen(text) + 1, sizeof *labels);
	for (const char *at = text; labels && *at; n++) {
		size_t len = strcspn(at, ","), key = strcspn(at, "=,");

		if (key == 0 || at[key] != '=')
			return command_fail(command, CELL_INVALID_ARGUMENT,
					    "--label '%.*s' is not KEY=VALUE", (int)len, at);
		labels[n].key = cell_arena_strndup(arena, at, key);
		labels[n].value = cell_arena_strndup(arena, at + key + 1, len - key - 1);
		if (!labels[n].key || !labels[n].value)
			labels = NULL;
		at += len + (at[len] == ',');
	}
	*ret_labels = labels;
	*ret_n = n;
	return labels ? 0 : command_fail(command, -ENOMEM, "no memory for labels");
}
