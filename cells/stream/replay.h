/* Stored messages for a listener of a broadcast that resumes. The listener has the position.
 */
#pragma once

#include "stream.h"

/* Two nodes get the same number if offsets of TOPIC in LOG mean the same to both. */
uint32_t replay_log_id(const struct stream *self, const struct topic *topic,
		       const struct log *log);

int replay_serve(struct cell_call *call, void *self, const struct stream_replaying *in,
		 struct stream_replayed *out);
