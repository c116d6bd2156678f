#include "wire.h"

#include <cell/codec.h>
#include <string.h>

/* Read a value of the type WIRE. Returns where it ends, or NULL if it is broken. */
static inline __attribute__((always_inline)) const uint8_t *piece_read(
	unsigned wire, const uint8_t *at, const uint8_t *end, struct gql_piece *piece)
{
	struct cell_varint varint;
	uint32_t low = 0;

	if (wire == 0 || wire == 2) {
		varint = cell_decode_varint(at, end);
		*piece = (struct gql_piece){ .at = varint.at, .bits = varint.value };
		if (wire == 0 || !varint.at)
			return varint.at;
		return varint.value <= (size_t)(end - varint.at) ? varint.at + varint.value
								 : NULL;
	}
	piece->at = at;
	if (wire == 1)
		return cell_decode_fixed64(at, end, &piece->bits);
	if (wire != 5)
		return NULL;
	at = cell_decode_fixed32(at, end, &low);
	piece->bits = low;
	return at;
}

/* The general case of gql_wire_scan(), for the field at START. Returns as piece_read(). */
static __attribute__((noinline)) const uint8_t *field_scan(const struct gql_shape *shape,
							   const uint8_t *start,
							   const uint8_t *end,
							   struct gql_piece *slots)
{
	const struct cell_varint tag = cell_decode_varint(start, end);
	const unsigned wire = tag.value & 7;
	const struct gql_member *member;
	const struct schema_field *field;
	struct gql_piece piece, *slot;

	if (!tag.at || tag.value > UINT32_MAX)
		return NULL;
	end = piece_read(wire, tag.at, end, &piece);
	member = gql_member_numbered(shape, (uint32_t)tag.value >> 3);
	if (!end || !member)
		return end;
	field = member->field;
	if (!(wire == 2 && field->is_repeated) && wire != schema_wire_type(field->type))
		return end;
	for (size_t i = 0; field->oneof && i < shape->n_members; i++)
		if (shape->members[i].field->oneof == field->oneof && i != member->slot)
			slots[i] = (struct gql_piece){ 0 };
	slot = &slots[member->slot];
	if (field->is_repeated || field->message) {
		piece.at = slot->at ?: start;
		piece.bits = (size_t)(end - piece.at);
	}
	*slot = piece;
	return end;
}

bool gql_wire_scan(const struct gql_shape *shape, struct gql_piece message,
		   struct gql_piece *slots)
{
	const uint8_t *at = message.at, *end = at + message.bits;

	memset(slots, 0, shape->n_members * sizeof *slots);
	while (at < end) {
		const uint8_t tag = *at;

		if (tag < GQL_SHORT_TAGS && shape->slot_by_tag[tag])
			at = piece_read(tag & 7, at + 1, end,
					&slots[shape->slot_by_tag[tag] - 1]);
		else
			at = field_scan(shape, at, end, slots);
		if (!at)
			return false;
	}
	return true;
}

void gql_items_init(struct gql_items *items, const struct schema_field *field,
		    struct gql_piece message)
{
	const uint8_t *at = message.at ?: (const uint8_t *)"";
	const uint32_t tag = field->number << 3 | schema_wire_type(field->type);

	*items = (struct gql_items){ .at = at,
				     .end = at + message.bits,
				     .packed_end = at,
				     .tag = tag,
				     .packed_tag = field->is_repeated ? field->number << 3 | 2
								      : tag };
}

bool gql_items_next(struct gql_items *items, struct gql_piece *ret_item)
{
	while (items->at < items->end) {
		struct cell_varint tag = { .at = items->at, .value = items->tag };
		const uint8_t *end = items->packed_end;
		struct gql_piece piece;

		if (items->at >= end) {
			end = items->end;
			tag = cell_decode_varint(items->at, end);
		}
		end = tag.at ? piece_read(tag.value & 7, tag.at, end, &piece) : NULL;
		if (!end) {
			items->is_broken = true;
			return false;
		}
		items->at = end;
		if (tag.value == items->tag) {
			*ret_item = piece;
			return true;
		}
		if (tag.value == items->packed_tag) {
			items->at = piece.at;
			items->packed_end = end;
		}
	}
	return false;
}
