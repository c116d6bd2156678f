/*
 * What the wrapper of coord::rate_limit calls: does the I/O for stock.h.
 *
 * The stocks of a cell_open() are a cache of fixed size. coord has the counts, so a limit
 * without an entry is only slower. A task renews a loan before it runs out, and another
 * ends those that have expired.
 */
#include "name.h"
#include "stock.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/origin.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define HASH_BITS 10
/* A limit may be in so many places, from that of its hash on. */
#define PLACES   4
#define ENTRIES  ((1u << HASH_BITS) + PLACES - 1)
#define SWEEP_MS 50
/* Of requests that no call waits for. */
#define TIMEOUT_MS 1000
/* A call waits for so many draws of others. Then it asks for itself: the limit is near. */
#define WAITS_MAX 2
/* A coord without Permits is asked again after this time: it may have been upgraded. */
#define OLD_COORD_NS (10000 * MS_NS)

/* A call that waits for the draw of another. */
struct waiter {
	struct waiter *next;
	struct cell_event drawn;
	struct cell_error error; /* if the cluster is unavailable */
};

struct entry {
	struct stock stock;
	uint32_t limit, period_ms;
	bool is_drawing;
	struct waiter *waiters;
	struct coord_name name;
	struct cell_error refusal;
	uint32_t retry_s; /* of the refusal */
};

/* An entry may get another limit, but stays until the end. */
struct permits {
	struct entry *entries[ENTRIES];
	bool has_sweeper;
	uint64_t draws_from_ns;
};

static void on_close(void *state)
{
	struct permits *permits = state;

	for (size_t i = 0; i < ENTRIES; i++)
		free(permits->entries[i]);
}

static const struct cell_slot slot = { .size = sizeof(struct permits),
				       .is_shared = true,
				       .on_end = on_close };

/* --- entries --------------------------------------------------------------------------- */

static struct entry **places_of(struct permits *permits, const struct coord_name *name)
{
	uint64_t hash = 0;

	for (size_t i = 0; i < name->len; i += sizeof(uint64_t)) {
		uint64_t word;

		memcpy(&word, name->text + i, sizeof word);
		hash = (hash ^ hash >> 32 ^ word) * UINT64_C(0x9e3779b97f4a7c15);
	}
	return &permits->entries[hash >> (64 - HASH_BITS)];
}

static struct entry *entry_find(struct entry **places, const struct coord_name *name,
				uint32_t limit, uint32_t period_ms)
{
	for (size_t i = 0; i < PLACES && places[i]; i++) {
		struct entry *entry = places[i];

		if (entry->limit == limit && entry->period_ms == period_ms &&
		    entry->name.len == name->len &&
		    memcmp(entry->name.text, name->text, name->len) == 0)
			return entry;
	}
	return NULL;
}

/* A new entry, or the oldest that coord has no business with. NULL if there is none. */
static struct entry *entry_to_fill(struct entry **places)
{
	struct entry *oldest = NULL;

	for (size_t i = 0; i < PLACES; i++) {
		struct entry *entry = places[i];

		if (!entry) {
			places[i] = calloc(1, sizeof *entry);
			return places[i];
		}
		if (!entry->is_drawing && !entry->waiters && !entry->stock.lent &&
		    (!oldest || entry->stock.filled_ns < oldest->stock.filled_ns))
			oldest = entry;
	}
	return oldest;
}

static struct entry *entry_add(struct entry **places, const struct coord_name *name,
			       uint32_t limit, uint32_t period_ms)
{
	struct entry *entry = entry_to_fill(places);

	if (entry)
		*entry = (struct entry){ .limit = limit,
					 .period_ms = period_ms,
					 .name = *name };
	return entry;
}

/* Its name is ENTRY's. */
static struct coord_draw_request request_of(const struct entry *entry)
{
	return (struct coord_draw_request){ .name = entry->name.text,
					    .limit = entry->limit,
					    .period_ms = entry->period_ms };
}

/* --- giving back ----------------------------------------------------------------------- */

static int post(struct cell_call *call, const struct coord_draw_request *request)
{
	return cell_post(cell_within_ms(call, TIMEOUT_MS), &coord_permits_ref,
			 &coord_permits_methods[0], request);
}

static int give_back(struct cell_call *call, void *userdata)
{
	struct entry *entry = userdata;
	struct coord_draw_request request = request_of(entry);
	/* The entry may get another limit while this waits for a connection. */
	const struct coord_name name = entry->name;

	request.name = name.text;
	stock_end_loan(&entry->stock, &request);
	return post(call, &request);
}

/* End the loans that expire BY_NS, also if TASK is cancelled. False: there was no loan. */
static bool sweep(struct cell_call *task, struct permits *permits, uint64_t by_ns)
{
	bool has_found = false;

	for (size_t i = 0; i < ENTRIES; i++) {
		struct entry *entry = permits->entries[i];

		if (!entry || !entry->stock.lent)
			continue;
		has_found = true;
		if (entry->stock.until_ns <= by_ns)
			(void)cell_call_apart(task, give_back, entry);
	}
	return has_found;
}

static void sweeper(struct cell_call *task, void *userdata)
{
	struct permits *permits = userdata;
	bool is_closing;

	cell_idle_begin(task);
	do
		is_closing = cell_sleep_ms(task, SWEEP_MS) < 0;
	while (sweep(task, permits, is_closing ? UINT64_MAX : cell_now_ns()) && !is_closing);
	cell_idle_end(task);
	permits->has_sweeper = false;
}

/* --- drawing --------------------------------------------------------------------------- */

static void fill(struct cell_call *call, struct entry *entry, const struct coord_drawn *drawn,
		 uint64_t sent_ns)
{
	struct permits *permits = cell_slot_find(call, &slot);

	stock_fill(&entry->stock, drawn, sent_ns, cell_now_ns());
	if (drawn->lent && !permits->has_sweeper)
		permits->has_sweeper = cell_spawn_task(call, sweeper, permits) == 0;
}

/* CALL's draw has ended with ERR. */
static void draw_end(struct cell_call *call, struct entry *entry, int err)
{
	entry->is_drawing = false;
	for (struct waiter *waiter = entry->waiters; waiter; waiter = waiter->next) {
		if (err == CELL_UNAVAILABLE)
			waiter->error = *cell_error(call);
		cell_event_set(&waiter->drawn);
	}
}

/* What points to WAITER in ENTRY's line; for NULL, its end. */
static struct waiter **link_to(struct entry *entry, const struct waiter *waiter)
{
	struct waiter **at = &entry->waiters;

	while (*at != waiter)
		at = &(*at)->next;
	return at;
}

static int draw_wait(struct cell_call *call, struct entry *entry)
{
	struct waiter waiter = { 0 };
	int r;

	*link_to(entry, NULL) = &waiter;
	r = cell_event_wait(call, &waiter.drawn);
	*link_to(entry, &waiter) = waiter.next;
	if (waiter.error.code)
		return cell_refuse_as(call, CELL_ORIGIN_OTHER, waiter.error.code, "%s",
				      waiter.error.text);
	return r;
}

static int verdict_of(struct cell_call *call, const struct coord_drawn *drawn)
{
	if (drawn->admitted)
		return 0;
	return cell_fail(cell_error_slot(call), CELL_RESOURCE_EXHAUSTED, "%s",
			 drawn->refusal);
}

static int draw(struct cell_call *call, struct entry *entry, struct coord_drawn *ret_drawn)
{
	struct coord_draw_request request = request_of(entry);
	uint64_t sent_ns = cell_now_ns();
	uint32_t n_calls = 1;
	int r;

	stock_end_loan(&entry->stock, &request);
	stock_ask(&entry->stock, &request, sent_ns);
	for (const struct waiter *waiter = entry->waiters; waiter; waiter = waiter->next)
		n_calls++;
	request.wanted = MAX(request.wanted, n_calls);
	entry->is_drawing = true;
	r = coord_permits_draw(call, &request, ret_drawn);
	draw_end(call, entry, r);
	if (r < 0)
		return r;
	fill(call, entry, ret_drawn, sent_ns);
	r = verdict_of(call, ret_drawn);
	if (r < 0) {
		entry->refusal = *cell_error(call);
		entry->retry_s = ret_drawn->retry_s;
	}
	return r;
}

/* For a call that has no entry to draw for. It borrows nothing. */
static int draw_one(struct cell_call *call, const struct coord_admit_request *of,
		    struct coord_drawn *ret_drawn)
{
	const struct coord_draw_request request = {
		.name = of->name, .limit = of->limit, .period_ms = of->period_ms, .wanted = 1
	};
	int r = coord_permits_draw(call, &request, ret_drawn);

	return r < 0 ? r : verdict_of(call, ret_drawn);
}

static int renew(struct cell_call *call, void *userdata)
{
	struct entry *entry = userdata;
	struct coord_draw_request request = request_of(entry), ending = request;
	uint64_t sent_ns = cell_now_ns();
	struct coord_drawn drawn;
	int r;

	request.renews = true;
	stock_ask(&entry->stock, &request, sent_ns);
	r = coord_permits_draw(cell_within_ms(call, TIMEOUT_MS), &request, &drawn);
	if (r < 0 || !drawn.lent)
		return r;
	stock_end_loan(&entry->stock, &ending);
	fill(call, entry, &drawn, sent_ns);
	return post(call, &ending);
}

/* If the program closes meanwhile, this waits for the new loan, and gives it back. */
static void renewer(struct cell_call *task, void *userdata)
{
	struct entry *entry = userdata;

	if (!cell_call_is_cancelled(task))
		(void)cell_call_apart(task, renew, entry);
	if (cell_call_is_cancelled(task) && entry->stock.lent)
		(void)cell_call_apart(task, give_back, entry);
	draw_end(task, entry, 0);
}

/* --- calls ----------------------------------------------------------------------------- */

/* One call that has found no permit. */
struct question {
	struct permits *permits;
	struct entry *entry; /* or NULL */
	struct coord_admit_request request;
	uint64_t left_ns;
	struct cell_error error;
	enum cell_origin origin;
	uint32_t retry_s;
};

static int draw_or_admit(struct cell_call *call, struct question *question)
{
	struct permits *permits = question->permits;
	struct entry *entry = question->entry;

	if (cell_now_ns() >= permits->draws_from_ns) {
		struct coord_drawn drawn = { 0 };
		int r = entry && !entry->is_drawing
				? draw(call, entry, &drawn)
				: draw_one(call, &question->request, &drawn);

		question->retry_s = drawn.retry_s;
		if (r != CELL_UNIMPLEMENTED)
			return r;
		permits->draws_from_ns = cell_now_ns() + OLD_COORD_NS;
	}
	return coord_admit(call, &question->request, &(struct coord_done){ 0 });
}

/* cell_call_apart() would lose the origin of an error, and blame the server for a refusal. */
static int ask_apart(struct cell_call *call, void *userdata)
{
	struct question *question = userdata;
	int r = draw_or_admit(cell_within_ms(call, question->left_ns / MS_NS + 1), question);

	if (r < 0) {
		question->error = *cell_error(call);
		question->error.code = r;
		question->origin = cell_error_origin(call, r);
	}
	return 0;
}

/* Before the refusal becomes CALL's error, because this may fail. */
static void tell_web(struct cell_call *call, uint32_t retry_s)
{
	char text[11];

	if (!retry_s || !cell_call_is_web_request(call))
		return;
	(void)snprintf(text, sizeof text, "%" PRIu32, retry_s);
	(void)cell_set_header(call, "retry-after", text);
}

/* Apart from CALL, so that its transaction may run again, and no outbox gets the request. */
static int ask(struct cell_call *call, struct question *question)
{
	const struct cell_error *error = &question->error;
	int r;

	question->left_ns = cell_call_left_ns(call);
	r = cell_call_apart(call, ask_apart, question);
	tell_web(call, question->retry_s);
	if (error->code)
		return cell_refuse_as(call, question->origin, error->code, "%s", error->text);
	return r;
}

enum { NO_PERMIT = 1 };

/* Returns 0, CELL_RESOURCE_EXHAUSTED or NO_PERMIT. */
static inline int take(struct cell_call *call, struct entry *entry)
{
	uint64_t now_ns = cell_now_ns();
	enum stock_verdict verdict = stock_take(&entry->stock, now_ns);

	if (verdict == STOCK_DRAW)
		return NO_PERMIT;
	if (verdict == STOCK_REFUSE) {
		tell_web(call, entry->retry_s);
		*cell_error_slot(call) = entry->refusal;
		return CELL_RESOURCE_EXHAUSTED;
	}
	if (!entry->is_drawing && stock_wants_renewal(&entry->stock, now_ns))
		entry->is_drawing = cell_spawn_task(call, renewer, entry) == 0;
	return 0;
}

/* One call draws for an entry, and the others wait for its loan. */
static int wait_or_ask(struct cell_call *call, struct question *question)
{
	struct entry *entry = question->entry;

	for (unsigned i = 0; i < WAITS_MAX && entry && entry->is_drawing; i++) {
		int r = draw_wait(call, entry);

		if (r == 0)
			r = take(call, entry);
		if (r != NO_PERMIT)
			return r;
	}
	return ask(call, question);
}

int cell_coord_admit(struct cell_call *call, uint32_t limit, uint32_t period_ms,
		     const char *format, ...)
{
	struct permits *permits = cell_slot_get(call, &slot);
	struct entry **places, *entry;
	struct coord_name name;
	va_list args;
	int r;

	if (!permits)
		return cell_error(call)->code;
	va_start(args, format);
	r = coord_name_print(call, &name, format, args);
	va_end(args);
	if (r < 0)
		return r;
	places = places_of(permits, &name);
	entry = entry_find(places, &name, limit, period_ms);
	if (!entry)
		entry = entry_add(places, &name, limit, period_ms);
	r = entry ? take(call, entry) : NO_PERMIT;
	if (r != NO_PERMIT)
		return r;
	return wait_or_ask(call, &(struct question){ .permits = permits,
						     .entry = entry,
						     .request = { .name = name.text,
								  .limit = limit,
								  .period_ms = period_ms } });
}
