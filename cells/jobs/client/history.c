#include "history.h"

#include <string.h>

struct counter {
	struct counter *next;
	enum step_kind kind;
	uint32_t count;
	char name[];
};

bool cell_jobs_history_init(struct history *history, struct cell_arena *arena,
			    const struct step *steps, size_t n)
{
	*history = (struct history){
		.arena = arena,
		.steps = steps,
		.n_steps = n,
		.is_visited = cell_arena_calloc(arena, n + 1, 1),
	};
	return history->is_visited;
}

static int compare(const struct step *step, enum step_kind kind, const char *name)
{
	if (step->kind != kind)
		return (int)step->kind - (int)kind;
	return strcmp(step->name, name);
}

/* The place of the first step that does not come before these. */
static size_t place_of(const struct history *history, enum step_kind kind, const char *name,
		       uint32_t count)
{
	size_t low = 0, high = history->n_steps;

	while (low < high) {
		size_t middle = low + (high - low) / 2;
		int order = compare(&history->steps[middle], kind, name);

		if (order < 0 || (order == 0 && history->steps[middle].count < count))
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

static bool is_at(const struct history *history, size_t at, enum step_kind kind,
		  const char *name)
{
	return at < history->n_steps && compare(&history->steps[at], kind, name) == 0;
}

const struct step *cell_jobs_history_find(const struct history *history, enum step_kind kind,
					  const char *name, uint32_t count)
{
	size_t at = place_of(history, kind, name, count);

	if (!is_at(history, at, kind, name) || history->steps[at].count != count)
		return NULL;
	return &history->steps[at];
}

const struct step *cell_jobs_history_unfinished(const struct history *history)
{
	const struct step *begun = cell_jobs_history_find(history, STEP_BEGUN, "", 1);

	if (!begun ||
	    cell_jobs_history_find(history, STEP_CALL, begun->text, (uint32_t)begun->until))
		return NULL;
	return begun;
}

static struct counter *counter_get(struct history *history, enum step_kind kind,
				   const char *name)
{
	const size_t size = strlen(name) + 1;
	struct counter *counter;

	for (counter = history->counters; counter; counter = counter->next)
		if (counter->kind == kind && strcmp(counter->name, name) == 0)
			return counter;
	counter = cell_arena_alloc(history->arena, sizeof *counter + size);
	if (!counter)
		return NULL;
	*counter = (struct counter){ .next = history->counters, .kind = kind };
	memcpy(counter->name, name, size);
	history->counters = counter;
	return counter;
}

bool cell_jobs_history_visit(struct history *history, enum step_kind kind, const char *name,
			     struct step *ret_next, const struct step **ret_stored)
{
	struct counter *counter = counter_get(history, kind, name);

	if (!counter)
		return false;
	*ret_next = (struct step){ .kind = kind,
				   .name = counter->name,
				   .count = ++counter->count };
	*ret_stored = cell_jobs_history_find(history, kind, name, counter->count);
	if (*ret_stored)
		history->is_visited[*ret_stored - history->steps] = true;
	return true;
}

const struct step *cell_jobs_history_take(struct history *history, const char *name,
					  int64_t until)
{
	size_t at = place_of(history, STEP_SIGNAL, name, 0);

	while (is_at(history, at, STEP_SIGNAL, name) && history->is_visited[at])
		at++;
	if (!is_at(history, at, STEP_SIGNAL, name) || history->steps[at].at > until)
		return NULL;
	history->is_visited[at] = true;
	return &history->steps[at];
}

const struct step *cell_jobs_history_unvisited(const struct history *history)
{
	for (size_t i = 0; i < history->n_steps; i++) {
		const struct step *step = &history->steps[i];

		if (step->has_undo && !step->status && !history->is_visited[i] &&
		    !cell_jobs_history_find(history, STEP_UNDO, step->name, step->count))
			return step;
	}
	return NULL;
}

const struct step *cell_jobs_history_missed(const struct history *history, enum step_kind kind)
{
	int64_t allowed_at = INT64_MIN;

	for (size_t i = 0; i < history->n_steps; i++) {
		const struct step *step = &history->steps[i];

		if (step->kind == kind && history->is_visited[i] && *step->shape &&
		    step->at > allowed_at)
			allowed_at = step->at;
	}
	for (size_t i = 0; i < history->n_steps; i++) {
		const struct step *step = &history->steps[i];
		const bool is_open = kind == STEP_AWAIT && step->until;

		if (step->kind == kind && !history->is_visited[i] && !is_open &&
		    step->at > allowed_at)
			return step;
	}
	return NULL;
}

bool cell_jobs_is_transient(int code)
{
	switch (cell_status_from_wire(cell_status_to_wire(code))) {
	case CELL_CANCELLED:
	case CELL_UNKNOWN:
	case CELL_DEADLINE_EXCEEDED:
	case CELL_RESOURCE_EXHAUSTED:
	case CELL_ABORTED:
	case CELL_INTERNAL:
	case CELL_UNAVAILABLE: return true;
	default: return false;
	}
}
