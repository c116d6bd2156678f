/* No build can check `of = "shop/custmer"`, so these look for such names among the keys. */
#pragma once

#include "findings.h"
#include "ops_subject.cell.h"
#include "report.h"
#include "subjects.h"

/* Put the subjects that may be SUBJECT with a typing error into REPORT and the health. Waits.
 */
int mistyped_report(struct cell_call *call, struct subjects *subjects,
		    const struct ops_subject *subject, struct security_report *report);

/* Put the tables with such a name in `of` into REPORT. Their rows may have no keys. Waits. */
int mistyped_report_tables(struct cell_call *call, const struct ops_subject *subject,
			   struct security_report *report);

/* List such subjects and tables as missing from an export. Waits. */
int mistyped_list(struct cell_call *call, struct subjects *subjects,
		  struct findings *findings);
