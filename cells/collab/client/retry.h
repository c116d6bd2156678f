/* A document is unavailable for some seconds while another node takes it over. */
#pragma once

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/origin.h>

#define RETRY_NS       UINT64_C(30000000000)
#define RETRY_PAUSE_MS 100

/* Whether to try again after ERR; then it has paused. *UNTIL_NS is 0 at first. */
static inline bool should_retry(struct cell_call *call, int err, uint64_t *until_ns)
{
	if (err != CELL_UNAVAILABLE)
		return false;
	if (!*until_ns)
		*until_ns = cell_now_ns() + RETRY_NS;
	if (cell_now_ns() >= *until_ns || cell_call_left_ns(call) / 1000000 <= RETRY_PAUSE_MS)
		return false;
	return cell_sleep_ms(call, RETRY_PAUSE_MS) == 0;
}

/* The cell collab denies a program nothing. Another node does, if this one lacks that cell.
 */
static inline int denial_explain(struct cell_call *call, int err)
{
	if (err != CELL_PERMISSION_DENIED ||
	    cell_error_origin(call, err) != CELL_ORIGIN_OTHER)
		return err;
	return cell_refuse_as(call, CELL_ORIGIN_SERVER, err,
			      "install and enable the cell collab on this node: %s",
			      cell_error(call)->text);
}
