/* The control protocol: packets go to their handlers (rpc.h), outcomes to their askers. */
#pragma once

#include "process.h"

/* Act on a frame with LEN bytes at BODY. Returns 0, or -EPROTO: drop the sender. */
int control_packet(struct process *process, const struct frame *frame, const uint8_t *body,
		   size_t len, struct cell_error *err);

/* Answer a request that has an outcome, and free it; or send its question to the resolver. */
void control_outcome(struct daemon *daemon, struct kernel_request *request);
