/*
 * Walks over the stored records in the background, a few at a time.
 *
 * The periodic walk removes those that are over, and republishes those that nobody has stored
 * here lately. All holders walk at their own times, so usually one of them does it for all.
 * The other walk hands records to new neighbours.
 */
#pragma once

#include "packet.h"

#define KAD_SWEEP_JOBS    16
#define KAD_NEWCOMERS_MAX 8

struct kad_node;
struct kad_put;

struct kad_walk {
	struct kad_slot at;
	uint64_t due_us;
	bool is_under_way;
};

struct kad_newcomers {
	struct kad_contact contacts[KAD_NEWCOMERS_MAX];
	unsigned n;
};

struct kad_sweep {
	struct kad_walk periodic, handover;
	struct kad_newcomers served, waiting; /* by this handover, and by the next */
	struct kad_put *jobs[KAD_SWEEP_JOBS];
	unsigned n_jobs;
};

void kad_sweep_init(struct kad_node *node);
/* Ends all jobs. The periodic walk goes on. */
void kad_sweep_stop(struct kad_node *node);

/* Begin the periodic walk now. */
void kad_sweep_begin(struct kad_node *node);
/* CONTACT is new in the routing table, or is back. */
void kad_sweep_welcome(struct kad_node *node, const struct kad_contact *contact);

void kad_sweep_run(struct kad_node *node);
uint64_t kad_sweep_due_us(const struct kad_sweep *sweep);
