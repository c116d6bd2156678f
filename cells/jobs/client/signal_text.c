#include "signal_text.h"

#include <cell/error.h>
#include <cell/personal.h>
#include <cell/personal_message.h>

int cell_jobs_signal_seal(struct cell_call *call, const uint8_t *input, size_t n,
			  struct jobs_sending *signal)
{
	struct cell_bytes members =
		cell_personal_members_take(&(struct cell_bytes){ .at = input, .len = n });
	const struct cell_bytes text = { .at = (const uint8_t *)signal->text,
					 .len = strlen(signal->text) };
	struct cell_bytes sealed = { 0 };
	struct cell_personal_member first;
	struct cell_personal_label label;
	int err;

	if (!text.len || !cell_personal_members_next(&members, &first) ||
	    !cell_personal_peek(first.envelope, &label))
		return 0;
	err = cell_personal_seal(call, label.subject, 0, text, &sealed);
	if (err && err != CELL_FAILED_PRECONDITION) /* a forgotten subject has no text */
		return err;
	signal->text = "";
	signal->sealed = sealed.at;
	signal->n_sealed = sealed.len;
	return 0;
}
