#include "blocking.h"

#include <cell/log.h>
#include <inttypes.h>

void blocking_report(const struct served *served, uint64_t held_ns)
{
	/* Some cells block on purpose, as for a disk. So the warning must be asked for. */
	if (!served->is_running || !method_is_load(served->entry) ||
	    !cell_log_wants(CELL_LOG_DEBUG, "blocking"))
		return;
	cell_log(CELL_LOG_WARN, "blocking", "loop_blocked",
		 "handler=%s ms=%" PRIu64 " hint=\"no other call ran meanwhile; "
		 "see cell_offload(3)\"",
		 served->entry->method->name, held_ns / 1000000);
}
