/* Drives one Raft core as raft.h asks: write, send, apply. */
#include "claims.h"
#include "inside.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

uint64_t member_now_ns(const struct member *member)
{
	return member->clock_offset_ns + sim.now * member->clock_percent / 100;
}

uint64_t member_last(const struct member *member)
{
	return member->log.last(member->log.self);
}

uint64_t member_term_at(const struct member *member, uint64_t index)
{
	return member->log.term(member->log.self, index);
}

struct member_sets member_sets(const struct consensus_members *members)
{
	struct member_sets sets = { 0 };

	for (size_t i = 0; i < members->n_members; i++) {
		const struct consensus_member *one = &members->members[i];

		sets.all |= ONLY(one->id);
		sets.voters |= one->votes ? ONLY(one->id) : 0;
		sets.outgoing |= one->voted ? ONLY(one->id) : 0;
	}
	return sets;
}

static struct consensus_members list_members(struct consensus_member *list, unsigned voters,
					     unsigned learners)
{
	size_t n = 0;

	for (unsigned id = 1; id <= CLUSTER_MAX; id++)
		if ((voters | learners) & ONLY(id))
			list[n++] = (struct consensus_member){ .id = id,
							       .node = "",
							       .votes = voters & ONLY(id) };
	return (struct consensus_members){ .n_members = n, .members = list };
}

void member_init(struct member *member, unsigned id, unsigned voters)
{
	struct consensus_member list[CLUSTER_MAX];
	struct consensus_members members =
		list_members(list, voters & ONLY(id) ? voters : 0, ONLY(id));

	*member = (struct member){ .id = id,
				   .memory = raft_memory_new(),
				   .clock_percent = 100 };
	member->log = raft_memory_log(member->memory);
	raft_memory_reset(member->memory, 0, 0, &members);
	raft_memory_written(member->memory, raft_memory_write(member->memory));
}

static void trace(const struct member *member, const char *what,
		  const struct consensus_message *message)
{
	const struct raft_status *status = &member->status;
	struct member_sets sets;

	if (!cluster.is_traced)
		return;
	sets = member_sets(&status->members);
	printf("%9.3f ms %u %c term=%" PRIu64 " last=%" PRIu64 " commit=%" PRIu64
	       " voters=%x/%x after %s",
	       (double)sim.now / MS, member->id, "FPCL"[status->role], status -> hard.term,
	       member_last(member), status->commit, sets.voters, sets.outgoing, what);
	if (message)
		printf(" kind=%d from=%" PRIu64 " term=%" PRIu64 " index=%" PRIu64 "+%zu%s",
		       message->kind, message->from, message->term, message->index,
		       message->n_entries, message->refused ? " refused" : "");
	putchar('\n');
}

static void observe(struct member *member, const char *what,
		    const struct consensus_message *message)
{
	raft_get_status(member->raft, &member->status);
	trace(member, what, message);
	claims_on_step(member);
}

void member_start(struct member *member)
{
	struct raft_config config = cluster.config;
	struct cell_error err = { 0 };

	if (member->raft)
		return;
	config.id = member->id;
	config.seed = draw(UINT32_MAX);
	config.log = claims_watch_log(member);
	config.hard = raft_memory_hard(member->memory);
	config.applied = member->applied = member->saved;
	member->state = member->saved_state;
	member->flush_at_ns = NEVER;
	claim(raft_new(&member->raft, &config, member_now_ns(member), &err) == 0, "%s",
	      err.text);
	observe(member, "start", NULL);
}

void member_crash(struct member *member, size_t n_kept)
{
	for (struct write *next; member->writes; member->writes = next) {
		next = member->writes->next;
		packets_free(member->writes->waiting);
		free(member->writes);
	}
	raft_free(member->raft);
	raft_output_deinit(&member->out);
	raft_memory_crash(member->memory, n_kept);
	member->raft = NULL;
	member->status = (struct raft_status){ 0 };
	member->has_failed = false;
	member->paused_until_ns = 0;
	trace(member, "crash", NULL);
	claims_on_crash(member);
}

static void start_write(struct member *member)
{
	struct write *write = calloc(1, sizeof *write), **at = &member->writes;

	claim(write, "the test has memory");
	if (member->out.has_hard)
		raft_memory_set_hard(member->memory, &member->out.hard);
	write->number = raft_memory_write(member->memory);
	write->mark = member->out.mark;
	write->due_ns = sim.now + LATENCY_NS + draw(cluster.disk_ns);
	while (*at)
		at = &(*at)->next;
	*at = write;
}

void member_end_write(struct member *member)
{
	struct write *write = member->writes;

	member->writes = write->next;
	raft_memory_written(member->memory, write->number);
	claims_on_disk(member);
	for (struct packet *next; write->waiting; write->waiting = next) {
		next = write->waiting->next;
		packet_send(write->waiting);
	}
	(void)member_step(member, &(struct raft_event){ RAFT_WRITTEN, .mark = write->mark });
	free(write);
}

static void send_message(struct member *member, const struct raft_send *send)
{
	struct packet *packet = packet_new(PACKET_MESSAGE, &send->message), **at;
	struct write *write = member->writes;

	claim(!send->after_write || !send->message.n_entries,
	      "entries never wait for a write");
	if (!send->after_write || !write) {
		packet_send(packet);
		return;
	}
	while (write->next)
		write = write->next;
	for (at = &write->waiting; *at; at = &(*at)->next)
		continue;
	*at = packet;
}

static void send_snapshot(const struct member *member, uint64_t to)
{
	const struct consensus_message head = {
		.from = member->id,
		.to = to,
		.index = member->applied,
		.index_term = member_term_at(member, member->applied)
	};
	struct packet *packet = packet_new(PACKET_SNAPSHOT, &head);
	struct consensus_members members;

	(void)member->log.members(member->log.self, member->applied, &members);
	packet->state = member->state;
	packet->n_members = members.n_members;
	for (size_t i = 0; i < members.n_members; i++) {
		packet->members[i] = members.members[i];
		packet->members[i].node = "";
	}
	packet_send(packet);
}

static void apply(struct member *member)
{
	while (member->applied < member->out.commit) {
		struct consensus_entry entry;

		claim(member->log.read(member->log.self, ++member->applied, 0, &entry, 1,
				       NULL),
		      "committed entries are in the log");
		member->state = claims_hash(member->state, &entry);
		claims_on_apply(member);
	}
}

void member_end_turn(struct member *member)
{
	struct raft_output *out = &member->out;

	raft_flush(member->raft, member_now_ns(member), out);
	observe(member, "flush", NULL);
	if (out->has_hard || out->has_entries)
		start_write(member);
	for (size_t i = 0; i < out->n_sends; i++)
		send_message(member, &out->sends[i]);
	apply(member);
	for (size_t i = 0; i < out->n_lags; i++)
		send_snapshot(member, out->lags[i]);
	raft_output_clear(out);
	member->flush_at_ns = NEVER;
}

int member_step(struct member *member, const struct raft_event *event)
{
	static const char *const names[] = { "tick",    "receive",      "propose",
					     "change",  "read",         "transfer",
					     "written", "write failed", "unreachable",
					     "sent",    "installed",    "announce" };
	int r = raft_step(member->raft, event, member_now_ns(member), &member->out);

	sim.step++;
	observe(member, names[event->kind], event->message);
	if (!draw_percent(cluster.batch_percent))
		member_end_turn(member);
	else if (member->flush_at_ns == NEVER)
		member->flush_at_ns = sim.now + draw(sim.weather.delay);
	return r;
}

/* Earlier writes become durable with the snapshot. The core hears of them only later. */
bool member_install(struct member *member, const struct packet *snapshot)
{
	const struct consensus_message *head = &snapshot->message;

	if (!raft_needs_snapshot(member->raft, head->index, head->index_term))
		return false;
	claims_on_snapshot(member, head->index);
	raft_memory_reset(member->memory, head->index, head->index_term,
			  &(struct consensus_members){ snapshot->n_members,
						       snapshot->members });
	raft_memory_written(member->memory, raft_memory_write(member->memory));
	member->saved = member->applied = head->index;
	member->saved_state = member->state = snapshot->state;
	claims_on_disk(member);
	claims_on_apply(member);
	(void)member_step(member, &(struct raft_event){ .kind = RAFT_INSTALLED });
	return true;
}

void member_compact(struct member *member, uint64_t index)
{
	member->saved = member->applied;
	member->saved_state = member->state;
	raft_memory_compact(member->memory, index);
	observe(member, "compact", NULL);
}

void member_fail_disk(struct member *member)
{
	member->has_failed = true;
	(void)member_step(member, &(struct raft_event){ .kind = RAFT_WRITE_FAILED });
}

int member_propose(struct member *member)
{
	uint64_t value = ++cluster.n_proposals;

	return member_step(member, &(struct raft_event){ RAFT_PROPOSE, .data = &value,
							 .len = sizeof value });
}

int member_read(struct member *member)
{
	return member_step(member, &(struct raft_event){ .kind = RAFT_READ });
}

int member_change(struct member *member, unsigned voters, unsigned learners)
{
	struct consensus_member list[CLUSTER_MAX];
	struct consensus_members members = list_members(list, voters, learners);

	return member_step(member, &(struct raft_event){ RAFT_CHANGE, .members = &members });
}

int member_transfer(struct member *member, uint64_t to)
{
	return member_step(member, &(struct raft_event){ RAFT_TRANSFER, .member = to });
}
