#include "audit.h"

#include <cell/cell.h>
#include <cell/internal/manifest.h>
#include <cell/internal/trail.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WRITE_MS 10000

struct rollback {
	char cell[CELL_NAME_MAX + 1];
	char bundle[];
};

static void loss_log(const char *cell, const char *reason)
{
	char quoted[2 * CELL_ERROR_TEXT_MAX];

	cell_log(CELL_LOG_ERR, "rollout", "not_audited", "deployment=%s reason=\"%s\"", cell,
		 cell_log_quote(quoted, sizeof quoted, reason));
}

static void entry_write(struct cell_call *call, void *userdata)
{
	struct rollback *rollback = userdata;
	const struct trail_argument bundle = { .name = "failed_bundle",
					       .value = rollback->bundle };
	const struct trail_entry entry = { .action = "rollback",
					   .subject = rollback->cell,
					   .outcome = TRAIL_OUTCOME_OK,
					   .n_arguments = 1,
					   .arguments = &bundle };

	if (trail_log(cell_within_ms(call, WRITE_MS), &entry) < 0)
		loss_log(rollback->cell, cell_error(call)->text);
	free(rollback);
}

/* A task writes it, so that a slow auditor does not keep a bad version in service. */
void audit_rollback(struct cell_call *call, const struct deploy_deployment *wanted)
{
	const char *bundle = wanted->history[0].revision->bundle;
	struct rollback *rollback = malloc(sizeof *rollback + strlen(bundle) + 1);

	if (!rollback) {
		loss_log(wanted->cell, "no memory");
		return;
	}
	(void)snprintf(rollback->cell, sizeof rollback->cell, "%s", wanted->cell);
	memcpy(rollback->bundle, bundle, strlen(bundle) + 1);
	if (cell_spawn_task(call, entry_write, rollback) < 0) {
		loss_log(wanted->cell, cell_error(call)->text);
		free(rollback);
	}
}
