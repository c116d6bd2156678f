#include "pick.h"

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
};

/* The index of ENTRY's revision; -1 if it is not ready, or may not be chosen. */
static int revision_of(const struct field *field, const struct nucleus_entry *entry)
{
	const struct deploy_revision *revision = NULL;

	if (entry->health != NUCLEUS_HEALTH_PASSING ||
	    (field->only_node && strcmp(entry->node, field->only_node) != 0))
		return -1;
	for (size_t i = 0; i < entry->n_labels; i++)
		if (strcmp(entry->labels[i].key, PICK_LABEL) == 0)
			revision = deployment_revision(field->wanted,
						       strtoull(entry->labels[i].value, NULL,
								10));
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
				 const char *node)
{
	struct field field = { wanted, NULL };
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
	return ready ? instance_pick(picker, &field, entries, n,
				     revision_pick(picker, wanted, ready))
		     : NULL;
}

void picker_deinit(struct picker *picker)
{
	free(picker->turns);
}
