/*
 * A task carries out what found.h says, one round of calls after the other, until this node
 * is a member. Then it sees to it that the member votes, and notices when it is removed. The
 * record changes only a few times in a node's life, so its writes may wait for the disk.
 */
#include "found_file.h"
#include "inside.h"

#include "core.cell.h"

#include <cell/internal/memory.h>
#include <cell/internal/node.h>
#include <cell/internal/path.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* After a failure here: the disk does not take the record, say. */
#define AGAIN_MS 1000
/* A member that does not vote yet asks for it so often. */
#define SEEK_MS 200

/* ---- the owner's request ---- */

static const char *deployed_path(const struct members *members, char out[PATH_MAX])
{
	(void)snprintf(out, PATH_MAX, "%s/" CELL_DEPLOYED_FILE, members->config.dir);
	return out;
}

void members_check_wanted(struct members *members)
{
	char path[PATH_MAX];
	bool is_wanted = access(deployed_path(members, path), F_OK) == 0;

	if (members->found.is_wanted == is_wanted)
		return;
	members->found.is_wanted = is_wanted;
	condition_wake(members->config.news);
}

int members_set_wanted(struct members *members, bool is_wanted, struct cell_error *err)
{
	char path[PATH_MAX];
	int r;

	(void)deployed_path(members, path);
	r = is_wanted ? open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600)
		      : unlink(path);
	if (r < 0 && errno != (is_wanted ? EEXIST : ENOENT))
		return cell_fail(err, -errno, "%s: %s", path, strerror(errno));
	if (r >= 0 && is_wanted)
		(void)close(r);
	if (r >= 0)
		(void)folder_flush_above(path);
	members_check_wanted(members);
	return 0;
}

static void on_instance(void *userdata, const struct core_instance_info *, const char *)
{
	members_check_wanted(userdata);
}

/* ---- becoming a member ---- */

int members_learn_nodes(struct members *members, struct cell_call *call,
			struct nodes *ret_nodes)
{
	int err = nodes_of_mesh(call, members->config.node, ret_nodes);

	if (err)
		return err;
	ret_nodes->names[ret_nodes->n] = members->config.node;
	return found_set_nodes(&members->found, ret_nodes->names, ret_nodes->n + 1);
}

static int become_member(struct members *members, struct cell_error *err)
{
	const struct members_config *config = &members->config;
	const struct found_record *record = &members->found.record;
	int r;

	if (config->trouble->fatal.code)
		return cell_fail(err, CELL_UNAVAILABLE, "%s", config->trouble->fatal.text);
	r = config->on_member(config->userdata, record, &members->groups, err);
	if (r < 0) {
		trouble_fail(config->trouble, err);
		return r;
	}
	members->store = groups_find(members->groups, GROUP_STORE);
	members->hint.failed = 0; /* those searches were not for this cluster */
	cell_log(CELL_LOG_INFO, "member", "member", "id=%016" PRIx64 " founded=%d",
		 record->member, record->has_founded);
	return 0;
}

int members_settle(struct members *members, struct cell_error *err)
{
	struct found *found = &members->found;
	int r = found->must_write ? found_save(&found->record, members->config.dir, err) : 0;

	found->must_write = r != 0;
	if (r == 0 && found->record.state == FOUND_MEMBER && !members->groups)
		r = become_member(members, err);
	return r;
}

static void hear_found(void *userdata, const char *node,
		       const struct consensus_standing *standing)
{
	found_hear(userdata, node, standing);
}

static int ask_mesh(struct members *members, struct cell_call *call,
		    const struct round *round)
{
	struct nodes nodes;
	int err = members_learn_nodes(members, call, &nodes);

	if (!err)
		round_ask(round, nodes, call, members->config.call);
	return err;
}

static int seek_place(struct members *members, struct cell_call *call)
{
	struct found_step step = found_next(&members->found);
	struct round round = { .order = step.order,
			       .without = members->found.lost,
			       .seeks = members->found.is_wanted,
			       .hear = hear_found,
			       .userdata = &members->found };
	int err = members_settle(members, cell_error_slot(call));
	char why[CELL_ERROR_TEXT_MAX];

	found_trouble(&members->found, why, sizeof why);
	if (*why)
		trouble_set(members->config.trouble, TROUBLE_FOUNDING, "%s", why);
	if (err || step.order == FOUND_JOINED)
		return err;
	if (step.order == FOUND_WAIT && step.wait_ms == UINT64_MAX)
		return condition_wait(members->config.news, call);
	if (step.order == FOUND_WAIT)
		return condition_wait_ms(&members->asked, call, step.wait_ms);
	memcpy(round.cluster, step.cluster, sizeof round.cluster);
	return ask_mesh(members, call, &round);
}

/* ---- being one ---- */

const struct found_record *members_record(const struct members *members)
{
	return &members->found.record;
}

bool members_is_active(const struct members *members)
{
	return members->groups && members->found.record.has_voted &&
	       !members->found.record.has_successor;
}

static int set_active(struct members *members, bool is_active, struct cell_error *err)
{
	int r = members_set_wanted(members, is_active, err);

	cell_log(CELL_LOG_INFO, "member", is_active ? "votes" : "removed", NULL);
	members->found.record.has_voted = is_active;
	/* The log has the members now. Without it, this node must not begin alone again. */
	members->found.record.has_founded = false;
	members->found.must_write = true;
	members->hint.node[0] = '\0';
	condition_wake(members->config.news);
	return r;
}

static bool has_vote(const struct members *members)
{
	const struct consensus_member *self =
		group_find_member(members->store, members->found.record.member);
	struct raft_status status = group_status(members->store);

	return self && self->votes && status.leader && !status.is_removed &&
	       group_applied(members->store) &&
	       group_applied(members->store) >= status.members_index;
}

/* A removed member keeps its store and its id: it may be added again. */
static int follow_cluster(struct members *members, struct cell_error *err)
{
	struct raft_status status = group_status(members->store);
	bool was_in = members->has_followed || members_is_active(members);

	/* One that asks to come back hears of its old removal again: that is no news. */
	members->has_followed = !status.is_removed && (was_in || status.leader);
	if (status.is_removed && was_in)
		return set_active(members, false, err);
	if (!members_is_active(members) && has_vote(members))
		return set_active(members, true, err);
	return 0;
}

static int keep_place(struct members *members, struct cell_call *call)
{
	static const struct round seek = { .order = FOUND_ASK, .seeks = true };
	struct condition *news = members->config.news;
	int err = follow_cluster(members, cell_error_slot(call));
	bool is_active = members_is_active(members);

	trouble_clear(members->config.trouble, TROUBLE_FOUNDING);
	groups_set_dormant(members->groups, !is_active && !members->found.is_wanted);
	if (!err)
		err = members_settle(members, cell_error_slot(call));
	if (err || is_active || !members->found.is_wanted)
		return err ? err : condition_wait(news, call);
	/* The leader may have changed while it added this member: ask until it votes. */
	err = condition_wait(news, cell_within_ms(call, SEEK_MS));
	return err == CELL_DEADLINE_EXCEEDED ? ask_mesh(members, call, &seek) : err;
}

/* It keeps its files, which may have changes that the survivor lacked. Calls are forwarded.
 */
static int leave_place(struct members *members, struct cell_call *call)
{
	int err;

	groups_halt(members->groups);
	trouble_set(members->config.trouble, TROUBLE_REPLACED,
		    "a new cluster was recovered without this member; to join it, run: cell "
		    "consensus reset");
	err = members_settle(members, cell_error_slot(call));
	return err ? err : condition_wait(members->config.news, call);
}

static void place_task(struct cell_call *call, void *userdata)
{
	struct members *members = userdata;
	char quoted[CELL_ERROR_TEXT_MAX * 2];

	cell_idle_begin(call);
	while (!cell_call_is_cancelled(call)) {
		struct cell_arena_mark mark = cell_mark(call);
		int err = !members->groups                      ? seek_place(members, call)
			  : members->found.record.has_successor ? leave_place(members, call)
								: keep_place(members, call);

		if (err && !cell_call_is_cancelled(call)) {
			cell_log(CELL_LOG_WARN, "member", "no_place", "reason=\"%s\"",
				 cell_log_quote(quoted, sizeof quoted,
						cell_error(call)->text));
			(void)cell_sleep_ms(call, AGAIN_MS);
		}
		cell_rewind(call, mark);
	}
	cell_idle_end(call);
}

int members_forget_founder(struct members *members, struct cell_call *call, const char *node)
{
	found_forget(&members->found, node);
	condition_wake(&members->asked);
	return members_settle(members, cell_error_slot(call));
}

bool members_await_founder(const struct members *members, const char *node)
{
	return found_awaits(&members->found, node) && members->found.is_wanted &&
	       members->hint.failed > members->hint.heard && !members->hint.has_member;
}

/* ---- life ---- */

int members_start(struct members **ret_members, const struct members_config *config,
		  const struct found_record *record, struct cell_error *err)
{
	struct members *members = calloc(1, sizeof *members);
	int r;

	if (!members)
		return no_memory(err, "the members");
	*ret_members = members;
	members->config = *config;
	members->instance = strtoull(getenv("CELL_INSTANCE") ?: "", NULL, 10);
	list_init(&members->admissions);
	found_init(&members->found, record, config->node, false, record->member);
	cell_on_instance(config->call, on_instance, members);
	r = core_watch(config->call, &(struct core_watch_request){ .cell = "consensus" });
	members_check_wanted(members);
	if (r == 0)
		r = cell_serve(config->call, &consensus_service, &members_handlers, members);
	if (r == 0)
		r = members_settle(members, err);
	if (r == 0)
		r = cell_spawn_task(config->call, place_task, members);
	if (r == 0)
		r = cell_spawn_task(config->call, contact_task, members);
	return r < 0 ? r : cell_spawn_task(config->call, announce_task, members);
}

void members_free(struct members *members)
{
	if (!members)
		return;
	found_deinit(&members->found);
	free(members);
}
