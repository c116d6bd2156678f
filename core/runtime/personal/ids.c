/* During an upgrade, the cell may be older than this library, and lack these methods. */
#include <cell/internal/personal_ids.h>

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/origin.h>
#include <errno.h>
#include <personal.cell.h>
#include <sys/param.h>
#include <sys/random.h>

#define BATCH_MAX           512
#define WITHDRAW_TIMEOUT_MS 2000

/* Callers must not take a failure for a forgotten subject, or for a missing row. */
int personal_keys_fail(struct cell_call *call, int err)
{
	const struct cell_error cause = *cell_error(call);

	if (err == CELL_FAILED_PRECONDITION || err == CELL_NOT_FOUND)
		err = CELL_UNAVAILABLE;
	return cell_refuse_as(call, CELL_ORIGIN_SERVER, err, "keys of personal data: %s",
			      cause.text);
}

int personal_id_probe(struct cell_call *call, const char *subject, bool *ret_is_used)
{
	struct personal_usage usage = { 0 };
	const int err =
		personal_ids_probe(cell_to_default(call),
				   &(struct personal_id){ .subject = subject }, &usage);

	if (err && err != CELL_UNIMPLEMENTED)
		return personal_keys_fail(call, err);
	*ret_is_used = !err && usage.is_used;
	return 0;
}

int personal_rival_find(struct cell_call *call, const char *kind, const char *path,
			unsigned claim, bool *ret_is_found)
{
	const struct personal_claim in = { .kind = kind, .table = path, .strength = claim };
	struct personal_rival rival = { 0 };
	const int err = personal_ids_find_rival(cell_to_default(call), &in, &rival);

	if (err && err != CELL_UNIMPLEMENTED)
		return personal_keys_fail(call, err);
	*ret_is_found = err || rival.is_found;
	return 0;
}

static int births_send(struct cell_call *call, const struct personal_births *births,
		       enum personal_event event)
{
	for (size_t at = 0; at < births->n; at += BATCH_MAX) {
		const struct personal_notes notes = {
			.subjects = births->subjects + at,
			.n_subjects = MIN(births->n - at, BATCH_MAX),
			.event = event,
			.token = births->token,
		};
		const int err = personal_ids_note(cell_to_default(call), &notes);

		if (err && err != CELL_UNIMPLEMENTED)
			return personal_keys_fail(call, err);
	}
	return 0;
}

int personal_births_note(struct cell_call *call, struct personal_births *births)
{
	if (!births->n)
		return 0;
	if (getrandom(&births->token, sizeof births->token, 0) < 0)
		return cell_fail(cell_error_slot(call), -errno, "a random number");
	return births_send(call, births, PERSONAL_EVENT_BIRTH);
}

int personal_births_backfill(struct cell_call *call, const struct personal_births *births)
{
	return births_send(call, births, PERSONAL_EVENT_BACKFILL);
}

static int withdrawal_send(struct cell_call *call, void *births)
{
	(void)births_send(cell_within_ms(call, WITHDRAW_TIMEOUT_MS), births,
			  PERSONAL_EVENT_WITHDRAWAL);
	return 0;
}

void personal_births_withdraw(struct cell_call *call, struct personal_births *births)
{
	/* The caller's error stays, and its deadline may have passed. */
	if (births->token)
		(void)cell_call_apart(call, withdrawal_send, births);
}
