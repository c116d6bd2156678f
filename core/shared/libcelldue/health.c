#include <cell/internal/due_health.h>

#include <cell/internal/due.h>

int due_health_check_hold(const struct due_words *words, bool is_held, cell_time oldest,
			  struct cell_error *trouble)
{
	if (!is_held || oldest == CELL_TIME_MAX)
		return 0;
	return cell_fail(trouble, CELL_UNAVAILABLE,
			 "%s waits because the queue is held; run `%s`", words->work,
			 words->release);
}

int due_health_check_age(const struct due_words *words, cell_time oldest, cell_time now,
			 struct cell_error *trouble)
{
	if (!due_is_overdue(oldest, now))
		return 0;
	return cell_fail(trouble, CELL_UNAVAILABLE,
			 "%s has waited for its turn for over %d minutes; see `%s`",
			 words->item, DUE_OVERDUE_MINUTES, words->list);
}

bool due_lag_note(struct due_lag *state, uint64_t lag, cell_time now)
{
	if (!state->least || lag < state->least || now < state->seen)
		*state = (struct due_lag){ .least = lag, .seen = now };
	return due_is_overdue(state->seen, now);
}
