/* The queue outlives a node, but only a running instance takes it over. */
#include "mailer.h"

#include <cell/internal/checks.h>

static int report(struct cell_call *call, void *self, struct ops_check_report *out)
{
	const struct mailer *mailer = self;
	struct checks checks;
	const int err = checks_begin(&checks, call, out);

	if (err)
		return err;
	if (mailer->is_started && due_queue_invite(&mailer->queue, call) < 0)
		checks_fail(
			&checks, "instances",
			checks_text(&checks, "no other server sends mail: %s",
				    cell_error(call)->text),
			"install the package cell-mail on each server, and run `cell mail` there");
	return checks.err;
}

const struct ops_checks_handlers mailer_checks = { .report = report };
