/* Filling the report of a forget. All of it lives in the call. Each returns 0 or -ENOMEM. */
#pragma once

#include "security.cell.h"

#include <cell/cell.h>

/* The counts of one place add up. */
int report_add(struct cell_call *call, struct security_report *report,
	       struct security_place place);
/* Add the line "PLACE: REASON" to `not_covered`, once. */
int report_skip(struct cell_call *call, struct security_report *report, const char *place,
		const char *reason);
/* The same to `unfinished`. */
int report_fail(struct cell_call *call, struct security_report *report, const char *place,
		const char *reason);
/* Add the report of NODE. */
int report_merge(struct cell_call *call, struct security_report *report, const char *node,
		 const struct security_report *other);
/* Add what no forget covers, by the facts of the shipped cells. HAS_ACCOUNT: the
 * person's account is forgotten too. */
int report_add_limits(struct cell_call *call, struct security_report *report,
		      bool has_account);
