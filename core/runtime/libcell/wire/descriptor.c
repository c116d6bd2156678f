#include <cell/internal/descriptor.h>

#include <cell/internal/memory.h>
#include <cell/internal/personal_numbers.h>

enum { WIRE_VARINT = 0, WIRE_LENGTH = 2, WIRE_GROUP = 3 };

/* ---- elements ---- */

struct part descriptor_of(const void *bytes, size_t len)
{
	const uint8_t *at = len ? bytes : "";

	return (struct part){ .at = at, .end = at + len };
}

/* Another project's option may be a group. It must not hide the marks behind it. */
static bool field_take(struct part *rest, struct part *ret)
{
	const uint8_t *at = rest->at;

	*ret = (struct part){ 0 };
	if (!part_next(&at, rest->end, ret)) {
		struct cell_decoder decoder;

		if (ret->wire != WIRE_GROUP)
			return false;
		cell_decode_begin(&decoder, 0, NULL, NULL);
		ret->end = cell_decode_skip(&decoder, ret->at, rest->end,
					    ret->field << 3 | WIRE_GROUP);
	}
	if (!ret->end || ret->field == 0)
		return false;
	rest->at = ret->end;
	return true;
}

bool descriptor_next(struct part *rest, uint32_t number, struct part *ret)
{
	while (field_take(rest, ret))
		if (number == 0 || ret->field == number)
			return true;
	return false;
}

struct part descriptor_get(struct part element, uint32_t number)
{
	struct part last = descriptor_of(NULL, 0);

	descriptor_walk(part, element, number)
		last = part;
	return last;
}

int descriptor_text(struct part element, uint32_t number, struct cell_arena *arena,
		    const char **ret_text, struct cell_error *err)
{
	const struct part part = descriptor_get(element, number);
	const char *text;

	if (!cell_text_is_valid(part.at, part_len(&part)))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "a name is not UTF-8, or has a NUL");
	text = cell_arena_strndup(arena, (const char *)part.at, part_len(&part));
	if (!text)
		return no_memory(err, "a name");
	*ret_text = text;
	return 0;
}

/* ---- finding by name ---- */

/* The rest of NAME behind SCOPE and a dot. NULL if NAME is not in SCOPE. */
static const char *name_within(struct part scope, const char *name)
{
	const size_t len = part_len(&scope);

	if (len == 0)
		return name;
	if (strnlen(name, len) < len || memcmp(name, scope.at, len) != 0 || name[len] != '.')
		return NULL;
	return name + len + 1;
}

bool descriptor_named(struct part outer, uint32_t number, const char *name, struct part *ret)
{
	const bool may_nest = number == DESCRIPTOR_FILE_MESSAGE;
	struct part element;

	while (descriptor_next(&outer, number, &element)) {
		const struct part own = descriptor_get(element, DESCRIPTOR_NAME);
		const char *rest = name_within(own, name);

		if (part_is(&own, name)) {
			*ret = element;
			return true;
		}
		if (may_nest && rest && rest != name) {
			outer = element;
			number = DESCRIPTOR_MESSAGE_NESTED;
			name = rest;
		}
	}
	return false;
}

bool descriptor_lookup(struct part set, uint32_t number, const char *name, struct part *ret)
{
	descriptor_walk(file, set, DESCRIPTOR_SET_FILE) {
		const struct part package = descriptor_get(file, DESCRIPTOR_FILE_PACKAGE);
		const char *rest = name_within(package, name);

		if (rest && descriptor_named(file, number, rest, ret))
			return true;
	}
	return false;
}

/* ---- marks ---- */

bool descriptor_next_mark(struct descriptor_marks *rest, uint32_t number, struct part *ret)
{
	struct part piece;

	while (!descriptor_next(&rest->piece, number, ret)) {
		if (!descriptor_next(&rest->element, rest->number, &piece))
			return false;
		rest->piece = piece;
	}
	return true;
}

struct part descriptor_mark(struct descriptor_marks marks, uint32_t number)
{
	struct part last = descriptor_of(NULL, 0), mark;

	while (descriptor_next_mark(&marks, number, &mark))
		last = mark;
	return last;
}

int descriptor_decode_mark(struct descriptor_marks marks, uint32_t number,
			   const struct cell_message_type *type, void *ret_message,
			   struct cell_arena *arena, struct cell_error *err)
{
	uint8_t *joined = cell_arena_alloc(arena, part_len(&marks.element) +
							  part_len(&marks.piece) + 1);
	bool is_there = false;
	struct part mark;
	size_t len = 0;
	int r;

	if (!joined)
		return no_memory(err, "option %u", number);
	/* Messages that stand one behind the other are merged. */
	while (descriptor_next_mark(&marks, number, &mark)) {
		if (mark.wire != WIRE_LENGTH)
			return cell_fail(err, CELL_INVALID_ARGUMENT, "option %u is not a %s",
					 number, type->name);
		memcpy(joined + len, mark.at, part_len(&mark));
		len += part_len(&mark);
		is_there = true;
	}
	r = type->decode(ret_message, joined, len, CELL_DECODE_IN_PLACE, arena, err);
	return r < 0 ? cell_wrap(err, r, "option %u", number) : is_there;
}

bool descriptor_is_secret(struct descriptor_marks marks)
{
	return descriptor_mark(marks, MARK_SECRET).value ||
	       descriptor_mark(marks, MARK_PII).field ||
	       descriptor_mark(marks, MARK_DEBUG_REDACT).value;
}

/* ---- checking ---- */

enum kind { OTHER, NUMBER, BYTES, OPTIONS, SET, FILE_, MESSAGE, FIELD, ENUM, SERVICE, RPC };

/* The kinds of each element's fields. */
static const uint8_t kinds[][DESCRIPTOR_FIELD_PROTO3_OPTIONAL + 1] = {
	[SET] = { [DESCRIPTOR_SET_FILE] = FILE_ },
	[FILE_] = { [DESCRIPTOR_NAME] = BYTES,
		    [DESCRIPTOR_FILE_PACKAGE] = BYTES,
		    [DESCRIPTOR_FILE_MESSAGE] = MESSAGE,
		    [DESCRIPTOR_FILE_ENUM] = ENUM,
		    [DESCRIPTOR_FILE_SERVICE] = SERVICE,
		    [DESCRIPTOR_FILE_SYNTAX] = BYTES },
	[MESSAGE] = { [DESCRIPTOR_NAME] = BYTES,
		      [DESCRIPTOR_MESSAGE_FIELD] = FIELD,
		      [DESCRIPTOR_MESSAGE_NESTED] = MESSAGE,
		      [DESCRIPTOR_MESSAGE_ENUM] = ENUM,
		      [DESCRIPTOR_MESSAGE_OPTIONS] = OPTIONS },
	[FIELD] = { [DESCRIPTOR_NAME] = BYTES,
		    [DESCRIPTOR_FIELD_NUMBER] = NUMBER,
		    [DESCRIPTOR_FIELD_LABEL] = NUMBER,
		    [DESCRIPTOR_FIELD_TYPE] = NUMBER,
		    [DESCRIPTOR_FIELD_TYPE_NAME] = BYTES,
		    [DESCRIPTOR_FIELD_OPTIONS] = OPTIONS,
		    [DESCRIPTOR_FIELD_ONEOF] = NUMBER,
		    [DESCRIPTOR_FIELD_PROTO3_OPTIONAL] = NUMBER },
	[ENUM] = { [DESCRIPTOR_NAME] = BYTES, [DESCRIPTOR_ENUM_VALUE] = BYTES },
	[SERVICE] = { [DESCRIPTOR_NAME] = BYTES,
		      [DESCRIPTOR_SERVICE_METHOD] = RPC,
		      [DESCRIPTOR_SERVICE_OPTIONS] = OPTIONS },
	[RPC] = { [DESCRIPTOR_NAME] = BYTES,
		  [DESCRIPTOR_METHOD_INPUT] = BYTES,
		  [DESCRIPTOR_METHOD_OUTPUT] = BYTES,
		  [DESCRIPTOR_METHOD_OPTIONS] = OPTIONS,
		  [DESCRIPTOR_METHOD_CLIENT_STREAMS] = NUMBER,
		  [DESCRIPTOR_METHOD_SERVER_STREAMS] = NUMBER },
};

/* DEPTH counts the messages around ELEMENT. */
static bool is_valid(struct part element, enum kind kind, unsigned depth)
{
	struct part part;

	if (kind == MESSAGE && depth++ > DESCRIPTOR_NESTING_MAX)
		return false;
	while (field_take(&element, &part)) {
		const enum kind inner =
			part.field < sizeof *kinds ? kinds[kind][part.field] : OTHER;

		if (inner == OTHER)
			continue;
		if (part.wire != (inner == NUMBER ? WIRE_VARINT : WIRE_LENGTH))
			return false;
		if (inner != NUMBER && inner != BYTES && !is_valid(part, inner, depth))
			return false;
	}
	return part_len(&element) == 0;
}

bool descriptor_is_valid(struct part set)
{
	return is_valid(set, SET, 0);
}
