/* For a handler that moves items between several streams. See cell_extend(3). */
#pragma once

#include <cell/call.h>

#ifdef __cplusplus
extern "C" {
#endif

/*
 * Whether STREAM has an item or has ended; whether it has credit for an item. These never
 * wait. From now on, a change of STREAM ends cell_event_wait() and cell_sleep_ms() of its
 * call with 0.
 */
bool cell_stream_can_recv(struct cell_stream *stream);
bool cell_stream_can_send(struct cell_stream *stream);

#ifdef __cplusplus
}
#endif
