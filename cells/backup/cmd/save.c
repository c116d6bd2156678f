#include "mesh.h"
#include "record.h"

#include "mesh.cell.h"
#include "ops_checks.cell.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/command_node.h>
#include <cell/internal/fd.h>
#include <cell/internal/manifest.h>
#include <cell/internal/path.h>
#include <cell/internal/program.h>
#include <cell/internal/rfc3339.h>
#include <cell/internal/text.h>
#include <limits.h>

/* In the state directory: the nucleus notes there which mesh key is saved. */
#define NOTED_FILE "nucleus/last-backup"

void save_leave_out(struct saving *saving, const char *what, const char *why)
{
	char name[PATH_MAX], text[PATH_MAX];

	(void)json_array_append_new(saving->left_out,
				    json_pack("{s:s, s:s}", "name",
					      out_plain(name, sizeof name, what), "what",
					      out_plain(text, sizeof text, why)));
}

void save_gap_note(struct saving *saving, const char *name, const char *what,
		   const char *advice)
{
	char text[PATH_MAX];
	json_t *row;

	save_leave_out(saving, name, what);
	row = json_array_get(saving->left_out, json_array_size(saving->left_out) - 1);
	(void)json_object_set_new(row, "is_gap", json_true());
	if (advice)
		(void)json_object_set_new(row, "advice",
					  json_string(out_plain(text, sizeof text, advice)));
}

int save_blame(struct saving *saving, int code, const char *cell)
{
	const struct cell_error why = *backup_error(saving->command);

	/* The cell is not to blame for these. */
	if (code == -ENOSPC || code == -EDQUOT || code == CELL_CANCELLED)
		return command_fail(saving->command, code, "%s", why.text);
	return command_fail(saving->command, code, "%s: %s (`--without %s` saves the rest)",
			    cell, why.text, cell);
}

void save_note(struct saving *saving, const char *cell, const char *how, uint64_t bytes)
{
	(void)json_array_append_new(saving->cells,
				    json_pack("{s:s, s:s, s:I}", "cell", cell, "how", how,
					      "bytes", (json_int_t)bytes));
}

static bool state_has(struct saving *saving, const char *path)
{
	return path_exists(
		command_text(saving->command, "%s/%s", saving->node.statedir, path));
}

bool save_is_without(const struct saving *saving, const char *cell)
{
	return strings_have(saving->options->without.items, saving->options->without.n, cell);
}

/* ---- settings and manifests ---- */

int save_fd(struct saving *saving, const char *name, int fd, uint64_t *bytes)
{
	struct stat status;

	if (fstat(fd, &status) < 0)
		return path_fail(&saving->command->error, -errno, "read", name);
	bar_step(&saving->bar, "saving", name, (uint64_t)status.st_size);
	*bytes += (uint64_t)status.st_size;
	return tar_add(&saving->tar, name, &status, fd, NULL, &saving->command->error);
}

static int file_save(struct saving *saving, const char *name, const char *path)
{
	cell_cleanup(fd_close) int fd =
		path_open(path, SIZE_MAX, &(size_t){ 0 }, &saving->command->error);

	return fd < 0 ? fd : save_fd(saving, name, fd, &(uint64_t){ 0 });
}

/* The files in FOLDER/BELOW that match PATTERN. BELOW is empty, or ends with a slash. */
static int conf_files_save(struct saving *saving, const char *folder, const char *below,
			   const char *pattern)
{
	struct command *command = saving->command;
	const char **names;
	size_t n = 0;
	int r = backup_list(saving->command, command_text(command, "%s/%s", folder, below),
			    pattern, &names, &n);

	for (size_t i = 0; r == 0 && i < n; i++)
		r = file_save(saving, command_text(command, "conf/%s%s", below, names[i]),
			      command_text(command, "%s/%s%s", folder, below, names[i]));
	return r;
}

/* node.conf, and the overrides of manifests beside it. */
static int conf_save(struct saving *saving)
{
	char path[PATH_MAX];
	const char **names;
	struct core_deployers settings; /* it has the path, also after cellcore --config */
	size_t n = 0;
	int r = core_get_deployers(command_call(saving->command), &settings);

	if (r < 0 || !path_exists(settings.conf))
		return r;
	if (!realpath(settings.conf, path))
		return path_fail(&saving->command->error, -errno, "read", settings.conf);
	r = file_save(saving, "conf/node.conf", path);
	if (r < 0)
		return r;
	*strrchr(path, '/') = '\0';
	r = backup_list(saving->command, path, "*.cell.d", &names, &n);
	for (size_t i = 0; r == 0 && i < n; i++)
		r = conf_files_save(saving, path,
				    command_text(saving->command, "%s/", names[i]), "*.conf");
	return r;
}

/* Of the cells that neither came with Cell nor run from a bundle. */
static int manifests_save(struct saving *saving)
{
	struct command *command = saving->command;
	const struct core_cell_info *cells;
	size_t n = 0;
	int r = node_cells(command_call(command), &cells, &n);

	for (size_t i = 0; r == 0 && i < n; i++) {
		const char *name = cells[i].name, *path = cells[i].manifest;
		const char *member = command_text(command, "manifests/%s.cell", name);

		if (!path[0] || cell_path_is_below(path, saving->node.statedir) ||
		    (program_cells()[0] && cell_path_is_below(path, program_cells())))
			continue;
		r = file_save(saving, member, path);
		(void)json_array_append_new(
			saving->programs,
			json_pack("{s:s, s:s, s:b}", "cell", name, "manifest", path,
				  "by_path",
				  path_exists(command_text(command, "%s/%s",
							   saving->node.rundir, member))));
		save_leave_out(saving, name,
			       command_text(command, "the program of %s", path));
	}
	return r;
}

/* ---- online backups ---- */

bool save_has_replicated(const struct saving *saving)
{
	return !saving->part || saving->part->is_main;
}

/* The snapshot that has the tables of FOLDER, or NULL. */
static struct snapshot *tables_find(struct saving *saving, const struct state_folder *folder)
{
	for (size_t i = 0; i < saving->n_snapshots; i++) {
		struct snapshot *snapshot = &saving->snapshots[i];
		const char *path =
			hooks_folder(snapshot->hooks, saving->command, saving->node.statedir);

		if (snapshot->hooks->kind == BACKUP_TABLES &&
		    strcmp(base_name(path), folder->name) == 0)
			return snapshot;
	}
	return NULL;
}

static void homes_record(struct saving *saving)
{
	struct command *command = saving->command;

	if (!saving->target->counts)
		return;
	if (!json_object_get(saving->contents, "home") &&
	    !plan_other_region(saving->contents))
		return;
	hooks_each(hooks)
		if (hooks->homes_record && hooks->homes_record(command) < 0)
			backup_warn(command,
				    "`cell health` will not know which regions are saved: %s",
				    cell_error(command_call(command))->text);
}

/* Its command waits for a leader, and checks what it gets. */
static int consensus_save(struct saving *saving, uint64_t *bytes)
{
	static const char *const argv[] = { "cell", "consensus", "backup", "-q", "-", NULL };
	cell_cleanup(fd_close) int fd = spool_open(saving->command, saving->folder);
	int r;

	out_progress_end(&saving->bar.line);
	if (fd < 0)
		return fd;
	r = backup_run(saving->command, argv, fd);
	if (r < 0)
		return r;
	return save_fd(saving, ONLINE_CONSENSUS, fd, bytes);
}

/* The part has begun to read them, at the moment of the tables. */
static int topics_save(struct saving *saving)
{
	for (size_t i = 0; i < saving->n_snapshots; i++) {
		struct snapshot *snapshot = &saving->snapshots[i];
		uint64_t bytes = 0;
		int r;

		if (snapshot->hooks->kind != BACKUP_TOPICS || !snapshot->has_begun)
			continue;
		r = snapshot_save(saving, snapshot, &bytes);
		if (r < 0)
			return r;
		if (bytes)
			save_note(saving, snapshot->hooks->cell, "online", bytes);
	}
	return 0;
}

/* ---- the node ---- */

/* Whether the node's cell NAME is a user's, though Cell ships one of that name. */
static bool name_is_taken(struct saving *saving, const char *name)
{
	const struct core_list_request request = { .cell = name };
	struct core_cell_page page;
	const char *manifest;

	if (!facts_give_way(facts_shipped(name)) ||
	    core_list_cells(command_call(saving->command), &request, &page) < 0 ||
	    !page.n_cells)
		return false;
	if (page.cells->of_user)
		return true;
	/* An older cellcore does not say so. But a shipped cell has its facts beside it. */
	manifest = page.cells->manifest;
	return !path_exists(command_text(saving->command, "%.*s%s.facts",
					 (int)(base_name(manifest) - manifest), manifest,
					 name));
}

/* Find out who owns NAME in the state directory. False if it is no state folder. */
static bool folder_identify(struct saving *saving, const char *name, struct state_folder *ret)
{
	struct state_folder folder = { .name = name };
	const struct facts *facts;
	bool is_taken;

	if (!folder_name_parse(&folder.owner, name) ||
	    !state_has(saving, command_text(saving->command, "%s/", name)))
		return false;
	facts = facts_shipped(folder.owner.cell);
	is_taken = name_is_taken(saving, folder.owner.cell);
	if (strcmp(name, DISABLED_FOLDER) == 0) {
		folder.is_unused = true;
	} else if (folder.owner.is_apart) {
		folder.facts = facts;
		folder.is_unused = is_taken;
	} else if (*facts_state_suffix(facts, saving->node.statedir)) {
		folder.is_unused = !is_taken;
		if (!is_taken)
			folder.former_facts = facts;
	} else if (!is_taken) {
		folder.facts = facts;
	}
	*ret = folder;
	return true;
}

void save_verify(struct saving *saving)
{
	for (const struct facts *facts = facts_next(NULL); facts; facts = facts_next(facts)) {
		const char *folder = immutable_folder(saving, facts);

		if (folder && state_has(saving, folder) &&
		    !name_is_taken(saving, facts->name))
			missing_verify(saving, facts);
	}
}

/* The fact is "NAME TEXT". */
static void outside_note(struct saving *saving, const struct facts *facts)
{
	const char *fact = facts_get(facts, "backup", "outside");
	size_t len;

	if (!fact)
		return;
	len = strcspn(fact, " ");
	save_leave_out(saving, command_text(saving->command, "%.*s", (int)len, fact),
		       fact + len + strspn(fact + len, " "));
}

/* Note whether the cell NAME has the label of a cache, if this node knows the cell. */
static void cache_note(struct saving *saving, const char *name)
{
	cell_cleanup(cell_manifest_freep) struct cell_manifest *manifest = NULL;
	const struct core_list_request request = { .cell = name };
	struct core_cell_page page;
	struct cell_error ignored;

	if (facts_shipped(name) ||
	    core_list_cells(command_call(saving->command), &request, &page) < 0 ||
	    !page.n_cells ||
	    cell_manifest_read(&manifest, page.cells->manifest, &ignored) < 0)
		return;
	plan_note_cache(saving->contents, name,
			strings_have(manifest->labels, manifest->n_labels, "state=cache"));
}

static int cell_save(struct saving *saving, const struct state_folder *folder)
{
	struct command *command = saving->command;
	const char *name = folder->owner.cell, *how = NULL;
	const char *member = command_text(command, "state/%s", folder->name);
	struct snapshot *tables = tables_find(saving, folder);
	uint64_t bytes = 0;
	int r = 0;

	if (save_is_without(saving, name)) {
		save_leave_out(saving, member, "all of it" WITHOUT_SAID);
		cache_note(saving, name);
		return 0;
	}
	if (saving->options->no_keys && folder->owner.is_apart && !folder->facts) {
		save_leave_out(saving, member,
			       "all of it: this version does not know which files are keys");
		return 0;
	}
	outside_note(saving, folder->facts);
	if (!folder->is_unused)
		missing_note(saving, folder->facts);
	if (tables && snapshot_is_due(saving, tables))
		r = snapshot_save(saving, tables, &bytes);
	else if (strcmp(folder->name, "consensus") == 0 && save_has_replicated(saving) &&
		 state_has(saving, "consensus/deployed"))
		r = consensus_save(saving, &bytes);
	if (r < 0)
		return save_blame(saving, r, name);
	if (bytes || folder->online)
		how = "online";
	r = save_folder(saving, folder, &how, &bytes);
	if (r == 0 && folder->online)
		r = stores_save(saving, folder->online, &bytes);
	if (r < 0)
		return save_blame(saving, r, name);
	if (how && cell_name_is_valid(name))
		save_note(saving, name, how, bytes);
	return 0;
}

/* Secrets do not open without it, so the list must say if the node has none to save. */
static int master_key_note(struct saving *saving)
{
	const char **names;
	size_t n = 0;
	int r;

	if (!state_has(saving, "secret") || state_has(saving, "secret/master.key"))
		return 0;
	r = backup_list(saving->command,
			command_text(saving->command, "%s/secret", saving->node.statedir),
			"*.sealed", &names, &n);
	if (r == 0 && n)
		save_leave_out(saving, "cell-secret-key",
			       "the master key: systemd keeps it, or it is lost");
	return r;
}

/*
 * The outboxes are paused for the first two turns, and the snapshots lie between them. A
 * drained database or program may keep an outbox, or what one has sent. So those come next.
 */
enum turn { TURN_FIRST, TURN_PAUSED, TURN_NORMAL, TURN_LAST };

static enum turn turn_of(const struct state_folder *folder)
{
	const enum treatment_order order = treatment_order(folder->facts);

	if (folder->online)
		return TURN_NORMAL;
	if (order == TREAT_FIRST)
		return TURN_FIRST;
	if (order != TREAT_NORMAL)
		return TURN_LAST;
	if (!folder->facts || (facts_have_role(folder->facts, ROLE_TABLE_KEEPER) &&
			       treatment_drains(folder->facts)))
		return TURN_PAUSED;
	return TURN_NORMAL;
}

/* Save those of the N FOLDERS that have this TURN. */
static int turn_take(struct saving *saving, const struct state_folder *folders, size_t n,
		     enum turn turn)
{
	int r = part_turn_begin(saving, turn);

	for (enum treatment_order order = TREAT_FIRST; order <= TREAT_LAST; order++)
		for (size_t i = 0; r == 0 && i < n; i++)
			if (turn_of(&folders[i]) == turn &&
			    treatment_order(folders[i].facts) == order)
				r = cell_save(saving, &folders[i]);
	if (r < 0)
		return r;
	return part_turn_end(saving);
}

/* A misspelled name would put into the file what was meant to stay out. */
static int without_check(struct saving *saving, const char *const *folders, size_t n)
{
	const struct opts_list *without = &saving->options->without;

	/* In a mesh, the cell may be on another node. */
	if (saving->part)
		return 0;
	for (size_t i = 0; i < without->n; i++) {
		const char *cell = without->items[i];
		const char *apart =
			command_text(saving->command, "%s" SHIPPED_STATE_SUFFIX, cell);

		if (!strings_have(folders, n, cell) && !strings_have(folders, n, apart))
			return command_fail(saving->command, CELL_NOT_FOUND,
					    "--without: no cell '%s' has state here", cell);
	}
	return 0;
}

static int paused_save(struct saving *saving, const struct state_folder *folders, size_t n)
{
	int r = outboxes_pause(saving);

	if (r == 0) {
		stores_catch_up_drained(saving);
		r = turn_take(saving, folders, n, TURN_FIRST);
	}
	if (r == 0)
		r = part_snapshots_take(saving) ?: turn_take(saving, folders, n, TURN_PAUSED);
	outboxes_resume(saving);
	return r;
}

static int folders_save(struct saving *saving, struct state_folder *folders, size_t n)
{
	int r;

	for (size_t i = 0; i < n; i++)
		folders[i].online = stores_offer(saving, &folders[i]);
	r = paused_save(saving, folders, n) ?: topics_save(saving);
	if (r < 0)
		return r;
	return turn_take(saving, folders, n, TURN_NORMAL)
		       ?: turn_take(saving, folders, n, TURN_LAST);
}

static int cells_save(struct saving *saving)
{
	struct state_folder *folders;
	const char **names;
	size_t n, n_folders = 0;
	int r = backup_list(saving->command, saving->node.statedir, "*", &names, &n);

	if (r < 0)
		return r;
	r = without_check(saving, names, n);
	if (r < 0)
		return r;
	folders = command_alloc(saving->command, n * sizeof *folders);
	for (size_t i = 0; i < n; i++)
		if (folder_identify(saving, names[i], &folders[n_folders]))
			n_folders++;
	return folders_save(saving, folders, n_folders) ?: master_key_note(saving);
}

/* Save all state, while the immutable folders of the cells from FACTS on are locked. */
static int locked_save(struct saving *saving, const struct facts *facts)
{
	cell_cleanup(fd_close) int fd = -1;
	int r;

	if (!facts)
		return saving->after ? part_changes_save(saving) : cells_save(saving);
	r = immutable_lock(saving, facts, &fd);
	if (r < 0)
		return r;
	return locked_save(saving, facts_next(facts)) ?: immutable_save(saving, facts, &fd);
}

static int members_write(struct saving *saving)
{
	int r = 0;

	if (!saving->after)
		r = conf_save(saving) ?: manifests_save(saving);
	if (r < 0)
		return r;
	r = locked_save(saving, facts_next(NULL)) ?: key_file_save(saving);
	if (r < 0)
		return r;
	bar_step(&saving->bar, "finishing", "the file", 0);
	return tar_finish(&saving->tar, saving->contents, &saving->command->error);
}

int save_node(struct saving *saving, int fd)
{
	struct command *command = saving->command;
	int r = tar_writer_init(&saving->tar, saving->after ? TAR_FORMAT_CHANGES : TAR_FORMAT,
				fd, &saving->bar.watcher, cell_arena(command_call(command)),
				&command->error);

	if (r == 0)
		r = members_write(saving);
	tar_writer_deinit(&saving->tar);
	out_progress_end(&saving->bar.line);
	return r;
}

/* The owner can copy the other keys by hand, but only a backup saves this one. */
static bool lacks_mesh_key(const struct saving *saving)
{
	struct command *command = saving->command;
	struct cell_call *call = command_call(command);
	struct mesh_state mesh;
	char *noted;
	size_t len;

	if (!saving->options->no_keys || !*saving->node.gateway)
		return false;
	if (mesh_show(call, &mesh) < 0)
		return true;
	if (strcmp(mesh.holder, saving->node.node) != 0)
		return false;
	return record_loses_keys(saving->target) ||
	       path_read(command_text(command, "%s/" NOTED_FILE, saving->node.statedir),
			 PATH_MAX, cell_arena(call), &noted, &len, NULL) < 0 ||
	       !strstr(noted, mesh.key);
}

/* A node that is left out gets no record, so its own check fails. */
bool save_counts(const struct saving *saving)
{
	const struct opts_list *without = &saving->options->without;

	for (size_t i = 0; i < without->n; i++)
		if (without->items[i][0] != '@' &&
		    !json_flag(json_object_get(saving->contents, "caches"),
			       without->items[i]))
			return false;
	return !plan_gap(saving->contents) && !lacks_mesh_key(saving);
}

static void partial_warn(struct saving *saving)
{
	const char *lacks = contents_lacks(saving->command, saving->contents);

	if (lacks)
		backup_warn(saving->command, "the backup lacks %s%s", lacks,
			    saving->target->counts ? ""
						   : ", so `cell health` does not count it");
}

/* For `cell health --mesh --redundancy`. An older nucleus keeps no record. */
void save_record(struct command *command)
{
	struct cell_call *call = command_call(command);
	int r;

	if (!node_runs(call, "nucleus"))
		return;
	r = ops_host_note_backup(cell_to(call, "nucleus", 0));
	if (r < 0 && r != CELL_UNIMPLEMENTED)
		command_note(command,
			     "the backup is whole, but `cell health` will not know of it: %s",
			     cell_error(call)->text);
}

int saving_init(struct saving *ret, struct command *command,
		const struct backup_options *options)
{
	const int64_t now_ms = (int64_t)clock_ms(CLOCK_REALTIME);
	char now[TEXT_TIME_SIZE];
	int r;

	*ret = (struct saving){ .command = command, .options = options };
	r = core_status(command_call(command), &ret->node);
	if (r < 0)
		return r;
	bar_init(&ret->bar, command);
	snapshots_init(ret);
	(void)text_timestamp_write(now, now_ms / 1000, 0);
	ret->awaited = json_array();
	ret->contents =
		json_pack("{s:s, s:s, s:s, s:I, s:b, s:o, s:o, s:o}", "node", ret->node.node,
			  "version", ret->node.version, "time", now, "time_ms",
			  (json_int_t)now_ms, "keys", !options->no_keys, "cells",
			  ret->cells = json_array(), "programs", ret->programs = json_array(),
			  "left_out", ret->left_out = json_array());
	if (!ret->contents)
		return command_fail(command, -ENOMEM, "no memory for the list of contents");
	return 0;
}

void saving_deinit(struct saving *saving)
{
	json_decref(saving->contents);
	json_decref(saving->awaited);
	json_decref(saving->after);
}

static int node_save(struct saving *saving, struct target *target)
{
	int r;

	save_verify(saving);
	r = save_node(saving, target->fd) ?: target_finish(target, saving->contents);
	target->counts = r == 0 && save_counts(saving);
	if (r == 0)
		r = record_make(target, saving->contents);
	/* Only now, so that the cells are saved close together in time. */
	if (json_array_size(saving->awaited))
		bar_step(&saving->bar, "waiting for", "deployed cells", 0);
	pause_await(saving->command, saving->awaited);
	out_progress_end(&saving->bar.line);
	if (r == 0 && saving->target->counts)
		save_record(saving->command);
	return r;
}

static const char *gap_advice(struct command *command, const struct backup_options *options)
{
	struct core_servers servers;

	if (!options->mesh && core_get_servers(command_call(command), &servers) == 0 &&
	    servers.n_nodes > 1)
		return "a server has only its own copies, so add --mesh";
	return "`cell blob repair` says what to do";
}

int backup_save(struct command *command, const struct backup_options *options,
		const char *path)
{
	cell_cleanup(target_close) struct target target = { .fd = -1 };
	cell_cleanup(saving_deinit) struct saving saving = { 0 };
	int r = 0;

	if (path && !options->keep)
		r = target_check_file(command, options, path);
	if (r < 0)
		return r;
	r = saving_init(&saving, command, options);
	if (r < 0)
		return r;
	r = target_open(&target, command, options, &saving.node, path);
	if (r < 0)
		return r;
	saving.folder = target.folder;
	saving.target = &target;
	r = options->mesh ? mesh_save(&saving, &target) : node_save(&saving, &target);
	if (r < 0)
		return r;
	homes_record(&saving);
	r = contents_print(command, saving.contents);
	if (r < 0)
		return r;
	target_note(&target, options->mesh ? "the mesh" : saving.node.node, saving.tar.bytes);
	partial_warn(&saving);
	if (command->opts.common.quiet && plan_other_region(saving.contents))
		backup_warn(command,
			    "the rows of the region '%s' are left out: each region needs a "
			    "backup of its own; see db-home(7)",
			    plan_other_region(saving.contents));
	return contents_check(command, saving.contents,
			      plan_gap_advice(saving.contents)
				      ?: gap_advice(command, options));
}
