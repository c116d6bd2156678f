/* Serves proto/majority.proto: which cells have a topic in the replicated log. */
#pragma once

#include "stream.h"

/* Returns as cell_serve(). */
int stream_majority_serve(struct cell_call *call, struct stream *self);
