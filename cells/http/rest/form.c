#include "form.h"

#include "fields.h"
#include "sent.h"

#include <cell/internal/memory.h>
#include <cell/internal/rfc3339.h>
#include <stdio.h>
#include <strings.h>

#define DAY_S (24 * 60 * 60)

/* ---- dates ---- */

/* "2031-W19" as its Monday. By ISO 8601, a week is in the year of its Thursday. */
static bool week_read(int64_t *ret_seconds, const char *text)
{
	char day[TEXT_TIME_SIZE];
	int64_t days, weekday;

	if (strlen(text) != 8 || strncmp(text + 4, "-W", 2) != 0 ||
	    strspn(text + 6, "0123456789") != 2)
		return false;
	/* The 4th of January is always in week 1, and 1970 began on a Thursday. */
	(void)snprintf(day, sizeof day, "%.4s-01-04T00:00Z", text);
	if (!text_ticks_read(&days, day, 0, TIME_COMMON))
		return false;
	days /= DAY_S;
	weekday = (days % 7 + 7 + 3) % 7;
	days += 7 * (strtol(text + 6, NULL, 10) - 1) - weekday;
	if (!text_timestamp_write(day, (days + 3) * DAY_S, 0) || strncmp(day, text, 4) != 0)
		return false;
	*ret_seconds = days * DAY_S;
	return true;
}

/* Read an input of the type datetime-local, date, month or week as if it were in UTC. */
static bool local_time_read(int64_t *ret_seconds, int32_t *ret_nanos, const char *text)
{
	static const char *const endings[] = { "Z", "T00:00Z", "-01T00:00Z" };
	char whole[2 * TEXT_TIME_SIZE];

	for (size_t i = 0; i < sizeof endings / sizeof *endings; i++) {
		(void)snprintf(whole, sizeof whole, "%s%s", text, endings[i]);
		if (text_timestamp_read(ret_seconds, ret_nanos, whole, TIME_COMMON))
			return true;
	}
	*ret_nanos = 0;
	return week_read(ret_seconds, text);
}

/* As in JavaScript, a time that the clocks skip or repeat has the offset from before that. */
static int64_t utc_from_local(const struct rest_plan *plan, int64_t local_s)
{
	int32_t before, after;

	if (!plan->zone_offset)
		return local_s;
	before = plan->zone_offset(plan->zone, local_s - DAY_S);
	after = plan->zone_offset(plan->zone, local_s - before);
	if (plan->zone_offset(plan->zone, local_s - after) == after)
		return local_s - after;
	return local_s - before;
}

/* Write a time without a zone to OUT, in RFC 3339. False if TEXT is no such time. */
static bool time_complete(char out[TEXT_TIME_SIZE], const struct rest_plan *plan,
			  const char *text, size_t len)
{
	int64_t seconds;
	int32_t nanos;

	if (len >= TEXT_TIME_SIZE || memchr(text, '\0', len))
		return false;
	memcpy(out, text, len);
	out[len] = '\0';
	return local_time_read(&seconds, &nanos, out) &&
	       text_timestamp_write(out, utc_from_local(plan, seconds), nanos);
}

/* ---- inputs ---- */

static bool is_time(const struct rest_plan *plan, const struct schema_field *field)
{
	if (field->message)
		return field->message->special == SCHEMA_TIMESTAMP;
	return json_time_digits(&plan->style, field) >= 0;
}

static bool is_word(const char *word, const char *text, size_t len)
{
	return strlen(word) == len && strncasecmp(word, text, len) == 0;
}

/* The button that NAME stands for, or NULL. An image sends only NAME.x and NAME.y. */
static const struct schema_field *button_find(const struct rest_plan *plan, const char *name)
{
	const struct schema_field *field = members_step(plan->in.free, &name);

	for (size_t i = 0; field && i < plan->n_buttons; i++)
		if (plan->buttons[i] == field->number)
			return field;
	return NULL;
}

static int browser_input_add(struct form *form, const char *name, const char *text,
			     size_t len)
{
	const struct rest_plan *plan = form->plan;
	const struct schema_field *field = members_find(plan->in.free, name);
	char time[TEXT_TIME_SIZE];
	const char *suffix;

	if (!json_first_field(plan->in.free, name, &suffix))
		return 0;
	if (!field)
		return indexed_add(&form->indexed, name, text, len);
	if (!len && plan->forms == REST_FORMS_DECLARED)
		return 0;
	if (is_time(plan, field) && time_complete(time, plan, text, len))
		return indexed_add(&form->indexed, name, time, strlen(time));
	if (field->type == FIELD_BOOL && is_word("yes", text, len))
		return indexed_add(&form->indexed, name, "1", 1);
	if (field->type == FIELD_BOOL && is_word("no", text, len))
		return indexed_add(&form->indexed, name, "0", 1);
	return indexed_add(&form->indexed, name, text, len);
}

void form_init(struct form *form, struct json_encoder *e, const struct rest_plan *plan)
{
	form->e = e;
	form->plan = plan;
	form->sent = NULL;
	indexed_init(&form->indexed, e, plan->in.free);
}

void form_deinit(struct form *form)
{
	indexed_deinit(&form->indexed);
	json_decref(form->sent);
}

int form_note(struct form *form, const char *name, bool is_empty)
{
	/* A longer name could nest too deep, and json_add_named() refuses it. */
	if (!form->plan->tracks_sent || strlen(name) > 2 * JSON_NESTING_MAX)
		return 0;
	if (!form->sent)
		form->sent = json_object();
	if (!sent_note(form->sent, form->plan->in.free, name, is_empty))
		return no_memory(form->e->err, "a form");
	return 0;
}

int form_add(struct form *form, const char *name, const char *text, size_t len)
{
	const struct rest_plan *plan = form->plan;
	const struct schema_field *button = plan->n_buttons ? button_find(plan, name) : NULL;
	int r = form_note(form, name, len == 0);

	if (r < 0)
		return r;
	/* A generated client sends "false" for a button that was not pressed. */
	if (button && !is_word("false", text, len))
		return indexed_add(&form->indexed, button->name, "1", 1);
	if (plan->forms != REST_FORMS_STRICT)
		return browser_input_add(form, name, text, len);
	return indexed_add(&form->indexed, name, text, len);
}

int form_finish(struct form *form, bool is_body)
{
	int r = indexed_finish(&form->indexed);

	if (r < 0 || !form->sent)
		return r;
	r = sent_add_flags(form->e, form->plan, form->sent);
	if (r < 0 || !is_body)
		return r;
	return sent_add_mask(form->e, form->plan, form->sent);
}
