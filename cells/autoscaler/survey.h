/* One round over all nodes: send each what it lacks, and take its report. */
#pragma once

#include "autoscaler.h"

/* Ask the nodes. Fills the zeroed *RET_SURVEY, whose arena the caller frees in any case. */
int survey_take(const struct autoscaler *autoscaler, struct cell_call *call,
		struct survey *ret_survey);

/* Send REQUEST to one node. */
int survey_tell(struct cell_call *call, const char *node,
		const struct deploy_sync_request *request, struct deploy_report *ret_report);

/* Whether NODE, which answers, has an older copy of DEPLOYMENT, or lacks one that it needs.
 */
bool survey_is_behind(const struct node *node, const struct deployment *deployment);

/* Whether REPORT, of a node, is of a newer deployment than the store has. */
bool survey_is_ahead(const struct store *store, const struct deploy_cell_report *report);
