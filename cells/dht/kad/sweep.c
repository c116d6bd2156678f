#include "sweep.h"

#include "node.h"
#include "put.h"
#include "storage.h"

/*
 * One step of a walk: at most 400 jobs a second, which is within the rate that peers
 * allow.
 */
#define STEP_US      10000
#define STEP_RECORDS 256
#define STEP_JOBS    4
/* Periodic walks in a republish interval. */
#define WALKS 8
/* A newcomer gets its records from so many of its closest neighbours. */
#define MENTORS 3
/* Newcomers that arrive together share a walk. */
#define HANDOVER_DELAY_US 200000

void kad_sweep_init(struct kad_node *node)
{
	node->sweep = (struct kad_sweep){ .handover.due_us = KAD_NEVER };
}

void kad_sweep_stop(struct kad_node *node)
{
	while (node->sweep.n_jobs)
		kad_put_free(node->sweep.jobs[--node->sweep.n_jobs]);
	kad_sweep_init(node);
}

void kad_sweep_begin(struct kad_node *node)
{
	node->sweep.periodic = (struct kad_walk){ .due_us = node->now_us };
}

uint64_t kad_sweep_due_us(const struct kad_sweep *sweep)
{
	return kad_sooner(sweep->periodic.due_us, sweep->handover.due_us);
}

/* ---- jobs ---- */

static void job_end(struct kad_node *node, struct kad_put *put)
{
	struct kad_sweep *sweep = &node->sweep;
	unsigned i = 0;

	while (sweep->jobs[i] != put)
		i++;
	sweep->jobs[i] = sweep->jobs[--sweep->n_jobs];
	kad_put_free(put);
}

static void job_start(struct kad_node *node, const struct kad_record *record,
		      const struct kad_contact *to, kad_put_fn *on_done)
{
	const struct kad_put_options options = { .record = record,
						 .is_republished = true,
						 .to = to };
	struct kad_put *put = kad_put_start(node, &options, on_done, node);

	if (put)
		node->sweep.jobs[node->sweep.n_jobs++] = put;
}

/* Store PUT's record here. With ONLY_NEWER, an equal one keeps its time. */
static void keep(struct kad_node *node, const struct kad_put *put, bool only_newer)
{
	const struct kad_offer offer = { .record = &put->record,
					 .slot = &put->slot,
					 .is_verified = true };
	struct kad_record ours;

	if (!only_newer || (kad_storage_get(node->map, &put->slot, node->wall_ms, &ours) &&
			    kad_record_compare(&put->record, &ours) > 0))
		(void)kad_storage_offer(node->map, &offer, node->wall_ms, &ours);
}

static void on_republished(struct kad_put *put, void *userdata)
{
	struct kad_node *node = userdata;
	struct kad_record ours;

	if (!put->is_kept_here &&
	    kad_storage_get(node->map, &put->slot, node->wall_ms, &ours)) {
		/* Closer nodes have taken over. */
		if (put->copies >= KAD_K * 3 / 4 &&
		    kad_record_compare(&put->record, &ours) >= 0)
			node->map->remove(node->map, &put->slot);
		else
			keep(node, put, false);
	}
	job_end(node, put);
}

/* The newcomer may have had a newer version. */
static void on_handed_over(struct kad_put *put, void *userdata)
{
	keep(userdata, put, true);
	job_end(userdata, put);
}

/* ---- the two walks ---- */

static void republish_visit(struct kad_node *node, const struct kad_entry *entry)
{
	uint64_t due_ms = node->config.republish_us / 1000 / WALKS * (WALKS - 2);
	struct kad_record record;

	if (!kad_record_parse(&record, entry->bytes, entry->len) ||
	    record.forget_ms <= node->wall_ms)
		node->map->remove(node->map, &entry->slot);
	/* After the clock was set back, the difference is huge. */
	else if (node->refresh.has_joined && node->wall_ms - entry->stored_ms >= due_ms &&
		 kad_record_is_current(&record, node->wall_ms))
		job_start(node, &record, NULL, on_republished);
}

static void handover_visit(struct kad_node *node, const struct kad_entry *entry)
{
	const struct kad_newcomers *newcomers = &node->sweep.served;
	const struct kad_id *key = &entry->slot.key;
	struct kad_contact closest[KAD_K];
	unsigned n = kad_node_closest(node, key, closest, KAD_K);
	uint64_t edge = n == KAD_K ? kad_distance(&closest[n - 1].id, key) : UINT64_MAX;
	struct kad_record record;

	if (!kad_record_parse(&record, entry->bytes, entry->len) ||
	    !kad_record_is_current(&record, node->wall_ms))
		return;
	for (unsigned i = 0; i < newcomers->n; i++) {
		const struct kad_peer *peer =
			kad_routing_find(&node->routing, &newcomers->contacts[i].id);

		if (peer && !peer->is_lost && kad_distance(&peer->id, key) <= edge)
			job_start(node, &record, &newcomers->contacts[i], on_handed_over);
	}
}

/* One step. False at the end of the map. */
static bool walk_step(struct kad_node *node, struct kad_walk *walk,
		      void (*visit)(struct kad_node *, const struct kad_entry *))
{
	unsigned most_jobs = node->sweep.n_jobs + STEP_JOBS;
	struct kad_entry entry;

	if (most_jobs > KAD_SWEEP_JOBS - KAD_NEWCOMERS_MAX)
		most_jobs = KAD_SWEEP_JOBS - KAD_NEWCOMERS_MAX;
	walk->is_under_way = true;
	walk->due_us = node->now_us + STEP_US;
	for (unsigned i = 0; i < STEP_RECORDS && node->sweep.n_jobs < most_jobs; i++) {
		bool has_more = node->map->seek(node->map, &walk->at, &entry);

		if (has_more) {
			walk->at = entry.slot;
			visit(node, &entry);
		}
		if (!has_more || !kad_slot_next(&walk->at)) {
			*walk = (struct kad_walk){ .due_us = KAD_NEVER };
			return false;
		}
	}
	return true;
}

void kad_sweep_run(struct kad_node *node)
{
	struct kad_sweep *sweep = &node->sweep;
	uint64_t pause_us = node->config.republish_us / WALKS;

	if (node->now_us >= sweep->periodic.due_us &&
	    !walk_step(node, &sweep->periodic, republish_visit))
		sweep->periodic.due_us =
			node->now_us + pause_us - kad_node_random(node) % (pause_us / 4 + 1);
	if (node->now_us < sweep->handover.due_us)
		return;
	if (!sweep->handover.is_under_way) {
		sweep->served = sweep->waiting;
		sweep->waiting.n = 0;
	}
	if (!walk_step(node, &sweep->handover, handover_visit) && sweep->waiting.n)
		sweep->handover.due_us = node->now_us + STEP_US;
}

/* A newcomer's closest neighbours hold nearly the same keys as it should. */
static bool is_mentor(struct kad_node *node, const struct kad_contact *newcomer)
{
	uint64_t distance = kad_distance(&node->routing.self, &newcomer->id);
	struct kad_contact closest[1 + MENTORS];

	return distance <= kad_routing_radius(&node->routing) &&
	       (kad_node_closest(node, &newcomer->id, closest, 1 + MENTORS) <= MENTORS ||
		distance < kad_distance(&closest[MENTORS].id, &newcomer->id));
}

void kad_sweep_welcome(struct kad_node *node, const struct kad_contact *contact)
{
	struct kad_sweep *sweep = &node->sweep;

	/* One that finds no room here gets its records when they are republished. */
	if (sweep->waiting.n == KAD_NEWCOMERS_MAX || !is_mentor(node, contact))
		return;
	sweep->waiting.contacts[sweep->waiting.n++] = *contact;
	if (sweep->handover.due_us == KAD_NEVER)
		sweep->handover.due_us = node->now_us + HANDOVER_DELAY_US;
}
