/* For streams that never end by themselves. See cell_extend(3). */
#pragma once

#include <cell/call.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Wait until the program begins to drain. Returns as cell_event_wait(). */
int cell_drain_wait(struct cell_call *call);

#ifdef __cplusplus
}
#endif
