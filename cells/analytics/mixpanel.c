#include "mixpanel.h"

#include <cell/cell.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/text.h>
#include <inttypes.h>
#include <jansson.h>
#include <sodium.h>

/* A reader with doubles would round a larger one. */
#define EXACT_MAX (INT64_C(1) << 53)

static json_t *value_make(const struct analytics_property *property)
{
	if (property->has_text)
		return json_string(property->text);
	if (property->has_flag)
		return json_boolean(property->flag);
	if (property->has_number)
		return json_real(property->number);
	if (property->integer > EXACT_MAX || property->integer < -EXACT_MAX)
		return json_sprintf("%" PRId64, property->integer);
	return json_integer(property->integer);
}

static bool is_reserved(const char *name)
{
	static const char *const names[] = { "time",    "distinct_id", "ip",   "token",
					     "program", "bucket",      "alias" };

	return strings_have(names, sizeof names / sizeof *names, name) ||
	       starts_with(name, "mp_");
}

static bool has_property(const struct analytics_event *event, const char *name)
{
	for (size_t i = 0; i < event->n_properties; i++)
		if (strcmp(event->properties[i].name, name) == 0)
			return true;
	return false;
}

/* A reserved NAME gets the prefix, until no other member has that name. The caller frees it.
 */
static json_t *name_make(const struct analytics_event *event, const char *name)
{
	json_t *made;

	if (!is_reserved(name))
		return json_string(name);
	made = json_sprintf("member_%s", name);
	while (made && has_property(event, json_string_value(made))) {
		json_auto_t *taken = made;

		made = json_sprintf("member_%s", json_string_value(taken));
	}
	return made;
}

static json_t *event_make(const struct analytics_event *event)
{
	char id[2 * EVENT_ID_BYTES + 1];
	/* With an `ip` of 0, Mixpanel does not take our server's place for the user's. */
	json_auto_t *properties =
		json_pack("{sI ss ss si ss}", "time", (json_int_t)(event->time_us / 1000),
			  "distinct_id", event->user, "$insert_id",
			  sodium_bin2hex(id, sizeof id, event->id, event->n_id), "ip", 0,
			  "program", event->program);

	for (size_t i = 0; i < event->n_properties; i++) {
		const struct analytics_property *property = &event->properties[i];
		json_auto_t *name = name_make(event, property->name);

		if (json_object_set_new(properties, json_string_value(name),
					value_make(property)) < 0)
			return NULL;
	}
	return json_pack("{ss sO}", "event", event->name, "properties", properties);
}

static int on_text(const char *text, size_t len, void *out)
{
	strbuf_add(out, text, len);
	return 0;
}

const char *mixpanel_write(const struct analytics_batch *batch, struct cell_arena *arena)
{
	json_auto_t *list = json_array();
	struct strbuf out = strbuf_new(arena);

	for (size_t i = 0; i < batch->n_events; i++)
		if (json_array_append_new(list, event_make(&batch->events[i])) < 0)
			return NULL;
	if (json_dump_callback(list, on_text, &out, JSON_COMPACT) < 0)
		return NULL;
	return strbuf_text(&out);
}

static const char *reason_of(const json_t *object, const char *key)
{
	return json_string_value(json_object_get(object, key)) ?: "no reason given";
}

/* False unless RECORDS names some of our events. A proxy's 400 does not. */
static bool refusals_read(const json_t *records, const char **refusals, size_t n,
			  struct cell_arena *arena)
{
	for (size_t i = 0; i < json_array_size(records); i++) {
		const json_t *record = json_array_get(records, i);
		const json_t *index = json_object_get(record, "index");
		const uint64_t at = (uint64_t)json_integer_value(index);

		if (!json_is_integer(index) || at >= n)
			return false;
		refusals[at] = cell_arena_strdup(arena, reason_of(record, "message")) ?: "";
	}
	return json_array_size(records) > 0;
}

int mixpanel_read(unsigned status, struct cell_bytes body, const char **refusals, size_t n,
		  struct cell_arena *arena, struct cell_error *err)
{
	json_auto_t *reply = json_loadb((const char *)body.at, body.len, 0, NULL);

	if (!json_is_integer(json_object_get(reply, "code")) &&
	    !json_object_get(reply, "error"))
		return cell_fail(err, CELL_UNAVAILABLE,
				 "the server answers %u, but not as the import API does",
				 status);
	/* An empty batch only tries the login. The API does not say whether it is valid. */
	if (!n && (status == 200 || status == 400))
		return 0;
	if (status == 200 && json_object_get(reply, "num_records_imported"))
		return 0;
	if (status == 400 &&
	    refusals_read(json_object_get(reply, "failed_records"), refusals, n, arena))
		return 0;
	return cell_fail(err, CELL_UNAVAILABLE, "Mixpanel answers %u: %s", status,
			 reason_of(reply, "error"));
}
