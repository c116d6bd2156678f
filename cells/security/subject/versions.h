/* The backups of the key file whose bucket keeps older versions. Those undo a forget. */
#pragma once

#include "security.cell.h"
#include "subjects.h"

/* None of these waits. Results live in the call. */
int versions_change(struct cell_call *call, const struct security_versions_request *request,
		    struct security_versioned_list *ret_list);

bool versions_have(const struct security_versioned_list *list, const char *url);

/* Add each to what REPORT has not covered. */
int versions_report(struct cell_call *call, struct security_report *report);

/* For the health: an error once a subject is forgotten, unless the list is empty. */
int versions_check(struct cell_call *call, struct keys *keys);
