/*
 * cell/measure.h. The usual path has no system call, lock or atomic operation, and reads the
 * clock only for a histogram or a sampled span.
 *
 * A function says only at its end what it records. So its first call prepares for everything,
 * and its end notes under the function's address what later calls need.
 */
#include <cell/measure.h>

#include "../base/clock.h"
#include "recorder.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/random.h>
#include <cell/internal/trace.h>
#include <link.h>
#include <string.h>

#define NOINLINE __attribute__((noinline))
#define INLINE   static inline __attribute__((always_inline))

/* The wall time follows the fast clock for so long, in which they part by nanoseconds. */
#define WALL_VALID_NS 1000000
/* Reading both clocks took longer: the thread was interrupted. */
#define WALL_READ_NS 2000

enum flag {
	/* What a function needs, and so what its beginning has prepared for. */
	NEEDS_SPAN = 1,
	NEEDS_TIME = 2,
	IS_UNKNOWN = 4, /* both, to be safe */
	/* What the beginning has done to the call's trace, if anything. */
	HAS_STARTED = 8, /* the call had none */
	HAS_SPAN = 16    /* it is sampled, and has a new span */
};

/* A vector is stored at once. A copy of two words that were just stored would stall. */
typedef uint64_t trace_id __attribute__((vector_size(16)));

/* The layout of call_root.trace. */
struct __attribute__((packed, may_alias)) trace {
	trace_id id;
	uint64_t span;
	uint8_t flags;
};

struct __attribute__((may_alias)) scope {
	struct known *site; /* NULL if there is no room for it */
	unsigned flags;
	uint64_t began_ns; /* with HAS_SPAN or NEEDS_TIME */
	/* With HAS_SPAN: */
	uint64_t wall_ns, span;
	struct trace outer; /* with HAS_STARTED it has no span */
};
static_assert(sizeof(struct scope) <= CELL_MEASURE_SAMPLE_WORD * sizeof(uint64_t), "");

INLINE struct trace *trace_of(struct call_root *root)
{
	return (struct trace *)root->trace;
}

/* ---- what is known of an address ---- */

/* Where ADDRESS is, unless another was there first. */
INLINE struct known *first_place(struct addresses *table, const void *address)
{
	return &table->places[(uintptr_t)address % ADDRESSES_SIZE];
}

/* The place of ADDRESS, or the free one where it belongs. */
static struct known *addresses_find(struct addresses *table, const void *address)
{
	struct known *place = first_place(table, address);

	while (place->address && place->address != address)
		if (++place == table->places + ADDRESSES_SIZE)
			place = table->places;
	return place;
}

/* Fill the free PLACE. NULL if the table is full. */
static struct known *addresses_add(struct addresses *table, struct known *place,
				   struct known known)
{
	if (table->n == ADDRESSES_SIZE / 4 * 3)
		return NULL;
	table->n++;
	*place = known;
	return place;
}

static int holds_constant(struct dl_phdr_info *object, size_t, void *address)
{
	for (size_t i = 0; i < object->dlpi_phnum; i++) {
		const ElfW(Phdr) *part = &object->dlpi_phdr[i];

		if (part->p_type == PT_LOAD && !(part->p_flags & PF_W) &&
		    (uintptr_t)address - (object->dlpi_addr + part->p_vaddr) < part->p_memsz)
			return 1;
	}
	return 0;
}

static NOINLINE struct records_entry *entry_find(struct recorder *recorder,
						 enum records_kind kind, const char *name)
{
	struct addresses *table = &recorder->names[kind];
	struct known *place = addresses_find(table, name);
	struct records_entry *entry;

	if (place->address)
		return place->entry;
	entry = records_entry_get(recorder->records, kind, name);
	/* A name in a buffer may be another one next time. */
	if (dl_iterate_phdr(holds_constant, (void *)name))
		(void)addresses_add(table, place,
				    (struct known){ .address = name, .entry = entry });
	return entry;
}

/* NULL: it has no room, and one record counts as dropped. */
INLINE struct records_entry *entry_of(struct recorder *recorder, enum records_kind kind,
				      const char *name)
{
	const struct known *place = first_place(&recorder->names[kind], name);
	struct records_entry *entry = place->entry;

	if (CELL_UNLIKELY(place->address != name))
		entry = entry_find(recorder, kind, name);
	if (CELL_UNLIKELY(!entry))
		records_add(&recorder->records->dropped, 1);
	return entry;
}

/* ---- the beginning ---- */

/* W3C forbids an id of zeros. */
INLINE uint64_t draw_id(uint64_t *state)
{
	return random_next(state) ?: 1;
}

static NOINLINE void wall_read(struct recorder *recorder, uint64_t before_ns)
{
	const uint64_t wall_ns = clock_ns(CLOCK_REALTIME);
	const uint64_t after_ns = clock_fast_ns();

	recorder->wall_ahead_ns = wall_ns - before_ns;
	recorder->wall_until_ns =
		after_ns - before_ns < WALL_READ_NS ? after_ns + WALL_VALID_NS : 0;
}

static NOINLINE void begin_span(struct call_root *root, struct scope *scope,
				struct recorder *recorder, unsigned flags)
{
	struct trace *trace = trace_of(root);

	if (!root->has_trace) {
		trace->id = (trace_id){ draw_id(&recorder->random[0]),
					random_next(&recorder->random[1]) };
		trace->span = 0;
		trace->flags = TRACE_SAMPLED;
		root->has_trace = true;
		task_set_trace(root->rt->tasks, root->trace);
		flags |= HAS_STARTED;
	}
	scope->flags = flags | HAS_SPAN;
	scope->outer.id = trace->id;
	scope->outer.span = trace->span;
	scope->outer.flags = trace->flags;
	scope->span = trace->span = draw_id(&recorder->random[0]);
	scope->began_ns = clock_fast_ns();
	if (scope->began_ns >= recorder->wall_until_ns)
		wall_read(recorder, scope->began_ns);
	scope->wall_ns = scope->began_ns + recorder->wall_ahead_ns;
}

static NOINLINE void begin_timed(struct call_root *root, struct scope *scope)
{
	if (scope->flags & HAS_STARTED)
		task_set_trace(root->rt->tasks, root->trace);
	scope->began_ns = clock_fast_ns();
}

/*
 * A trace that is not sampled gets an id, too: so no later cell starts half a trace, and log
 * lines have it. One number of a linear congruential generator decides, and makes that id.
 */
INLINE void begin_trace(struct call_root *root, struct scope *scope,
			struct recorder *recorder, unsigned flags)
{
	const uint64_t choice =
		recorder->choice * UINT64_C(6364136223846793005) + recorder->salt;
	const uint64_t billionths = (choice >> 32) * 1000000000 >> 32;
	struct trace *trace = trace_of(root);

	recorder->choice = choice;
	/* A word of 0 wraps around, and samples all. */
	if (billionths < ((const uint64_t *)scope)[CELL_MEASURE_SAMPLE_WORD] - 1) {
		begin_span(root, scope, recorder, flags);
		return;
	}
	scope->flags = flags | HAS_STARTED;
	trace->id = (trace_id){ choice, recorder->salt };
	trace->span = recorder->salt;
	trace->flags = 0;
	root->has_trace = true;
	if (flags & NEEDS_TIME)
		begin_timed(root, scope);
	else
		task_set_trace(root->rt->tasks, root->trace);
}

INLINE void begin(struct call_root *root, struct scope *scope, struct recorder *recorder,
		  unsigned flags)
{
	const uint8_t outer = trace_of(root)->flags;

	if (!root->has_trace) {
		if (flags & NEEDS_SPAN) {
			begin_trace(root, scope, recorder, flags);
			return;
		}
	} else if (outer & TRACE_SAMPLED && (flags & NEEDS_SPAN || outer & TRACE_AUTOMATIC)) {
		begin_span(root, scope, recorder, flags);
		return;
	}
	scope->flags = flags;
	if (flags & NEEDS_TIME)
		begin_timed(root, scope);
}

static NOINLINE void begin_slowly(struct call_root *root, struct scope *scope,
				  const void *address, const struct cell_method *record)
{
	const struct known unknown = { .address = address,
				       .needs = IS_UNKNOWN | NEEDS_SPAN | NEEDS_TIME };
	struct recorder *recorder = root->rt ? recorder_of(root->rt, record) : NULL;
	struct known *site;

	if (!recorder) {
		*scope = (struct scope){ .flags = IS_UNKNOWN };
		return;
	}
	site = addresses_find(&recorder->sites, address);
	if (!site->address)
		site = addresses_add(&recorder->sites, site, unknown);
	scope->site = site;
	begin(root, scope, recorder, site ? site->needs : unknown.needs);
}

void cell_measure_begin(struct cell_call *call, uint64_t *words, const void *site,
			const struct cell_method *record)
{
	struct scope *scope = (struct scope *)words;
	struct call_root *root = call->root;
	struct recorder *recorder = root->rt ? root->rt->recorder : NULL;
	struct known *place = recorder ? first_place(&recorder->sites, site) : NULL;

	if (CELL_UNLIKELY(!recorder || place->address != site)) {
		begin_slowly(root, scope, site, record);
		return;
	}
	scope->site = place;
	/* The two cheap cases get code of their own. */
	if (place->needs == 0)
		begin(root, scope, recorder, 0);
	else if (place->needs == NEEDS_SPAN)
		begin(root, scope, recorder, NEEDS_SPAN);
	else
		begin(root, scope, recorder, place->needs);
}

/* ---- the end ---- */

static const char *const none[] = { NULL };

/* A compiler may merge the beginnings of two functions. Their site then needs what both do.
 */
INLINE void site_learn(struct known *site, unsigned needs)
{
	if (site->needs & IS_UNKNOWN)
		site->needs = 0;
	site->needs |= needs;
}

/* A function with only metrics is a span too, where all other steps are. */
INLINE const struct records_entry *span_entry(struct recorder *recorder,
					      const struct scope *scope, const char *span,
					      const char *const *counters,
					      const char *const *histograms)
{
	if (span)
		return entry_of(recorder, RECORDS_SPAN, span);
	if (!(scope->outer.flags & TRACE_AUTOMATIC))
		return NULL;
	if (*counters)
		return entry_of(recorder, RECORDS_COUNTER, *counters);
	return *histograms ? entry_of(recorder, RECORDS_HISTOGRAM, *histograms) : NULL;
}

INLINE void span_write(struct recorder *recorder, const struct scope *scope,
		       const struct records_entry *entry, uint64_t duration_ns, int err)
{
	struct records *records = recorder->records;
	const uint32_t status = err ? cell_status_to_wire(err) : 0;
	struct records_span *span = records_span_next(records);
	uint64_t wake_at;

	if (span) {
		memcpy(span->trace_id, &scope->outer, sizeof span->trace_id);
		memcpy(span->span_id, &scope->span, sizeof span->span_id);
		memcpy(span->parent_id, &scope->outer.span, sizeof span->parent_id);
		span->has_parent = !(scope->flags & HAS_STARTED);
		span->start_ns = scope->wall_ns;
		span->duration_ns = duration_ns;
		span->entry = (uint32_t)((const uint8_t *)entry - records->entries);
		span->status = status;
		records_add(&records->tail, 1);
	} else {
		records_add(&records->dropped, 1);
	}
	wake_at = records->wake_at;
	if (CELL_UNLIKELY(records->tail >= wake_at) && wake_at != recorder->woke_at &&
	    recorder->is_shared)
		recorder_wake(recorder, wake_at);
}

INLINE void trace_restore(struct call_root *root, const struct scope *scope)
{
	if (scope->flags & HAS_STARTED) {
		root->has_trace = false;
		task_set_trace(root->rt->tasks, NULL);
	} else if (scope->flags & HAS_SPAN) {
		*trace_of(root) = scope->outer;
		root->has_trace = true;
	}
}

INLINE int end(struct cell_call *call, const struct scope *scope, int err, const char *span,
	       const char *const *counters, const char *const *histograms)
{
	struct call_root *root = call->root;
	struct recorder *recorder = root->rt ? root->rt->recorder : NULL;
	const unsigned needs = (span ? NEEDS_SPAN : 0) | (*histograms ? NEEDS_TIME : 0);
	const bool is_timed = scope->flags & (NEEDS_TIME | HAS_SPAN);
	const uint64_t duration_ns = is_timed ? clock_fast_ns() - scope->began_ns : 0;
	const struct records_entry *name = NULL;

	if (!recorder)
		return err;
	trace_restore(root, scope);
	if (CELL_UNLIKELY(scope->flags & IS_UNKNOWN || needs & ~scope->flags) && scope->site)
		site_learn(scope->site, needs);
	if (scope->flags & HAS_SPAN)
		name = span_entry(recorder, scope, span, counters, histograms);
	if (name)
		span_write(recorder, scope, name, duration_ns, err);
	for (const char *const *at = counters; *at; at++) {
		struct records_entry *entry = entry_of(recorder, RECORDS_COUNTER, *at);

		if (entry)
			records_add(&entry->buckets[0][err != 0].count, 1);
	}
	for (const char *const *at = histograms; *at; at++) {
		struct records_entry *entry = entry_of(recorder, RECORDS_HISTOGRAM, *at);

		if (entry && is_timed)
			records_observe(entry, err != 0, duration_ns);
		else if (entry)
			records_add(&recorder->records->dropped, 1);
	}
	if (CELL_UNLIKELY(!recorder->is_shared) && (name || *counters || *histograms))
		recorder_deliver(recorder);
	return err;
}

static NOINLINE int end_fully(struct cell_call *call, const struct scope *scope, int err,
			      const char *span, const char *const *counters,
			      const char *const *histograms)
{
	return end(call, scope, err, span, counters, histograms);
}

static NOINLINE int end_span(struct cell_call *call, const struct scope *scope, int err,
			     const char *span)
{
	return end(call, scope, err, span, none, none);
}

static NOINLINE int end_unsampled(struct call_root *root, int err)
{
	root->has_trace = false;
	task_set_trace(root->rt->tasks, NULL);
	return err;
}

/* The same as end_fully(), but the site's later calls will count without a search. */
static NOINLINE int end_counted(struct cell_call *call, const struct scope *scope, int err,
				const char *const *counters)
{
	struct recorder *recorder = call->root->rt->recorder;
	const struct known *name =
		addresses_find(&recorder->names[RECORDS_COUNTER], *counters);

	if (recorder->is_shared && name->entry) {
		scope->site->counter = *counters;
		scope->site->entry = name->entry;
	}
	return end_fully(call, scope, err, NULL, counters, none);
}

/* The cheap cases have their own ways, so that they save no registers for the others. */
int cell_measure_end(struct cell_call *call, const uint64_t *words, int err, const char *span,
		     const char *const *counters, const char *const *histograms)
{
	const struct scope *scope = (const struct scope *)words;

	if (*histograms)
		return end_fully(call, scope, err, span, counters, histograms);
	if (!*counters) {
		if (scope->flags == (NEEDS_SPAN | HAS_STARTED))
			return end_unsampled(call->root, err);
		return scope->flags == NEEDS_SPAN ? err : end_span(call, scope, err, span);
	}
	if (scope->flags | (uintptr_t)span | (uintptr_t)counters[1])
		return end_fully(call, scope, err, span, counters, histograms);
	if (CELL_UNLIKELY(scope->site->counter != *counters))
		return end_counted(call, scope, err, counters);
	if (CELL_UNLIKELY(err))
		records_add(&scope->site->entry->buckets[0][true].count, 1);
	else
		records_add(&scope->site->entry->buckets[0][false].count, 1);
	return err;
}
