/* A TCP service whose manifest has not allowed several instances. See cell-services(7). */
#pragma once

/* Its instances have this label, so that `cell health` finds them on any node. */
#define LABEL_NO_SINGLETON "singleton=unset"
/* The label of a retired instance whose program on a port has not ended in time. */
#define LABEL_KILLED "ended=killed"
/* The same if it has ended in time, but with an error. cell-host then exits with this status.
 */
#define LABEL_FAILED     "ended=failed"
#define PORT_EXIT_FAILED 70
