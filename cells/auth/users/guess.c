/* Checking a password behind the brake of brake.h. */
#include "inside.h"

#include <cell/internal/clock.h>
#include <stdio.h>

int retry_after(struct cell_call *call, int err, unsigned wait_s)
{
	char text[16];

	(void)snprintf(text, sizeof text, "%u", wait_s);
	(void)cell_set_header(call, "retry-after", text);
	return err;
}

static int brake_check(struct cell_call *call, const struct attempt *attempt)
{
	unsigned wait_s = attempt_wait_s(attempt, clock_ns(CLOCK_MONOTONIC));

	if (!wait_s)
		return 0;
	return retry_after(call,
			   cell_refuse(call, CELL_RESOURCE_EXHAUSTED,
				       "too many wrong passwords; try again in %u s", wait_s),
			   wait_s);
}

/* A NAME without a HASH is not logged: it may be a password in the wrong field. */
static void failure_count(const struct attempt *attempt, const char *name,
			  const char *address, const char *hash)
{
	const uint64_t now_ns = clock_ns(CLOCK_MONOTONIC);
	char shown[256], from[64];

	attempt_fail(attempt, now_ns);
	if (attempt_wait_s(attempt, now_ns))
		cell_log(CELL_LOG_WARN, "users", "guesses_slowed", "name=\"%s\" from=\"%s\"",
			 cell_log_quote(shown, sizeof shown, *hash ? name : ""),
			 cell_log_quote(from, sizeof from, address ?: ""));
}

/*
 * The brake is asked again after the hash. So guesses that are sent together get no more
 * verdicts than guesses in a row, and right passwords that are sent together all pass.
 */
int guess_judge_counted(struct auth *auth, struct cell_call *call,
			struct guess_counter counter, const char *address,
			const char *password, const char *hash)
{
	const char *target =
		cell_arena_printf(cell_arena(call), "%s %s", counter.name, counter.hash);
	struct attempt attempt;
	int err, verdict;

	if (!target)
		return out_of_memory(call);
	attempt = brake_find(&auth->users->brake, target, address);
	err = brake_check(call, &attempt);
	if (err)
		return err;
	verdict = password_verify(&auth->hashers, call, password, hash);
	if (verdict == CELL_RESOURCE_EXHAUSTED)
		return retry_after(call, verdict, 1);
	if (verdict && verdict != CELL_UNAUTHENTICATED)
		return verdict;
	err = brake_check(call, &attempt);
	if (!err && verdict)
		failure_count(&attempt, counter.user, address, hash);
	else if (!err)
		attempt_succeed(&attempt);
	return err ?: verdict;
}

int guess_judge(struct auth *auth, struct cell_call *call, const char *name,
		const char *address, const char *password, const char *hash)
{
	const struct guess_counter counter = { .name = name, .hash = hash, .user = name };

	return guess_judge_counted(auth, call, counter, address, password, hash);
}
