/* A cell_time, and its form on the wire. */
#include <cell/time.h>

#include "ahead.h"
#include "time_bound.h"

#include <cell/codec.h>
#include <cell/error.h>
#include <cell/internal/clock.h>
#include <cell/internal/encode.h>
#include <cell/test_node.h>
#include <stdatomic.h>

/* The tags of a Timestamp's fields, and the most bytes that both take. */
enum { SECONDS = 1 << 3, NANOS = 2 << 3, BYTES_MAX = 11 + 6 };

static const char names[] = "google.protobuf.Timestamp\0"
			    "1:seconds 2:nanos ";

static _Atomic uint64_t ahead;

void time_set_ahead(uint64_t ahead_us)
{
	for (uint64_t old = ahead; old < ahead_us;)
		if (atomic_compare_exchange_weak(&ahead, &old, ahead_us))
			break;
}

cell_time cell_time_ahead(void)
{
	return (cell_time)atomic_load_explicit(&ahead, memory_order_relaxed);
}

cell_time cell_time_now(void)
{
	return (cell_time)clock_us(CLOCK_REALTIME) + cell_time_ahead();
}

int cell_time_from(int64_t seconds, int32_t nanos, cell_time *ret_time)
{
	if (seconds < cell_time_seconds(CELL_TIME_MIN) ||
	    seconds > cell_time_seconds(CELL_TIME_MAX) || nanos < 0 || nanos > 999999999)
		return CELL_OUT_OF_RANGE;
	*ret_time = seconds * CELL_TIME_SECOND + nanos / 1000;
	return 0;
}

/* bound() has no way to say why it fails. */
static _Thread_local const char *out_of_range;

size_t time_bound_fail(void)
{
	out_of_range = "a time outside the years 1 to 9999";
	return SIZE_MAX;
}

size_t cell_bound_bad_tag(void)
{
	out_of_range = "a union whose tag names no alternative that this program knows";
	return SIZE_MAX;
}

size_t cell_wire_time_bound(const void *message)
{
	return cell_time_is_valid(*(const cell_time *)message) ? BYTES_MAX : time_bound_fail();
}

int message_check_ranges(const struct cell_message_type *type, const void *message,
			 struct cell_error *err)
{
	out_of_range = NULL;
	(void)type->bound(message);
	if (!out_of_range)
		return 0;
	return cell_fail(err, CELL_OUT_OF_RANGE, "%s has %s", type->name, out_of_range);
}

uint8_t *cell_wire_time_encode(const void *message, uint8_t *out)
{
	const cell_time at = *(const cell_time *)message;

	if (cell_time_seconds(at))
		out = cell_encode_int64(cell_encode_varint(out, SECONDS),
					cell_time_seconds(at));
	if (cell_time_nanos(at))
		out = cell_encode_int32(cell_encode_varint(out, NANOS), cell_time_nanos(at));
	return out;
}

void cell_wire_time_init(void *message)
{
	*(cell_time *)message = 0;
}

/* It leaves the error to the message around it, which knows the field's name. */
const uint8_t *cell_wire_time_merge(struct cell_decoder *d, const uint8_t *at,
				    const uint8_t *end, void *message)
{
	cell_time *time = message;
	int64_t seconds = cell_time_seconds(*time);
	int32_t nanos = cell_time_nanos(*time);

	while (at && at < end) {
		const uint8_t tag = *at++;

		*d->late = 0;
		at = tag == SECONDS ? cell_decode_int64(at, end, &seconds)
		     : tag == NANOS ? cell_decode_int32(at, end, &nanos)
				    : cell_decode_unknown(d, at, end, tag);
	}
	if (!at || cell_time_from(seconds, nanos, time) == 0)
		return at;
	d->why = "not a time within the years 1 to 9999";
	return NULL;
}

static int decode(void *message, const uint8_t *bytes, size_t len, unsigned flags,
		  struct cell_arena *arena, struct cell_error *err)
{
	struct cell_decoder d;

	cell_decode_begin(&d, flags, arena, err);
	cell_wire_time_init(message);
	if (len && !cell_wire_time_merge(&d, bytes, bytes + len, message))
		(void)cell_decode_fail(&d, names, SECONDS);
	return d.code;
}

const struct cell_message_type cell_wire_time_type = {
	.name = names,
	.size = sizeof(cell_time),
	.bound = cell_wire_time_bound,
	.encode = cell_wire_time_encode,
	.decode = decode,
	.shape = "1 int64 seconds; 2 int32 nanos",
};
