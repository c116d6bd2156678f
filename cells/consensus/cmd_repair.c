/* cell consensus reset and recover. repair/order.h says how they reach the cell. */
#include "cmd.h"

#include "core.cell.h"
#include "gateway.cell.h"
#include "member/found_file.h"
#include "repair/judge.h"
#include "repair/order.h"

#include <cell/internal/clock.h>
#include <cell/internal/fd.h>
#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <sys/file.h>
#include <time.h>

#define ASK_MS 5000
/* A gateway needs 3 s to notice that a machine is gone. */
#define LINKS_MS 6000
#define LOOK_MS  200

static const struct kv_range_request any = { .prefix = true, .limit = 1, .keys_only = true };

struct repair {
	struct command *command;
	const struct options *options;
	struct core_node_status node;
	struct kv_cluster_status status;
	bool has_status;    /* a cell with damaged files does not answer */
	char dir[PATH_MAX]; /* the cell's state folder */
	struct order order;
};

static bool has_file(const char *dir, const char *name)
{
	char path[PATH_MAX + NAME_MAX];

	(void)snprintf(path, sizeof path, "%s/%s", dir, name);
	return access(path, F_OK) == 0;
}

static int repair_begin(struct repair *repair)
{
	struct cell_call *call = command_call(repair->command);
	time_t now = time(NULL);
	struct tm tm;
	int err = core_status(call, &repair->node);

	if (err)
		return err;
	(void)snprintf(repair->dir, sizeof repair->dir, "%s/consensus",
		       repair->node.statedir);
	do {
		(void)strftime(repair->order.aside, sizeof repair->order.aside,
			       "old-%Y%m%d-%H%M%S", localtime_r(&now, &tm));
		now++;
	} while (has_file(repair->dir, repair->order.aside));
	repair->has_status =
		kv_cluster_status(cell_within_ms(call, ASK_MS),
				  &(struct kv_status_request){ 0 }, &repair->status) == 0;
	if (!repair->has_status)
		repair->status = (struct kv_cluster_status){ .leader = "", .trouble = "" };
	if (access(repair->dir, W_OK) < 0)
		return command_fail(repair->command, -errno, "%s: %s", repair->dir,
				    strerror(errno));
	return 0;
}

/* An owner who repairs a non-member needs to know what that node waits for. */
static int refuse_stranger(const struct repair *repair, const char *advice)
{
	if (*repair->status.trouble)
		command_note(repair->command, "%s", repair->status.trouble);
	return command_fail(repair->command, CELL_FAILED_PRECONDITION, "%s is no member%s",
			    repair->node.node, advice);
}

/* ---- the order ---- */

/* Its descriptor, or -errno. */
static int order_leave(int state, const struct order *order)
{
	cell_cleanup(fd_close) int fd = -1;
	int r, locked;

	(void)unlinkat(state, ORDER_FILE ".new", 0);
	fd = openat(state, ORDER_FILE ".new", O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd < 0 || flock(fd, LOCK_EX) < 0)
		return -errno;
	r = file_give(fd, state);
	if (r == 0)
		r = fd_write_all(fd, order, sizeof *order);
	if (r == 0 && renameat(state, ORDER_FILE ".new", state, ORDER_FILE) < 0)
		r = -errno;
	if (r < 0)
		return r;
	locked = fd;
	fd = -1;
	return locked;
}

static int cell_restart(struct repair *repair)
{
	struct cell_call *call = cell_within_ms(command_call(repair->command),
						repair->options->timeout_ns / NS_PER_MS);
	struct core_instance_info info;
	int err = core_retire(call, &(struct core_retire_request){ .cell = "consensus" },
			      &info);

	if (err && err != CELL_NOT_FOUND)
		return err;
	return core_spawn(call,
			  &(struct core_spawn_request){ .cell = "consensus",
							.only_if_none = true },
			  &info);
}

/* FROM has the files for ORDER_ADOPT. */
static int order_give(struct repair *repair, const char *from)
{
	cell_cleanup(fd_close) int state = open(repair->dir, O_DIRECTORY | O_CLOEXEC);
	cell_cleanup(fd_close) int fd = -1;
	struct command *command = repair->command;
	struct order *order = &repair->order;
	int err;

	if (state < 0 || flock(state, LOCK_EX | LOCK_NB) < 0)
		return command_fail(command, -errno, "%s: %s", repair->dir,
				    errno == EWOULDBLOCK
					    ? "another reset or recover is running"
					    : strerror(errno));
	err = from ? files_bring(command, from, state) : 0;
	if (err)
		return err;
	fd = order_leave(state, order);
	if (fd < 0)
		return command_fail(command, fd, "%s: %s", repair->dir, strerror(-fd));
	err = cell_restart(repair);
	(void)unlinkat(state, ORDER_FILE, 0);
	if (pread(fd, order, sizeof *order, 0) != sizeof *order)
		order->is_answered = false;
	order->aside[sizeof order->aside - 1] = '\0';
	if (order->is_answered && has_file(repair->dir, order->aside))
		command_note(command, "the old files are in %s/%s", repair->dir,
			     order->aside);
	if (order->is_answered && order->answer.code)
		return command_fail(command, order->answer.code, "%.*s",
				    CELL_ERROR_TEXT_MAX - 1, order->answer.text);
	if (err || order->is_answered)
		return err;
	return command_fail(
		command, CELL_FAILED_PRECONDITION,
		"not done: the cell was interrupted, or its back end is etcd; see: "
		"cell logs consensus");
}

/* ---- reset ---- */

static int reset_check(const struct repair *repair)
{
	const struct kv_cluster_status *status = &repair->status;
	size_t n_voters = 0, n_staying = 0;
	bool votes = false;

	for (size_t i = 0; i < status->n_members; i++) {
		const struct kv_member_status *member = &status->members[i];
		bool is_own = member->id == status->member &&
			      strcmp(member->node, repair->node.node) == 0;

		n_voters += member->votes;
		n_staying += member->votes && member->answers && !is_own;
		votes |= member->votes && is_own;
	}
	if (!votes || n_staying > n_voters / 2)
		return 0;
	return command_fail(
		repair->command, CELL_FAILED_PRECONDITION,
		"without this member, %zu of %zu would answer, which is no majority: "
		"its keys could be lost; --force resets it all the same",
		n_staying, n_voters);
}

int cluster_rejoin(struct command *command, const struct options *options)
{
	struct repair repair = { command, options, .order.kind = ORDER_RESET };

	return repair_begin(&repair) ?: order_give(&repair, NULL);
}

int cmd_reset(struct command *command, const struct options *options)
{
	struct repair repair = { command, options, .order.kind = ORDER_RESET };
	int err = repair_begin(&repair);

	if (!err && repair.has_status && !has_file(repair.dir, "log"))
		err = refuse_stranger(&repair, "");
	if (!err && !options->force)
		err = reset_check(&repair);
	repair.order.needs_others = !options->force && !repair.has_status;
	err = err ? err : order_give(&repair, NULL);
	if (err)
		return err;
	if (command->is_json)
		return command_json(command, json_pack("{s:s++}", "old_files", repair.dir,
						       "/", repair.order.aside));
	command_note(command,
		     "%s joins as a new member; to watch that, run: cell consensus members",
		     repair.node.node);
	command_note(
		command,
		"if this node was killed, its old copies of tables and topics may lack the "
		"last seconds of its old log");
	return 0;
}

/* ---- recover ---- */

static bool is_linked(const struct gateway_member_list *mesh, const char *node)
{
	for (size_t i = 0; i < mesh->n_members; i++)
		if (mesh->members[i].linked && strcmp(mesh->members[i].node, node) == 0)
			return true;
	return false;
}

/* Whether the machines of a majority of the voters are within reach. */
static bool majority_is_linked(const struct repair *repair)
{
	struct cell_call *call = cell_within_ms(command_call(repair->command), ASK_MS);
	const struct kv_cluster_status *status = &repair->status;
	struct gateway_member_list mesh;
	size_t n_voters = 0, n_linked = 0;

	if (!*repair->node.gateway || gateway_list_members(call, &mesh))
		return false;
	for (size_t i = 0; i < status->n_members; i++) {
		const struct kv_member_status *member = &status->members[i];

		n_voters += member->votes;
		n_linked += member->votes && (strcmp(member->node, repair->node.node) == 0 ||
					      is_linked(&mesh, member->node));
	}
	return n_linked > n_voters / 2;
}

/* A voter whose machine is within reach, but which is not among ANSWERS; NULL = none. */
static const char *silent_voter(const struct repair *repair,
				const struct consensus_answers *answers)
{
	struct cell_call *call = cell_within_ms(command_call(repair->command), ASK_MS);
	struct gateway_member_list mesh;

	if (!*repair->node.gateway || gateway_list_members(call, &mesh))
		return NULL;
	for (size_t i = 0; i < repair->status.n_members; i++) {
		const struct kv_member_status *member = &repair->status.members[i];
		bool has_answered = false;

		for (size_t j = 0; j < answers->n_standings; j++)
			has_answered |= strcmp(answers->standings[j].node, member->node) == 0;
		if (member->votes && !has_answered && is_linked(&mesh, member->node))
			return member->node;
	}
	return NULL;
}

/* A member that is just starting may have the newest log, so it is waited for. */
static int members_ask(const struct repair *repair, struct consensus_answers *ret_answers,
		       struct cell_error *why)
{
	static const struct consensus_question question;
	struct cell_call *call = command_call(repair->command);
	uint64_t until_ms = clock_ms(CLOCK_MONOTONIC) + LINKS_MS;
	const char *silent;

	do {
		if (consensus_survey(cell_within_ms(call, ASK_MS), &question, ret_answers))
			return cell_fail(why, CELL_FAILED_PRECONDITION,
					 "the other members cannot be asked: %.200s",
					 cell_error(call)->text);
		silent = silent_voter(repair, ret_answers);
		if (!silent)
			return 0;
	} while (clock_ms(CLOCK_MONOTONIC) < until_ms && cell_sleep_ms(call, LOOK_MS) == 0);
	return cell_fail(why, CELL_FAILED_PRECONDITION,
			 "%s is up and may have a newer log, but its member does not answer; "
			 "run there: cell run consensus",
			 silent);
}

/* The files in FROM, or this member's if that is NULL, against the members that answer. */
static int files_check(const struct repair *repair, const char *from)
{
	struct consensus_answers answers = { .doubt = "" };
	struct found_record record;
	struct cell_error why;
	int err = found_load(&record, from ? from : repair->dir, &why);

	if (err)
		return command_fail(repair->command, err, "%s", why.text);
	/* A copy may take the place of files with which the cell does not start. */
	if (repair->has_status || !from)
		err = members_ask(repair, &answers, &why);
	if (!err)
		err = judge_recovery(&record, from ? NULL : repair->node.node, &answers,
				     &why);
	if (!err)
		return 0;
	command_note(repair->command, "%s", why.text);
	return command_fail(
		repair->command, err,
		"not done: changes could be lost; --force recovers here all the same");
}

static int recover_check(const struct repair *repair, const char *from)
{
	struct cell_call *call = command_call(repair->command);
	struct kv_range_reply reply;

	if (*repair->status.leader &&
	    kv_key_value_range(cell_within_ms(call, ASK_MS), &any, &reply) == 0)
		return command_fail(
			repair->command, CELL_FAILED_PRECONDITION,
			"the cluster has a majority; to replace a lost member, run: "
			"cell consensus add NEW --replaces LOST");
	for (unsigned ms = 0; majority_is_linked(repair); ms += LOOK_MS)
		if (ms >= LINKS_MS || cell_sleep_ms(call, LOOK_MS))
			return command_fail(
				repair->command, CELL_FAILED_PRECONDITION,
				"the nodes of a majority are up: run `cell run consensus` on "
				"them; if their files are lost, add --force");
	return files_check(repair, from);
}

int cluster_recover(struct command *command, const struct options *options, const char *from)
{
	struct repair repair = { command, options,
				 .order.kind = from ? ORDER_ADOPT : ORDER_RECOVER };
	int err = repair_begin(&repair);

	if (!err && from && !(has_file(from, "member") && has_file(from, "log")))
		err = command_fail(command, CELL_NOT_FOUND,
				   "'%s' is not a member's folder, with 'member', 'log' and "
				   "'store'; for a backup, use: cell consensus restore",
				   from);
	if (!err && !from && !has_file(repair.dir, "log"))
		err = refuse_stranger(
			&repair,
			": run this on a member's node, or name a copy of its folder");
	if (!err && !options->force)
		err = recover_check(&repair, from);
	return err ? err : order_give(&repair, from);
}

int cluster_await(struct command *command, const struct options *options)
{
	struct tries tries = tries_of_read(command, options);
	struct kv_range_reply reply;

	while (tries_next(&tries))
		tries.err = kv_key_value_range(tries.call, &any, &reply);
	return tries_end(&tries);
}

int cmd_recover(struct command *command, const struct options *options)
{
	struct core_node_status own;
	int err = cluster_recover(command, options, command_arg(command, 0));

	err = err ? err : cluster_await(command, options);
	err = err ? err : core_status(command_call(command), &own);
	if (err)
		return err;
	command_note(
		command,
		"%s is the only member of a new cluster; to add one, run: cell consensus add "
		"NODE",
		own.node);
	command_note(command, "if servers are lost, remove them with: cell recover");
	return status_show(command, options);
}
