#include "layout.h"

#include <cell/defaults.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/raw.h>
#include <cell/time.h>

#include <google/protobuf/timestamp.cell.h>

/* ---- a cell_time that is encoded as a Timestamp ---- */

static struct protobuf_timestamp stamp_of(const cell_time *time)
{
	return (struct protobuf_timestamp){ cell_time_seconds(*time),
					    cell_time_nanos(*time) };
}

static size_t time_bound(const void *time)
{
	const struct protobuf_timestamp stamp = stamp_of(time);

	return protobuf_timestamp_type.bound(&stamp);
}

static uint8_t *time_encode(const void *time, uint8_t *out)
{
	const struct protobuf_timestamp stamp = stamp_of(time);

	return protobuf_timestamp_type.encode(&stamp, out);
}

static int time_decode(void *time, const uint8_t *bytes, size_t len, unsigned flags,
		       struct cell_arena *arena, struct cell_error *err)
{
	struct protobuf_timestamp stamp;
	int r = protobuf_timestamp_type.decode(&stamp, bytes, len, flags, arena, err);

	if (r == 0 && cell_time_from(stamp.seconds, stamp.nanos, time) < 0)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "no time of the years 1 to 9999");
	return r;
}

static const struct cell_message_type time_type = { .name = "google.protobuf.Timestamp",
						    .size = sizeof(cell_time),
						    .bound = time_bound,
						    .encode = time_encode,
						    .decode = time_decode };

/* ---- a message that stays encoded; unlike a cell_raw, it owns its bytes ---- */

static size_t kept_bound(const void *raw)
{
	return cell_raw_type.bound(raw);
}

static uint8_t *kept_encode(const void *raw, uint8_t *out)
{
	return cell_raw_type.encode(raw, out);
}

static int kept_decode(void *to, const uint8_t *bytes, size_t len, unsigned,
		       struct cell_arena *arena, struct cell_error *err)
{
	struct cell_raw *raw = to;

	*raw = (struct cell_raw){ arena_copy(arena, bytes, len), len };
	return raw->bytes ? 0 : no_memory(err, "%zu bytes", len);
}

static const struct cell_message_type kept_type = { .name = "message",
						    .size = sizeof(struct cell_raw),
						    .bound = kept_bound,
						    .encode = kept_encode,
						    .decode = kept_decode };

/* ---- the struct ---- */

static const struct {
	uint8_t kind, size;
} members[] = {
	[TABLE_COLUMN_TYPE_BOOL] = { CELL_COLUMN_BOOL, sizeof(bool) },
	[TABLE_COLUMN_TYPE_INT32] = { CELL_COLUMN_INT32, 4 },
	[TABLE_COLUMN_TYPE_UINT32] = { CELL_COLUMN_UINT32, 4 },
	[TABLE_COLUMN_TYPE_INT64] = { CELL_COLUMN_INT64, 8 },
	[TABLE_COLUMN_TYPE_UINT64] = { CELL_COLUMN_UINT64, 8 },
	[TABLE_COLUMN_TYPE_FLOAT] = { CELL_COLUMN_FLOAT, 4 },
	[TABLE_COLUMN_TYPE_DOUBLE] = { CELL_COLUMN_DOUBLE, 8 },
	[TABLE_COLUMN_TYPE_TEXT] = { CELL_COLUMN_TEXT, sizeof(void *) },
	[TABLE_COLUMN_TYPE_BYTES] = { CELL_COLUMN_BYTES, sizeof(void *) },
	[TABLE_COLUMN_TYPE_ENUM] = { CELL_COLUMN_ENUM, 4 },
	[TABLE_COLUMN_TYPE_MESSAGE] = { CELL_COLUMN_MESSAGE, sizeof(struct cell_raw) },
	[TABLE_COLUMN_TYPE_TIME] = { CELL_COLUMN_INT64, 8 },
};

/* The column whose member is AT. */
static struct cell_column column_at(const struct table_column *told, size_t at)
{
	bool is_counted =
		told->repeated || (told->type == TABLE_COLUMN_TYPE_BYTES && !told->fixed);

	return (struct cell_column){
		.name = told->name,
		.number = told->number,
		.kind = told->fixed ? CELL_COLUMN_BLOCK : members[told->type].kind,
		.flags = (told->repeated ? CELL_COLUMN_REPEATED : 0) |
			 (told->secret ? CELL_COLUMN_SECRET : 0) |
			 (told->type == TABLE_COLUMN_TYPE_TIME ? CELL_COLUMN_TIME : 0),
		.offset = at + offsetof(struct member, wide),
		.has_offset =
			told->nullable ? at + offsetof(struct member, is_set) : UINT32_MAX,
		.count_offset = is_counted ? at + offsetof(struct member, n) : UINT32_MAX,
		.size = told->fixed ? told->length : members[told->type].size,
		.message = told->type == TABLE_COLUMN_TYPE_MESSAGE ? &kept_type : NULL,
	};
}

int layout_init(struct layout *layout, const char *name, const struct table_column *told,
		size_t n, struct cell_arena *arena, struct cell_error *err)
{
	struct cell_column *columns = cell_arena_calloc(arena, 2 * n + 1, sizeof *columns);
	size_t size = 0;

	if (!columns)
		return no_memory(err, "the columns of %s", name);
	for (size_t i = 0; i < n; i++) {
		if ((size_t)told[i].type >= sizeof members / sizeof *members)
			return cell_fail(err, CELL_UNIMPLEMENTED,
					 "%s.%s is a cell_decimal or cell_date, which only C programs can use",
					 name, told[i].name);
		columns[n + i] = columns[i] = column_at(&told[i], size);
		if (told[i].type == TABLE_COLUMN_TYPE_TIME) {
			columns[n + i].kind = CELL_COLUMN_MESSAGE;
			columns[n + i].message = &time_type;
		}
		size += sizeof(struct member) + (told[i].fixed ? told[i].length & ~7u : 0);
		if (size > CELL_MESSAGE_MAX_BYTES)
			return cell_fail(err, CELL_INVALID_ARGUMENT,
					 "%s.%s: the row is too long", name, told[i].name);
	}
	*layout = (struct layout){ columns, { name, columns + n, n, size } };
	return 0;
}

int layout_decode(const struct layout *layout, struct cell_bytes message, void *row,
		  struct cell_arena *arena, struct cell_error *err)
{
	int r = table_row_decode(&layout->message, row, message.at, message.len, 0, arena,
				 err);

	if (r == CELL_INTERNAL)
		r = err->code = CELL_INVALID_ARGUMENT;
	return r;
}

int layout_encode(const struct layout *layout, const void *row,
		  struct cell_bytes *ret_message, struct cell_arena *arena,
		  struct cell_error *err)
{
	size_t bound = table_row_bound(&layout->message, row);
	uint8_t *bytes = bound == SIZE_MAX ? NULL : cell_arena_alloc(arena, bound);

	if (!bytes)
		return no_memory(err, "a row of %s", layout->message.name);
	ret_message->len = (size_t)(table_row_encode(&layout->message, row, bytes) - bytes);
	ret_message->at = bytes;
	return 0;
}

/* ---- single values ---- */

enum table_column_type layout_type_of(const struct assist_value *value)
{
	if (value->has_integer || value->has_natural)
		return value->has_integer ? TABLE_COLUMN_TYPE_INT64
					  : TABLE_COLUMN_TYPE_UINT64;
	if (value->has_text || value->has_data)
		return value->has_text ? TABLE_COLUMN_TYPE_TEXT : TABLE_COLUMN_TYPE_BYTES;
	if (value->has_real || value->has_truth)
		return value->has_real ? TABLE_COLUMN_TYPE_DOUBLE : TABLE_COLUMN_TYPE_BOOL;
	return value->has_time_us ? TABLE_COLUMN_TYPE_TIME : TABLE_COLUMN_TYPE_UNSPECIFIED;
}

static bool integer_set(struct member *member, const struct assist_value *value, int64_t min,
			uint64_t max)
{
	uint64_t bits = value->has_integer ? (uint64_t)value->integer : value->natural;

	if (max <= UINT32_MAX)
		member->narrow = (uint32_t)bits;
	else
		member->wide = bits;
	return (value->has_integer || value->has_natural) &&
	       (value->integer < 0 ? value->integer >= min : bits <= max);
}

/* Returns NULL, or what the column expects. */
static const char *member_set(struct member *member, const struct cell_column *column,
			      const struct assist_value *value)
{
	const double real = value->has_real ? value->real : (double)value->integer;

	if (column->flags & CELL_COLUMN_TIME) {
		member->wide = (uint64_t)value->time_us;
		return value->has_time_us ? NULL : "a time";
	}
	switch (column->kind) {
	case CELL_COLUMN_ENUM:
	case CELL_COLUMN_INT32:
		return integer_set(member, value, INT32_MIN, INT32_MAX) ? NULL : "an int32";
	case CELL_COLUMN_UINT32:
		return integer_set(member, value, 0, UINT32_MAX) ? NULL : "a uint32";
	case CELL_COLUMN_INT64:
		return integer_set(member, value, INT64_MIN, INT64_MAX) ? NULL : "an int64";
	case CELL_COLUMN_UINT64:
		return integer_set(member, value, 0, UINT64_MAX) ? NULL : "a uint64";
	case CELL_COLUMN_BOOL:
		member->truth = value->truth;
		return value->has_truth ? NULL : "a bool";
	case CELL_COLUMN_FLOAT:
		member->single = (float)real;
		return value->has_real || value->has_integer ? NULL : "a float";
	case CELL_COLUMN_DOUBLE:
		member->real = real;
		return value->has_real || value->has_integer ? NULL : "a double";
	case CELL_COLUMN_TEXT:
		member->pointer = value->text;
		return value->has_text ? NULL : "a string";
	case CELL_COLUMN_BYTES:
		member->pointer = value->data;
		member->n = value->n_data;
		return value->has_data ? NULL : "bytes";
	case CELL_COLUMN_BLOCK:
		if (value->n_data != column->size)
			return "bytes of its length";
		memcpy((uint8_t *)member + offsetof(struct member, wide), value->data,
		       column->size);
		return NULL;
	default: return "a message";
	}
}

int layout_set(const struct layout *layout, size_t i, void *row,
	       const struct assist_value *value, struct cell_error *err)
{
	const struct cell_column *column = &layout->columns[i];
	struct member *member =
		(void *)((uint8_t *)row + column->offset - offsetof(struct member, wide));
	const char *expected;

	member->is_set = layout_type_of(value) != TABLE_COLUMN_TYPE_UNSPECIFIED;
	if (!member->is_set && column->has_offset != UINT32_MAX)
		return 0;
	expected = member_set(member, column, value);
	return expected ? cell_fail(err, CELL_INVALID_ARGUMENT, "%s.%s: expected %s",
				    layout->message.name, column->name, expected)
			: 0;
}
