#include "checks.h"

#include "agent/retain.h"
#include "agent/rpc.h"
#include "agent/rules_running.h"
#include "core.cell.h"
#include "gateway.cell.h"
#include "gateway_alarms.cell.h"
#include "mesh.cell.h"

#include <cell/internal/app_release.h>
#include <cell/internal/checks.h>
#include <cell/internal/facts.h>
#include <cell/internal/file.h>
#include <cell/internal/state.h>
#include <cell/internal/text.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

/* The time of the last backup in seconds since 1970, and the mesh key that it has, if any. */
#define BACKUP_FILE       "last-backup"
#define BACKUP_FILE_BYTES 160
#define GATEWAY_WAIT_MS   3000
/* A daily backup may be two hours late. */
#define BACKUP_MAX_HOURS 26
/* The alert CellDiskFull has the same bound. */
#define DISK_MIN_PERCENT 5

/* All pages as one. */
static int cells_list(struct cell_call *call, struct core_cell_page *all)
{
	struct core_list_request in = { .cell = "", .after_name = "" };
	struct core_cell_page page = { .more = true };
	int err = 0;

	*all = (struct core_cell_page){ 0 };
	while (!err && page.more) {
		err = core_list_cells(call, &in, &page);
		for (size_t i = 0; !err && i < page.n_cells; i++) {
			in.after_name = page.cells[i].name;
			err = cell_append(call, all->n_cells, all->cells, page.cells[i]);
		}
	}
	return err;
}

/* ---- the survey ---- */

static int reporter_add(struct cell_call *call, const struct core_cell_info *cell,
			struct ops_host_survey *out)
{
	const struct facts *facts = facts_shipped(cell->name);
	const char *names = facts_get(facts, "health", "checks");
	const bool may_start = facts_have(facts, "health", "start", "yes") && !cell->passive;
	const bool is_idle = cell->state == CORE_INSTANCE_STATE_GONE;
	struct ops_reporter reporter = { .cell = cell->name,
					 .is_stopped = is_idle && !may_start };
	char *words, *word;

	if (!names || cell->of_user || cell->disabled || (reporter.is_stopped && !cell->boot))
		return 0;
	words = cell_arena_strdup(cell_arena(call), names);
	if (!words)
		return no_memory(cell_error_slot(call), "the checks of %s", cell->name);
	while ((word = strtok_r(words, " \t", &words))) {
		int err = cell_append(call, reporter.n_checks, reporter.checks, word);

		if (err)
			return err;
	}
	return cell_append(call, out->n_reporters, out->reporters, reporter);
}

static int fault_add(struct cell_call *call, const char *cell, const char *reason,
		     struct ops_host_survey *out)
{
	return cell_append(call, out->n_faults, out->faults,
			   (struct ops_fault){ .cell = cell, .reason = reason });
}

static int mistakes_add(struct cell_call *call, struct ops_host_survey *out)
{
	struct core_mistake_list list;
	int err = core_list_mistakes(call, &list);

	if (err == CELL_PERMISSION_DENIED)
		return cell_refuse(call, CELL_UNIMPLEMENTED,
				   "cellcore is older than its cells");
	for (size_t i = 0; !err && i < list.n_mistakes; i++) {
		const struct core_mistake *mistake = &list.mistakes[i];

		if (!mistake->is_warning)
			err = fault_add(call, *mistake->cell ? mistake->cell : "node.conf",
					mistake->text, out);
	}
	return err;
}

static int deployed_add(struct cell_call *call, const struct deploy_copies *copies,
			struct ops_host_survey *out)
{
	int err = 0;

	out->names_deployed = true;
	for (size_t i = 0; !err && i < copies->n_deployments; i++) {
		const struct deploy_deployment *it = &copies->deployments[i];
		struct ops_deployed deployed = {
			.cell = it->cell,
			.has_files = strings_have(copies->with_files, copies->n_with_files,
						  it->cell),
		};

		if (!it->ended && it->count && deployment_may_have_data(it))
			deployed.tied_to = it->placement->node;
		err = cell_append(call, out->n_deployed, out->deployed, deployed);
	}
	return err;
}

static int troubles_add(struct cell_call *call, struct nucleus *nucleus,
			struct ops_host_survey *out)
{
	struct deploy_copies copies;
	struct ops_comparison rules = { 0 };
	int err = agent_list(call, nucleus, &copies);

	for (size_t i = 0; !err && i < copies.n_troubles; i++)
		err = fault_add(call, copies.troubles[i].cell, copies.troubles[i].text, out);
	if (!err)
		err = deployed_add(call, &copies, out);
	if (!err)
		err = rules_compare(call, nucleus, &(struct ops_compare_request){ 0 },
				    &rules);
	for (size_t i = 0; !err && i < rules.n_uses; i++)
		if (*rules.uses[i].fault)
			err = fault_add(call, rules.uses[i].program, rules.uses[i].fault,
					out);
	return err;
}

static int part_check(struct cell_call *call, const struct core_cell_page *all,
		      const char *cell, struct ops_host_survey *out)
{
	if (!*cell)
		return 0;
	for (size_t i = 0; i < all->n_cells; i++)
		if (strcmp(all->cells[i].name, cell) == 0 &&
		    all->cells[i].state != CORE_INSTANCE_STATE_GONE)
			return 0;
	return fault_add(call, cell, "does not run, though node.conf names it", out);
}

static int survey(struct cell_call *call, void *self, struct ops_host_survey *out)
{
	struct core_node_status status;
	struct core_cell_page all;
	int err = checks_permit(call);

	if (!err)
		err = cells_list(call, &all);
	for (size_t i = 0; !err && i < all.n_cells; i++)
		err = reporter_add(call, &all.cells[i], out);
	for (size_t i = 0; !err && i < all.n_cells; i++)
		if (all.cells[i].has_state && !all.cells[i].of_user)
			err = cell_append(call, out->n_with_state, out->with_state,
					  all.cells[i].name);
	if (!err)
		err = core_status(call, &status);
	if (!err)
		err = part_check(call, &all, status.log, out);
	if (!err)
		err = part_check(call, &all, status.gateway, out);
	if (err)
		return err;
	return mistakes_add(call, out) ?: troubles_add(call, self, out);
}

/* ---- the checks ---- */

/* NULL if CELL is not deployed. */
static const struct deploy_deployment *deployment_of(const struct deploy_copies *copies,
						     const char *cell)
{
	for (size_t i = 0; i < copies->n_deployments; i++) {
		const struct deploy_deployment *deployment = &copies->deployments[i];

		if (strcmp(deployment->cell, cell) == 0 && !deployment->ended)
			return deployment;
	}
	return NULL;
}

static void instance_add(struct checks *checks, const struct core_cell_info *cell,
			 const struct deploy_copies *copies)
{
	const struct deploy_deployment *deployment = deployment_of(copies, cell->name);
	struct ops_resource instance = {
		.check = "instances",
		.name = checks_text(checks, "the cell %s", cell->name),
		.is_here = true,
		.needed = 1,
		.remedy = "in its project, run: cell deploy . --instances 3",
	};

	if (strings_have(copies->with_files, copies->n_with_files, cell->name)) {
		instance.remedy =
			"its files are on this node only, and other instances would not see them; keep that data in a replicated table or bucket, or, if it is a cache, add `labels = state=cache` under [cell] in its manifest and deploy again";
	} else if (deployment && deployment->placement && *deployment->placement->node) {
		instance.remedy =
			"it is tied to its node; in its project, run: cell deploy . --node '' --instances 3";
		if (application_of(deployment))
			instance.remedy =
				"it is tied to its node; replicate its local tables, and deploy its application with --node ''";
	} else if (deployment) {
		instance.remedy = checks_text(
			checks,
			"on its deployer, run `cell scale %s 3`; `cell rollout status %s` names nodes that take none",
			cell->name, cell->name);
		/* The autoscaler starts it on another node. */
		if (cell->singleton)
			instance.needed = 0;
	}
	checks_add_resource(checks, instance);
}

/* An autoscaler of this release sets the flag in its first turn. */
static void tie_report(struct checks *checks, const struct deploy_deployment *deployment)
{
	checks_fail(
		checks, "instances",
		checks_text(
			checks,
			"the autoscaler is too old to keep %s from starting empty if %s is replaced",
			deployment->cell, deployment->placement->node),
		"upgrade all nodes; see cell-servers(7)");
}

static int instances_check(struct checks *checks, struct nucleus *nucleus)
{
	struct deploy_copies copies;
	struct core_cell_page all;
	int err =
		cells_list(checks->call, &all) ?: agent_list(checks->call, nucleus, &copies);

	if (err)
		return err;
	for (size_t i = 0; i < all.n_cells; i++)
		if (all.cells[i].of_user && all.cells[i].state == CORE_INSTANCE_STATE_READY)
			instance_add(checks, &all.cells[i], &copies);
	for (size_t i = 0; nucleus->server.is_server && i < copies.n_deployments; i++)
		retain_check(checks, &copies.deployments[i]);
	/* No node would report a deployment that runs nowhere. */
	for (size_t i = 0; i < copies.n_deployments; i++) {
		const struct deploy_deployment *it = &copies.deployments[i];

		if (!it->has_local_data && deployment_may_have_data(it))
			tie_report(checks, it);
		if (!it->ended && it->count)
			checks_add_resource(
				checks,
				(struct ops_resource){
					.check = "instances",
					.name = checks_text(checks, "the cell %s", it->cell),
					.remedy = checks_text(
						checks,
						"`cell rollout status %s` shows the cause",
						it->cell),
				});
	}
	return 0;
}

/* Until the servers have a cluster, no cell reports its voters. */
static void cluster_check(struct checks *checks, const struct nucleus *nucleus)
{
	if (nucleus->server.is_server && !nucleus->cluster.is_known)
		checks_fail(
			checks, "voters", "this server knows no consensus cluster yet",
			"wait; if it lasts, run `cell enable consensus && cell run consensus`");
}

static void disk_check(struct checks *checks)
{
	struct core_node_metrics disk;

	if (core_get_metrics(checks->call, &disk) < 0 || !disk.disk_bytes)
		checks_unknown(checks, "disks", "its disk tells no size",
			       "keep the state directory on a file system with a size");
	else if (disk.disk_free_bytes < disk.disk_bytes / 100 * DISK_MIN_PERCENT)
		checks_fail(checks, "disks",
			    checks_text(checks,
					"its disk has %" PRIu64 " MiB free, less than %d %%",
					disk.disk_free_bytes >> 20, DISK_MIN_PERCENT),
			    "free or add space on the disk with the state directory");
}

/* Set *KEY to the public mesh key, if this node has the private one. */
static int held_key_get(struct cell_call *call, const char **key)
{
	struct core_node_status own;
	struct mesh_state mesh;
	int err = core_status(call, &own);

	if (err || !*own.gateway)
		return err;
	err = mesh_show(cell_within_ms(call, GATEWAY_WAIT_MS), &mesh);
	if (!err && strcmp(mesh.holder, own.node) == 0)
		*key = mesh.key;
	return err;
}

/* No other node has a copy, so only a backup can bring the key back. */
static void mesh_key_check(struct checks *checks, const char *last_backup)
{
	const char *key = "";

	if (held_key_get(checks->call, &key) < 0)
		checks_unknown(checks, "backup",
			       "its gateway does not tell who has the mesh key",
			       "see `cell health gateway`");
	else if (*key && !strstr(last_backup, key))
		checks_fail(
			checks, "backup",
			"only this node has the mesh key, and no backup of that is on record",
			"run `cell backup --force node.tar`, and keep a copy elsewhere");
}

/* The mesh does not know where NODE has sent backups until TIME_S. */
static void uploads_lost(struct checks *checks, const char *node, uint64_t time_s)
{
	const struct ops_upload any = { .check = "backup",
					.place = "",
					.data = node,
					.time_s = time_s - 1,
					.remedy = "" };

	/* A backup in that very second counts as the later one. */
	if (time_s + BACKUP_MAX_HOURS * 3600ULL >= (uint64_t)time(NULL))
		checks_add_upload(checks, any);
}

/* A node forgets its uploads when it leaves, is replaced, or goes back to an older state. */
static void members_report(struct checks *checks)
{
	struct cell_call *call = checks->call;
	struct gateway_alarms_raised alarms;
	struct gateway_member_list list;
	struct core_node_status own;
	int err = core_status(call, &own);

	if (!err && !*own.gateway)
		return;
	if (err || gateway_list_members(cell_within_ms(call, GATEWAY_WAIT_MS), &list) < 0 ||
	    gateway_alarms_list(cell_within_ms(call, GATEWAY_WAIT_MS), &alarms) < 0) {
		checks_unknown(checks, "backup",
			       "its gateway does not tell who has left the mesh",
			       "see `cell health gateway`");
		return;
	}
	for (size_t i = 0; i < list.n_members; i++)
		uploads_lost(checks, list.members[i].node, list.members[i].changed_ms / 1000);
	uploads_lost(checks, own.node, alarms.accepted_s);
}

static void backup_check(struct checks *checks, bool is_server)
{
	const char *remedy =
		is_server
			? "run `cell backup --mesh --every 1d backups`, and keep copies elsewhere; if a server has a schedule already, run `cell backup --mesh FILE` instead"
			: "run `cell backup --force node.tar` daily, and keep a copy elsewhere";
	const char *path = checks_text(checks, "%s/" BACKUP_FILE, cell_state_folder() ?: "");
	long long saved_s = 0, hours;
	char text[BACKUP_FILE_BYTES] = "";

	if (file_read(path, text, sizeof text) > 0)
		saved_s = strtoll(text, NULL, 10);
	mesh_key_check(checks, text);
	members_report(checks);
	if (saved_s <= 0) {
		checks_fail(checks, "backup", "it has no backup on record", remedy);
		return;
	}
	hours = (time(NULL) - saved_s) / 3600;
	if (hours < 0)
		checks_unknown(checks, "backup", "its last backup is dated in the future",
			       remedy);
	if (hours >= BACKUP_MAX_HOURS)
		checks_fail(checks, "backup",
			    checks_text(checks, "its last backup is %lld hours old", hours),
			    remedy);
}

static int note_backup(struct cell_call *call, void *)
{
	char text[BACKUP_FILE_BYTES];
	const char *key = "";

	if (!cell_call_peer(call)->is_owner)
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "only the node's owner may record a backup");
	(void)held_key_get(call, &key); /* else the key counts as not saved */
	(void)snprintf(text, sizeof text, "%lld\n%s\n", (long long)time(NULL), key);
	return file_replace(cell_state_folder() ?: "", BACKUP_FILE, text,
			    cell_error_slot(call));
}

static int report(struct cell_call *call, void *self, struct ops_check_report *out)
{
	struct nucleus *nucleus = self;
	struct checks checks;
	int err = checks_begin(&checks, call, out);

	if (err)
		return err;
	err = instances_check(&checks, nucleus);
	if (err)
		return err;
	cluster_check(&checks, nucleus);
	if (nucleus->server.is_server)
		config_check(&checks, nucleus);
	disk_check(&checks);
	backup_check(&checks, nucleus->server.is_server);
	return checks.err;
}

int nucleus_checks_serve(struct cell_call *call, struct nucleus *nucleus)
{
	static const struct ops_checks_handlers handlers = { .report = report };
	static const struct ops_host_handlers host = { .survey = survey,
						       .note_backup = note_backup };
	static const struct ops_running_rules_handlers rules = { .compare = rules_compare };
	const int err = cell_serve(call, &ops_running_rules_service, &rules, nucleus);

	if (err)
		return err;
	return cell_serve(call, &ops_checks_service, &handlers, nucleus)
		       ?: cell_serve(call, &ops_host_service, &host, nucleus);
}
