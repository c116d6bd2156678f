#include "skew.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/driver/trial.h>

#define NS_PER_MS UINT64_C(1000000)
/* An older commit waits for a lock or a standby, and must not stop all readers. */
#define AGE_MAX_NS (1000 * NS_PER_MS)
/* A larger commit is taken to have read other rows. */
#define WRITES_MAX 16

/* Deleting a row that is not there takes no lock. */
static bool is_locked(const struct driver_commit *commit, const struct driver_read *read)
{
	for (size_t i = 0; i < commit->in->n_writes; i++) {
		const struct driver_write *write = &commit->writes[i];

		if (write->view == read->view &&
		    (read->version || !driver_write_deletes(write)) &&
		    driver_key_compare(read->view->schema->keys, read->key, write->values) ==
			    0)
			return true;
	}
	return false;
}

static bool has_other_reads(const struct driver_commit *commit)
{
	for (size_t i = 0; i < commit->in->n_reads; i++)
		if (commit->in->n_writes > WRITES_MAX ||
		    !is_locked(commit, &commit->reads[i]))
			return true;
	return driver_commit_has_ranges(commit);
}

void skew_begin(struct skews *skews, struct skew *skew, const struct driver_commit *commit)
{
	if (commit->is_trial || !commit->in->n_writes || !has_other_reads(commit))
		return;
	if (list_is_empty(&skews->running))
		list_init(&skews->running);
	skew->began_ns = clock_ns(CLOCK_MONOTONIC);
	list_append(&skews->running, &skew->node);
}

void skew_end(struct skews *skews, struct skew *skew)
{
	if (list_is_empty(&skew->node))
		return;
	list_unlink(&skew->node);
	condition_wake(&skews->ended);
}

/* How long to wait for the newest commit that began before BEFORE_NS; 0: not at all. */
static uint64_t left_ns(const struct skews *skews, uint64_t before_ns)
{
	const uint64_t now_ns = clock_ns(CLOCK_MONOTONIC);
	const struct skew *skew;

	if (list_is_empty(&skews->running))
		return 0;
	list_walk_back(skew, &skews->running, const struct skew, node)
		if (skew->began_ns <= before_ns && now_ns - skew->began_ns < AGE_MAX_NS)
			return skew->began_ns + AGE_MAX_NS - now_ns;
	return 0;
}

int skews_await(struct skews *skews, struct cell_call *call)
{
	const uint64_t began_ns = clock_ns(CLOCK_MONOTONIC);
	int r = 0;

	for (uint64_t ns; !r && (ns = left_ns(skews, began_ns));)
		r = condition_wait_ms(&skews->ended, call, ns / NS_PER_MS + 1);
	return r;
}
