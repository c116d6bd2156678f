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
