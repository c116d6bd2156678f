/*
 * From protobuf bytes to JSON, and examples of messages. One walk serves both kinds of
 * result, values and text: json_out.h hides which it is.
 */
#include <cell/codec.h>
#include <cell/internal/array.h>
#include <cell/internal/json/out.h>
#include <cell/internal/json/parts.h>
#include <cell/internal/json/text.h>
#include <cell/internal/memory.h>
#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Messages of examples go this deep, so that one that contains itself ends. */
#define EXAMPLE_NESTING_MAX 3
/* More fields take their slots from the heap: 200 levels must fit on a task's stack. */
#define SLOTS_ON_STACK 8

/* An empty message, so that no text is NULL. */
static const uint8_t none[1];

/* One field on the wire. */
struct piece {
	uint32_t tag;
	uint64_t bits;           /* of a number; else the length */
	const uint8_t *at, *end; /* of what has a length */
};

/* The tags of a field's first and last piece. NULL if it has none. */
struct slot {
	const uint8_t *first, *last;
};

int json_broken(struct json_decoder *d, const struct schema_message *type,
		const struct schema_field *field, const char *why)
{
	return field ? cell_fail(d->err, -EPROTO, "%s: %.80s.%.60s: %s", d->name, type->name,
				 field->name, why)
		     : cell_fail(d->err, -EPROTO, "%s: %.80s: %s", d->name, type->name, why);
}

static int charge(struct json_decoder *d, size_t n)
{
	if (n > JSON_VALUES_MAX - d->values)
		return cell_fail(d->err, -EMSGSIZE, "%s: more than %u values", d->name,
				 JSON_VALUES_MAX);
	d->values += (unsigned)n;
	return 0;
}

/* ---- the wire ------------------------------------------------------------------------ */

/* One scalar's bits at AT; NULL if they are cut short. */
static const uint8_t *bits_read(unsigned wire, const uint8_t *at, const uint8_t *end,
				uint64_t *ret_bits)
{
	struct cell_varint varint;
	uint32_t small = 0;

	switch (wire) {
	case 1: return cell_decode_fixed64(at, end, ret_bits);
	case 5:
		at = cell_decode_fixed32(at, end, &small);
		*ret_bits = small;
		return at;
	default:
		varint = cell_decode_varint(at, end);
		*ret_bits = varint.value;
		return varint.at;
	}
}

/* Returns where the next piece begins. NULL if it is broken; its tag is 0 if that is why. */
static __attribute__((noinline)) const uint8_t *piece_read(const uint8_t *at,
							   const uint8_t *end,
							   struct piece *piece)
{
	struct cell_varint tag = cell_decode_varint(at, end);
	struct cell_decoder skip;
	unsigned wire = tag.value & 7;

	*piece = (struct piece){ 0 };
	if (!tag.at || tag.value > UINT32_MAX || tag.value >> 3 == 0)
		return NULL;
	piece->tag = (uint32_t)tag.value;
	if (wire > 2 && wire != 5) {
		cell_decode_begin(&skip, 0, NULL, NULL);
		return cell_decode_skip(&skip, tag.at, end, piece->tag);
	}
	at = bits_read(wire, tag.at, end, &piece->bits);
	if (!at || wire != 2)
		return at;
	if (piece->bits > (size_t)(end - at))
		return NULL;
	piece->at = at;
	return piece->end = at + piece->bits;
}

/* Whether PIECE has a value of FIELD: with its own wire type, or packed and not empty. */
static bool is_piece_of(const struct schema_field *field, const struct piece *piece)
{
	unsigned wire = piece->tag & 7;

	return piece->tag >> 3 == field->number &&
	       (wire == schema_wire_type(field->type) ||
		(wire == 2 && field->is_repeated && piece->bits));
}

/* Check the message from AT to END, and note in SLOTS where its fields are. */
static int slots_fill(struct json_decoder *d, const struct schema_message *type,
		      const uint8_t *at, const uint8_t *end, struct slot *slots)
{
	for (size_t guess = 0; at < end;) {
		const struct schema_field *field;
		const uint8_t *tag = at;
		struct piece piece;
		struct slot *slot;

		at = piece_read(at, end, &piece);
		if (!piece.tag)
			return json_broken(d, type, NULL, "a field's tag is invalid");
		/* Most encoders write the fields in their order. */
		field = guess < type->n_fields && type->fields[guess].number == piece.tag >> 3
				? &type->fields[guess]
				: schema_field(type, piece.tag >> 3);
		if (!at)
			return json_broken(d, type, field, "it is cut short");
		if (!field || !is_piece_of(field, &piece))
			continue;
		if (charge(d, 1) < 0)
			return -EMSGSIZE;
		/* Another member of the same oneof is no longer what is set. */
		for (size_t i = 0; field->oneof && i < type->n_fields; i++)
			if (type->fields[i].oneof == field->oneof &&
			    &type->fields[i] != field)
				slots[i].first = NULL;
		slot = &slots[field - type->fields];
		slot->first = slot->first ?: tag;
		slot->last = tag;
		guess = (size_t)(slot - slots) + 1;
	}
	return 0;
}

/* Take the first piece out of SLOT. Returns 1, 0 if none is left, or -EMSGSIZE. */
static int slot_next(struct json_decoder *d, const struct schema_field *field,
		     struct slot *slot, const uint8_t *end, struct piece *piece)
{
	while (slot->first && slot->first <= slot->last) {
		slot->first = piece_read(slot->first, end, piece);
		if (is_piece_of(field, piece))
			return 1;
		/* Fields that take turns are read again for each of them. */
		if (charge(d, 1) < 0)
			return -EMSGSIZE;
	}
	return 0;
}

/* The piece of a single field that counts: the last, or else the default. */
static struct piece slot_last(const struct schema_field *field, const struct slot *slot,
			      const uint8_t *end)
{
	struct piece piece = { .at = end, .end = end };

	if (slot->first)
		(void)piece_read(slot->last, end, &piece);
	else if (field->enumeration)
		piece.bits = (uint32_t)field->enumeration->values[0].number;
	return piece;
}

/* ---- scalars ------------------------------------------------------------------------- */

static void real_put(struct json_out *out, double value)
{
	const char *word = isnan(value) ? "NaN" : value < 0 ? "-Infinity" : "Infinity";

	if (isfinite(value))
		json_out_value(out, json_real(value));
	else
		(void)json_out_string(out, word, strlen(word));
}

static void enum_put(struct json_out *out, const struct schema_enum *type, int32_t number)
{
	size_t i = 0;

	while (i < type->n_values && type->values[i].number != number)
		i++;
	if (type->is_null)
		json_out_value(out, json_null());
	else if (i < type->n_values)
		(void)json_out_string(out, type->values[i].name,
				      strlen(type->values[i].name));
	else
		json_out_integer(out, (uint64_t)(int64_t)number, true, false);
}

static void base64_put(struct json_out *out, const uint8_t *bytes, size_t len)
{
	char *text = malloc(TEXT_BASE64_SIZE(len));

	if (text) {
		text_base64_encode(text, bytes, len);
		(void)json_out_string(out, text, TEXT_BASE64_SIZE(len) - 1);
	}
	out->has_failed |= !text;
	free(text);
}

uint64_t json_integer_of(const struct schema_field *field, uint64_t bits)
{
	uint32_t low = (uint32_t)bits;

	switch (field->type) {
	case FIELD_SINT64: return bits >> 1 ^ (0 - (bits & 1));
	case FIELD_INT32:
	case FIELD_SFIXED32: return (uint64_t)(int64_t)(int32_t)low;
	case FIELD_SINT32: return (uint64_t)(int64_t)(int32_t)(low >> 1 ^ (0 - (low & 1)));
	case FIELD_UINT32:
	case FIELD_FIXED32: return low;
	default: return bits;
	}
}

static bool is_signed(const struct schema_field *field)
{
	return field->type != FIELD_UINT64 && field->type != FIELD_FIXED64;
}

/* An integer of 64 bits: as text, since JavaScript's numbers do not hold it; or a time. */
static int wide_put(struct json_decoder *d, const struct schema_message *type,
		    const struct schema_field *field, uint64_t value)
{
	int digits = json_time_digits(&d->style, field);
	char text[TEXT_TIME_SIZE];

	if (digits < 0)
		json_out_integer(&d->out, value, is_signed(field), !d->style.has_numbers);
	else if (text_ticks_write(text, (int64_t)value, digits))
		(void)json_out_string(&d->out, text, strlen(text));
	else
		return json_broken(d, type, field, "the time is out of range");
	return 0;
}

static int scalar_put(struct json_decoder *d, const struct schema_message *type,
		      const struct schema_field *field, const struct piece *piece)
{
	uint32_t low = (uint32_t)piece->bits;
	double number;
	float single;

	switch (field->type) {
	case FIELD_STRING:
		if (!json_out_string(&d->out, (const char *)piece->at, piece->bits))
			return json_broken(d, type, field, "not UTF-8 text");
		break;
	case FIELD_BYTES: base64_put(&d->out, piece->at, piece->bits); break;
	case FIELD_DOUBLE:
		memcpy(&number, &piece->bits, sizeof number);
		real_put(&d->out, number);
		break;
	case FIELD_FLOAT:
		memcpy(&single, &low, sizeof single);
		real_put(&d->out,
			 isfinite(single) ? text_float_as_double(single) : (double)single);
		break;
	case FIELD_BOOL: json_out_value(&d->out, json_boolean(piece->bits != 0)); break;
	case FIELD_ENUM: enum_put(&d->out, field->enumeration, (int32_t)low); break;
	case FIELD_INT64:
	case FIELD_SFIXED64:
	case FIELD_SINT64:
	case FIELD_UINT64:
	case FIELD_FIXED64:
		return wide_put(d, type, field, json_integer_of(field, piece->bits));
	default: json_out_integer(&d->out, json_integer_of(field, piece->bits), true, false);
	}
	return 0;
}

/* ---- fields -------------------------------------------------------------------------- */

static int message_put(struct json_decoder *d, const struct schema_message *type,
		       unsigned depth, const uint8_t *at, const uint8_t *end);

/* A message that comes in several pieces: protobuf merges them. */
static __attribute__((noinline)) int merged_put(struct json_decoder *d,
						const struct schema_field *field,
						unsigned depth, struct slot *slot,
						const uint8_t *end)
{
	uint8_t *bytes = malloc((size_t)(end - slot->first));
	struct piece piece;
	size_t len = 0;
	int r;

	if (!bytes)
		return no_memory(d->err, "%s", d->name);
	while ((r = slot_next(d, field, slot, end, &piece)) > 0) {
		memcpy(bytes + len, piece.at, piece.bits);
		len += piece.bits;
	}
	r = r ? r : message_put(d, field->message, depth + 1, bytes, bytes + len);
	free(bytes);
	return r;
}

static int single_put(struct json_decoder *d, const struct schema_message *type,
		      const struct schema_field *field, unsigned depth, struct slot *slot,
		      const uint8_t *end)
{
	struct piece piece = slot_last(field, slot, end);

	if (!field->message)
		return scalar_put(d, type, field, &piece);
	if (slot->first && slot->first != slot->last)
		return merged_put(d, field, depth, slot, end);
	return message_put(d, field->message, depth + 1, piece.at, piece.end);
}

/* An entry of a map. It has both members, be they default or not. */
static __attribute__((noinline)) int entry_put(struct json_decoder *d,
					       const struct schema_message *type,
					       unsigned depth, const uint8_t *at,
					       const uint8_t *end)
{
	const struct schema_field *key = type->by_number[0], *value = type->by_number[1];
	char number[TEXT_NUMBER_SIZE];
	struct slot slots[2] = { 0 };
	int r = charge(d, 3) ?: slots_fill(d, type, at, end, slots);
	struct piece piece = slot_last(key, &slots[key - type->fields], end);
	const char *text = (const char *)piece.at;

	if (r < 0)
		return r;
	if (key->type == FIELD_BOOL)
		text = piece.bits ? "true" : "false";
	else if (key->type != FIELD_STRING)
		text = text_integer_write(number, json_integer_of(key, piece.bits),
					  is_signed(key));
	if (!json_out_key(&d->out, text,
			  key->type == FIELD_STRING ? piece.bits : strlen(text)))
		return json_broken(d, type, key, "not UTF-8 text");
	return single_put(d, type, value, depth, &slots[value - type->fields], end);
}

static int packed_put(struct json_decoder *d, const struct schema_message *type,
		      const struct schema_field *field, struct piece *piece)
{
	int r = 0;

	while (r == 0 && piece->at < piece->end) {
		piece->at = bits_read(schema_wire_type(field->type), piece->at, piece->end,
				      &piece->bits);
		if (!piece->at)
			return json_broken(d, type, field, "its items are cut short");
		json_out_item(&d->out);
		r = charge(d, 1) ?: scalar_put(d, type, field, piece);
	}
	return r;
}

static int field_put(struct json_decoder *d, const struct schema_message *type,
		     const struct schema_field *field, unsigned depth, struct slot *slot,
		     const uint8_t *end)
{
	struct piece piece;
	json_t *outer;
	int r;

	if (!field->is_repeated)
		return single_put(d, type, field, depth, slot, end);
	outer = json_out_open(&d->out, field->is_map ? '{' : '[');
	while ((r = slot_next(d, field, slot, end, &piece)) > 0) {
		if (field->is_map) {
			r = entry_put(d, field->message, depth + 1, piece.at, piece.end);
		} else if ((piece.tag & 7) != schema_wire_type(field->type)) {
			r = packed_put(d, type, field, &piece);
		} else {
			json_out_item(&d->out);
			r = field->message ? message_put(d, field->message, depth + 1,
							 piece.at, piece.end)
					   : scalar_put(d, type, field, &piece);
		}
		if (r < 0)
			break;
	}
	json_out_close(&d->out, field->is_map ? '}' : ']', outer);
	return r;
}

static bool is_zero(const struct schema_field *field, uint64_t bits)
{
	if (field->type == FIELD_ENUM)
		return (int32_t)bits == field->enumeration->values[0].number &&
		       (uint32_t)bits == 0;
	return schema_wire_type(field->type) == 0 && field->type != FIELD_INT64 &&
			       field->type != FIELD_UINT64 && field->type != FIELD_SINT64 &&
			       field->type != FIELD_BOOL
		       ? (uint32_t)bits == 0
		       : bits == 0;
}

/* A default value is as good as none where absence cannot be told. */
static bool is_set(const struct schema_field *field, const struct slot *slot,
		   const uint8_t *end)
{
	return slot->first && (field->has_presence || field->is_repeated ||
			       !is_zero(field, slot_last(field, slot, end).bits));
}

/* ---- messages ------------------------------------------------------------------------ */

static int members_put(struct json_decoder *d, const struct schema_message *type,
		       unsigned depth, struct slot *slots, const uint8_t *end)
{
	bool is_ordinary = !type->is_map_entry && type->special == SCHEMA_ORDINARY;
	bool keeps_names = (d->style.flags & CELL_JSON_PROTO_NAMES) && is_ordinary;
	json_t *outer = json_out_open(&d->out, '{');
	int r = 0;

	for (size_t i = 0; r == 0 && i < type->n_fields; i++) {
		const struct schema_field *field = &type->fields[i];
		const char *key = keeps_names ? field->name : field->json_name;
		bool is_null = field->has_presence && !slots[i].first;

		if (is_null ? !d->style.has_nulls || field->oneof || !is_ordinary
			    : !(d->style.flags & CELL_JSON_DEFAULTS) &&
				      !is_set(field, &slots[i], end))
			continue;
		if (!json_out_key(&d->out, key, strlen(key)))
			r = json_broken(d, type, field, "its name is not UTF-8 text");
		else if (is_null)
			json_out_value(&d->out, json_null());
		else if (field->is_secret && d->style.flags & JSON_HIDE_SECRETS)
			(void)json_out_string(&d->out, "(secret)", strlen("(secret)"));
		else
			r = field_put(d, type, field, depth, &slots[i], end);
	}
	json_out_close(&d->out, '}', outer);
	return r;
}

/* As an object, whatever its type. */
static int object_put(struct json_decoder *d, const struct schema_message *type,
		      unsigned depth, const uint8_t *at, const uint8_t *end)
{
	struct slot few[SLOTS_ON_STACK], *slots = few;
	int r;

	if (depth > 2 * JSON_NESTING_MAX)
		return json_broken(d, type, NULL, "messages nest too deep");
	/* Room for all fields is taken for each message, so it counts. */
	r = charge(d, 1 + type->n_fields);
	if (r < 0)
		return r;
	if (type->n_fields <= SLOTS_ON_STACK)
		memset(few, 0, type->n_fields * sizeof *few);
	else if (!(slots = calloc(type->n_fields, sizeof *slots)))
		return no_memory(d->err, "%s", d->name);
	r = slots_fill(d, type, at, end, slots) ?: members_put(d, type, depth, slots, end);
	if (slots != few)
		free(slots);
	return r;
}

int json_take_message(struct json_decoder *d, const struct schema_message *type,
		      unsigned depth, const uint8_t *at, const uint8_t *end, json_t **ret)
{
	struct json_out outer = d->out;
	json_t *object;
	int r;

	d->out = (struct json_out){ 0 };
	r = object_put(d, type, depth, at, end);
	if (r == 0 && d->out.has_failed)
		r = no_memory(d->err, "%s", d->name);
	object = d->out.root;
	d->out = outer;
	if (r == 0 && type->special == SCHEMA_ORDINARY)
		*ret = json_incref(object);
	else if (r == 0)
		r = json_take_known(d, type, depth, object, ret);
	json_decref(object);
	return r;
}

static int message_put(struct json_decoder *d, const struct schema_message *type,
		       unsigned depth, const uint8_t *at, const uint8_t *end)
{
	json_t *value = NULL;
	int r;

	if (type->special == SCHEMA_ORDINARY)
		return object_put(d, type, depth, at, end);
	r = json_take_message(d, type, depth, at, end, &value);
	if (r == 0)
		json_out_value(&d->out, value);
	return r;
}

json_t *json_default(const struct schema_field *field)
{
	struct json_decoder d = { .name = "" };

	if (field->message && !field->is_repeated)
		return json_null();
	(void)field_put(&d, NULL, field, 0, &(struct slot){ 0 }, none);
	return d.out.root;
}

int json_from_bytes(const struct schema_message *type, const uint8_t *bytes, size_t len,
		    unsigned flags, const char *name, json_t **ret_value,
		    struct cell_error *err)
{
	struct json_decoder d = { .err = err, .name = name, .style.flags = flags };

	bytes = bytes ?: none;
	return json_take_message(&d, type, 0, bytes, bytes + len, ret_value);
}

int json_text_from_bytes(struct strbuf *text, const struct schema_message *type, bool is_bare,
			 const uint8_t *bytes, size_t len, const struct json_style *style,
			 struct cell_error *err)
{
	struct json_decoder d = {
		.err = err, .name = "writing JSON", .style = *style, .out.text = text
	};
	const uint8_t *at = bytes ?: none, *end = at + len;
	struct slot slot = { 0 };
	int r = is_bare ? slots_fill(&d, type, at, end, &slot)
				  ?: field_put(&d, type, type->fields, 0, &slot, end)
			: message_put(&d, type, 0, at, end);

	return r == 0 && (d.out.has_failed || text->failed) ? no_memory(err, "%s", d.name)
							    : r;
}

bool json_bytes_of(const struct schema_field *field, const uint8_t *bytes, size_t len,
		   struct cell_bytes *ret_value)
{
	struct cell_bytes value = { .at = none };
	struct piece piece;

	for (const uint8_t *at = bytes; len && at < bytes + len;) {
		at = piece_read(at, bytes + len, &piece);
		if (!at)
			return false;
		if (is_piece_of(field, &piece))
			value = (struct cell_bytes){ .at = piece.at, .len = piece.bits };
	}
	*ret_value = value;
	return true;
}

/* ---- examples
 * -------------------------------------------------------------------------------- */

static json_t *example_message(const struct schema_message *type, unsigned depth);

static json_t *example_value(const struct schema_field *field, unsigned depth)
{
	struct schema_field one = *field;

	if (field->message)
		return example_message(field->message, depth + 1);
	one.is_repeated = false;
	return json_default(&one);
}

/* The text that stands for a map's key. */
static const char *key_text(const json_t *key, char out[32])
{
	if (json_is_string(key))
		return json_string_value(key);
	if (json_is_integer(key)) {
		(void)snprintf(out, 32, "%" JSON_INTEGER_FORMAT, json_integer_value(key));
		return out;
	}
	return json_is_true(key) ? "true" : "false";
}

/* One entry, under a key that its type allows. */
static json_t *example_map(const struct schema_message *entry, unsigned depth)
{
	json_t *map = json_object(), *key = json_default(entry->by_number[0]);
	char number[32];
	const char *text = key ? key_text(key, number) : NULL;

	if (text)
		(void)json_object_set_new(map, *text ? text : "key",
					  example_value(entry->by_number[1], depth));
	json_decref(key);
	return map;
}

static json_t *example_field(const struct schema_field *field, unsigned depth)
{
	const struct schema_message *message = field->message;
	json_t *list;

	if (message && message->special == SCHEMA_ORDINARY && depth >= EXAMPLE_NESTING_MAX)
		return field->is_map || !field->is_repeated ? json_object() : json_array();
	if (message && field->is_map)
		return example_map(message, depth);
	if (!field->is_repeated)
		return example_value(field, depth);
	list = json_array();
	(void)json_array_append_new(list, example_value(field, depth));
	return list;
}

static json_t *example_message(const struct schema_message *type, unsigned depth)
{
	json_t *object;

	if (type->special != SCHEMA_ORDINARY)
		return json_known_example(type);
	object = json_object();
	for (size_t i = 0; object && i < type->n_fields; i++) {
		const struct schema_field *field = &type->fields[i];

		/* Of a oneof only the first: two would be refused. */
		if (field->oneof && i && type->fields[i - 1].oneof == field->oneof)
			continue;
		(void)json_object_set_new(object, field->json_name,
					  example_field(field, depth));
	}
	return object;
}

json_t *json_example(const struct schema_message *type)
{
	return example_message(type, 0);
}
