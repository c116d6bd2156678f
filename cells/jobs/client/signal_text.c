#include "signal_text.h"

#include <cell/error.h>
#include <cell/personal.h>

int cell_jobs_signal_seal(struct cell_call *call, const struct cell_personal_plan *plan,
			  struct cell_bytes input, struct jobs_sending *signal)
{
	const struct cell_bytes text = { .at = (const uint8_t *)signal->text,
					 .len = strlen(signal->text) };
	struct cell_bytes sealed = { 0 };
	const char *subject = NULL;
	int err = cell_personal_subject_of(call, plan, input, &subject);

	if (err || !subject || !text.len)
		return err;
	err = cell_personal_seal(call, subject, 0, text, &sealed);
	if (err && err != CELL_FAILED_PRECONDITION) /* a forgotten subject has no text */
		return err;
	signal->text = "";
	signal->sealed = sealed.at;
	signal->n_sealed = sealed.len;
	return 0;
}
