/*
 * One round of a continuous backup. It is made like the backup of a mesh, and has the same
 * moment of all logs. But its parts have only the new entries of the logs, and new objects.
 *
 * The folder says where the last round has ended. So any server can make the next one.
 */
#include "chain.h"

#include "../continuous.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/path.h>
#include <cell/internal/text.h>

/* Each round reads so many earlier ones back. So the check gains on the chain. */
#define CHECKS 2

struct round {
	struct command *command;
	struct mesh_saving mesh;
	struct shelf shelf;
	json_t *head;
};

static int head_find(struct round *it, json_t **ret_heads)
{
	int r = chains_read(&it->shelf, ret_heads);

	if (r < 0)
		return r;
	r = chains_find_own(it->command, *ret_heads, &it->head);
	if (r < 0 || it->head)
		return r;
	it->command->exit_on_error = CHANGES_EXIT_NO_BASE;
	return command_fail(it->command, CELL_NOT_FOUND,
			    "the folder has no full backup that the changes could follow");
}

/* ---- whether the chain is whole ---- */

static int base_check(struct round *it)
{
	const char *base = show_text(it->head, "base"), **names;
	size_t n = 0;
	const int r = shelf_list(&it->shelf, base, &names, &n);

	if (r < 0 || strings_have(names, n, base))
		return r;
	return command_fail(it->command, CELL_DATA_LOSS, "'%s' is missing", base);
}

static int round_check(struct round *it, uint64_t number)
{
	json_auto_t *contents = NULL;
	cell_cleanup(fd_close) int fd =
		chain_round_open(&it->shelf, it->head, number, &contents);

	return fd < 0 ? fd : 0;
}

static int rounds_check(struct round *it)
{
	const struct shelf rounds = chain_shelf(&it->shelf, it->head);
	const uint64_t n_rounds = show_number(it->head, "rounds");
	uint64_t checked = show_number(it->head, "checked"), next = 1;
	const char **names;
	size_t n = 0;
	int r = shelf_list(&rounds, "", &names, &n);

	for (size_t i = 0; r == 0 && i < n; i++)
		if (strcmp(names[i], chain_round_name(it->command, next)) == 0)
			next++;
	if (r == 0 && next <= n_rounds)
		r = round_check(it, next);
	for (uint64_t i = 0; r == 0 && i < CHECKS && i < n_rounds; i++) {
		checked = checked % n_rounds + 1;
		r = round_check(it, checked);
	}
	(void)json_object_set_new(it->head, "checked", json_integer((json_int_t)checked));
	return r;
}

static int chain_check(struct round *it)
{
	int r = base_check(it);

	if (r == 0)
		r = rounds_check(it);
	if (r == CELL_DATA_LOSS)
		it->command->exit_on_error = CHANGES_EXIT_GAP;
	return r;
}

/* ---- the new round ---- */

/* It may be too long for a step. */
static int cursor_send(struct round *it)
{
	struct servers *servers = &it->mesh.servers;
	cell_cleanup(fd_close) int fd = spool_open(it->command, spool_folder());
	int r = 0;

	if (fd < 0)
		return fd;
	if (json_dumpfd(json_object_get(it->head, "cursor"), fd, JSON_COMPACT) < 0)
		return path_fail(&it->command->error, -errno ?: -EIO, "write in",
				 spool_folder());
	for (size_t i = 0; r == 0 && i < servers->n; i++)
		r = server_upload(servers, &servers->all[i], fd, 0,
				  (uint64_t)lseek(fd, 0, SEEK_END), &it->mesh.saving->bar);
	return r;
}

/* Local tables are not followed, so one that has moved would be in both places or in none. */
static int head_advance(struct round *it)
{
	const json_t *cursor = json_object_get(it->head, "cursor");
	json_auto_t *before = json_incref(json_object_get(cursor, "tables"));
	const char *moved;

	chain_advance(it->head, &it->mesh.servers, it->mesh.main);
	moved = plan_moved(before, json_object_get(cursor, "tables"));
	if (!moved)
		return 0;
	it->command->exit_on_error = CHANGES_EXIT_NO_BASE;
	return command_fail(it->command, CELL_FAILED_PRECONDITION,
			    "the %s has moved, so the changes need a new full backup", moved);
}

static int round_write(struct round *it, struct target *file, json_int_t number)
{
	struct saving *saving = it->mesh.saving;
	const json_int_t after_ms = (json_int_t)show_number(it->head, "last_ms");
	const json_t *told;
	int r = cursor_send(it);

	if (r < 0)
		return r;
	r = mesh_lead(&it->mesh);
	if (r < 0)
		return r;
	r = head_advance(it);
	if (r < 0)
		return r;
	told = json_object_get(json_object_get(it->mesh.main->answer, "contents"), "cursor");
	(void)json_object_set_new(saving->contents, "round",
				  json_pack("{s:O, s:I, s:I, s:O, s:O, s:O*}", "base",
					    json_object_get(it->head, "base"), "number",
					    number, "after_ms", after_ms, "time_ms",
					    json_object_get(told, "time_ms"), "releases",
					    json_object_get(told, "releases"), "schedules",
					    json_object_get(told, "schedules")));
	r = mesh_write(&it->mesh, TAR_FORMAT_CHANGES, file->fd);
	if (r < 0)
		return r;
	r = contents_check(it->command, saving->contents,
			   plan_gap_advice(saving->contents) ?: "see `cell logs backup`");
	if (r < 0)
		return r;
	return target_finish(file, NULL);
}

static int round_add(struct round *it)
{
	cell_cleanup(target_close) struct target file = { .fd = -1 }, keys = { .fd = -1 };
	const json_int_t number = (json_int_t)show_number(it->head, "rounds") + 1;
	const struct shelf rounds = chain_shelf(&it->shelf, it->head);
	struct saving *saving = it->mesh.saving;
	/* The key file lies beside the base. KEYS only shows that place, and gets no name. */
	int r = shelf_begin(&it->shelf, show_text(it->head, "base"), &keys);

	if (r < 0)
		return r;
	r = shelf_begin(&rounds, chain_round_name(it->command, (uint64_t)number), &file);
	if (r < 0)
		return r;
	saving->folder = file.folder;
	saving->target = &keys;
	r = round_write(it, &file, number);
	saving->target = NULL;
	if (r < 0)
		return r;
	(void)json_object_set_new(it->head, "rounds", json_integer(number));
	if (number == 1)
		(void)json_object_set(it->head, "first_ms",
				      json_object_get(it->head, "last_ms"));
	return chain_write(&it->shelf, it->head);
}

/* The sessions keep other rounds away, so the head is read after they are open. */
static int round_run(struct round *it)
{
	json_auto_t *heads = NULL;
	int r = mesh_open(&it->mesh);

	if (r < 0)
		return r;
	r = head_find(it, &heads);
	if (r < 0)
		return r;
	r = chain_check(it);
	if (r < 0)
		return r;
	return round_add(it);
}

int changes_ship(struct command *command, const struct backup_options *options,
		 const char *path)
{
	cell_cleanup(saving_deinit) struct saving saving = { 0 };
	struct round it = { .command = command,
			    .mesh = { .saving = &saving, .options = *options } };
	int r = saving_init(&saving, command, &it.mesh.options);

	if (r < 0)
		return r;
	r = shelf_open(&it.shelf, command, options->secret, path);
	if (r < 0)
		return r;
	r = round_run(&it);
	servers_close(&it.mesh.servers);
	return r;
}
