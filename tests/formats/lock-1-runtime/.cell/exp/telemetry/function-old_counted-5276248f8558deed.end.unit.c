#include <cell/cell.h>
#include <sys/random.h>
#include <time.h>

struct cell_telemetry_scope {
	uint64_t start_ns, began_ns;
	uint8_t trace[25], before[25];
	bool had_trace;
};
_Static_assert(sizeof(struct cell_telemetry_scope) <= 10 * sizeof(uint64_t), "scope");

struct cell_telemetry_record {
	const struct cell_telemetry_scope *scope;
	const char *span;
	const char *const *counters, *const *histograms;
	uint64_t duration_ns, dropped;
	uint32_t status;
};

static uint64_t cell_telemetry_dropped, cell_telemetry_not_before_ns;

static uint64_t cell_telemetry_clock(clockid_t clock)
{
	struct timespec now;

	(void)clock_gettime(clock, &now);
	return (uint64_t)now.tv_sec * 1000000000u + (uint64_t)now.tv_nsec;
}

void cell_telemetry_begin(struct cell_call *call, uint64_t *cell_scope)
{
	struct cell_telemetry_scope *scope = (struct cell_telemetry_scope *)(void *)cell_scope;
	const uint8_t *trace = cell_call_trace(call);

	scope->had_trace = trace != NULL;
	(void)getrandom(scope->trace, sizeof scope->trace, 0);
	scope->trace[24] = 1;
	if (trace) {
		__builtin_memcpy(scope->before, trace, 25);
		__builtin_memcpy(scope->trace, trace, 16);
	}
	cell_call_set_trace(call, scope->trace);
	scope->start_ns = cell_telemetry_clock(CLOCK_REALTIME);
	scope->began_ns = cell_telemetry_clock(CLOCK_MONOTONIC);
}

static size_t cell_telemetry_list_bound(const char *const *names)
{
	size_t size = 0;

	for (; *names; names++)
		size += 32 + __builtin_strlen(*names);
	return size;
}

static size_t cell_telemetry_bound(const void *message)
{
	const struct cell_telemetry_record *m = message;

	return 96 + (m->span ? __builtin_strlen(m->span) : 0) +
	       cell_telemetry_list_bound(m->counters) + cell_telemetry_list_bound(m->histograms);
}

static uint8_t *cell_telemetry_bytes(uint8_t *out, uint8_t tag, const void *bytes, size_t len)
{
	*out++ = tag;
	return cell_encode_bytes(out, bytes, len);
}

static uint8_t *cell_telemetry_span(const struct cell_telemetry_record *m, uint8_t *out)
{
	uint8_t *start = out + 1, *body;

	*out = 10;
	out = body = cell_encode_open(start, 0);
	out = cell_telemetry_bytes(out, 10, m->scope->trace, 16);
	out = cell_telemetry_bytes(out, 18, m->scope->trace + 16, 8);
	if (m->scope->had_trace)
		out = cell_telemetry_bytes(out, 26, m->scope->before + 16, 8);
	out = cell_telemetry_bytes(out, 34, m->span, __builtin_strlen(m->span));
	*out++ = 40;
	out = cell_encode_varint(out, m->scope->start_ns);
	*out++ = 48;
	out = cell_encode_varint(out, m->duration_ns);
	if (m->status) {
		*out++ = 56;
		out = cell_encode_varint(out, m->status);
	}
	return cell_encode_close(start, body, out);
}

static uint8_t *cell_telemetry_sample(const struct cell_telemetry_record *m, uint8_t *out,
		const char *name, bool is_histogram)
{
	uint8_t *start = out + 1, *body;

	*out = 18;
	out = body = cell_encode_open(start, 0);
	out = cell_telemetry_bytes(out, 10, name, __builtin_strlen(name));
	if (is_histogram) {
		*out++ = 16;
		*out++ = 1;
	}
	*out++ = 25;
	out = cell_encode_double(out, is_histogram ? (double)m->duration_ns / 1e9 : 1);
	if (m->status) {
		*out++ = 32;
		*out++ = 1;
	}
	return cell_encode_close(start, body, out);
}

static uint8_t *cell_telemetry_encode(const void *message, uint8_t *out)
{
	const struct cell_telemetry_record *m = message;

	if (m->span)
		out = cell_telemetry_span(m, out);
	for (const char *const *name = m->counters; *name; name++)
		out = cell_telemetry_sample(m, out, *name, false);
	for (const char *const *name = m->histograms; *name; name++)
		out = cell_telemetry_sample(m, out, *name, true);
	if (m->dropped) {
		*out++ = 24;
		out = cell_encode_varint(out, m->dropped);
	}
	return out;
}

static const struct cell_message_type cell_telemetry_type = {
	.name = "cell.telemetry.v1.Batch",
	.size = sizeof(struct cell_telemetry_record),
	.bound = cell_telemetry_bound,
	.encode = cell_telemetry_encode,
};

static const struct cell_method cell_telemetry_record_method = {
	.name = "Record",
	.full_name = "cell.telemetry.v1.Telemetry/Record",
	.hash = 0x9c96eb76u,
	.channel = CELL_CHANNEL_APP,
	.in = &cell_telemetry_type,
};

int cell_telemetry_end(struct cell_call *call, const uint64_t *cell_scope, int err,
		const char *span, const char *const *counters, const char *const *histograms)
{
	static struct cell_ref telemetry = CELL_REF("telemetry");
	const struct cell_telemetry_scope *scope =
		(const struct cell_telemetry_scope *)(const void *)cell_scope;
	uint64_t now_ns = cell_telemetry_clock(CLOCK_MONOTONIC);
	const struct cell_telemetry_record record = {
		.scope = scope, .span = span, .counters = counters, .histograms = histograms,
		.duration_ns = now_ns - scope->began_ns, .dropped = cell_telemetry_dropped,
		.status = cell_status_to_wire(err),
	};
	struct cell_error error;
	struct cell_arena_mark mark;

	cell_call_set_trace(call, scope->had_trace ? scope->before : NULL);
	if (now_ns < cell_telemetry_not_before_ns) {
		cell_telemetry_dropped++;
		return err;
	}
	/* What the call itself said stays; what is said here is nobody's business. */
	error = *cell_error(call);
	mark = cell_mark(call);
	if (cell_post(cell_within_ms(call, 20), &telemetry, &cell_telemetry_record_method, &record)) {
		cell_telemetry_dropped++;
		cell_telemetry_not_before_ns = now_ns + 1000000000u;
	} else {
		cell_telemetry_dropped -= record.dropped;
	}
	cell_rewind(call, mark);
	*cell_error_slot(call) = error;
	return err;
}
