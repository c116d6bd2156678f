/* The fields of an encoded message, one by one, without its type. Pure. */
#pragma once

#include <cell/codec.h>
#include <string.h>

struct part {
	uint32_t field;
	uint32_t wire;
	uint64_t value;       /* of a varint; the length that a field of wire type 2 states */
	const uint8_t *start; /* of the tag */
	const uint8_t *at;    /* of the value, behind its length */
	const uint8_t *end;
};

/* As part_next(), but END may cut a field of wire type 2 short. */
static inline bool part_next_cut(const uint8_t **at, const uint8_t *end, struct part *ret)
{
	struct cell_varint tag, value = { NULL, 0 };
	uint64_t len;

	if (*at >= end)
		return false;
	tag = cell_decode_varint(*at, end);
	if (!tag.at || tag.value > UINT32_MAX)
		return false;
	*ret = (struct part){ .field = (uint32_t)(tag.value >> 3),
			      .wire = (uint32_t)tag.value & 7,
			      .start = *at,
			      .at = tag.at };
	if (ret->wire == 0 || ret->wire == 2)
		value = cell_decode_varint(tag.at, end);
	ret->value = value.value;
	if (value.at && ret->wire == 2) {
		ret->at = value.at;
		len = value.value < (size_t)(end - value.at) ? value.value
							     : (size_t)(end - value.at);
	} else if (value.at) {
		len = (size_t)(value.at - tag.at);
	} else {
		len = ret->wire == 5 ? 4 : 8;
		if ((ret->wire != 5 && ret->wire != 1) || len > (size_t)(end - tag.at))
			return false;
	}
	*at = ret->end = ret->at + len;
	return true;
}

static inline size_t part_len(const struct part *part)
{
	return (size_t)(part->end - part->at);
}

/* The next field of a message from *AT on. False at its end, or if it makes no sense. */
static inline bool part_next(const uint8_t **at, const uint8_t *end, struct part *ret)
{
	return part_next_cut(at, end, ret) && (ret->wire != 2 || ret->value == part_len(ret));
}

/* The last field NUMBER in the value of OUTER. If there is none, it is empty and its field 0.
 */
static inline struct part part_find(const struct part *outer, uint32_t number)
{
	struct part found = { .start = outer->end, .at = outer->end, .end = outer->end },
		    part;

	for (const uint8_t *at = outer->at; part_next(&at, outer->end, &part);)
		if (part.field == number)
			found = part;
	return found;
}

static inline bool part_is(const struct part *part, const char *text)
{
	return part_len(part) == strlen(text) && memcmp(part->at, text, strlen(text)) == 0;
}
