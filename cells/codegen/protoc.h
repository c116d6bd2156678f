/* Running protoc, from $PATH. These functions block, and need a gen_run(). */
#pragma once

#include "emitter.h"

/*
 * Run protoc with ARGV in the temporary FOLDER. Returns 0, CELL_FAILED_PRECONDITION if it is
 * not installed, -errno, or CELL_INVALID_ARGUMENT if it failed. Only then is *ret_log set, to
 * all that it printed.
 */
int protoc_run(const char *folder, const char *const *argv, char **ret_log,
	       struct cell_error *err);

job_stock_fn protoc_stock;
