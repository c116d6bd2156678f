/* The sealed values of one person in topics and dead letters: proto/ops_subject.proto. */
#pragma once

#include "stream.h"

int subject_serve(struct stream *self, struct cell_call *call);
