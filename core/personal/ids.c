#include <cell/internal/personal_ids.h>

#include "value.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <personal.cell.h>
#include <sys/param.h>

#define BATCH_MAX       1024
#define NOTE_TIMEOUT_MS 10000

int personal_id_probe(struct cell_call *call, const char *subject, bool *ret_is_used)
{
	struct personal_usage usage = { 0 };
	const int err =
		personal_ids_probe(cell_to_default(call),
				   &(struct personal_id){ .subject = subject }, &usage);

	/* During an upgrade, the cell may be older than this library. */
	if (err && err != CELL_UNIMPLEMENTED)
		return personal_keys_fail(call, err);
	*ret_is_used = !err && usage.is_used;
	return 0;
}

static int deletes_send(struct cell_call *call, void *userdata)
{
	const struct personal_subjects *subjects = userdata;
	char first[2 * CELL_ERROR_TEXT_MAX], reason[2 * CELL_ERROR_TEXT_MAX];

	for (size_t at = 0; at < subjects->n; at += BATCH_MAX) {
		const struct personal_id_list batch = {
			.subjects = subjects->at + at,
			.n_subjects = MIN(subjects->n - at, BATCH_MAX),
		};

		if (personal_ids_note_deleted(cell_within_ms(call, NOTE_TIMEOUT_MS),
					      &batch) == 0)
			continue;
		cell_log(CELL_LOG_WARN, "personal", "delete_not_noted",
			 "subjects=%zu first=\"%s\" reason=\"%s\"", subjects->n - at,
			 cell_log_quote(first, sizeof first, subjects->at[at]),
			 cell_log_quote(reason, sizeof reason, cell_error(call)->text));
		break;
	}
	return 0;
}

void personal_deletes_note(struct cell_call *call, struct personal_subjects subjects)
{
	/* The note must go out even if the caller has given up. */
	if (subjects.n)
		(void)cell_call_apart(call, deletes_send, &subjects);
}
