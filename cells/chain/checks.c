/* An account outlasts a node only if another one has its key, and reaches its server. */
#include "state.h"

#include <cell/internal/checks.h>

static int report(struct cell_call *call, void *self, struct ops_check_report *out)
{
	const struct chains *all = self;
	const struct worker *it;
	struct checks checks;
	const int err = checks_begin(&checks, call, out);

	if (err)
		return err;
	list_walk(it, &all->workers, struct worker, node) {
		const struct ops_resource account = {
			.check = "secrets",
			.name = checks_text(&checks, "the chain account %s", it->account),
			.is_here = it->is_able,
			.needed = 1,
			.remedy = "on each other server, run: cell chain allow",
		};

		if (it->version)
			checks_add_resource(&checks, account);
	}
	return checks.err;
}

const struct ops_checks_handlers chains_checks = { .report = report };
