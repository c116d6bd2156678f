/* What this cell tells `cell health --mesh --redundancy`. */
#pragma once

struct cell_call;
struct stream;

int stream_checks_serve(struct cell_call *call, struct stream *stream);
