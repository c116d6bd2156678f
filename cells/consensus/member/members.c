/*
 * Until this node is a member, a task carries out what found.h says, one round of calls after
 * the other; then it sees to it that the member votes. Until then nothing else is to be done
 * here, so the few writes of the record may wait for the disk.
 */
#include "members.h"

#include "admit.h"
#include "found_file.h"
#include "round.h"

#include "core.cell.h"
#include "gateway.cell.h"

#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
#include <cell/internal/node.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* After a failure here: the disk does not take the record, say. */
#define AGAIN_MS 1000
/* A member that does not vote yet asks for it so often. */
#define SEEK_MS 200
/* The leader is waited for so long: an election takes less. */
#define LEADER_MS 1000
#define LOOK_MS   10

#define NO_CLUSTER                                                                           \
	"there is no consensus cluster yet (run: cell deploy consensus --instances 3)"

struct members {
	struct members_config config;
	char dir[4096];
	const char *node; /* this one's name */
	struct found found;
	struct cell_event
		changed; /* what others asked for may have changed what is to be done */
	struct peers *peers;
	struct group *first;
	bool is_member;
	bool is_admitting;
	char leader[FOUND_NODE_MAX]; /* of somebody else's cluster, where it was last; "" =
					ask */
};

/* --- becoming a member --------------------------------------------------------------- */

/* The mesh as the gateway has it now; a node without one is alone. */
static int learn_nodes(struct members *members, struct cell_call *call)
{
	struct core_node_status status;
	struct gateway_member_list list = { 0 };
	const char **names;
	size_t n = 0;
	int err = core_status(call, &status);

	if (!err && *status.gateway)
		err = gateway_list_members(call, &list);
	if (err)
		return err;
	names = cell_arena_calloc(cell_arena(call), list.n_members + 1, sizeof *names);
	if (!names)
		return no_memory(cell_error_slot(call), "%zu nodes", list.n_members);
	names[n++] = members->node;
	for (size_t i = 0; i < list.n_members; i++)
		if (!list.members[i].removed &&
		    strcmp(list.members[i].node, members->node) != 0)
			names[n++] = list.members[i].node;
	return found_set_nodes(&members->found, names, n);
}

/* What was decided counts once this returns 0. */
static int keep_record(struct members *members, struct cell_error *err)
{
	int r;

	if (!members->found.must_write)
		return 0;
	r = found_save(&members->found.record, members->dir, err);
	members->found.must_write = r != 0;
	return r;
}

/* It begins alone, as the first voter or as one who learns: who has a say is in the log. */
static int become_member(struct members *members, struct cell_error *err)
{
	const struct found_record *record = &members->found.record;
	const struct consensus_member self = { .id = record->member,
					       .node = members->node,
					       .votes = record->has_founded };
	struct membership membership = { .member = record->member,
					 .members = { .n_members = 1, .members = &self } };
	int r;

	if (members->is_member)
		return 0;
	memcpy(membership.cluster, record->cluster, sizeof membership.cluster);
	r = members->config.on_member(members->config.userdata, &membership, &members->peers,
				      &members->first, err);
	members->is_member = r == 0;
	if (!r)
		cell_log(CELL_LOG_INFO, "members", "member", "id=%016" PRIx64 " founded=%d",
			 record->member, record->has_founded);
	else
		cell_loop_stop(members->config.call); /* a new process may have better luck */
	return r;
}

/* A decision is carried out: it is on the disk, and who became a member is one. */
static int settle(struct members *members, struct cell_error *err)
{
	int r = keep_record(members, err);

	if (!r && members->found.record.state == FOUND_MEMBER)
		r = become_member(members, err);
	return r;
}

static void hear_found(void *userdata, const char *node,
		       const struct consensus_standing *standing)
{
	found_hear(userdata, node, standing);
}

static int carry_out(struct members *members, struct cell_call *call,
		     const struct found_step *step)
{
	struct round round = { .order = step->order,
			       .without = members->found.lost,
			       .seeks = members->found.is_wanted,
			       .hear = hear_found,
			       .userdata = &members->found };
	int err;

	if (step->order == FOUND_WAIT) {
		err = cell_event_wait(step->wait_ms == UINT64_MAX
					      ? call
					      : cell_within_ms(call, step->wait_ms),
				      &members->changed);
		return err == CELL_DEADLINE_EXCEEDED ? 0 : err;
	}
	err = learn_nodes(members, call);
	if (err)
		return err;
	memcpy(round.cluster, step->cluster, sizeof round.cluster);
	round_ask(&round, &members->found, call, members->config.call);
	return 0;
}

static bool has_vote(const struct members *members)
{
	struct raft_status status;

	group_get_status(members->first, &status);
	for (size_t i = 0; i < status.members.n_members; i++)
		if (status.members.members[i].id == members->found.record.member)
			return status.members.members[i].votes;
	return false;
}

static void hear_nothing(void *userdata, const char *node,
			 const struct consensus_standing *standing)
{
	(void)userdata;
	(void)node;
	(void)standing;
}

/* The leader may have changed while it added us: ask until it has. */
static int await_vote(struct members *members, struct cell_call *call)
{
	const struct round round = {
		.order = FOUND_ASK, .without = "", .seeks = true, .hear = hear_nothing
	};
	int err = 0;

	while (!err && !has_vote(members)) {
		struct cell_arena_mark mark = cell_mark(call);

		err = cell_sleep_ms(call, SEEK_MS);
		if (!err && !has_vote(members) && learn_nodes(members, call) == 0)
			round_ask(&round, &members->found, call, members->config.call);
		cell_rewind(call, mark);
	}
	if (err)
		return err;
	members->found.record.has_voted = true;
	members->found.must_write = true;
	return keep_record(members, cell_error_slot(call));
}

static void say_trouble(struct members *members, struct cell_call *call)
{
	char text[CELL_ERROR_TEXT_MAX];

	found_trouble(&members->found, text, sizeof text);
	cell_set_health(call, text);
}

static int find_place(struct members *members, struct cell_call *call)
{
	while (!members->is_member) {
		struct cell_arena_mark mark = cell_mark(call);
		struct found_step step = found_next(&members->found);
		int err = settle(members, cell_error_slot(call));

		if (!err && step.order != FOUND_JOINED)
			err = carry_out(members, call, &step);
		if (cell_call_is_cancelled(call))
			return CELL_CANCELLED;
		say_trouble(members, call);
		if (err) {
			char quoted[CELL_ERROR_TEXT_MAX * 2];

			cell_log(CELL_LOG_WARN, "members", "no_place", "reason=\"%s\"",
				 cell_log_quote(quoted, sizeof quoted,
						cell_error(call)->text));
			(void)cell_sleep_ms(call, AGAIN_MS);
		}
		cell_rewind(call, mark);
	}
	cell_set_health(call, "");
	return 0;
}

static void place_task(struct cell_call *call, void *userdata)
{
	struct members *members = userdata;

	cell_idle_begin(call);
	if (find_place(members, call) == 0 && !members->found.record.has_voted)
		(void)await_vote(members, call);
	cell_idle_end(call);
}

/* --- what other members ask ------------------------------------------------------------ */

static int check_caller(struct cell_call *call)
{
	return strcmp(cell_call_peer(call)->cell, "consensus") == 0
		       ? 0
		       : cell_refuse(call, CELL_PERMISSION_DENIED,
				     "only consensus cells ask each other this");
}

static int exchange(struct cell_call *call, void *self, struct consensus_packet_source *in,
		    struct consensus_exchanged *out)
{
	struct members *members = self;
	const struct consensus_packet *packet;
	int err = check_caller(call);

	(void)out;
	cell_idle_begin(call);
	while (!err && (packet = consensus_packet_recv(in)))
		err = members->peers
			      ? peers_receive(members->peers, cell_call_peer(call)->node,
					      packet, cell_error_slot(call))
			      : cell_refuse(call, CELL_FAILED_PRECONDITION, "%s is no member",
					    members->node);
	cell_idle_end(call);
	return err;
}

static int install(struct cell_call *call, void *self, struct consensus_chunk_source *in,
		   struct consensus_installed *out)
{
	struct members *members = self;
	const struct found_record *record = &members->found.record;
	const struct consensus_chunk *first;
	int err = check_caller(call);

	(void)out;
	if (err)
		return err;
	first = consensus_chunk_recv(in);
	if (!first)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "a snapshot of nothing");
	if (!members->is_member || first->to != record->member || first->n_cluster != 16 ||
	    memcmp(first->cluster, record->cluster, 16) != 0)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "the snapshot is for another member");
	return members->config.on_install(members->config.userdata, call, first, in);
}

static void get_standing(const struct members *members,
			 struct consensus_standing *ret_standing)
{
	struct raft_status status;

	found_standing(&members->found, ret_standing);
	if (!members->is_member)
		return;
	group_get_status(members->first, &status);
	ret_standing->leader = status.leader;
	ret_standing->term = status.hard.term;
	ret_standing->applied = group_applied(members->first);
	for (size_t i = 0; i < status.members.n_members; i++)
		if (status.members.members[i].id == status.leader)
			ret_standing->leader_node = status.members.members[i].node;
}

struct seeker {
	struct members *members;
	char node[FOUND_NODE_MAX];
};

static void admit_task(struct cell_call *call, void *userdata)
{
	struct seeker *seeker = userdata;
	int err = members_add(seeker->members, call, seeker->node, "");
	char quoted[CELL_ERROR_TEXT_MAX * 2];

	if (err)
		cell_log(CELL_LOG_WARN, "members", "not_added", "node=%s reason=\"%s\"",
			 seeker->node,
			 cell_log_quote(quoted, sizeof quoted, cell_error(call)->text));
	else
		cell_log(CELL_LOG_INFO, "members", "added", "node=%s", seeker->node);
	free(seeker);
}

/* Whoever is not added now asks again soon. */
static void admit_seeker(struct members *members, const char *node)
{
	struct raft_status status;
	struct seeker *seeker;

	if (!members->is_member || members->is_admitting)
		return;
	group_get_status(members->first, &status);
	seeker = status.role == RAFT_LEADER ? calloc(1, sizeof *seeker) : NULL;
	if (!seeker)
		return;
	seeker->members = members;
	(void)snprintf(seeker->node, sizeof seeker->node, "%s", node);
	if (cell_spawn_task(members->config.call, admit_task, seeker))
		free(seeker);
}

static int ask(struct cell_call *call, void *self, const struct consensus_question *in,
	       struct consensus_standing *out)
{
	struct members *members = self;
	int err = check_caller(call);

	if (err)
		return err;
	if (in->seeks)
		admit_seeker(members, cell_call_peer(call)->node);
	get_standing(members, out);
	return 0;
}

/* The answer to what may have changed the record. */
static int answer(struct members *members, struct cell_call *call,
		  struct consensus_standing *out)
{
	int err = settle(members, cell_error_slot(call));

	cell_event_set(&members->changed);
	if (!err)
		get_standing(members, out);
	return err;
}

static int promise(struct cell_call *call, void *self, const struct consensus_founding *in,
		   struct consensus_standing *out)
{
	struct members *members = self;
	int err = check_caller(call);

	if (err)
		return err;
	found_serve_promise(&members->found, cell_call_peer(call)->node, in);
	return answer(members, call, out);
}

static int release(struct cell_call *call, void *self, const struct consensus_founding *in,
		   struct consensus_standing *out)
{
	struct members *members = self;
	int err = check_caller(call);

	if (err)
		return err;
	found_serve_release(&members->found, in);
	return answer(members, call, out);
}

static int invite(struct cell_call *call, void *self, const struct consensus_invitation *in,
		  struct consensus_standing *out)
{
	struct members *members = self;
	int err = check_caller(call);

	if (!err && in->n_cluster != 16)
		err = cell_refuse(call, CELL_INVALID_ARGUMENT, "a cluster without a name");
	if (!err)
		err = found_serve_invite(&members->found, in->cluster, cell_error_slot(call));
	return err ? err : answer(members, call, out);
}

static const struct consensus_handlers handlers = { .exchange = exchange,
						    .install = install,
						    .ask = ask,
						    .promise = promise,
						    .release = release,
						    .invite = invite };

/* --- for the cell ------------------------------------------------------------------------
 */

int members_start(struct members **ret_members, const struct members_config *config,
		  struct cell_error *err)
{
	struct members *members = calloc(1, sizeof *members);
	struct found_record record;
	uint64_t seed = clock_ns(CLOCK_MONOTONIC);
	int r;

	if (!members)
		return no_memory(err, "the members");
	members->config = *config;
	members->node = getenv("CELL_NODE");
	(void)snprintf(members->dir, sizeof members->dir, "%s", config->dir);
	r = members->node ? found_load(&record, members->dir, err)
			  : cell_fail(err, CELL_FAILED_PRECONDITION, "CELL_NODE is not set");
	if (!r) {
		found_init(&members->found, &record, members->node, config->is_wanted,
			   seed ^ record.member);
		*ret_members = members;
		r = cell_serve(config->call, &consensus_service, &handlers, members);
	}
	if (!r)
		r = settle(members, err);
	if (!r && cell_spawn_task(config->call, place_task, members))
		r = no_memory(err, "a task");
	if (r) {
		*ret_members = NULL;
		members_free(members);
	}
	return r;
}

void members_free(struct members *members)
{
	if (!members)
		return;
	found_deinit(&members->found);
	free(members);
}

int members_add(struct members *members, struct cell_call *call, const char *node,
		const char *replaces)
{
	int err = 0;

	if (!members->is_member)
		return cell_refuse(call, CELL_ABORTED, "%s is no member", members->node);
	while (members->is_admitting && !err)
		err = cell_sleep_ms(call, LOOK_MS);
	if (err)
		return err;
	members->is_admitting = true;
	err = admit(call, members->first, members->found.record.cluster, node,
		    replaces ? replaces : "");
	members->is_admitting = false;
	return err;
}

/* --- where the leader is -------------------------------------------------------------------
 */

struct search {
	bool is_there; /* somebody is a member */
	uint64_t term;
	char leader[FOUND_NODE_MAX];
};

static void hear_leader(void *userdata, const char *node,
			const struct consensus_standing *standing)
{
	struct search *search = userdata;

	(void)node;
	if (standing->role != CONSENSUS_ROLE_MEMBER)
		return;
	search->is_there = true;
	if (!*standing->leader_node || standing->term < search->term)
		return;
	search->term = standing->term;
	(void)snprintf(search->leader, sizeof search->leader, "%s", standing->leader_node);
}

static int refuse_no_cluster(const struct members *members, struct cell_call *call)
{
	char why[CELL_ERROR_TEXT_MAX];

	found_trouble(&members->found, why, sizeof why);
	return cell_refuse(call, CELL_FAILED_PRECONDITION, "%s", *why ? why : NO_CLUSTER);
}

/* This node is no member: others know. *RET_IS_THERE: there is a cluster. */
static int search_leader(struct members *members, struct cell_call *call, bool *ret_is_there)
{
	struct search search = { 0 };
	const struct round round = {
		.order = FOUND_ASK, .without = "", .hear = hear_leader, .userdata = &search
	};
	int err = learn_nodes(members, call);

	if (err)
		return err;
	round_ask(&round, &members->found, call, members->config.call);
	memcpy(members->leader, search.leader, sizeof members->leader);
	*ret_is_there = search.is_there;
	return 0;
}

static void note_leader(struct members *members)
{
	struct consensus_standing standing;

	get_standing(members, &standing);
	(void)snprintf(members->leader, sizeof members->leader, "%s", standing.leader_node);
}

int members_find_leader(struct members *members, struct cell_call *call,
			const char **ret_node)
{
	uint64_t until_ms = clock_ms(CLOCK_MONOTONIC) + LEADER_MS;
	bool is_there = true;
	int err = 0;

	for (;;) {
		if (members->is_member)
			note_leader(members);
		else if (!*members->leader)
			err = search_leader(members, call, &is_there);
		if (err)
			return err;
		if (*members->leader)
			break;
		/* One that is about to be founded here is worth a wait. */
		if (!is_there &&
		    (!members->found.is_wanted || clock_ms(CLOCK_MONOTONIC) >= until_ms))
			return refuse_no_cluster(members, call);
		if (clock_ms(CLOCK_MONOTONIC) >= until_ms)
			return cell_refuse(call, CELL_ABORTED,
					   "the consensus cluster has no leader now");
		err = cell_sleep_ms(call, LOOK_MS);
	}
	*ret_node = cell_arena_strdup(cell_arena(call), members->leader);
	return *ret_node ? 0 : no_memory(cell_error_slot(call), "a name");
}

void members_forget_leader(struct members *members)
{
	members->leader[0] = '\0';
}
