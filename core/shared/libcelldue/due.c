#include <cell/internal/due.h>

#include <cell/internal/backoff.h>
#include <sys/param.h>

enum due_step due_step_of(const struct due_rules *rules, struct due_item item, cell_time now)
{
	if (item.is_claimed && due_is_too_far(item.at, now, rules->lease_us))
		return DUE_SHORTEN_LEASE;
	if (item.is_claimed)
		return item.at > now ? DUE_WAIT : DUE_CLAIM;
	if (due_is_pending(item.at, now, due_pause_us(rules, item.attempts)))
		return DUE_WAIT;
	return DUE_CLAIM;
}

cell_time due_lease_end(const struct due_rules *rules, cell_time now)
{
	return now + rules->lease_us;
}

int64_t due_pause_us(const struct due_rules *rules, uint32_t attempts)
{
	if (!attempts)
		return 0;
	return (int64_t)backoff_nth(attempts - 1, (uint64_t)rules->first_pause_us,
				    (uint64_t)rules->max_pause_us);
}

bool due_gives_up(const struct due_rules *rules, uint32_t attempts, bool is_refused)
{
	return is_refused || (rules->max_attempts && attempts >= rules->max_attempts);
}

cell_time due_horizon(const struct due_rules *rules, cell_time now)
{
	return now + MAX(rules->lease_us, rules->max_pause_us) + DUE_SKEW_US;
}

bool due_is_overdue(cell_time at, cell_time now)
{
	return at < now - CELL_TIME_SECOND * 60 * DUE_OVERDUE_MINUTES;
}
