/* The fields of an encoded message, one by one. Pure. */
#pragma once

#include <cell/codec.h>

struct part {
	uint32_t field;
	uint32_t wire;
	const uint8_t *start; /* of the tag */
	const uint8_t *at;    /* of the value, behind its length */
	const uint8_t *end;
};

/* The next field of a message from *AT on. False at its end, or if it makes no sense. */
static inline bool part_next(const uint8_t **at, const uint8_t *end, struct part *ret)
{
	struct cell_varint tag, value;

	if (*at >= end)
		return false;
	tag = cell_decode_varint(*at, end);
	if (!tag.at)
		return false;
	*ret = (struct part){ .field = (uint32_t)(tag.value >> 3),
			      .wire = (uint32_t)tag.value & 7,
			      .start = *at,
			      .at = tag.at };
	if (ret->wire == 5 || ret->wire == 1) {
		ret->end = tag.at + (ret->wire == 5 ? 4 : 8);
	} else {
		value = cell_decode_varint(tag.at, end);
		if (!value.at || (ret->wire != 0 && ret->wire != 2))
			return false;
		ret->end = value.at;
		if (ret->wire == 2) {
			if (value.value > (size_t)(end - value.at))
				return false;
			ret->at = value.at;
			ret->end = value.at + value.value;
		}
	}
	*at = ret->end;
	return ret->end <= end;
}
