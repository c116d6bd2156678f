/* Whether a member's files are fit to become a new cluster, or to be given up. Without I/O.
 */
#pragma once

#include "../member/found.h"

/*
 * RECORD is of the files. They are those of the member on NODE, or a copy if that is NULL.
 * 0, or CELL_FAILED_PRECONDITION.
 */
int judge_recovery(const struct found_record *record, const char *node,
		   const struct consensus_answers *answers, struct cell_error *err);

/* One of the N OTHERS follows a leader other than NODE, in CLUSTER; NULL = in any. */
bool judge_works_without(const char *node, const uint8_t *cluster,
			 const struct consensus_standing *others, size_t n);
