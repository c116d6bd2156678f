/*
 * A server's part in the restore of a mesh: the steps, in their order. The node runs, and
 * keeps the cells that make it a member. All others are disabled, and get the saved state.
 *
 * RESTORING_FILE is a JSON object. It outlasts a crash, as the marks of disabled cells do.
 *
 *	id         names the backup
 *	disabled   the cells that the restore has disabled, and will enable
 *	own        the cells that had a setting before the first run
 *	makes_copy the run has brought none of the original's outside servers
 *	is_whole   all data of all nodes is in place
 */
#include "copy.h"
#include "maker.h"
#include "outdated.h"
#include "own.h"
#include "readers.h"
#include "record.h"
#include "replay.h"
#include "schedules.h"

#include "../last.h"

#include "config.cell.h"
#include "deploy.cell.h"
#include "mail.cell.h"
#include "ops.cell.h"
#include "secret.cell.h"

#include <cell/cell.h>
#include <cell/internal/command_known.h>
#include <cell/internal/command_node.h>
#include <cell/internal/fd.h>
#include <cell/internal/file.h>
#include <cell/internal/node.h>
#include <cell/internal/path.h>
#include <cell/internal/region.h>
#include <cell/internal/restored.h>
#include <fcntl.h>

/* In the state directory: what the node had before. */
#define REPLACED ".replaced"

#define SETTINGS_MAX_BYTES (4 * 1024 * 1024)

struct restoring {
	struct part *part;
	struct command *command;
	json_t *mark;   /* RESTORING_FILE */
	json_t *answer; /* to the step */
};

static bool is_main(const struct restoring *it)
{
	return strcmp(show_text(it->part->step, "main"), it->part->node.node) == 0;
}

/* The cells that keep the settings of this mesh. An earlier leader names none. */
static json_t *own_of(const struct restoring *it)
{
	return json_object_get(it->part->step, "own");
}

static const char *stage_path(const struct restoring *it, const char *name)
{
	return part_path(it->part, command_text(it->command, RESTORE_STAGE "/%s", name));
}

static const char *folder_of(const struct restoring *it, const struct backup_hooks *hooks)
{
	return hooks_folder(hooks, it->command, it->part->node.statedir);
}

static int answer_set(struct restoring *it, const char *key, const char *text)
{
	char plain[CELL_ERROR_TEXT_MAX];

	if (text)
		(void)json_object_set_new(it->answer, key,
					  json_string(out_plain(plain, sizeof plain, text)));
	return 0;
}

/* ---- the mark ---- */

static const char *mark_path(const struct restoring *it, const char *name)
{
	return command_text(it->command, "%s/%s", it->part->folder, name);
}

static int mark_read(struct restoring *it)
{
	const char *path = mark_path(it, RESTORING_FILE);

	if (path_exists(path))
		it->mark = json_load_file(path, 0, NULL);
	else
		it->mark = json_pack("{s:{}}", "disabled");
	if (json_is_object(json_object_get(it->mark, "disabled")))
		return 0;
	return command_fail(it->command, CELL_DATA_LOSS, "'%s' is damaged: remove it", path);
}

/* The cell `backup` starts with the node from now on, so that health shows the mark. */
static int mark_write(struct restoring *it)
{
	const unsigned flags = PUT_SYNC | PUT_SYNC_NAME;
	const char *path = mark_path(it, RESTORING_FILE);
	char *text = json_dumps(it->mark, 0);
	int r;

	if (!text)
		return path_fail(&it->command->error, -ENOMEM, "write", path);
	r = path_put(mark_path(it, CELL_DEPLOYED_FILE), "", 0, 0600, flags);
	if (r == 0)
		r = path_put(path, text, strlen(text), 0600, flags);
	free(text);
	return r < 0 ? path_fail(&it->command->error, r, "write", path) : 0;
}

/* ---- cells and their folders ---- */

static int cell_switch(struct restoring *it, const char *cell, bool is_enabled)
{
	const struct core_disable_request request = { .cell = cell, .enable = is_enabled };
	struct core_cell_info info;
	int r = core_disable(command_call(it->command), &request, &info);

	if (r == CELL_NOT_FOUND)
		return 0;
	if (r < 0 || is_enabled)
		return r;
	return known_stop(it->command, cell);
}

/* Enable the disabled cells that have one of ROLES. With 0: all but front doors. */
static int cells_enable(struct restoring *it, unsigned roles)
{
	const char *cell;
	json_t *value;

	json_object_foreach(json_object_get(it->mark, "disabled"), cell, value) {
		const struct facts *facts = facts_shipped(cell);
		const bool is_due = roles ? facts && facts->roles & roles
					  : !facts_have_role(facts, ROLE_FRONT_DOOR);
		const char *saved_mark =
			command_text(it->command, "state/" DISABLED_FOLDER "/%s", cell);
		int r = 0;

		if (is_due && !path_exists(stage_path(it, saved_mark)))
			r = cell_switch(it, cell, true);
		/* The node refuses to enable a cell that it borrows. */
		if (r < 0 && (r != CELL_FAILED_PRECONDITION || !facts_have_node_data(facts)))
			return r;
	}
	return 0;
}

/* Whether NAME is the state folder of a cell that the restore replaces. */
static bool folder_is_replaced(const char *name, const struct facts **ret_facts)
{
	struct folder_name folder;

	if (!folder_name_parse(&folder, name) || strcmp(name, DISABLED_FOLDER) == 0)
		return false;
	*ret_facts = facts_shipped(folder.cell);
	/* A user's cell may have the name. */
	if (!folder.is_apart && facts_give_way(*ret_facts) &&
	    !facts_get(*ret_facts, "cell", "plain-state"))
		*ret_facts = NULL;
	return !treatment_stays(*ret_facts);
}

/* What the first run has found stays in REPLACED. What a later one finds is of the backup. */
static int folder_clear(struct restoring *it, const char *name, const struct facts *facts)
{
	struct cell_error *err = &it->command->error;
	const char *path = part_path(it->part, name);
	const char *aside =
		part_path(it->part, command_text(it->command, REPLACED "/%s", name));

	if (!path_exists(path))
		return 0;
	if (facts && json_object_get(own_of(it), facts->name))
		return own_clear_folder(it->part, facts, name, aside);
	if (path_exists(aside))
		return path_remove(path, err);
	if (mkdir(part_path(it->part, REPLACED), 0700) < 0 && errno != EEXIST)
		return path_fail(err, -errno, "make", part_path(it->part, REPLACED));
	return path_rename(path, aside, err);
}

/* ---- look: whether a restore has begun, or the node is in use ---- */

static const char *deployment_find(struct restoring *it)
{
	struct deploy_copies copies;

	if (deploy_agent_list(command_call(it->command), &copies) < 0)
		return "a nucleus that does not answer";
	for (size_t i = 0; i < copies.n_deployments; i++)
		if (!copies.deployments[i].ended)
			return command_text(it->command, "the deployment %s",
					    copies.deployments[i].cell);
	return NULL;
}

static const char *data_find(struct restoring *it)
{
	hooks_each(hooks) {
		const char *found = hooks->data_find(it->command, folder_of(it, hooks));

		if (found)
			return found;
	}
	return NULL;
}

static int step_look(struct restoring *it)
{
	json_t *own;

	(void)answer_set(it, "region",
			 region_among(it->part->node.labels,
				      cell_arena(command_call(it->command))));
	if (json_object_get(it->mark, "id")) {
		(void)json_object_update(it->answer, it->mark);
		return 0;
	}
	own = json_object();
	(void)json_object_set_new(it->mark, "own", own);
	(void)json_object_set(it->answer, "own", own);
	return own_list(it->part, own)
		       ?: answer_set(it, "has", deployment_find(it) ?: data_find(it));
}

/* ---- keep: the mark of a copy, and the settings of this mesh, before anything else ---- */

static int step_keep(struct restoring *it)
{
	const json_t *step = it->part->step;
	const bool has_begun = json_object_get(it->mark, "id") != NULL;
	const bool makes_copy = json_flag(step, "makes_copy");
	const struct mail_server *mail = NULL;
	int r = 0;

	if (makes_copy && has_begun && !json_flag(it->mark, "makes_copy"))
		return command_fail(
			it->command, CELL_FAILED_PRECONDITION,
			"a restore that makes no copy has begun here; a copy needs new servers");
	if (makes_copy)
		r = own_check_servers(it->part, json_object_get(step, "digests"));
	if (r == 0 && is_main(it) && !has_begun && *show_text(step, "held"))
		r = own_read_mail_server(it->part, &mail);
	if (r == 0 && *show_text(step, "held"))
		r = copy_hold(it->command, show_text(step, "held"), is_main(it));
	if (r == 0 && mail)
		r = mail_admin_set_server(command_call(it->command), mail);
	if (r < 0 || has_begun)
		return r;
	return own_save(it->part);
}

/* ---- the data ---- */

static int cells_disable(struct restoring *it)
{
	json_t *disabled = json_object_get(it->mark, "disabled");
	const struct core_cell_info *cells;
	const char *cell;
	json_t *value;
	size_t n = 0;
	int r = node_cells(command_call(it->command), &cells, &n);

	if (r < 0)
		return r;
	for (size_t i = 0; i < n; i++)
		if (!cells[i].disabled &&
		    (cells[i].of_user || !treatment_stays(facts_shipped(cells[i].name))))
			(void)json_object_set_new(disabled, cells[i].name, json_true());
	(void)json_object_set(it->mark, "id", json_object_get(it->part->step, "id"));
	(void)json_object_set_new(it->mark, "makes_copy",
				  json_boolean(json_flag(it->part->step, "makes_copy")));
	r = mark_write(it);
	if (r < 0)
		return r;
	json_object_foreach(disabled, cell, value) {
		r = cell_switch(it, cell, false);
		if (r < 0)
			return r;
	}
	return 0;
}

/* Stop the cells, the front door among them, and take their state away. */
static int step_shut(struct restoring *it)
{
	const struct facts *facts;
	const char **names;
	size_t n = 0;
	int r = cells_disable(it);

	if (r < 0)
		return r;
	r = backup_list(it->command, it->part->node.statedir, "*", &names, &n);
	for (size_t i = 0; r == 0 && i < n; i++)
		if (folder_is_replaced(names[i], &facts) && facts)
			r = folder_clear(it, names[i], facts);
	return r;
}

/* The leader may send another file then. */
static int file_empty(struct restoring *it)
{
	if (ftruncate(it->part->file, 0) < 0 || lseek(it->part->file, 0, SEEK_SET) < 0)
		return path_fail(&it->command->error, -errno, "write in", spool_folder());
	return 0;
}

/* A server that gets no saved node has no file. */
static int step_unpack(struct restoring *it)
{
	const char *stage = part_path(it->part, RESTORE_STAGE);
	int r = path_remove(stage, &it->command->error);

	if (r < 0)
		return r;
	if (mkdir(stage, 0700) < 0 || chdir(stage) < 0)
		return path_fail(&it->command->error, -errno, "make", stage);
	if (lseek(it->part->file, 0, SEEK_END) == 0)
		return 0;
	return restore_stage(it->command, &it->part->node, it->part->file, own_of(it))
		       ?: file_empty(it);
}

static int step_objects(struct restoring *it)
{
	return restore_immutable(it->command, it->part->file) ?: file_empty(it);
}

static int step_round(struct restoring *it)
{
	return part_replay_take(it->part) ?: file_empty(it);
}

static int step_replay(struct restoring *it)
{
	return part_replay_apply(it->part);
}

static int step_cluster(struct restoring *it)
{
	const char *keys = stage_path(it, ONLINE_CONSENSUS);
	const char *const argv[] = { "cell",      "consensus", "restore", "-q",
				     "--replace", keys,        NULL };
	int r;

	if (!is_main(it))
		return 0;
	r = cluster_drop_logs(it->command);
	if (r < 0 || !path_exists(keys))
		return r;
	r = backup_run(it->command, argv, -1);
	if (r == 0 && json_flag(it->part->step, "has_schedules"))
		r = schedules_restore_keys(it->command, stage_path(it, SCHEDULES_NEWEST));
	if (r < 0)
		return r;
	return cluster_adopt_deployments(it->command, it->part->node.node, it->part->step);
}

/* The cells that load their snapshots run for that, before they get their files. */
static int loaders_switch(struct restoring *it, bool is_enabled)
{
	hooks_each(hooks) {
		const int r = hooks->load ? cell_switch(it, hooks->cell, is_enabled) : 0;

		if (r < 0)
			return r;
	}
	return 0;
}

static int step_loaders(struct restoring *it)
{
	return loaders_switch(it, true);
}

static int step_load(struct restoring *it)
{
	hooks_each(hooks) {
		const char *path = stage_path(it, hooks->member);
		int r;

		if (!hooks->load || !path_exists(path))
			continue;
		r = hooks->load(it->command, path);
		if (r < 0)
			return r;
	}
	return 0;
}

/* Files that the backup lacks stay, as the new copy of the replicated topics does. */
static int folder_place(struct restoring *it, const char *name)
{
	struct cell_error *err = &it->command->error;
	const char *from = stage_path(it, command_text(it->command, "state/%s", name));
	const char *to = part_path(it->part, name), **entries;
	size_t n = 0;
	int r;

	if (!path_exists(to))
		return path_rename(from, to, err);
	r = backup_list(it->command, from, "*", &entries, &n);
	for (size_t i = 0; r == 0 && i < n; i++) {
		const char *saved = command_text(it->command, "%s/%s", from, entries[i]);
		const char *path = command_text(it->command, "%s/%s", to, entries[i]);

		r = path_remove(path, err) ?: path_rename(saved, path, err);
	}
	return r;
}

/* The saved node has borrowed a cell. NAME is that mark. */
static int borrowed_place(struct restoring *it, const char *name)
{
	const char *mark = command_text(it->command, DISABLED_FOLDER "/%s", name);
	const char *path = part_path(it->part, mark);
	char lender[128];
	int r = path_rename(stage_path(it, command_text(it->command, "state/%s", mark)), path,
			    &it->command->error);

	if (r == 0 && file_read_text(path, lender, sizeof lender) > 0 && *lender != '*')
		backup_warn(
			it->command,
			"%s borrows %.*s from %.*s; if that node has another name now, write it into %s",
			it->part->node.node, (int)strcspn(name, "."), name,
			(int)strcspn(lender, "\n"), lender, path);
	return r;
}

static int borrowed_place_all(struct restoring *it)
{
	const char *folder = stage_path(it, "state/" DISABLED_FOLDER), **names;
	size_t n = 0;
	int r = 0;

	if (path_exists(folder))
		r = backup_list(it->command, folder, "*" BORROWED_SUFFIX, &names, &n);
	for (size_t i = 0; r == 0 && i < n; i++)
		r = borrowed_place(it, names[i]);
	return r;
}

static int state_sync(struct restoring *it)
{
	const char *statedir = it->part->node.statedir;
	cell_cleanup(fd_close) int fd = open(statedir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (fd < 0 || syncfs(fd) < 0)
		return path_fail(&it->command->error, -errno, "sync", statedir);
	return 0;
}

static int step_place(struct restoring *it)
{
	const char *statedir = it->part->node.statedir, **names;
	const json_t *time_ms = json_object_get(it->part->step, "time_ms");
	const struct facts *facts;
	size_t n = 0;
	int r = loaders_switch(it, false);

	if (r < 0)
		return r;
	r = backup_list(it->command, stage_path(it, "state"), "*", &names, &n);
	for (size_t i = 0; r == 0 && i < n; i++) {
		if (!folder_is_replaced(names[i], &facts))
			continue;
		/* The step "shut" has cleared the folders of shipped cells. */
		if (!facts)
			r = folder_clear(it, names[i], facts);
		if (r == 0)
			r = folder_place(it, names[i]);
	}
	if (r == 0)
		r = own_place_folders(it->part, own_of(it)) ?: borrowed_place_all(it);
	if (r == 0)
		r = restored_notify(statedir, &it->command->error);
	if (r == 0)
		r = outdated_tell(it->command, statedir,
				  show_number(it->part->step, "replayed_ms"),
				  show_number(it->part->step, "skipped_ms"));
	/* An issuer that first starts much later would end the tokens of the new mesh. */
	if (r == 0 && restored_issuer_has(statedir, "."))
		r = restored_end_tokens(statedir, json_integer_value(time_ms),
					&it->command->error);
	if (r < 0)
		return r;
	return state_sync(it);
}

static int step_databases(struct restoring *it)
{
	return cells_enable(it, ROLE_TABLE_KEEPER);
}

static int step_tables(struct restoring *it)
{
	hooks_each(hooks) {
		const char *waits;
		int r;

		if (!hooks->mesh_poll)
			continue;
		r = hooks->mesh_poll(it->command, folder_of(it, hooks), &waits);
		if (r < 0)
			return r;
		if (waits)
			return answer_set(it, "waits", waits);
	}
	return 0;
}

static int step_rows(struct restoring *it)
{
	return own_put_rows(it->part);
}

static int step_outboxes(struct restoring *it)
{
	return outdated_fail_entries(it->command, it->part->node.statedir);
}

/* ---- the programs ---- */

static int saved_take(struct restoring *it, const char *file)
{
	const char *saved = stage_path(it, command_text(it->command, "state/%s", file));

	if (!path_exists(saved))
		return 0;
	return path_rename(saved, part_path(it->part, file), &it->command->error);
}

/* With --same-mesh, backups get the names of the saved node's, and replace those. */
static int copy_mark(struct restoring *it)
{
	if (json_flag(it->part->step, "is_copy"))
		return target_mark_copy(it->command, it->part->node.statedir);
	return saved_take(it, COPY_FILE) ?: saved_take(it, MAKER_FILE);
}

/* The saved keys in consensus do not count: no new server has seen who wrote them. */
static int settings_restore(struct restoring *it)
{
	struct cell_call *call = command_call(it->command);
	const char *path = stage_path(it, SETTINGS_MEMBER);
	struct config_saved saved = { .is_main = is_main(it),
				      .is_copy = json_flag(it->part->step, "is_copy") };
	struct config_copy paused;
	struct cell_bytes file;
	char *bytes;
	int r;

	if (!path_exists(path))
		return 0;
	r = path_read(path, SETTINGS_MAX_BYTES, cell_arena(call), &bytes, &file.len,
		      &it->command->error);
	if (r < 0)
		return r;
	file.at = (const uint8_t *)bytes;
	r = own_filter_settings(it->command, own_of(it), &file);
	if (r < 0)
		return r;
	saved.file = file.at;
	saved.n_file = file.len;
	r = config_restore(call, &saved, &paused);
	/* The release of a copy's part resumes them. */
	if (json_flag(it->part->step, "makes_copy"))
		return r;
	for (size_t i = 0; r == 0 && i < paused.n_settings; i++)
		backup_warn(
			it->command,
			"%s reaches no outside server; unless this is a drill, run: cell nucleus resume %s",
			paused.settings[i].cell, paused.settings[i].cell);
	return r;
}

static int step_whole(struct restoring *it)
{
	int r = copy_mark(it) ?: settings_restore(it);

	if (r < 0)
		return r;
	(void)json_object_set(it->mark, "id", json_object_get(it->part->step, "id"));
	(void)json_object_set_new(it->mark, "is_whole", json_true());
	return mark_write(it);
}

/* The new mesh may place a program on another server than the old one did. */
static void secrets_warn(struct restoring *it)
{
	struct cell_call *call = command_call(it->command);
	struct secret_listing listing;
	struct core_servers servers;

	if (core_get_servers(call, &servers) < 0 || servers.n_nodes < 2)
		return;
	if (!path_exists(part_path(it->part, "secret")) || secret_list(call, &listing) < 0)
		return;
	for (size_t i = 0; i < listing.n_secrets; i++) {
		const struct secret_info *secret = &listing.secrets[i];

		if (!secret->shared && secret->n_cells &&
		    secret->source == SECRET_SOURCE_FILE)
			backup_warn(
				it->command,
				"%s may lack a secret on the other servers; run on %s: cell secret share %s",
				secret->cells[0], it->part->node.node, secret->name);
	}
}

static int step_start(struct restoring *it)
{
	int r = cells_enable(it, 0);

	if (r == 0)
		secrets_warn(it);
	return r;
}

static int step_tokens(struct restoring *it)
{
	if (!restored_issuer_has(it->part->node.statedir, RESTORED_TIME_FILE))
		return 0;
	return answer_set(
		it, "waits",
		command_text(it->command,
			     "auth of %s ends the newer tokens; if it is disabled, enable it",
			     it->part->node.node));
}

static int step_programs(struct restoring *it)
{
	const json_t *skipped = json_object_get(it->part->step, "waiting");
	json_t *waiting = json_object();
	const int r = copy_list_waiting(it->command, waiting);
	const bool is_copy = json_is_true(json_object_get(it->part->step, "makes_copy"));
	const char *unready;
	bool is_stuck;

	(void)json_object_set_new(it->answer, "waiting", waiting);
	if (r < 0 || !is_main(it))
		return r;
	unready = cluster_find_unready(it->command, skipped, is_copy, &is_stuck);
	(void)json_object_set_new(it->answer, "is_stuck", json_boolean(is_stuck));
	return answer_set(it, "waits", unready);
}

/* A door that has not run on the saved node learns the deployments' routes once it runs. */
static int step_open(struct restoring *it)
{
	struct cell_call *call = command_call(it->command);
	struct ops_health_report health;
	int r = cells_enable(it, ROLE_FRONT_DOOR);

	if (r == 0 && is_main(it))
		readers_resume(it->command, it->part->node.statedir);
	if (r < 0 || !deployment_find(it))
		return r;
	/* It may be disabled, or not installed. Health shows one that fails. */
	for (const struct facts *door = facts_next(NULL); door; door = facts_next(door))
		if (facts_have_role(door, ROLE_FRONT_DOOR))
			(void)ops_health(cell_to(call, door->name, 0), &health);
	return 0;
}

/* A damaged schedule must not keep the restore from ending. */
static void schedule_place(struct restoring *it)
{
	const char *path = stage_path(it, SCHEDULE_MEMBER), *line;

	/* It names the original's folder. */
	if (!path_exists(path) || json_flag(it->part->step, "makes_copy"))
		return;
	if (schedule_restore(it->command, path, &line) < 0) {
		backup_warn(it->command, "the backup schedule is lost, so set it again: %s",
			    backup_error(it->command)->text);
		it->command->error.code = 0;
	} else if (line) {
		(void)json_object_set_new(it->answer, "resume", json_string(line));
	}
}

/* The saved settings and manifests stay for the owner, as after the restore of one node. */
static int step_end(struct restoring *it)
{
	struct cell_error *err = &it->command->error;
	const char *stage = part_path(it->part, RESTORE_STAGE);
	const char *kept = part_path(it->part, RESTORE_KEPT);
	int r;

	record_sent(it->command, it->part->node.statedir, LAST_OF_NODE, "");
	schedule_place(it);
	r = own_forget(it->part) ?: path_remove(mark_path(it, RESTORING_FILE), err);
	if (r < 0 || !path_exists(stage))
		return r;
	r = path_remove(stage_path(it, "state"), err);
	if (r < 0)
		return r;
	r = path_remove(stage_path(it, "online"), err);
	if (r < 0)
		return r;
	r = path_remove(kept, err);
	if (r < 0)
		return r;
	return path_rename(stage, kept, err);
}

/* A backup has each object once. */
static int step_copies(struct restoring *it)
{
	if (missing_replicate(it->command, it->part->node.statedir) == 0)
		return 0;
	return answer_set(it, "waits", backup_error(it->command)->text);
}

static int step_dht(struct restoring *it)
{
	return mesh_key_join(it->command, json_object_get(it->part->step, "seeds"));
}

static const struct step {
	const char *name;
	int (*take)(struct restoring *it);
} steps[] = {
	{ "look", step_look },           { "shut", step_shut },
	{ "unpack", step_unpack },       { "objects", step_objects },
	{ "round", step_round },         { "replay", step_replay },
	{ "cluster", step_cluster },     { STEP_LOADERS, step_loaders },
	{ "topics", step_load },         { "place", step_place },
	{ "databases", step_databases }, { "tables", step_tables },
	{ "whole", step_whole },         { "start", step_start },
	{ "tokens", step_tokens },       { "programs", step_programs },
	{ "open", step_open },           { "end", step_end },
	{ "copies", step_copies },       { "dht", step_dht },
	{ "keep", step_keep },           { "rows", step_rows },
	{ "outboxes", step_outboxes },
};

static int step_take(struct restoring *it)
{
	const char *name = show_text(it->part->step, "step");

	for (size_t i = 0; i < sizeof steps / sizeof *steps; i++)
		if (strcmp(steps[i].name, name) == 0)
			return steps[i].take(it);
	return command_fail(it->command, CELL_UNIMPLEMENTED,
			    "it does not know the step '%.40s'; upgrade it", name);
}

int part_restore(struct part *part)
{
	struct restoring it = { .part = part, .command = part->command };
	int r = mark_read(&it);

	while (r == 0) {
		it.answer = json_object();
		r = step_take(&it);
		if (r == 0)
			r = part_answer(part, json_incref(it.answer));
		json_decref(it.answer);
	}
	json_decref(it.mark);
	return r;
}
