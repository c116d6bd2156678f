#include "span.h"

#include <cell/internal/records.h>
#include <stdio.h>
#include <string.h>

#define DIGITS_MIN 4

bool span_read(struct span *ret_span, const struct telemetry_span *in)
{
	if (in->n_trace_id != TRACE_ID_SIZE || in->n_span_id != SPAN_ID_SIZE ||
	    (in->n_parent_id && in->n_parent_id != SPAN_ID_SIZE) || !*in->name ||
	    strlen(in->name) > SPAN_NAME_MAX || strlen(in->cell) > SPAN_CELL_MAX ||
	    in->http_status > 999)
		return false;
	/* No sum of the two may overflow, whatever a program says its clock shows. */
	if (in->start_ns > INT64_MAX || in->duration_ns > INT64_MAX)
		return false;
	*ret_span = (struct span){
		.has_parent = in->n_parent_id != 0,
		.is_served = in->served,
		.http_status = (uint16_t)in->http_status,
		.status = in->status,
		.instance = in->instance,
		.start_ns = in->start_ns,
		.duration_ns = in->duration_ns,
	};
	memcpy(ret_span->trace_id, in->trace_id, TRACE_ID_SIZE);
	memcpy(ret_span->span_id, in->span_id, SPAN_ID_SIZE);
	if (ret_span->has_parent)
		memcpy(ret_span->parent_id, in->parent_id, SPAN_ID_SIZE);
	(void)snprintf(ret_span->name, sizeof ret_span->name, "%s", in->name);
	(void)snprintf(ret_span->cell, sizeof ret_span->cell, "%s", in->cell);
	return true;
}

bool span_copy(struct span *span, const struct records_span *in, const char *name)
{
	const size_t len = strlen(name);

	if (len == 0 || len > SPAN_NAME_MAX || in->start_ns > INT64_MAX ||
	    in->duration_ns > INT64_MAX)
		return false;
	memcpy(span->trace_id, in->trace_id, TRACE_ID_SIZE);
	memcpy(span->span_id, in->span_id, SPAN_ID_SIZE);
	memcpy(span->parent_id, in->parent_id, SPAN_ID_SIZE);
	span->has_parent = in->has_parent != 0;
	span->status = in->status;
	span->start_ns = in->start_ns;
	span->duration_ns = in->duration_ns;
	memcpy(span->name, name, len + 1);
	return true;
}

int traces_resolve(const struct traces *traces, const char *digits,
		   uint8_t ret_id[TRACE_ID_SIZE], struct cell_error *err)
{
	enum trace_found found;

	if (*digits && strlen(digits) < DIGITS_MIN)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "'%s' is too short for an id: give at least %d digits",
				 digits, DIGITS_MIN);
	found = traces_find(traces, digits, ret_id);
	if (found == TRACE_ABSENT)
		return cell_fail(err, CELL_NOT_FOUND, "no trace %s%s is kept",
				 *digits ? "that begins with " : "at all", digits);
	if (found == TRACE_AMBIGUOUS)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "several traces begin with %s: give more digits", digits);
	return 0;
}
