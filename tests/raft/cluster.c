/* The scheduler and the network. */
#include "cluster.h"

#include "claims.h"
#include "inside.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

struct cluster cluster;

void cluster_calm(void)
{
	sim.weather = (struct sim_weather){ .latency = LATENCY_NS, .straggle = 3000 * MS };
	cluster.batch_percent = 0;
	cluster.disk_ns = 0;
}

void cluster_init(uint64_t seed, unsigned n, unsigned voters)
{
	sim_begin(seed);
	draw_state = (seed * UINT64_C(0x9e3779b97f4a7c15)) | 1;
	cluster = (struct cluster){
		.is_traced = getenv("SIM_TRACE") != NULL,
		.n_members = n,
		.config = { .group = 1,
			    .heartbeat_ns = HEARTBEAT_NS,
			    .election_ns = ELECTION_NS,
			    .window_bytes = 4096,
			    .window_messages = 64,
			    .batch_bytes = 1024,
			    .uncommitted_bytes = 65536 },
	};
	cluster_calm();
	for (unsigned id = 1; id <= n; id++)
		member_init(&cluster.members[id], id, voters);
}

void cluster_deinit(void)
{
	cluster_each(member) {
		member_crash(member, 0);
		raft_memory_free(member->memory);
	}
	claims_reset();
}

void cluster_split(unsigned side)
{
	cluster_each(member)
		member->deaf_to = side & ONLY(member->id) ? ~side : side;
}

struct member *cluster_leader(void)
{
	struct member *leader = NULL;

	cluster_each(member)
		if (member->status.role == RAFT_LEADER &&
		    (!leader || member->status.hard.term > leader->status.hard.term))
			leader = member;
	return leader;
}

struct packet *packet_new(enum packet_kind kind, const struct consensus_message *message)
{
	size_t size = sizeof(struct packet);
	struct packet *packet;
	uint8_t *data;

	for (size_t i = 0; i < message->n_entries; i++)
		size += sizeof *message->entries + message->entries[i].n_data;
	packet = calloc(1, size);
	claim(packet, "the test has memory");
	packet->kind = kind;
	packet->message = *message;
	packet->message.entries = packet->entries;
	data = (uint8_t *)(packet->entries + message->n_entries);
	for (size_t i = 0; i < message->n_entries; i++) {
		packet->entries[i] = message->entries[i];
		packet->entries[i].data = data;
		data = mempcpy(data, message->entries[i].data, message->entries[i].n_data);
	}
	return packet;
}

void packets_free(struct packet *packets)
{
	for (struct packet *next; packets; packets = next) {
		next = packets->next;
		free(packets);
	}
}

static void enqueue(struct packet *packet, uint64_t due_ns)
{
	sim_post((struct sim_event){ .at = due_ns, .data = packet });
}

void packet_send(struct packet *packet)
{
	const struct consensus_message *message = &packet->message;

	if (packet->kind == PACKET_MESSAGE) {
		claims_on_send(&cluster.members[message->from], message);
		cluster.members[message->to].n_messages[message->kind]++;
		if (draw_percent(sim.weather.repeat_percent))
			enqueue(packet_new(PACKET_MESSAGE, message), sim_arrival());
	}
	enqueue(packet, sim_arrival());
}

/* The sender always learns the end of a snapshot. It may see a failure where there was none.
 */
static void deliver_snapshot(struct member *to, const struct packet *packet, bool is_lost)
{
	struct consensus_message result = { .from = to->id, .to = packet->message.from };

	to->n_snapshots++;
	if (!is_lost && member_install(to, packet) && !draw_percent(sim.weather.loss_percent))
		result.index = packet->message.index;
	packet_send(packet_new(PACKET_SNAPSHOT_RESULT, &result));
}

/* Returns the member that took a step, if any. */
static struct member *deliver(struct packet *packet)
{
	const struct consensus_message *message = &packet->message;
	struct member *to = &cluster.members[message->to];
	bool is_lost = !to->raft || (to->deaf_to & ONLY(message->from)) ||
		       draw_percent(sim.weather.loss_percent);

	if (to->paused_until_ns > sim.now) {
		enqueue(packet, to->paused_until_ns);
		return NULL;
	}
	if (packet->kind == PACKET_SNAPSHOT) {
		deliver_snapshot(to, packet, is_lost);
	} else if (packet->kind == PACKET_SNAPSHOT_RESULT && to->raft) {
		(void)member_step(to,
				  &(struct raft_event){ RAFT_SENT, .member = message->from,
							.index = message->index });
	} else if (!is_lost) {
		int r = member_step(to,
				    &(struct raft_event){ RAFT_RECEIVE, .message = message });

		claim(r != CELL_INVALID_ARGUMENT, "members send only valid messages");
	}
	free(packet);
	return is_lost ? NULL : to;
}

static uint64_t timer_ns(const struct member *member)
{
	uint64_t local_ns = raft_next_ns(member->raft);

	if (local_ns == NEVER || (member->is_patient && member->status.role != RAFT_LEADER))
		return NEVER;
	if (local_ns <= member->clock_offset_ns)
		return 0;
	return howmany((local_ns - member->clock_offset_ns) * 100, member->clock_percent);
}

static void tick(struct member *member)
{
	(void)member_step(member, &(struct raft_event){ .kind = RAFT_TICK });
	claim(raft_next_ns(member->raft) > member_now_ns(member),
	      "a tick moves the timer on");
}

struct next {
	uint64_t at_ns;
	struct member *member;
	void (*run)(struct member *member);
};

static void consider(struct next *next, struct member *member, uint64_t at_ns,
		     void (*run)(struct member *member))
{
	at_ns = MAX(at_ns, member->paused_until_ns);
	if (at_ns < next->at_ns)
		*next = (struct next){ at_ns, member, run };
}

static struct next find_next(void)
{
	struct next next = { .at_ns = sim_due() };

	cluster_each(member) {
		if (!member->raft)
			continue;
		consider(&next, member, member->flush_at_ns, member_end_turn);
		consider(&next, member, timer_ns(member), tick);
		if (member->writes && !member->has_failed)
			consider(&next, member,
				 MAX(member->writes->due_ns, member->disk_stalled_until_ns),
				 member_end_write);
	}
	return next;
}

struct member *cluster_step(uint64_t until_ns)
{
	struct sim_event event;
	struct next next;

	do {
		next = find_next();
		sim.now = MAX(sim.now, MIN(next.at_ns, until_ns));
		if (next.at_ns > until_ns)
			return NULL;
		if (next.member)
			next.run(next.member);
		else if (sim_next(sim.now, &event))
			next.member = deliver(event.data);
	} while (!next.member);
	return next.member;
}

void cluster_run(uint64_t ns)
{
	uint64_t until_ns = sim.now + ns;

	while (cluster_step(until_ns))
		continue;
}
