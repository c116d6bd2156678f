/*
 * Each conversion has a process of its own: this program, as `image --convert RECIPE`. So an
 * image that crashes or stalls its decoder fails alone.
 */
#pragma once

#include <cell/call.h>

#define WORKER_OPTION "--convert"

/*
 * Convert the file IN into the empty file OUT. Waits, while the cell serves on. Returns 0,
 * CELL_INVALID_ARGUMENT if the image is at fault, CELL_INTERNAL, or an error of
 * cell_offload().
 */
int worker_run(struct cell_call *call, const char *recipe, int in, int out);

/* That process. It reads the file at stdin, and writes the result or the error to stdout. */
int worker_main(const char *recipe);
