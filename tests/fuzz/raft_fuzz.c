/*
 * What other members send to a Raft core. The input is a Packet. A message without a sender
 * stands for a local event instead, so that the core reaches every role. A lying member can
 * break agreement, but must not crash the core or make it misuse its log.
 *
 * In a local event, `forced` asks for a restart, and `refused` for a log that takes no entries.
 * RAFT_INSTALLED is a member's snapshot if it has an `index_term`, and else a compaction.
 */
#include "consensus/raft/raft.h"
#include "raft_memory.h"

#include <cell/cell.h>
#include <errno.h>

struct subject {
	struct raft_config config;
	struct raft *raft;
	struct raft_memory *memory;
	struct raft_output out;
	struct raft_status status;
	struct raft_mark mark;
	uint64_t now_ns;
};

static const struct consensus_member voters[] = {
	{ .id = 1, .node = "a", .votes = true },
	{ .id = 2, .node = "b", .votes = true },
	{ .id = 3, .node = "c", .votes = true },
};

static void check(struct subject *subject)
{
	const struct raft_log log = raft_memory_log(subject->memory);
	const struct raft_status before = subject->status, *after = &subject->status;
	uint64_t last = log.last(log.self);

	raft_get_status(subject->raft, &subject->status);
	cell_assert(after->hard.term >= before.hard.term);
	cell_assert(after->hard.term >= log.term(log.self, last));
	cell_assert(after->commit >= before.commit && after->commit <= last);
	cell_assert(after->members.n_members <= RAFT_MEMBERS_MAX);
	for (uint64_t i = log.first(log.self); i <= last; i++)
		cell_assert(log.term(log.self, i) >= log.term(log.self, i - 1));
}

/* The disk keeps only the first N_KEPT changes since the last start, as an old copy does. */
static void restart(struct subject *subject, uint64_t n_kept)
{
	struct raft_config *config = &subject->config;

	raft_free(subject->raft);
	(void)raft_memory_write(subject->memory);
	raft_memory_crash(subject->memory, n_kept % (raft_memory_n_torn(subject->memory) + 1));
	config->hard = raft_memory_hard(subject->memory);
	config->applied = config->log.first(config->log.self) - 1;
	cell_assert(raft_new(&subject->raft, config, subject->now_ns, NULL) == 0);
	raft_get_status(subject->raft, &subject->status);
	subject->mark = (struct raft_mark){ 0 };
}

static void step(struct subject *subject, const struct consensus_message *message)
{
	const struct consensus_members members = { message->index % 4, voters };
	struct raft_event event = {
		.kind = message->from ? RAFT_RECEIVE
				      : (unsigned)message->kind % (RAFT_ANNOUNCE + 1),
		.message = message,
		.data = "x",
		.len = 1,
		.members = &members,
		.member = message->hint,
		.index = message->index,
	};

	if (!message->from)
		raft_memory_refuse(subject->memory, message->refused ? -ENOMEM : 0);
	if (!message->from && message->forced)
		restart(subject, message->round);
	event.mark = subject->mark;
	if (event.kind == RAFT_INSTALLED && !message->index_term) {
		raft_memory_compact(subject->memory, subject->status.commit);
		return;
	}
	if (event.kind == RAFT_INSTALLED) {
		if (!raft_needs_snapshot(subject->raft, message->index, message->index_term))
			return;
		raft_memory_reset(subject->memory, message->index, message->index_term, &members);
	}
	if (event.kind == RAFT_TICK && raft_next_ns(subject->raft) != UINT64_MAX)
		subject->now_ns = raft_next_ns(subject->raft);
	(void)raft_step(subject->raft, &event, subject->now_ns, &subject->out);
	raft_flush(subject->raft, subject->now_ns, &subject->out);
	if (subject->out.has_hard)
		raft_memory_set_hard(subject->memory, &subject->out.hard);
	subject->mark = subject->out.mark;
	raft_output_clear(&subject->out);
	check(subject);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct subject subject = { .memory = raft_memory_new() };
	const struct raft_config config = { .id = 1,
					    .heartbeat_ns = 50,
					    .election_ns = 300,
					    .window_bytes = 64,
					    .window_messages = 2,
					    .batch_bytes = 2,
					    .uncommitted_bytes = 32,
					    .log = raft_memory_log(subject.memory) };
	struct cell_arena arena = { 0 };
	struct consensus_packet packet;

	raft_memory_reset(subject.memory, 0, 0, &(struct consensus_members){ 3, voters });
	subject.config = config;
	restart(&subject, 1);
	if (consensus_packet_type.decode(&packet, data, size, 0, &arena, NULL) == 0)
		for (size_t i = 0; i < packet.n_messages; i++)
			step(&subject, &packet.messages[i]);
	cell_arena_deinit(&arena);
	raft_output_deinit(&subject.out);
	raft_free(subject.raft);
	raft_memory_free(subject.memory);
	return 0;
}
