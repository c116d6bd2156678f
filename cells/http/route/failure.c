#include "failure.h"

#include "../grpc/metadata.h"

#include <cell/internal/error_mark.h>
#include <cell/internal/own_error.h>
#include <cell/log.h>

static enum cell_log_level level_of(struct failure failure)
{
	if (ending_status(failure.code) >= 500)
		return CELL_LOG_WARN;
	if (failure.is_shown)
		return CELL_LOG_DEBUG;
	/* These may be the server's fault even without a mark, as from an older cell. */
	if (failure.code == CELL_PERMISSION_DENIED)
		return CELL_LOG_WARN;
	return failure.code == CELL_FAILED_PRECONDITION ? CELL_LOG_INFO : CELL_LOG_DEBUG;
}

struct failure failure_report(struct cell_call *call, const char *method, int code)
{
	struct failure failure = { .code = error_web_status(call, code) };
	char quoted[2 * CELL_ERROR_TEXT_MAX];

	/* An errno is ours: ENOENT or EINVAL here says nothing of the request. */
	if (failure.code > CELL_CANCELLED)
		failure.code = CELL_INTERNAL;
	failure.is_shown = failure.code == code && error_is_handlers_own(call);
	cell_log(level_of(failure), "route", "call_failed",
		 "method=%s status=%u reason=\"%s\"", method, ending_status(failure.code),
		 cell_log_quote(quoted, sizeof quoted, cell_error(call)->text));
	return failure;
}
