/*
 * A feed passes the messages of a broadcast subscriber to the handlers that wait for them.
 * FEED is the subscriber's name, and is compared by its address. Generated code declares
 * these functions itself, so they must stay as they are.
 */
#pragma once

#include <cell/call.h>

/* If ERR is 0, give MESSAGE to all who listen. Returns ERR, or its own error. Never waits. */
int cell_feed_put(struct cell_call *call, int err, const char *feed,
		  const struct cell_message_type *type, const void *message);

/* Keep the messages from now on for CALL, until it ends. Never waits. */
int cell_feed_listen(struct cell_call *call, const char *feed);

/*
 * Listen, and wait for CALL's next message. It lives until the next wait. Returns as
 * cell_event_wait(), or CELL_UNAVAILABLE if CALL is too slow or the program drains.
 */
int cell_feed_wait(struct cell_call *call, const char *feed,
		   const struct cell_message_type *type, void *ret_message);

/*
 * Listen, and let the waits give each message of TOPIC once: those behind the id AFTER, or
 * those from now on if it is NULL or "". CELL_OUT_OF_RANGE if that is not possible.
 */
int cell_feed_resume(struct cell_call *call, const char *feed, const char *topic,
		     const char *group, const char *after);

/* The id of CALL's position, until the next wait. NULL unless it has resumed. */
const char *cell_feed_id(struct cell_call *call, const char *feed);
