#include "analytics.h"

#include "analytics.cell.h"
#include "bounds.h"

#include <cell/auth.h>
#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/outbox.h>
#include <errno.h>
#include <inttypes.h>
#include <math.h>
#include <string.h>
#include <sys/random.h>

#define STORE_WITHIN_MS 3000

enum { TRACK }; /* the first method of the service */

struct tracked {
	const char *name, *user;
	const struct cell_analytics_value *values;
	size_t n_values;
};

/* A long text is cut between two characters. One that is not UTF-8 is left out. */
static const char *text_copy(struct cell_arena *arena,
			     const struct cell_analytics_value *value)
{
	const char *text = value->as_text ?: "";
	size_t len = strnlen(text, value->size ?: EVENT_TEXT_MAX + 1);

	if (len > EVENT_TEXT_MAX) {
		len = EVENT_TEXT_MAX;
		while (len && (text[len] & 0xc0) == 0x80)
			len--;
	}
	if (!cell_text_is_valid((const uint8_t *)text, len))
		return NULL;
	return cell_arena_printf(arena, "%.*s", (int)len, text);
}

/* False if VALUE is left out. */
static bool property_fill(struct analytics_property *property, struct cell_arena *arena,
			  const struct cell_analytics_value *value)
{
	switch (value->kind) {
	case CELL_ANALYTICS_FLAG:
		property->has_flag = true;
		property->flag = value->as_flag;
		return true;
	case CELL_ANALYTICS_UNSIGNED:
	case CELL_ANALYTICS_SIGNED:
		if (value->kind == CELL_ANALYTICS_UNSIGNED &&
		    value->as_unsigned > INT64_MAX) {
			property->text =
				cell_arena_printf(arena, "%" PRIu64, value->as_unsigned);
			break;
		}
		property->has_integer = true;
		property->integer = value->as_signed;
		return true;
	case CELL_ANALYTICS_NUMBER:
		property->has_number = true;
		property->number = value->as_number;
		return isfinite(value->as_number);
	case CELL_ANALYTICS_TEXT: property->text = text_copy(arena, value); break;
	case CELL_ANALYTICS_ABSENT: break;
	}
	property->has_text = true;
	return property->text != NULL;
}

/* The event keeps its id in the outbox, so it counts once if both ways have worked. */
static int event_send(struct cell_call *call, const struct analytics_event *event)
{
	const struct analytics_batch batch = { .n_events = 1, .events = event };

	if (!cell_txn_depth(call)) {
		if (analytics_track(cell_within_ms(call, STORE_WITHIN_MS), &batch) == 0)
			return 0;
		call = cell_within_ms(call, STORE_WITHIN_MS);
	}
	return cell_after_commit_joined(call, &analytics_ref, &analytics_methods[TRACK],
					&batch);
}

static int event_store(struct cell_call *call, void *userdata)
{
	const struct tracked *tracked = userdata;
	uint8_t id[EVENT_ID_BYTES];
	struct analytics_event event = { .name = tracked->name,
					 .n_id = sizeof id,
					 .id = id,
					 .time_us = cell_time_now(),
					 .user = tracked->user };
	int err = 0;

	if (getrandom(id, sizeof id, 0) != sizeof id)
		return cell_fail(cell_error_slot(call), -errno, "a random number");
	for (size_t i = 0; !err && i < tracked->n_values; i++) {
		struct analytics_property property = { .name = tracked->values[i].name };

		if (property_fill(&property, cell_arena(call), &tracked->values[i]))
			err = cell_append(call, event.n_properties, event.properties,
					  property);
	}
	return err ?: event_send(cell_to_default(call), &event);
}

int cell_analytics_track(struct cell_call *call, const char *name,
			 const struct cell_analytics_value *values, size_t n)
{
	struct tracked tracked = {
		.name = name, .user = auth_user(call), .values = values, .n_values = n
	};
	char quoted[2 * CELL_ERROR_TEXT_MAX];

	if (cell_txn_depth(call))
		return event_store(call, &tracked);
	/* The function has had its effect, so its caller must not get an error. */
	if (cell_call_apart(call, event_store, &tracked) < 0)
		cell_log(
			CELL_LOG_ERR, "analytics", "event_lost",
			"name=\"%s\" reason=\"neither analytics nor the outbox took it: %s\"",
			name, cell_log_quote(quoted, sizeof quoted, cell_error(call)->text));
	return 0;
}
