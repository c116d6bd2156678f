#include "member.h"

#include <cell/bytes.h>
#include <cell/internal/descriptor_numbers.h>
#include <cell/internal/table/value_json.h>
#include <cell/personal.h>

bool member_next(struct member_search *search, struct cell_personal_member *ret_member)
{
	for (;;) {
		struct cell_personal_label label;
		struct cell_bytes message;

		while (search->members.len &&
		       cell_personal_members_next(&search->members, ret_member))
			if (cell_personal_peek(ret_member->envelope, &label) &&
			    (!search->subject || strcmp(label.subject, search->subject) == 0))
				return true;
		if (!search->rest.len)
			return false;
		message.at = memmem(search->rest.at, search->rest.len, CELL_PERSONAL_TAG,
				    strlen(CELL_PERSONAL_TAG));
		if (!message.at)
			return false;
		message.len = search->rest.len - (size_t)(message.at - search->rest.at);
		/* Other bytes may look like the tag, so the search goes on right behind it.
		 */
		search->rest =
			(struct cell_bytes){ .at = message.at + 1, .len = message.len - 1 };
		search->members = cell_personal_members_take(&message);
	}
}

static struct value integer_of(int64_t integer)
{
	return (struct value){ .kind = VALUE_INT, .integer = integer };
}

static struct value natural_of(uint64_t natural)
{
	return (struct value){ .kind = VALUE_UINT, .natural = natural };
}

static struct value value_of(uint32_t type, struct cell_bytes bytes)
{
	const uint64_t varint = cell_decode_varint(bytes.at, bytes.at + bytes.len).value;
	union {
		uint32_t bits;
		float real;
	} small = { .bits = bytes.len == 4 ? cell_load_u32(bytes.at) : 0 };
	union {
		uint64_t bits;
		double real;
	} large = { .bits = bytes.len == 8 ? cell_load_u64(bytes.at) : 0 };

	switch (type) {
	case FIELD_BOOL: return (struct value){ .kind = VALUE_BOOL, .boolean = varint };
	case FIELD_INT32:
	case FIELD_INT64:
	case FIELD_ENUM: return integer_of((int64_t)varint);
	case FIELD_SINT32:
	case FIELD_SINT64: return integer_of((int64_t)(varint >> 1 ^ -(varint & 1)));
	case FIELD_SFIXED32: return integer_of((int32_t)small.bits);
	case FIELD_SFIXED64: return integer_of((int64_t)large.bits);
	case FIELD_UINT32:
	case FIELD_UINT64: return natural_of(varint);
	case FIELD_FIXED32: return natural_of(small.bits);
	case FIELD_FIXED64: return natural_of(large.bits);
	case FIELD_FLOAT: return (struct value){ .kind = VALUE_REAL, .real = small.real };
	case FIELD_DOUBLE: return (struct value){ .kind = VALUE_REAL, .real = large.real };
	default:
		return (struct value){ .kind = VALUE_BYTES,
				       .bytes = bytes.at,
				       .len = bytes.len };
	}
}

json_t *member_to_json(uint32_t type, struct cell_bytes bytes)
{
	struct table_column column = { 0 };
	struct value value;

	if (!bytes.len)
		return json_string("");
	if (type == FIELD_STRING && !memchr(bytes.at, 0, bytes.len)) {
		json_t *text = json_stringn((const char *)bytes.at, bytes.len);

		if (text)
			return text;
	}
	if (type == FIELD_FLOAT)
		column.type = TABLE_COLUMN_TYPE_FLOAT;
	value = value_of(type, bytes);
	return value_to_json(&column, &value);
}
