#include "event.h"

#include <cell/cell.h>
#include <ctype.h>
#include <math.h>
#include <string.h>

#define YEAR_2200_US (INT64_C(7258118400) * CELL_TIME_SECOND)
/* The tag and the length before an event. */
#define EVENT_HEAD_BYTES 16

bool event_name_is_valid(const char *name)
{
	for (const char *at = name; *at; at++)
		if (!isalnum((unsigned char)*at) && !strchr(" _-.", *at))
			return false;
	return isalpha((unsigned char)*name) && strlen(name) <= EVENT_NAME_MAX;
}

static const char *property_fault(const struct analytics_property *it)
{
	if (!event_name_is_valid(it->name))
		return EVENT_NAME_RULE;
	if (it->has_text + it->has_integer + it->has_number + it->has_flag != 1)
		return "it needs exactly one value";
	if (it->has_text && strlen(it->text) > EVENT_TEXT_MAX)
		return "a text has at most 255 bytes";
	if (!isfinite(it->number))
		return "a number must be finite";
	return NULL;
}

static int event_check(const struct analytics_event *event, struct cell_error *err)
{
	if (!event_name_is_valid(event->name))
		return cell_fail(err, CELL_INVALID_ARGUMENT, EVENT_NAME_RULE);
	if (event->n_id != EVENT_ID_BYTES)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "its id must have %d bytes",
				 EVENT_ID_BYTES);
	if (event->time_us <= 0 || event->time_us >= YEAR_2200_US)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "time_us must be between 1970 and 2200");
	if (event->n_properties > EVENT_PROPERTIES_MAX)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "it has more than %d properties",
				 EVENT_PROPERTIES_MAX);
	for (size_t i = 0; i < event->n_properties; i++) {
		const char *fault = property_fault(&event->properties[i]);

		if (fault)
			return cell_fail(err, CELL_INVALID_ARGUMENT, "properties[%zu]: %s", i,
					 fault);
	}
	return 0;
}

int events_check(const struct analytics_batch *batch, struct cell_error *err)
{
	for (size_t i = 0; i < batch->n_events; i++)
		if (event_check(&batch->events[i], err) < 0)
			return cell_wrap(err, CELL_INVALID_ARGUMENT, "events[%zu]", i);
	return 0;
}

size_t events_fit(const struct analytics_event *events, size_t n)
{
	size_t size_bytes = 0;

	for (size_t i = 0; i < n; i++) {
		size_bytes += EVENT_HEAD_BYTES + analytics_event_type.bound(&events[i]);
		if (i == BATCH_EVENTS_MAX || (i && size_bytes > BATCH_BYTES_MAX))
			return i;
	}
	return n;
}
