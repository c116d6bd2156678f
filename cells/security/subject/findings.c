#include "findings.h"

#include "member.h"

#include <cell/internal/descriptor.h>
#include <cell/internal/memory.h>
#include <cell/personal.h>

static int no_room(struct cell_call *call)
{
	return no_memory(cell_error_slot(call), "an export");
}

int findings_init(struct cell_call *call, struct findings *findings)
{
	findings->document =
		json_pack("{s:s, s:b, s:[], s:[]}", "subject", findings->subject.name,
			  "forgotten", false, "records", "missing");
	findings->seen = json_object();
	return findings->document && findings->seen ? 0 : no_room(call);
}

void findings_deinit(struct findings *findings)
{
	json_decref(findings->document);
	json_decref(findings->seen);
}

bool findings_are_empty(const struct findings *findings)
{
	return json_array_size(json_object_get(findings->document, "records")) == 0;
}

bool findings_have_place(const struct findings *findings, const char *place)
{
	json_t *record;
	size_t i;

	json_array_foreach(json_object_get(findings->document, "records"), i, record) {
		const char *its = json_string_value(json_object_get(record, "place"));

		if (its && strcmp(its, place) == 0)
			return true;
	}
	return false;
}

/* Append ITEM to the LIST of the document, once. */
static int item_add(struct cell_call *call, struct findings *findings, const char *list,
		    json_t *item)
{
	char *key = json_dumps(item, JSON_COMPACT | JSON_ENCODE_ANY);
	int r = 0;

	if (!key)
		return no_room(call);
	if (!json_object_get(findings->seen, key)) {
		findings->size_bytes += strlen(key);
		r = json_object_set(findings->seen, key, json_true())
			    ?: json_array_append(json_object_get(findings->document, list),
						 item);
	}
	free(key);
	if (r < 0)
		return no_room(call);
	if (findings->size_bytes > EXPORT_MAX_BYTES)
		return cell_refuse(call, CELL_RESOURCE_EXHAUSTED,
				   "an export may have at most %zu MiB",
				   EXPORT_MAX_BYTES >> 20);
	return 0;
}

static json_t *text_to_json(const char *text)
{
	return member_to_json(FIELD_STRING, (struct cell_bytes){ .at = (const uint8_t *)text,
								 .len = strlen(text) });
}

int findings_add(struct cell_call *call, struct findings *findings, const char *place,
		 const char *id, json_t *values)
{
	json_auto_t *record = NULL;

	if (!json_object_size(values))
		return 0;
	record = json_pack("{s:s, s:o, s:O}", "place", place, "id", text_to_json(id),
			   "values", values);
	return item_add(call, findings, "records", record);
}

int findings_merge(struct cell_call *call, struct findings *findings, const json_t *document)
{
	static const char *const lists[] = { "records", "missing" };
	int err = 0;

	for (size_t i = 0; i < sizeof lists / sizeof *lists; i++) {
		const json_t *list = json_object_get(document, lists[i]);

		for (size_t k = 0; !err && k < json_array_size(list); k++)
			err = item_add(call, findings, lists[i], json_array_get(list, k));
	}
	return err;
}

int findings_skip(struct cell_call *call, struct findings *findings, const char *place,
		  const char *reason)
{
	json_auto_t *line = json_sprintf("%s: %s", place, reason);

	return item_add(call, findings, "missing", line);
}

int findings_fail(struct cell_call *call, struct findings *findings, const char *place)
{
	const struct cell_error why = *cell_error(call);

	findings->is_partial = true;
	if (findings->may_be_partial)
		return findings_skip(call, findings, place, why.text);
	/* NOT_FOUND, above all, must not seem to be about the subject. */
	return cell_refuse(call, CELL_UNAVAILABLE, "%s: %s", place, why.text);
}

/* ---- values ---- */

int values_put(struct cell_call *call, json_t *values, const char *name, json_t *value)
{
	json_t *old = json_object_get(values, name);
	int r;

	if (json_is_array(old))
		r = json_array_append_new(old, value);
	else if (old)
		r = json_object_set_new(values, name, json_pack("[O, o]", old, value));
	else
		r = json_object_set_new(values, name, value);
	return r < 0 ? no_room(call) : 0;
}

static int envelope_put(struct cell_call *call, json_t *values, const char *name,
			uint32_t type, struct cell_bytes envelope)
{
	struct cell_bytes text;
	int err = cell_personal_open(call, envelope, &text);

	if (err)
		return err;
	return values_put(call, values, name,
			  text.at ? member_to_json(type, text) : json_null());
}

static bool is_envelope_of(const char *subject, struct cell_bytes bytes)
{
	struct cell_personal_label label;

	return cell_personal_peek(bytes, &label) && strcmp(label.subject, subject) == 0;
}

/* A signal's text is a bare envelope. A mail in an outbox has one as a field. */
static int bare_envelopes_put(struct cell_call *call, json_t *values, const char *subject,
			      struct cell_bytes bytes)
{
	enum { MAIL_SEALED = 12 };
	const struct part field =
		descriptor_get(descriptor_of(bytes.at, bytes.len), MAIL_SEALED);
	const struct cell_bytes mail = { .at = field.at, .len = part_len(&field) };

	if (is_envelope_of(subject, bytes))
		return envelope_put(call, values, "text", FIELD_STRING, bytes);
	if (is_envelope_of(subject, mail))
		return envelope_put(call, values, "mail", FIELD_BYTES, mail);
	return 0;
}

int values_put_members(struct cell_call *call, json_t *values, const char *subject,
		       struct cell_bytes bytes)
{
	struct member_search search = { .subject = subject, .rest = bytes };
	struct cell_personal_member member;
	int err = bare_envelopes_put(call, values, subject, bytes);

	while (!err && member_next(&search, &member)) {
		json_auto_t *name = member_to_json(FIELD_STRING, member.name);

		if (!name)
			return no_room(call);
		err = envelope_put(call, values, json_string_value(name), member.type,
				   member.envelope);
	}
	return err;
}

static int held_put(struct cell_call *call, json_t *values, const char *subject,
		    const struct ops_held_value *held)
{
	const struct cell_bytes bytes = { .at = held->value, .len = held->n_value };
	struct cell_personal_label label;
	json_t *value = NULL;

	switch (held->form) {
	case OPS_HELD_VALUE_FORM_MESSAGE:
		return values_put_members(call, values, subject, bytes);
	case OPS_HELD_VALUE_FORM_SEALED:
		/* A record may also hold the data of other people. */
		if (!cell_personal_peek(bytes, &label) || strcmp(label.subject, subject) != 0)
			return 0;
		return envelope_put(call, values, held->name, FIELD_STRING, bytes);
	case OPS_HELD_VALUE_FORM_JSON:
		value = json_loadb((const char *)bytes.at, bytes.len,
				   JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);
		break;
	case OPS_HELD_VALUE_FORM_TEXT: value = member_to_json(FIELD_STRING, bytes); break;
	default: break;
	}
	return values_put(call, values, held->name,
			  value ?: member_to_json(FIELD_BYTES, bytes));
}

/* A holder may have found the subject's name in a message about somebody else. */
static bool is_false_hit(const struct ops_held_value *held, const char *subject)
{
	struct member_search search = { .subject = subject,
					.rest = { .at = held->value, .len = held->n_value } };
	struct cell_personal_member member;

	return held->form == OPS_HELD_VALUE_FORM_MESSAGE && !member_next(&search, &member);
}

int findings_add_held(struct cell_call *call, struct findings *findings,
		      const struct ops_held_record *record)
{
	json_auto_t *values = json_object();
	int err = 0;

	for (size_t i = 0; !err && i < record->n_values; i++) {
		if (is_false_hit(&record->values[i], findings->subject.name))
			return 0;
		err = held_put(call, values, findings->subject.name, &record->values[i]);
	}
	return err ?: findings_add(call, findings, record->place, record->id, values);
}

int stream_finish(struct cell_call *call, struct cell_stream *stream, int err)
{
	const struct cell_error why = *cell_error(call);
	const int ended = cell_stream_end(stream, NULL);

	return err ? cell_refuse(call, err, "%s", why.text) : ended;
}
