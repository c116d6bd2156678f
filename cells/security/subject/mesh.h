/* Export and forget on this node and on the other servers. These wait. */
#pragma once

#include "node.h"
#include "subjects.h"

/* 0 if the caller of the handler CALL is the cell security of a server. */
int mesh_check_caller(struct cell_call *call);

int mesh_find(struct cell_call *call, const struct subjects *subjects,
	      struct findings *findings);

/* As node_clear(). */
int mesh_clear(struct cell_call *call, const struct subjects *subjects,
	       const struct security_journal *forgotten, struct security_report *report);

/* Whether another server answers that it is forgetting one of these subjects for a caller. */
bool mesh_is_forgetting(struct cell_call *call, const struct subjects *subjects,
			const struct security_journal *forgotten);

/* Have the other servers sweep, and add what they say to REPORT. */
int mesh_sweep(struct cell_call *call, const struct subjects *subjects,
	       struct security_report *report);

/* As versions_change(). The list has the files of all servers. */
int mesh_versions(struct cell_call *call, const struct subjects *subjects,
		  const struct security_versions_request *request,
		  struct security_versioned_list *ret_list);
