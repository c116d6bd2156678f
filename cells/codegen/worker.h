/*
 * A child process that answers one request. Generating computes and waits for protoc, which
 * must not block the cell's loop. A crash of the worker costs one call.
 */
#pragma once

#include "codegen.cell.h"

/*
 * Have a worker answer REQUEST, and wait for it. It is killed if CALL ends first. *ret_output
 * lives in CALL. Returns as generate() does, or CELL_INTERNAL if the worker died.
 */
int worker_ask(struct cell_call *call, const struct codegen_request *request,
	       struct codegen_output *ret_output);
