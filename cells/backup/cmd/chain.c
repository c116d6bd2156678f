#include "chain.h"

#include "deploy.cell.h"
#include "gateway.cell.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/path.h>
#include <cell/internal/text.h>

#define FORMAT        1
#define HEAD_END      ".json"
#define ROUNDS_PREFIX "changes-"

static const char *stem_of(struct command *command, const char *base)
{
	return command_text(command, "%.*s", (int)(len_before(base, ".tar") ?: strlen(base)),
			    base);
}

const char *chain_head_name(struct command *command, const char *base)
{
	return command_text(command, CHAIN_HEAD_PREFIX "%s" HEAD_END, stem_of(command, base));
}

static const char *rounds_name(struct command *command, const char *base)
{
	return command_text(command, ROUNDS_PREFIX "%s", stem_of(command, base));
}

struct shelf chain_shelf(const struct shelf *shelf, const json_t *head)
{
	return shelf_below(shelf, rounds_name(shelf->command, show_text(head, "base")));
}

const char *chain_round_name(struct command *command, uint64_t number)
{
	return command_text(command, "%08" PRIu64 ".tar", number);
}

/* ---- heads ---- */

static int head_read(const struct shelf *shelf, const char *name, json_t *heads)
{
	struct command *command = shelf->command;
	cell_cleanup(fd_close) int fd = shelf_get(shelf, name);
	json_auto_t *head = NULL;

	/* --keep has removed it just now. */
	if (fd == CELL_NOT_FOUND) {
		command->error.code = 0;
		return 0;
	}
	if (fd < 0)
		return fd;
	if (lseek(fd, 0, SEEK_SET) == 0)
		head = json_loadfd(fd, 0, NULL);
	if (show_number(head, "format") != FORMAT ||
	    !json_is_object(json_object_get(json_object_get(head, "cursor"), "marks")) ||
	    strcmp(name, chain_head_name(command, show_text(head, "base"))) != 0)
		return command_fail(
			command, CELL_DATA_LOSS,
			"'%s' is damaged, or needs a newer Cell; move it away to do without its changes",
			name);
	(void)json_array_append(heads, head);
	return 0;
}

int chains_read(const struct shelf *shelf, json_t **ret_heads)
{
	json_auto_t *heads = json_array();
	const char **names;
	size_t n = 0;
	int r = shelf_list(shelf, CHAIN_HEAD_PREFIX, &names, &n);

	for (size_t i = 0; r == 0 && i < n; i++)
		if (len_before(names[i], HEAD_END))
			r = head_read(shelf, names[i], heads);
	if (r == 0)
		*ret_heads = json_incref(heads);
	return r;
}

/* The public keys of the servers, by their names. */
static int keys_list(struct command *command, json_t *keys)
{
	struct gateway_member_list list;
	const int r = gateway_list_members(command_call(command), &list);

	for (size_t i = 0; r == 0 && i < list.n_members; i++) {
		const struct gateway_member *member = &list.members[i];
		const size_t size = 2 * member->n_key + 1;

		if (member->server && !member->removed)
			(void)json_object_set_new(
				keys, member->node,
				json_string(sodium_bin2hex(command_alloc(command, size), size,
							   member->key, member->n_key)));
	}
	return r;
}

/* The servers of a restored mesh may have the old names, but they have keys of their own. */
int chains_find_own(struct command *command, const json_t *heads, json_t **ret_head)
{
	json_auto_t *keys = json_object();
	json_t *head, *newest = NULL;
	size_t i;
	const int r = keys_list(command, keys);

	if (r < 0)
		return r;
	json_array_foreach(heads, i, head)
		if (plan_share_a_server(keys, json_object_get(head, "servers")) &&
		    show_number(head, "base_ms") >= show_number(newest, "base_ms"))
			newest = head;
	*ret_head = newest;
	return 0;
}

int chain_write(const struct shelf *shelf, const json_t *head)
{
	cell_cleanup(target_close) struct target file = { .fd = -1 };
	const char *name = chain_head_name(shelf->command, show_text(head, "base"));
	const int r = shelf_begin(shelf, name, &file);

	if (r < 0)
		return r;
	if (json_dumpfd(head, file.fd, JSON_COMPACT) < 0)
		return path_fail(&shelf->command->error, -errno ?: -EIO, "write", name);
	return target_finish(&file, NULL);
}

/* A server that is down keeps its mark, and catches up when it is back. */
void chain_advance(json_t *head, const struct servers *servers, const struct server *main)
{
	json_t *cursor = json_object_get(head, "cursor");
	json_t *told = json_object_get(json_object_get(main->answer, "contents"), "cursor");

	(void)json_object_set(cursor, "cells", json_object_get(told, "cells"));
	(void)json_object_set(cursor, "tables", json_object_get(told, "tables"));
	(void)json_object_set(head, "last_ms", json_object_get(told, "time_ms"));
	for (size_t i = 0; i < servers->n; i++) {
		told = json_object_get(json_object_get(servers->all[i].answer, "contents"),
				       "cursor");
		(void)json_object_set(json_object_get(cursor, "marks"), servers->all[i].name,
				      json_object_get(told, "mark"));
	}
}

int chain_releases(struct command *command, json_t **ret)
{
	struct deploy_copies copies;
	const int r = deploy_agent_list(command_call(command), &copies);

	if (r < 0)
		return r;
	*ret = json_object();
	for (size_t i = 0; i < copies.n_deployments; i++) {
		const struct deploy_deployment *it = &copies.deployments[i];

		if (!it->ended && it->n_revisions)
			(void)json_object_set_new(*ret, it->cell,
						  json_integer(
							  (json_int_t)it->revisions->number));
	}
	return 0;
}

int chain_begin(const struct target *target, const struct servers *servers,
		const struct server *main)
{
	struct command *command = target->command;
	const struct shelf shelf = shelf_of_target(target);
	const char *base = target->remote ? target->remote->name : base_name(target->path);
	const json_t *told =
		json_object_get(json_object_get(main->answer, "contents"), "cursor");
	json_auto_t *head =
		json_pack("{s:i, s:s, s:{}, s:O*, s:i, s:O*, s:{s:{}}}", "format", FORMAT,
			  "base", base, "servers", "base_ms",
			  json_object_get(told, "time_ms"), "rounds", 0, "releases",
			  json_object_get(told, "releases"), "cursor", "marks");

	if (!told)
		return command_fail(
			command, CELL_FAILED_PRECONDITION,
			"the backup is stored, but no changes can follow it: upgrade %s",
			main->name);
	chain_advance(head, servers, main);
	return keys_list(command, json_object_get(head, "servers"))
		       ?: chain_write(&shelf, head);
}

/* ---- rounds ---- */

int chain_round_open(const struct shelf *shelf, const json_t *head, uint64_t number,
		     json_t **ret_contents)
{
	struct command *command = shelf->command;
	const struct shelf rounds = chain_shelf(shelf, head);
	const char *name = chain_round_name(command, number);
	const char *path = command_text(command, "%s/%s",
					rounds_name(command, show_text(head, "base")), name);
	cell_cleanup(fd_close) int fd = shelf_get(&rounds, name);
	json_auto_t *contents = NULL;
	const json_t *round;
	int r;

	if (fd == CELL_NOT_FOUND)
		return command_fail(command, CELL_DATA_LOSS, "'%s' is missing", path);
	if (fd < 0)
		return fd;
	r = tar_read(fd, NULL, NULL, NULL, &contents, &command->error);
	if (r < 0)
		return cell_wrap(&command->error, r, "'%s'", path);
	round = json_object_get(contents, "round");
	if (show_number(round, "number") != number ||
	    !json_equal(json_object_get(round, "base"), json_object_get(head, "base")))
		return command_fail(command, CELL_DATA_LOSS, "'%s' has other changes", path);
	*ret_contents = json_incref(contents);
	r = fd;
	fd = -1;
	return r;
}

/* ---- --keep ---- */

/* The head goes first, so that no restore takes the rest for a chain with a gap. */
static int chain_remove(const struct shelf *shelf, const char *base)
{
	struct command *command = shelf->command;
	const struct shelf rounds = shelf_below(shelf, rounds_name(command, base));
	const char **names;
	size_t n = 0;
	int r = shelf_remove(shelf, chain_head_name(command, base))
			?: shelf_list(&rounds, "", &names, &n);

	for (size_t i = 0; r == 0 && i < n; i++)
		r = shelf_remove(&rounds, names[i]);
	if (r < 0 || shelf->remote)
		return r;
	return shelf_remove(shelf, rounds_name(command, base));
}

/* Until the new backup has its first round, the last chain has newer data. */
int chains_expire(const struct target *target, const char **names, size_t *n)
{
	const struct shelf shelf = shelf_of_target(target);
	json_auto_t *heads = NULL;
	json_t *used = NULL;
	const char **head_names;
	size_t n_heads = 0, n_expired = 0;
	int r;

	if (!target->options->mesh || !*n)
		return 0;
	r = shelf_list(&shelf, CHAIN_HEAD_PREFIX, &head_names, &n_heads);
	if (r == 0 && target->options->continuous)
		r = chains_read(&shelf, &heads)
			    ?: chains_find_own(target->command, heads, &used);
	for (size_t i = 0; r == 0 && i < *n; i++) {
		if (strcmp(names[i], show_text(used, "base")) == 0)
			continue;
		if (strings_have(head_names, n_heads,
				 chain_head_name(target->command, names[i])))
			r = chain_remove(&shelf, names[i]);
		names[n_expired++] = names[i];
	}
	*n = n_expired;
	return r;
}
