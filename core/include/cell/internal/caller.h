/* Tells callers apart that have no instance. */
#pragma once

#include <stdint.h>

struct cell_call;

/* The node's number for the connection on which CALL has come; 0 if CALL is no request. */
uint64_t caller_connection(const struct cell_call *call);
