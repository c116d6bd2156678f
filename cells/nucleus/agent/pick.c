#include "pick.h"

#include <cell/internal/facts.h>
#include <cell/internal/fnv.h>
#include <stdlib.h>

/* The last connection that an instance got from here. */
struct pick_turn {
	uint64_t key;
	uint64_t number; /* 0: it has had none */
};

/* What the entries may be chosen for. */
struct field {
	const struct deploy_deployment *wanted;
	const char *only_node; /* or NULL */
	uint64_t reach_us;     /* as in pick() */
	bool takes_ill;
};

/* An application's deploy opens each of its cells to the others, and to the door. */
static bool policy_serves(const struct deploy_policy *policy, const char *caller)
{
	const struct deploy_application *application = policy->application;

	if (policy->serves_mesh)
		return true;
	if (!application)
		return false;
	for (size_t i = 0; i < application->n_members; i++)
		if (strcmp(application->members[i].cell, caller) == 0)
			return true;
	return facts_have_role(facts_shipped(caller), ROLE_FRONT_DOOR);
}

bool pick_may_cross(const struct deploy_deployment *wanted, const char *caller)
{
	for (size_t r = 0; r < wanted->n_revisions; r++)
		if (wanted->revisions[r].weight &&
		    !policy_serves(wanted->revisions[r].policy, caller))
			return false;
	return true;
}

static const char *label_find(const struct nucleus_entry *entry, const char *key)
{
	for (size_t i = 0; i < entry->n_labels; i++)
		if (strcmp(entry->labels[i].key, key) == 0)
			return entry->labels[i].value;
	return NULL;
}

static bool is_within_reach(const struct field *field, const struct nucleus_entry *entry)
{
	if (!field->only_node || strcmp(entry->node, field->only_node) == 0)
		return true;
	return entry->rtt_us < field->reach_us && !label_find(entry, PICK_BUSY_LABEL);
}

/* The index of ENTRY's revision; -1 if it is not ready, or may not be chosen. */
static int revision_of(const struct field *field, const struct nucleus_entry *entry)
{
	const char *number = label_find(entry, PICK_LABEL);
	const struct deploy_revision *revision;

	if (entry->health != NUCLEUS_HEALTH_PASSING &&
	    !(field->takes_ill && label_find(entry, PICK_ILL_LABEL)))
		return -1;
	if (!number || !is_within_reach(field, entry))
		return -1;
	revision = deployment_revision(field->wanted, strtoull(number, NULL, 10));
	return revision && deployment_find_share(revision, entry->node)
		       ? (int)(revision - field->wanted->revisions)
		       : -1;
}

int pick_revision_of(const struct deploy_deployment *wanted,
		     const struct nucleus_entry *entry)
{
	return revision_of(&(struct field){ .wanted = wanted }, entry);
}

static unsigned revisions_ready(const struct field *field,
				const struct nucleus_entry *entries, size_t n)
{
	unsigned bits = 0;

	for (size_t i = 0; i < n; i++) {
		int r = revision_of(field, &entries[i]);

		bits |= r < 0 ? 0 : 1u << r;
	}
	return bits;
}

/* Smooth weighted round robin among the revisions in READY. Without weights, the oldest. */
static int revision_pick(struct picker *picker, const struct deploy_deployment *wanted,
			 unsigned ready)
{
	struct pick_credit *credits = picker->credits;
	int64_t total = 0;
	int best = -1;

	for (int r = 0; r < (int)wanted->n_revisions; r++) {
		uint32_t weight = ready >> r & 1 ? wanted->revisions[r].weight : 0;

		if (credits[r].revision != wanted->revisions[r].number || weight == 0)
			credits[r] = (struct pick_credit){ wanted->revisions[r].number, 0 };
		credits[r].credit += weight;
		total += weight;
		if (weight && (best < 0 || credits[r].credit > credits[best].credit))
			best = r;
	}
	if (best < 0)
		return 31 - __builtin_clz(ready);
	credits[best].credit -= total;
	return best;
}

static int by_key(const void *a, const void *b)
{
	const struct pick_turn *x = a, *y = b;

	return x->key < y->key ? -1 : x->key > y->key;
}

static struct pick_turn turn_of(const struct picker *picker,
				const struct nucleus_entry *entry)
{
	struct pick_turn turn = {
		fnv64(FNV64_BASIS, entry->node, strlen(entry->node)) + entry->instance, 0
	};
	const struct pick_turn *known =
		picker->n_turns
			? bsearch(&turn, picker->turns, picker->n_turns, sizeof turn, by_key)
			: NULL;

	return known ? *known : turn;
}

/* Without memory it forgets the turns, and nearness alone decides. */
static const struct nucleus_entry *instance_pick(struct picker *picker,
						 const struct field *field,
						 const struct nucleus_entry *entries,
						 size_t n, int revision)
{
	struct pick_turn *turns = calloc(n, sizeof *turns);
	uint64_t best_number = UINT64_MAX;
	size_t best = 0;

	for (size_t i = 0; i < n; i++) {
		struct pick_turn turn = turn_of(picker, &entries[i]);

		if (turns)
			turns[i] = turn;
		if (turn.number < best_number &&
		    revision_of(field, &entries[i]) == revision) {
			best = i;
			best_number = turn.number;
		}
	}
	if (turns) {
		turns[best].number = ++picker->n_picks;
		qsort(turns, n, sizeof *turns, by_key);
	}
	free(picker->turns);
	picker->turns = turns;
	picker->n_turns = turns ? n : 0;
	return &entries[best];
}

const struct nucleus_entry *pick(struct picker *picker,
				 const struct deploy_deployment *wanted,
				 const struct nucleus_entry *entries, size_t n,
				 const char *node, uint64_t reach_us)
{
	struct field field = { .wanted = wanted, .reach_us = reach_us };
	unsigned ready;

	/* A cell that does not serve all of the mesh is called here, if it runs here. */
	for (size_t r = 0; r < wanted->n_revisions; r++)
		if (wanted->revisions[r].weight && !wanted->revisions[r].policy->serves_mesh)
			field.only_node = node;
	ready = revisions_ready(&field, entries, n);
	if (!ready && field.only_node) {
		field.only_node = NULL;
		ready = revisions_ready(&field, entries, n);
	}
	if (!ready) {
		field.takes_ill = true;
		ready = revisions_ready(&field, entries, n);
	}
	return ready ? instance_pick(picker, &field, entries, n,
				     revision_pick(picker, wanted, ready))
		     : NULL;
}

size_t pick_count(const struct deploy_deployment *wanted, const struct nucleus_entry *entries,
		  size_t n, const char *node, uint64_t reach_us)
{
	const struct field field = { .wanted = wanted,
				     .only_node = node,
				     .reach_us = reach_us };
	size_t count = 0;

	for (size_t i = 0; i < n; i++)
		count += revision_of(&field, &entries[i]) >= 0;
	return count;
}

void picker_deinit(struct picker *picker)
{
	free(picker->turns);
}
