/*
 * Who wrote an error's text. The cell `http` shows the outside only what a handler wrote
 * itself, and nothing that it passed on from a table or another cell.
 */
#pragma once

#include <cell/call.h>

/* As cell_refuse(), for libcell's own errors: they do not count as the handler's. */
int call_refuse(struct cell_call *call, int code, const char *format, ...)
	__attribute__((format(printf, 3, 4)));

/*
 * Whether the error that a stub left in CALL is one that the other side's handler made with
 * cell_refuse(). Servers tell this only on CELL_CHANNEL_HTTP.
 */
bool error_is_handlers_own(const struct cell_call *call);
