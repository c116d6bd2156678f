#include "copy.h"

#include "gateway.cell.h"

#include <cell/cell.h>
#include <cell/internal/held.h>
#include <cell/internal/override.h>
#include <cell/internal/path.h>
#include <cell/internal/text.h>

#define SHARE_MS 60000

/* ---- holding ---- */

static int text_share(struct command *command, const char *text)
{
	struct cell_call *call = command_call(command);
	struct core_servers servers;
	const int r = core_get_servers(call, &servers);

	if (r < 0 || !servers.n_nodes)
		return r;
	return held_sharing_share_held(cell_within_ms(cell_to(call, HELD_SETTING, 0),
						      SHARE_MS),
				       &(struct held_mark){ .text = text });
}

int copy_hold(struct command *command, const char *text, bool shares)
{
	struct held_mark mark;
	int r = held_read(command_call(command), &mark);

	if (r < 0)
		return r;
	/* A restore must not end a hold of the target. */
	if (*mark.text && strcmp(mark.text, text) != 0)
		text = HELD_ALL;
	r = held_write(command_call(command), text);
	if (r == CELL_UNIMPLEMENTED)
		return command_fail(command, CELL_FAILED_PRECONDITION,
				    "its cellcore has a release without copies; restart it");
	if (r < 0 || !shares)
		return r;
	return text_share(command, text);
}

int copy_hold_stage(struct command *command)
{
	static const char line[] = HELD_ALL "\n";
	char *path = command_text(command, "state/" HELD_FILE);
	int r = folder_create_above(path, 0700);

	if (r == 0)
		r = path_put(path, line, strlen(line), 0600, PUT_SYNC | PUT_SYNC_NAME);
	if (r < 0)
		return path_fail(&command->error, r, "write", path);
	/* It has the files that the original's servers have shared. */
	return path_remove(SETTINGS_MEMBER, &command->error);
}

char *copy_conf_unname(struct command *command, char *text)
{
	for (const char *line = text; line; line = strchr(line + 1, '\n')) {
		const char *key = line + strspn(line, "\n \t");
		const char *rest = text_after(key, "name");

		if (rest && rest[strspn(rest, " \t")] == '=')
			return command_text(command, "%.*s; %s", (int)(key - text), text,
					    key);
	}
	return text;
}

int copy_check_members(struct command *command)
{
	struct cell_call *call = command_call(command);
	struct gateway_member_list list;
	struct core_servers servers;
	const int r = core_get_servers(call, &servers) ?: gateway_list_members(call, &list);

	for (size_t i = 0; r == 0 && i < list.n_members; i++) {
		const char *node = list.members[i].node;

		if (!list.members[i].removed &&
		    !strings_have(servers.nodes, servers.n_nodes, node))
			return command_fail(
				command, CELL_FAILED_PRECONDITION,
				"%s is no server, so it would hold nothing back; run there: cell gateway leave",
				node);
	}
	return r;
}

int copy_list_waiting(struct command *command, json_t *set)
{
	struct held_mark mark;
	const int r = held_read(command_call(command), &mark);

	for (size_t i = 0; r == 0 && i < mark.n_waiting; i++)
		(void)json_object_set_new(set, mark.waiting[i], json_true());
	return r;
}

/* ---- releasing ---- */

static bool is_named(const struct opts_list *parts, const char *part)
{
	return strings_have(parts->items, parts->n, part) ||
	       strings_have(parts->items, parts->n, "all");
}

static int parts_check(struct command *command, const struct opts_list *parts)
{
	for (size_t i = 0; i < parts->n; i++)
		if (!held_has("all " HELD_PARTS, parts->items[i]))
			return command_fail(
				command, CELL_INVALID_ARGUMENT,
				"'%.40s' is no part: give all, or one of " HELD_PARTS,
				parts->items[i]);
	return 0;
}

/* A restore has also paused the hosts that the servers share. */
static int hosts_resume(struct command *command, const struct opts_list *parts)
{
	for (const struct facts *it = facts_next(NULL); it; it = facts_next(it)) {
		const char *part = facts_get(it, "copy", "part") ?: HELD_EGRESS;
		int r = 0;

		if (facts_have(it, "settings", "kind", "hosts") && is_named(parts, part))
			r = override_resume(command, it->name);
		if (r < 0)
			return r;
	}
	return 0;
}

int copy_release(struct command *command, const struct opts_list *parts)
{
	struct cell_call *call = command_call(command);
	json_auto_t *left = json_array();
	const char *text = HELD_COPY, *word;
	struct held_mark mark;
	char *words;
	int r = parts_check(command, parts) ?: held_read(call, &mark);

	if (r < 0)
		return r;
	if (!*mark.text)
		return command_fail(command, CELL_FAILED_PRECONDITION,
				    "this node is no copy, so it holds nothing back");
	words = command_text(command, "%s", mark.text);
	while ((word = strsep(&words, " "))) {
		if (strcmp(word, HELD_COPY) == 0 || is_named(parts, word))
			continue;
		text = command_text(command, "%s %s", text, word);
		(void)json_array_append_new(left, json_string(word));
	}
	r = text_share(command, text) ?: held_write(call, text);
	if (r == 0)
		r = hosts_resume(command, parts);
	if (r < 0)
		return r;
	if (command->is_json)
		return command_json(command, json_pack("{s:O}", "held", left));
	command_note(command, "this copy now holds%s", strchr(text, ' ') ?: " nothing");
	return 0;
}
