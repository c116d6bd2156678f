#include "failure.h"

#include "../grpc/metadata.h"
#include "../rest/problem.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/error_mark.h>
#include <cell/internal/own_error.h>
#include <cell/log.h>
#include <google/rpc/error_details.cell.h>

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

void failure_explain(struct problem *problem, struct cell_call *call,
		     const struct rest_plan *plan, int r)
{
	const struct failure failure = failure_report(call, plan->method->full_name, r);
	struct cell_arena *arena = cell_arena(call);
	struct rpc_bad_request bad;

	problem->code = failure.code;
	if (failure.is_shown)
		problem->detail = cell_error_text(call);
	if (failure.code != r || !cell_error_detail(call, &rpc_bad_request_type, &bad))
		return;
	for (size_t i = 0; i < bad.n_field_violations; i++) {
		struct json_fault *fault =
			array_push(arena, problem->faults, problem->n_faults);

		if (!fault)
			return;
		fault->field = problem_field_name(plan, bad.field_violations[i].field, arena);
		fault->why = bad.field_violations[i].description;
	}
}
