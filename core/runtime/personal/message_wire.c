/* The sealed members at the front of a message. These bytes are stored. Pure. */
#include <cell/internal/personal_message.h>

enum { SEALED_MEMBER = 1 };
enum { MEMBER_PATH = 1, MEMBER_NAME, MEMBER_TYPE, MEMBER_ENVELOPE, MEMBER_WIRE };

#define VARINT_MAX 10

void personal_varint_put(struct strbuf *out, uint64_t value)
{
	uint8_t bytes[VARINT_MAX];
	const uint8_t *end = cell_encode_varint(bytes, value);

	strbuf_add(out, (const char *)bytes, (size_t)(end - bytes));
}

bool personal_varint_take(struct cell_bytes *bytes, uint64_t *ret_value)
{
	struct cell_varint read;

	if (!bytes->len)
		return false;
	read = cell_decode_varint(bytes->at, bytes->at + bytes->len);
	if (!read.at)
		return false;
	bytes->len -= (size_t)(read.at - bytes->at);
	bytes->at = read.at;
	*ret_value = read.value;
	return true;
}

void personal_field_put(struct strbuf *out, uint32_t number, uint32_t wire,
			struct cell_bytes value)
{
	personal_varint_put(out, (uint64_t)number << 3 | wire);
	if (wire == 2)
		personal_varint_put(out, value.len);
	if (value.len)
		strbuf_add(out, (const char *)value.at, value.len);
}

static size_t field_size(struct cell_bytes value)
{
	return 1 + cell_varint_size(value.len) + value.len;
}

/* The path's tag is a line feed. It shows a search where the envelope's subject ends. */
void personal_member_put(struct strbuf *members, const struct cell_personal_member *member)
{
	const char numbers[] = { MEMBER_TYPE << 3, (char)(member->type & 0x7f),
				 MEMBER_WIRE << 3, (char)member->wire };

	personal_varint_put(members, SEALED_MEMBER << 3 | 2);
	personal_varint_put(members, field_size(member->envelope) + field_size(member->path) +
					     field_size(member->name) + sizeof numbers);
	personal_field_put(members, MEMBER_ENVELOPE, 2, member->envelope);
	personal_field_put(members, MEMBER_PATH, 2, member->path);
	personal_field_put(members, MEMBER_NAME, 2, member->name);
	strbuf_add(members, numbers, sizeof numbers);
}

static bool prepend(struct cell_arena *arena, struct cell_bytes members, const char *between,
		    struct cell_bytes *message)
{
	struct strbuf out = { .arena = arena };

	if (!members.len)
		return true;
	personal_field_put(&out, PERSONAL_FIELD, 2, members);
	strbuf_add(&out, between, strlen(between));
	if (message->len)
		strbuf_add(&out, (const char *)message->at, message->len);
	if (out.failed)
		return false;
	*message = personal_bytes_of(&out);
	return true;
}

bool personal_members_prepend(struct cell_arena *arena, struct cell_bytes members,
			      struct cell_bytes *message)
{
	return prepend(arena, members, "", message);
}

bool personal_delivery_make(struct cell_arena *arena, struct cell_bytes members,
			    struct cell_bytes *message)
{
	return prepend(arena, members, PERSONAL_MUST_OPEN, message);
}

struct cell_bytes cell_personal_members_take(struct cell_bytes *message)
{
	struct part rest = descriptor_of(message->at, message->len), first;

	if (!cell_personal_message_is_sealed(*message) || !descriptor_next(&rest, 0, &first))
		return (struct cell_bytes){ 0 };
	*message = personal_value_of(rest);
	return personal_value_of(first);
}

bool cell_personal_members_next(struct cell_bytes *members, struct cell_personal_member *ret)
{
	struct part rest = descriptor_of(members->at, members->len), member;

	if (!descriptor_next(&rest, 0, &member) || member.field != SEALED_MEMBER ||
	    member.wire != 2)
		return false;
	*ret = (struct cell_personal_member){
		.path = personal_value_of(descriptor_get(member, MEMBER_PATH)),
		.name = personal_value_of(descriptor_get(member, MEMBER_NAME)),
		.type = (uint32_t)descriptor_get(member, MEMBER_TYPE).value,
		.wire = descriptor_get(member, MEMBER_WIRE).value & 7,
		.envelope = personal_value_of(descriptor_get(member, MEMBER_ENVELOPE)),
	};
	*members = personal_value_of(rest);
	return true;
}
