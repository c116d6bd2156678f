#include <cell/origin.h>

#include "outcome.h"

#include <cell/internal/error_mark.h>

int cell_refuse_as(struct cell_call *call, enum cell_origin origin, int code,
		   const char *format, ...)
{
	va_list args;

	va_start(args, format);
	(void)outcome_refuse(call->root, code, format, args);
	va_end(args);
	if (origin == CELL_ORIGIN_HANDLER)
		outcome_claim(call->root);
	if (origin == CELL_ORIGIN_SERVER)
		(void)error_blame_server(call, code);
	return code;
}

enum cell_origin cell_error_origin(struct cell_call *call, int code)
{
	const bool is_errno = code < 0 && code > CELL_CANCELLED;

	if (is_errno || error_web_status(call, code) != code)
		return CELL_ORIGIN_SERVER;
	if (cell_error(call)->code == code && outcome_is_claimed(call->root))
		return CELL_ORIGIN_HANDLER;
	return CELL_ORIGIN_OTHER;
}
