#include "sealing.h"

#include <cell/internal/personal_message.h>
#include <cell/internal/personal_numbers.h>

/*
 * Only the topic's own program may lack a mark, as in a rollout or a rollback. A topic that
 * has no program knows it by the name of its TYPE.
 */
static bool is_own_program(const struct topic *topic, const char *by, const char *type)
{
	if (*topic->declared.program)
		return strcmp(topic->declared.program, by) == 0;
	return strcmp(topic->declared.type, type) == 0;
}

static struct part kind_of(const struct schema_message *type)
{
	const struct part options = descriptor_of(type->options.bytes, type->options.len);

	return descriptor_get(descriptor_get(options, MARK_SUBJECT), MARK_SUBJECT_OF);
}

bool sealing_kinds_differ(const struct schema_message *a, const struct schema_message *b)
{
	const struct part one = kind_of(a), other = kind_of(b);
	const size_t len = part_len(&one);

	if (!len || !part_len(&other))
		return false;
	return len != part_len(&other) || memcmp(one.at, other.at, len) != 0;
}

/* With a shared header, "customer" is another kind in each program. */
int sealing_check_kind(const struct topic *topic, struct cell_call *call, const char *by,
		       const struct schema_message *type)
{
	struct part kind;

	if (!topic->type || !sealing_kinds_differ(topic->type, type) ||
	    is_own_program(topic, by, type->name))
		return 0;
	kind = kind_of(topic->type);
	if (!memchr(kind.at, '/', part_len(&kind))) /* only its publisher knows the store */
		return 0;
	return cell_refuse(call, CELL_FAILED_PRECONDITION,
			   "topic %s has subjects of another kind; write of = \"%.*s\"",
			   topic->present_name, (int)part_len(&kind), (const char *)kind.at);
}

int sealing_check_type(const struct topic *topic, struct cell_call *call, const char *by,
		       const struct schema_message *type, struct fields own)
{
	const struct stream_field *clear =
		fields_find_sealed(FIELDS_OF(&topic->declared), &own);

	if (clear && !is_own_program(topic, by, type->name))
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"topic %s holds '%s' sealed; mark it as its other publishers do",
			topic->present_name, clear->path);
	return sealing_check_kind(topic, call, by, type);
}

/* Whether MESSAGE, a TYPE, has a value at the dotted PATH. */
static bool has_value(const struct schema_message *type, struct part message,
		      const char *path, unsigned depth)
{
	const size_t len = strcspn(path, ".");

	for (size_t i = 0; type && depth <= FIT_DEPTH_MAX && i < type->n_fields; i++) {
		const struct schema_field *field = &type->fields[i];

		if (strncmp(field->name, path, len) != 0 || field->name[len])
			continue;
		descriptor_walk(part, message, field->number)
			if (!path[len] ||
			    has_value(field->message, part, path + len + 1, depth + 1))
				return true;
	}
	return false;
}

/* JSON has no place for sealed members. Without a type, any number may be that of PATH. */
static bool may_be_clear(const struct topic *topic, const struct stream_message *message,
			 const char *path)
{
	const struct cell_bytes value = { .at = message->value, .len = message->n_value };

	if (message->is_json)
		return true;
	if (!topic->type)
		return !cell_personal_message_is_sealed(value);
	return has_value(topic->type, descriptor_of(value.at, value.len), path, 0);
}

static const char *clear_find(const struct topic *topic, const struct stream_message *message)
{
	for (size_t i = 0; i < topic->declared.n_fields; i++) {
		const struct stream_field *field = &topic->declared.fields[i];

		if (field->is_sealed && may_be_clear(topic, message, field->path))
			return field->path;
	}
	return NULL;
}

int sealing_check_message(struct topic *topic, struct cell_call *call, const char *by,
			  const struct stream_message *message)
{
	const char *clear = clear_find(topic, message);

	if (!clear)
		return 0;
	if (message->is_json || !is_own_program(topic, by, message->type))
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"topic %s holds '%s' sealed, and this message does not; %s",
			topic->present_name, clear,
			topic->type ? "mark that member, or use `cell stream publish`"
				    : "let a program with the mark publish first");
	/* It comes from an older instance, or has waited in the outbox. */
	if (!topic->has_logged_clear)
		cell_log(CELL_LOG_WARN, "stream", "not_sealed", "topic=%s member=%s from=%s",
			 topic->present_name, clear, by);
	topic->has_logged_clear = true;
	return 0;
}
