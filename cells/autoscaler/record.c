#include "record.h"

#include <string.h>

static const struct deploy_placement anywhere = { .node = "" };

void record_open(struct record *record, const struct deploy_deployment *from)
{
	struct deploy_deployment *wanted = &record->wanted;

	*wanted = *from;
	if (wanted->n_history > HISTORY_MAX)
		wanted->n_history = HISTORY_MAX;
	for (size_t i = 0; i < wanted->n_revisions; i++)
		record->revisions[i] = from->revisions[i];
	for (size_t i = 0; i < wanted->n_history; i++)
		record->history[i] = from->history[i];
	wanted->revisions = record->revisions;
	wanted->history = record->history;
	if (!wanted->placement)
		wanted->placement = &anywhere;
	if (from->rollout) {
		record->rollout = *from->rollout;
		wanted->rollout = &record->rollout;
	}
}

struct deploy_revision *record_revision(struct record *record, uint64_t number)
{
	for (size_t i = 0; i < record->wanted.n_revisions; i++)
		if (record->revisions[i].number == number)
			return &record->revisions[i];
	return NULL;
}

void record_remove(struct record *record, size_t i)
{
	memmove(&record->revisions[i], &record->revisions[i + 1],
		(--record->wanted.n_revisions - i) * sizeof *record->revisions);
}

uint64_t record_add(struct record *record, const struct deploy_revision *revision,
		    const struct deploy_allowed *allowed, uint64_t wall_ms)
{
	struct deploy_deployment *wanted = &record->wanted;
	const struct deploy_revision *last =
		wanted->n_history ? record->history[0].revision : NULL;
	size_t oldest = DEPLOYMENT_REVISIONS_MAX - 1;

	/* Nodes retire the instances of a revision that is not listed. */
	if (wanted->n_revisions == DEPLOYMENT_REVISIONS_MAX)
		record_remove(record,
			      oldest - (record->revisions[oldest].number == wanted->stable));
	memmove(&record->revisions[1], &record->revisions[0],
		wanted->n_revisions++ * sizeof *record->revisions);
	record->revisions[0] = (struct deploy_revision){
		.number = last ? last->number + 1 : 1,
		.bundle = revision->bundle,
		.deployer = revision->deployer,
		.source = revision->source,
		.policy = revision->policy,
	};

	wanted->n_history += wanted->n_history < HISTORY_MAX;
	memmove(&record->history[1], &record->history[0],
		(wanted->n_history - 1) * sizeof *record->history);
	record->added = record->revisions[0];
	record->history[0] = (struct deploy_past){ .revision = &record->added,
						   .n_rights = allowed->n_rights,
						   .rights = allowed->rights,
						   .at_ms = wall_ms,
						   .reason = "" };
	return record->added.number;
}

void record_conclude(struct record *record, uint64_t number, enum deploy_outcome outcome,
		     const char *reason)
{
	for (size_t i = 0; i < record->wanted.n_history; i++) {
		struct deploy_past *past = &record->history[i];

		if (past->revision->number != number ||
		    past->outcome != DEPLOY_OUTCOME_RUNNING)
			continue;
		past->outcome = outcome;
		past->reason = reason;
	}
}

void record_set_scaling(struct record *record, const struct deploy_scaling *scaling)
{
	struct deploy_deployment *wanted = &record->wanted;

	wanted->scaling = scaling && scaling->max ? scaling : NULL;
	if (wanted->scaling && wanted->count < scaling->min)
		wanted->count = scaling->min;
	if (wanted->scaling && wanted->count > scaling->max)
		wanted->count = scaling->max;
}

int record_rename(struct record *record, const char *from, const char *to,
		  struct cell_arena *arena)
{
	struct deploy_placement *placement;

	for (size_t i = 0; i < record->wanted.n_revisions; i++)
		if (strcmp(record->revisions[i].deployer, from) == 0)
			record->revisions[i].deployer = to;
	if (strcmp(record->wanted.placement->node, from) != 0)
		return 0;
	placement = cell_arena_alloc(arena, sizeof *placement);
	if (!placement)
		return -ENOMEM;
	*placement = *record->wanted.placement;
	placement->node = to;
	record->wanted.placement = placement;
	return 0;
}

void record_end(struct record *record)
{
	const struct deploy_deployment was = record->wanted;

	if (was.rollout)
		record_conclude(record, was.rollout->to, DEPLOY_OUTCOME_REPLACED,
				"the deployment was ended");
	record->wanted = (struct deploy_deployment){
		.cell = was.cell,
		.generation = was.generation,
		.release = was.release,
		.ended = true,
		.placement = &anywhere,
		.last_count = was.scaling ? 0 : was.count,
		.last_placement = was.placement,
		.revisions = was.revisions,
		.n_history = was.n_history,
		.history = was.history,
		.attempt = was.attempt,
		.trouble = "",
	};
}
