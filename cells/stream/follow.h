/* Stream.Follow: a topic's new messages for one process, without a group. */
#pragma once

#include "stream.h"

int follow_serve(struct cell_call *call, void *self, const struct stream_following *in,
		 struct stream_followed_sink *out);
/* A topic has changed or gone. End the follows that read from a log which it has left. */
void follows_review(struct stream *self);
/* 0 if the caller may read TOPIC: the node's owner, and those who might subscribe. */
int follow_check_caller(const struct stream *self, struct cell_call *call,
			const struct topic *topic);
