#include "raft.h"

#include "inside.h"

#include <cell/internal/memory.h>
#include <inttypes.h>
#include <stdlib.h>

static int check_config(const struct raft_config *config, struct cell_error *err)
{
	const struct raft_log *log = &config->log;
	uint64_t first = log->first(log->self), last = log->last(log->self);
	uint64_t last_term = log->term(log->self, last);

	if (!config->id || !config->heartbeat_ns ||
	    config->election_ns <= config->heartbeat_ns || !config->window_bytes ||
	    !config->window_messages)
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"group %" PRIu64
			" needs a member id, a window, and a heartbeat shorter than its election time-out",
			config->group);
	/* A member counts on from the highest number that it accepts. */
	if (MAX(last, MAX(last_term, config->hard.term)) > 2 * RAFT_NUMBER_MAX)
		return cell_fail(err, CELL_DATA_LOSS,
				 "the log of group %" PRIu64
				 " has an impossible term or index",
				 config->group);
	if (config->applied < first - 1 || config->applied > last)
		return cell_fail(err, CELL_DATA_LOSS,
				 "group %" PRIu64 " is applied up to entry %" PRIu64
				 ", but its log has entries %" PRIu64 " to %" PRIu64,
				 config->group, config->applied, first, last);
	return 0;
}

/* Sends nothing. What it wants written goes out with the first step. */
static void start(struct raft *raft)
{
	struct raft_output scratch = { 0 };
	uint64_t last_term = raft_term_at(raft, raft_last(raft));

	raft->out = &scratch;
	raft->durable_index = raft_last(raft);
	raft_load_members(raft);
	/* A torn write can keep entries and lose their term. No vote of that term was sent.
	 */
	raft_become_follower(raft, MAX(raft->hard.term, last_term));
	raft_reset_election_timer(raft);
	if (raft_is_sole_voter(raft))
		raft_campaign(raft, false);
	raft->out = NULL;
	raft_output_deinit(&scratch);
}

int raft_new(struct raft **ret_raft, const struct raft_config *config, uint64_t now_ns,
	     struct cell_error *err)
{
	struct raft *raft;
	int r = check_config(config, err);

	if (r < 0)
		return r;
	raft = calloc(1, sizeof *raft);
	if (!raft)
		return no_memory(err, "group %" PRIu64, config->group);
	raft->config = *config;
	raft->random = config->seed;
	raft->now_ns = now_ns;
	raft->hard = config->hard;
	raft->durable_term = config->hard.term;
	raft->commit = config->applied;
	raft->settled = MIN(config->committed, raft_last(raft));
	start(raft);
	*ret_raft = raft;
	return 0;
}

void raft_free(struct raft *raft)
{
	free(raft);
}

static void on_tick(struct raft *raft)
{
	if (raft->role == RAFT_LEADER)
		raft_leader_tick(raft);
	else if (raft->now_ns >= raft->election_at_ns)
		raft_on_election_timeout(raft);
}

static void on_written(struct raft *raft, const struct raft_mark *mark)
{
	/* A candidate's requests leave only now. */
	if (raft->role == RAFT_CANDIDATE && mark->term > raft->durable_term)
		raft_reset_election_timer(raft);
	raft->durable_term = MAX(raft->durable_term, mark->term);
	if (mark->cuts == raft->cuts)
		raft->durable_index = MAX(raft->durable_index, mark->index);
	if (raft->role == RAFT_LEADER)
		raft_leader_advance(raft);
}

static int dispatch(struct raft *raft, const struct raft_event *event)
{
	if (raft->has_failed && (event->kind == RAFT_TICK || event->kind == RAFT_RECEIVE))
		return 0;
	switch (event->kind) {
	case RAFT_RECEIVE: return raft_receive(raft, event->message);
	case RAFT_PROPOSE: return raft_propose(raft, event->data, event->len);
	case RAFT_CHANGE: return raft_change(raft, event->members);
	case RAFT_READ: return raft_read(raft);
	case RAFT_TRANSFER: return raft_transfer(raft, event->member);
	case RAFT_TICK: on_tick(raft); return 0;
	case RAFT_WRITTEN: on_written(raft, &event->mark); return 0;
	case RAFT_UNREACHABLE: raft_on_unreachable(raft, event->member); return 0;
	case RAFT_SENT: raft_on_snapshot_sent(raft, event->member, event->index); return 0;
	case RAFT_INSTALLED: raft_on_installed(raft); return 0;
	case RAFT_ANNOUNCE: raft_announce(raft, event->member); return 0;
	case RAFT_WRITE_FAILED:
		raft_become_follower(raft, raft->hard.term);
		raft->has_failed = true;
		return 0;
	}
	return CELL_INVALID_ARGUMENT;
}

static void begin_step(struct raft *raft, uint64_t now_ns, struct raft_output *out)
{
	raft->now_ns = MAX(raft->now_ns, now_ns);
	raft->out = out;
}

static void end_step(struct raft *raft)
{
	struct raft_output *out = raft->out;
	uint64_t last = raft_last(raft);

	cell_assert(raft->commit <= last && raft->durable_index <= last);
	cell_assert(raft->following.acknowledged <= raft->durable_index);
	if (costly_checks_run())
		raft_assert(raft);
	out->hard = raft->hard;
	out->has_hard |= raft->must_write_hard;
	out->has_entries |= raft->must_write_log;
	out->mark = (struct raft_mark){ .index = last,
					.cuts = raft->cuts,
					.term = raft->hard.term };
	out->commit = MIN(raft->commit, raft->durable_index);
	raft->must_write_hard = false;
	raft->must_write_log = false;
	raft->out = NULL;
}

int raft_step(struct raft *raft, const struct raft_event *event, uint64_t now_ns,
	      struct raft_output *out)
{
	int r;

	begin_step(raft, now_ns, out);
	r = dispatch(raft, event);
	end_step(raft);
	return r;
}

void raft_flush(struct raft *raft, uint64_t now_ns, struct raft_output *out)
{
	begin_step(raft, now_ns, out);
	if (raft->role == RAFT_LEADER)
		raft_leader_flush(raft);
	else
		raft_follower_flush(raft);
	end_step(raft);
}

bool raft_needs_snapshot(const struct raft *raft, uint64_t index, uint64_t term)
{
	if (raft->has_failed || raft->role == RAFT_LEADER)
		return false;
	if (index > RAFT_NUMBER_MAX || term > RAFT_NUMBER_MAX)
		return false;
	return index > raft->commit && !raft_has_entry(raft, index, term) &&
	       !raft_excludes(raft, raft->settled, index, term);
}

void raft_set_times(struct raft *raft, uint64_t heartbeat_ns, uint64_t election_ns)
{
	raft->config.heartbeat_ns = heartbeat_ns;
	raft->config.election_ns = election_ns;
	raft_reset_election_timer(raft);
}

uint64_t raft_next_ns(const struct raft *raft)
{
	const struct raft_leading *leading = &raft->leading;
	uint64_t next_ns;

	if (raft->has_failed)
		return UINT64_MAX;
	if (raft->must_write_hard)
		return raft->now_ns;
	if (raft->role != RAFT_LEADER)
		return raft->election_at_ns;
	next_ns = MIN(leading->heartbeat_at_ns, leading->quorum_until_ns);
	if (leading->batch_at_ns)
		next_ns = MIN(next_ns, leading->batch_at_ns);
	return leading->transfer_to ? MIN(next_ns, leading->transfer_until_ns) : next_ns;
}

void raft_get_status(const struct raft *raft, struct raft_status *ret_status)
{
	const struct raft_log *log = &raft->config.log;

	*ret_status = (struct raft_status){
		.role = raft->role,
		.hard = raft->hard,
		.leader = raft->leader,
		.commit = raft->commit,
		.members_index = raft->members_index,
		.is_changing = raft_is_changing(raft),
		.is_removed = raft->is_removed,
		.is_ready = raft_is_ready(raft),
		.transfer_to = raft->leading.transfer_to,
	};
	(void)log->members(log->self, raft_last(raft), &ret_status->members);
}

bool raft_get_progress(const struct raft *raft, uint64_t member,
		       struct raft_progress *ret_progress)
{
	if (raft->role != RAFT_LEADER)
		return false;
	raft_each_peer(peer, raft) {
		bool is_self = raft_is_self(raft, peer);

		if (peer->id != member || !peer->is_member)
			continue;
		*ret_progress = (struct raft_progress){
			.match = is_self ? raft->durable_index : peer->replica.match,
			.heard_ns = is_self ? raft->now_ns : peer->replica.heard_ns,
		};
		return true;
	}
	return false;
}
