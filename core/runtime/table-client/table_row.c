#include "table_row.h"

#include "table_column.h"
#include "table_warn.h"

#include <cell/internal/table/nested_json.h>
#include <cell/internal/table/write_flags.h>
#include <errno.h>
#include <string.h>

/* For rare cases: they stay out of table_row_decode(), which inlines all other steps. */
#define RARE __attribute__((noinline))

const struct cell_message_type cell_table_optional_list = { .name = "list" };

static size_t item_size(enum cell_column_kind kind)
{
	switch (kind) {
	case CELL_COLUMN_BOOL: return sizeof(bool);
	case CELL_COLUMN_INT64:
	case CELL_COLUMN_UINT64:
	case CELL_COLUMN_DOUBLE: return 8;
	case CELL_COLUMN_TEXT: return sizeof(const char *);
	default: return 4;
	}
}

/* ---- encoding ---- */

static uint64_t list_bound(const struct cell_column *column, const void *row)
{
	size_t n = column_count(column, row);

	if (column_hides_items(column, row))
		return (uint64_t)CELL_MESSAGE_SIZE_MAX + 1;
	if (column->kind == CELL_COLUMN_TEXT)
		return cell_bound_strings(column_pointer(column, row), n, 5);
	return n > CELL_MESSAGE_SIZE_MAX / 10 ? (uint64_t)CELL_MESSAGE_SIZE_MAX + 1 : n * 10;
}

/* Numbers are all in COLUMN_HEAD_MAX. */
uint64_t table_column_bound(const struct cell_column *column, const void *row)
{
	if (CELL_UNLIKELY(column->flags & CELL_COLUMN_REPEATED))
		return list_bound(column, row);
	if (column->kind < CELL_COLUMN_TEXT)
		return 0;
	switch ((enum cell_column_kind)column->kind) {
	case CELL_COLUMN_TEXT: return cell_bound_string(column_pointer(column, row));
	case CELL_COLUMN_BYTES: return cell_bound_size(column_count(column, row));
	case CELL_COLUMN_CHARS:
	case CELL_COLUMN_BLOCK: return column->size;
	case CELL_COLUMN_MESSAGE:
		return cell_bound_size(column->message->bound(column_member(column, row)));
	default: return cell_bound_size(nested_write(column_shape(column), row, NULL));
	}
}

static uint8_t *list_encode(const struct cell_column *column, const void *row, uint8_t *out)
{
	const void *items = column_pointer(column, row);
	size_t n = column_count(column, row);

	if (column->kind == CELL_COLUMN_TEXT) {
		for (size_t i = 0; i < n; i++) {
			out = cell_encode_varint(out, column->number << 3 | WIRE_BYTES);
			out = cell_encode_string(out, ((const char *const *)items)[i]);
		}
		return out;
	}
	if (!n)
		return out;
	out = cell_encode_varint(out, column->number << 3 | WIRE_BYTES);
	switch ((enum cell_column_kind)column->kind) {
	case CELL_COLUMN_BOOL: return cell_encode_packed_bool(out, items, n);
	case CELL_COLUMN_UINT32: return cell_encode_packed_uint32(out, items, n);
	case CELL_COLUMN_INT64:
	case CELL_COLUMN_UINT64: return cell_encode_packed_uint64(out, items, n);
	case CELL_COLUMN_FLOAT: return cell_encode_packed_fixed32(out, items, n);
	case CELL_COLUMN_DOUBLE: return cell_encode_packed_fixed64(out, items, n);
	default: return cell_encode_packed_int32(out, items, n);
	}
}

static uint8_t *message_encode(const struct cell_column *column, const void *row,
			       uint8_t *out)
{
	uint8_t *body = cell_encode_open(out, 0);

	return cell_encode_close(out, body,
				 column->message->encode(column_member(column, row), body));
}

/* OUT is behind the tag, which a NULL pointer takes back. */
static RARE uint8_t *nested_encode(const struct cell_column *column, const void *row,
				   uint8_t *out)
{
	const struct cell_nested *shape = column_shape(column);
	uint8_t tag[COLUMN_HEAD_MAX], *body = cell_encode_open(out, 0);

	if (shape->form == CELL_NESTED_POINTER && !column_pointer(column, row))
		return out - (cell_encode_varint(tag, column->number << 3) - tag);
	return cell_encode_close(out, body, body + nested_write(shape, row, body));
}

/* The value behind its tag. */
static uint8_t *value_encode(const struct cell_column *column, const void *row, uint8_t *out)
{
	const void *at = column_member(column, row);

	switch (column->kind) {
	case CELL_COLUMN_BOOL: return cell_encode_bool(out, *(const bool *)at);
	case CELL_COLUMN_UINT32: return cell_encode_uint32(out, *(const uint32_t *)at);
	case CELL_COLUMN_INT64:
	case CELL_COLUMN_UINT64: return cell_encode_uint64(out, *(const uint64_t *)at);
	case CELL_COLUMN_FLOAT: return cell_encode_float(out, *(const float *)at);
	case CELL_COLUMN_DOUBLE: return cell_encode_double(out, *(const double *)at);
	case CELL_COLUMN_TEXT: return cell_encode_string(out, column_pointer(column, row));
	case CELL_COLUMN_CHARS:
		return cell_encode_bytes(out, at, column_chars_len(column, row));
	case CELL_COLUMN_BYTES:
		return cell_encode_bytes(out, column_pointer(column, row),
					 column_count(column, row));
	case CELL_COLUMN_BLOCK: return cell_encode_bytes(out, at, column->size);
	case CELL_COLUMN_MESSAGE: return message_encode(column, row, out);
	case CELL_COLUMN_NESTED: return nested_encode(column, row, out);
	default: return cell_encode_int32(out, *(const int32_t *)at);
	}
}

uint8_t *table_column_encode(const struct cell_column *column, const void *row, uint8_t *out)
{
	if (column_is_null(column, row)) {
		if (CELL_UNLIKELY(column_is_list_with_has(column)))
			return write_flag_encode(out, WRITE_FLAG_NULL_LIST, column->number);
		return out;
	}
	if (CELL_UNLIKELY(column->flags & CELL_COLUMN_REPEATED))
		return list_encode(column, row, out);
	out = cell_encode_varint(out, column->number << 3 | column_wire_types[column->kind]);
	return value_encode(column, row, out);
}

size_t table_row_bound(const struct table_row_type *type, const void *row)
{
	uint64_t size = 0;

	for (size_t i = 0; i < type->n_columns && size <= CELL_MESSAGE_SIZE_MAX; i++)
		size += COLUMN_HEAD_MAX + table_column_bound(&type->columns[i], row);
	return cell_bound_end(size);
}

uint8_t *table_row_encode(const struct table_row_type *type, const void *row, uint8_t *out)
{
	for (size_t i = 0; i < type->n_columns; i++)
		out = table_column_encode(&type->columns[i], row, out);
	return out;
}

/* ---- decoding ---- */

/* Columns mostly come in the order of the struct: *NEXT is where to look first. */
static inline const struct cell_column *column_find(const struct table_row_type *type,
						    uint32_t number, size_t *next)
{
	size_t i = *next;

	if (CELL_LIKELY(i < type->n_columns && type->columns[i].number == number)) {
		*next = i + 1;
		return &type->columns[i];
	}
	for (i = 0; i < type->n_columns; i++)
		if (type->columns[i].number == number) {
			*next = i + 1;
			return &type->columns[i];
		}
	return NULL;
}

static const uint8_t *packed_decode(struct cell_decoder *d, const struct cell_column *column,
				    const uint8_t *at, const uint8_t *end,
				    struct cell_list *list)
{
	switch ((enum cell_column_kind)column->kind) {
	case CELL_COLUMN_BOOL: return cell_decode_packed_bool(d, at, end, list);
	case CELL_COLUMN_UINT32: return cell_decode_packed_uint32(d, at, end, list);
	case CELL_COLUMN_INT64:
	case CELL_COLUMN_UINT64: return cell_decode_packed_uint64(d, at, end, list);
	case CELL_COLUMN_FLOAT: return cell_decode_packed_fixed32(d, at, end, list);
	case CELL_COLUMN_DOUBLE: return cell_decode_packed_fixed64(d, at, end, list);
	default: return cell_decode_packed_int32(d, at, end, list);
	}
}

/* As cell_decode_varint(), but without a call for up to three bytes: most ids and amounts. */
static inline struct cell_varint varint_decode(const uint8_t *at, const uint8_t *end)
{
	uint64_t value = 0;

#pragma GCC unroll 3
	for (int i = 0; i < 3; i++) {
		if (CELL_UNLIKELY(at + i == end))
			break;
		value += (uint64_t)at[i] << 7 * i;
		if (at[i] < 0x80)
			return (struct cell_varint){ at + i + 1, value };
		value -= (uint64_t)0x80 << 7 * i;
	}
	return cell_decode_varint_long(at, end);
}

/* The table's column may have been widened since the program was built. */
static const char out_of_range[] = "a number that does not fit the member";

/* A number in its member's width; NULL, and why, if it does not fit. */
static const uint8_t *number_decode(struct cell_decoder *d, enum cell_column_kind kind,
				    const uint8_t *at, const uint8_t *end, void *to)
{
	struct cell_varint v = varint_decode(at, end);
	bool fits = true;

	switch (kind) {
	case CELL_COLUMN_BOOL: *(bool *)to = v.value != 0; break;
	case CELL_COLUMN_UINT32:
		fits = v.value <= UINT32_MAX;
		*(uint32_t *)to = (uint32_t)v.value;
		break;
	case CELL_COLUMN_INT64:
	case CELL_COLUMN_UINT64: *(uint64_t *)to = v.value; break;
	default:
		fits = (int64_t)v.value == (int32_t)v.value;
		*(int32_t *)to = (int32_t)v.value;
		break;
	}
	if (CELL_UNLIKELY(!fits) && v.at) {
		d->why = out_of_range;
		return NULL;
	}
	return v.at;
}

static RARE const uint8_t *scalar_decode(struct cell_decoder *d, enum cell_column_kind kind,
					 const uint8_t *at, const uint8_t *end, void *to)
{
	if (kind == CELL_COLUMN_FLOAT)
		return cell_decode_float(at, end, to);
	if (kind == CELL_COLUMN_DOUBLE)
		return cell_decode_double(at, end, to);
	return number_decode(d, kind, at, end, to);
}

static const uint8_t *list_decode(struct cell_decoder *d, const struct cell_column *column,
				  uint32_t tag, const uint8_t *at, const uint8_t *end,
				  void *row)
{
	size_t size = item_size(column->kind);
	struct cell_list list = { .n = column_count(column, row) };

	memcpy(&list.items, column_member(column, row), sizeof list.items);
	if (column->kind != CELL_COLUMN_TEXT && (tag & 7) == WIRE_BYTES) {
		at = packed_decode(d, column, at, end, &list);
	} else if (!cell_decode_room(d, &list, size, at, end, tag)) {
		at = NULL;
	} else if (column->kind == CELL_COLUMN_TEXT) {
		at = cell_decode_string(d, at, end, &((const char **)list.items)[list.n++]);
	} else {
		at = scalar_decode(d, column->kind, at, end,
				   (uint8_t *)list.items + size * list.n++);
	}
	*column_count_in(column, row) = list.n;
	memcpy(column_member_of(column, row), &list.items, sizeof list.items);
	return at;
}

/* Behind a message comes a tag that is not read yet: its texts cannot stay in place. */
static RARE const uint8_t *message_decode(struct cell_decoder *d,
					  const struct cell_column *column, const uint8_t *at,
					  const uint8_t *end, void *row)
{
	unsigned flags = d->flags & CELL_DECODE_IN_PLACE ? CELL_DECODE_BYTES_STAY : d->flags;
	const uint8_t *stop = NULL;

	at = cell_decode_length(d, at, end, &stop);
	if (!at)
		return NULL;
	if (column->kind == CELL_COLUMN_NESTED)
		d->code = nested_read(column_shape(column), row, at, (size_t)(stop - at),
				      NESTED_SKIP_EXACT, table_warn_null_member, d->arena,
				      d->err);
	else
		d->code =
			column->message->decode(column_member_of(column, row), at,
						(size_t)(stop - at), flags, d->arena, d->err);
	return d->code < 0 ? NULL : stop;
}

static inline const uint8_t *column_decode(struct cell_decoder *d,
					   const struct cell_column *column,
					   const uint8_t *at, const uint8_t *end, void *row)
{
	void *to = column_member_of(column, row);

	switch (column->kind) {
	case CELL_COLUMN_TEXT: return cell_decode_string(d, at, end, to);
	case CELL_COLUMN_CHARS: return cell_decode_chars(d, at, end, to, column->size);
	case CELL_COLUMN_BYTES:
		return cell_decode_bytes(d, at, end, column_count_in(column, row), to);
	case CELL_COLUMN_BLOCK: return cell_decode_block(d, at, end, to, column->size);
	case CELL_COLUMN_NESTED:
	case CELL_COLUMN_MESSAGE: return message_decode(d, column, at, end, row);
	case CELL_COLUMN_INT64:
	case CELL_COLUMN_UINT64: return number_decode(d, CELL_COLUMN_UINT64, at, end, to);
	case CELL_COLUMN_UINT32: return number_decode(d, CELL_COLUMN_UINT32, at, end, to);
	case CELL_COLUMN_INT32:
	case CELL_COLUMN_ENUM: return number_decode(d, CELL_COLUMN_INT32, at, end, to);
	default: return scalar_decode(d, column->kind, at, end, to);
	}
}

/* The member of a column that did not come: NULL is all bits zero, but texts and messages. */
static inline int fill_absent(const struct cell_column *column, void *row,
			      struct cell_arena *arena, struct cell_error *err)
{
	void *to = column_member_of(column, row);

	/* It is empty, unless items or its flag follow. */
	if (CELL_UNLIKELY(column_is_list_with_has(column)))
		*((bool *)row + column->has_offset) = true;
	if (column->kind < CELL_COLUMN_TEXT)
		return 0;
	if (column->kind == CELL_COLUMN_NESTED)
		nested_clear(column_shape(column), row);
	if (column->kind == CELL_COLUMN_MESSAGE)
		return column->message->decode(to, NULL, 0, 0, arena, err);
	if (column->kind == CELL_COLUMN_TEXT && !(column->flags & CELL_COLUMN_REPEATED))
		memcpy(to, &(const char *){ "" }, sizeof(const char *));
	return 0;
}

static inline void mark_present(const struct cell_column *column, void *row)
{
	if (column->has_offset != UINT32_MAX)
		*(bool *)((uint8_t *)row + column->has_offset) = true;
}

static RARE int decode_failed(const struct table_row_type *type,
			      const struct cell_column *column, const struct cell_decoder *d)
{
	int code = d->code == -ENOMEM ? -ENOMEM : CELL_INTERNAL;
	const char *name = column ? column->name : "a column that is not known";

	if (d->why == out_of_range)
		code = CELL_OUT_OF_RANGE;
	if (d->code && !d->why && d->code != -ENOMEM) {
		d->err->code = code;
		return cell_wrap(d->err, code, "%s.%s", type->name, name);
	}
	return cell_fail(d->err, code, "%s.%s: %s", type->name, name,
			 d->why ? d->why : "cut short, or not a number");
}

/* AT is behind the tag of WRITE_FLAG_NULL_LIST. */
static const uint8_t *null_list_decode(const struct table_row_type *type, const uint8_t *at,
				       const uint8_t *end, void *row)
{
	const struct cell_varint number = cell_decode_varint(at, end);
	const struct cell_column *column = NULL;

	if (number.at)
		column = column_find(type, (uint32_t)number.value, &(size_t){ 0 });
	if (column && column_is_list_with_has(column))
		*((bool *)row + column->has_offset) = false;
	return number.at;
}

/* The fields from AT on, in any order. */
static RARE int rest_decode(struct cell_decoder *d, const struct table_row_type *type,
			    const uint8_t *at, const uint8_t *end, void *row)
{
	const struct cell_column *column = NULL;
	size_t next = 0;

	while (at < end) {
		uint32_t tag = *at++;

		*d->late = 0;
		column = NULL;
		if (CELL_UNLIKELY(tag >= 0x80))
			at = cell_decode_tag(d, at, end, &tag);
		if (CELL_UNLIKELY(!at))
			break;
		column = column_find(type, tag >> 3, &next);
		if (CELL_UNLIKELY(tag == WRITE_FLAG_NULL_LIST << 3)) {
			at = null_list_decode(type, at, end, row);
		} else if (CELL_UNLIKELY(!column)) {
			at = cell_decode_skip(d, at, end, tag);
		} else if (CELL_UNLIKELY(column->flags & CELL_COLUMN_REPEATED) &&
			   ((tag & 7) == WIRE_BYTES ||
			    (tag & 7) == column_wire_types[column->kind])) {
			at = list_decode(d, column, tag, at, end, row);
		} else if (CELL_UNLIKELY((tag & 7) != column_wire_types[column->kind])) {
			d->why = "its type differs from the struct's member";
			at = NULL;
		} else {
			at = column_decode(d, column, at, end, row);
		}
		if (CELL_UNLIKELY(!at))
			break;
		if (column)
			mark_present(column, row);
	}
	*d->late = 0;
	return CELL_LIKELY(at != NULL) ? 0 : decode_failed(type, column, d);
}

/* Whether BYTE is the whole tag of COLUMN, and COLUMN is no list. */
static inline bool is_tag_of(const struct cell_column *column, uint8_t byte)
{
	return byte < 0x80 &&
	       byte == (column->number << 3 | column_wire_types[column->kind]) &&
	       !(column->flags & CELL_COLUMN_REPEATED);
}

/* Most rows have their fields in the order of the struct, and one pass reads them all. */
__attribute__((flatten)) int table_row_decode(const struct table_row_type *type, void *row,
					      const uint8_t *bytes, size_t len,
					      unsigned flags, struct cell_arena *arena,
					      struct cell_error *err)
{
	const struct cell_column *column = type->columns, *last = column + type->n_columns;
	const uint8_t *at = bytes, *end = len ? bytes + len : bytes;
	struct cell_decoder d;

	memset(row, 0, type->size);
	cell_decode_begin(&d, flags, arena, err);
	for (; column < last; column++) {
		if (CELL_UNLIKELY(at == end || !is_tag_of(column, *at))) {
			int r = fill_absent(column, row, arena, err);

			if (r < 0)
				return r;
			continue;
		}
		*d.late = 0;
		at = column_decode(&d, column, at + 1, end, row);
		if (CELL_UNLIKELY(!at))
			return decode_failed(type, column, &d);
		mark_present(column, row);
	}
	if (CELL_UNLIKELY(at != end))
		return rest_decode(&d, type, at, end, row);
	*d.late = 0;
	return 0;
}
