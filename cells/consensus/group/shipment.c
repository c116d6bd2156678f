/* Snapshots: from the leader to a member that its log cannot help any more. */
#include "shipment.h"

#include "inside.h"

#include <cell/internal/encode.h>
#include <cell/internal/memory.h>
#include <cell/internal/node.h>
#include <stdlib.h>

/* After a snapshot has failed, the next one waits at least so long. */
#define AGAIN_MS 1000
/* A pause follows so many pieces at the latest. */
#define BURST 16

struct shipment {
	struct group *group;
	uint64_t to, term, index;
	uint64_t commit; /* of the group, before the last pause */
	unsigned n_pieces;
	struct cell_call *call;
	struct consensus_install_stream stream;
};

/* ---- sending ---- */

/* A chunk must not point into the log: that may change while the stream waits. */
static int send_first(struct shipment *shipment, const struct consensus_chunk *first)
{
	struct cell_call *call = shipment->call;
	const char *node = peers_node(shipment->group->groups->peers, shipment->to);
	struct cell_bytes bytes =
		message_encode(cell_arena(call), &consensus_chunk_type, first);

	if (!bytes.at)
		return no_memory(cell_error_slot(call), "a snapshot");
	shipment->stream = consensus_install_open(peers_call(call, node));
	return cell_stream_send_bytes(shipment->stream.stream, bytes.at, bytes.len);
}

int shipment_begin(struct shipment *shipment, uint64_t index)
{
	const struct group *group = shipment->group;
	const struct groups_config *config = &group->groups->config;
	struct consensus_members members;
	const struct consensus_chunk first = {
		.n_cluster = sizeof config->cluster,
		.cluster = config->cluster,
		.group = group->number,
		.from = config->member,
		.to = shipment->to,
		.term = shipment->term,
		.index = index,
		.index_term = group->log.term(group->log.self, index),
		.members = &members,
	};

	if (!first.index_term)
		return cell_refuse(shipment->call, CELL_ABORTED,
				   "the log does not have entry %" PRIu64, index);
	(void)group->log.members(group->log.self, index, &members);
	shipment->index = index;
	return send_first(shipment, &first);
}

/* Clients that write go first, until the log that waits for this member grows too large. */
static bool gives_way(const struct shipment *shipment)
{
	struct wal_stat stat;

	wal_get_stat(shipment->group->groups->config.wal, &stat);
	return shipment->commit != shipment->group->commit &&
	       stat.file_bytes < WAITING_LOG_BYTES / 2;
}

int shipment_write(struct shipment *shipment, const void *data, size_t len)
{
	const struct consensus_chunk chunk = { .n_data = len, .data = data };
	int err = consensus_install_send(&shipment->stream, &chunk);

	if (err || (!gives_way(shipment) && ++shipment->n_pieces % BURST))
		return err;
	shipment->commit = shipment->group->commit;
	return cell_sleep_ms(shipment->call, 0);
}

static void log_end(const struct shipment *shipment, int err)
{
	const struct group *group = shipment->group;
	char quoted[CELL_ERROR_TEXT_MAX * 2];

	cell_log(err ? CELL_LOG_WARN : CELL_LOG_INFO, "raft",
		 err ? "snapshot_failed" : "snapshot_sent",
		 "to=%s group=%" PRIu64 " index=%" PRIu64 " reason=\"%s\"",
		 peers_node(group->groups->peers, shipment->to), group->number,
		 shipment->index,
		 cell_log_quote(quoted, sizeof quoted,
				err ? cell_error(shipment->call)->text : ""));
}

static void shipment_task(struct cell_call *call, void *userdata)
{
	struct shipment *shipment = userdata;
	struct group *group = shipment->group;
	struct consensus_installed installed;
	int err;

	cell_idle_begin(call);
	shipment->call = call;
	err = group->owner.ship(group->owner.self, call, shipment);
	/* A stream that is not closed is cancelled when its task ends. */
	if (!err)
		err = consensus_install_close(&shipment->stream, &installed);
	log_end(shipment, err);
	if (err)
		(void)cell_sleep_ms(call, AGAIN_MS);
	if (group_status(group).hard.term == shipment->term)
		(void)turn_step(group,
				&(struct raft_event){ RAFT_SENT, .member = shipment->to,
						      .index = err ? 0 : shipment->index });
	cell_idle_end(call);
	free(shipment);
}

void shipment_start(struct group *group, uint64_t member)
{
	const struct groups_config *config = &group->groups->config;
	struct shipment *shipment = calloc(1, sizeof *shipment);
	struct cell_error err;

	cell_assert(group->owner.ship); /* else its log is never compacted */
	if (shipment) {
		*shipment = (struct shipment){ .group = group,
					       .to = member,
					       .term = group_status(group).hard.term };
		if (cell_spawn_task(config->call, shipment_task, shipment) == 0)
			return;
	}
	free(shipment);
	(void)no_memory(&err, "a snapshot");
	trouble_fail(config->trouble, &err);
}

/* ---- receiving ---- */

/* FIRST in memory of CALL: a stream's item is gone when the next one comes. */
static int keep_first(struct cell_call *call, const struct consensus_chunk *first,
		      struct consensus_chunk *ret_first)
{
	struct cell_bytes bytes =
		message_encode(cell_arena(call), &consensus_chunk_type, first);

	if (!bytes.at)
		return no_memory(cell_error_slot(call), "a snapshot");
	return message_decode(cell_arena(call), &consensus_chunk_type, bytes, ret_first,
			      cell_error_slot(call));
}

static bool is_needed(const struct group *group, const struct consensus_chunk *first)
{
	return !group->is_dropped &&
	       raft_needs_snapshot(group->raft, first->index, first->index_term);
}

/* The log may have caught up while the owner took the snapshot: then it stays. */
static int replace_log(struct group *group, struct cell_call *call,
		       const struct consensus_chunk *first)
{
	if (!is_needed(group, first))
		return 0;
	if (wal_reset(group->wal, first->index, first->index_term, first->members) < 0)
		return no_memory(cell_error_slot(call), "the members");
	group->reset_write = wal_write(group->groups->config.wal);
	group->applied = group->commit = first->index;
	(void)turn_step(group, &(struct raft_event){ RAFT_INSTALLED, .index = first->index });
	groups_note_members(group->groups, group);
	condition_wake(&group->news);
	cell_log(CELL_LOG_INFO, "raft", "snapshot_installed",
		 "group=%" PRIu64 " index=%" PRIu64, group->number, first->index);
	return 0;
}

static int check_first(struct groups *groups, struct cell_call *call,
		       const struct consensus_chunk *first)
{
	if (!first->members || first->members->n_members > RAFT_MEMBERS_MAX ||
	    !first->index_term)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "a snapshot must name its members and its term");
	return groups_check_sender(groups, call,
				   &(struct consensus_packet){ .n_cluster = first->n_cluster,
							       .cluster = first->cluster,
							       .from = first->from,
							       .to = first->to },
				   false);
}

int groups_install(struct groups *groups, struct cell_call *call,
		   const struct consensus_chunk *first, struct consensus_chunk_source *rest)
{
	struct group *group = groups_find(groups, first->group);
	struct consensus_chunk kept = { 0 };
	int err = check_first(groups, call, first);

	if (!err)
		err = keep_first(call, first, &kept);
	if (err)
		return err;
	if (!group || !group->owner.install || kept.term < group->term ||
	    !is_needed(group, &kept))
		return cell_refuse(call, CELL_ABORTED, "the snapshot is not needed now");
	err = group->owner.install(group->owner.self, call, kept.index, rest);
	if (!err)
		err = replace_log(group, call, &kept);
	return err ? err : turn_await_disk(groups, call);
}
