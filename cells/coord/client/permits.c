/*
 * What the wrapper of coord::rate_limit calls: does the I/O for stock.h.
 *
 * The stocks of a cell_open() are a cache of fixed size. coord has the counts, so a limit
 * without an entry is only slower. While there are loans, a task ends those that have
 * expired.
 */
#include "name.h"
#include "stock.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/origin.h>
#include <stdlib.h>
#include <string.h>

#define HASH_BITS 10
/* A limit may be in so many places, from that of its hash on. */
#define PLACES               4
#define ENTRIES              ((1u << HASH_BITS) + PLACES - 1)
#define SWEEP_MS             50
#define GIVE_BACK_TIMEOUT_MS 1000
/* A coord without Permits is asked again after this time: it may have been upgraded. */
#define OLD_COORD_NS (10000 * MS_NS)

struct entry {
	struct stock stock;
	uint32_t limit, period_ms;
	bool is_drawing;
	struct coord_name name;
	struct cell_error refusal;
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
		if (!entry->is_drawing && !entry->stock.lent &&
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

/* --- giving back ----------------------------------------------------------------------- */

static int give_back(struct cell_call *call, void *userdata)
{
	struct entry *entry = userdata;
	/* The entry may get another limit while this waits for a connection. */
	const struct coord_name name = entry->name;
	struct coord_draw_request request = { .name = name.text,
					      .limit = entry->limit,
					      .period_ms = entry->period_ms };

	stock_end_loan(&entry->stock, &request);
	return cell_post(cell_within_ms(call, GIVE_BACK_TIMEOUT_MS), &coord_permits_ref,
			 &coord_permits_methods[0], &request);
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

/* --- asking coord ---------------------------------------------------------------------- */

/* One call that has found no permit. */
struct question {
	struct permits *permits;
	struct entry *entry; /* or NULL */
	struct coord_admit_request request;
	uint64_t left_ns;
	struct cell_error error;
	enum cell_origin origin;
};

static int draw(struct cell_call *call, struct permits *permits, struct entry *entry)
{
	struct coord_draw_request request = { .name = entry->name.text,
					      .limit = entry->limit,
					      .period_ms = entry->period_ms };
	uint64_t sent_ns = cell_now_ns();
	struct coord_drawn drawn;
	int r;

	stock_ask(&entry->stock, &request, sent_ns);
	entry->is_drawing = true;
	r = coord_permits_draw(call, &request, &drawn);
	entry->is_drawing = false;
	if (r < 0)
		return r;
	stock_fill(&entry->stock, &drawn, sent_ns, cell_now_ns());
	if (drawn.lent && !permits->has_sweeper)
		permits->has_sweeper = cell_spawn_task(call, sweeper, permits) == 0;
	if (drawn.admitted)
		return 0;
	r = cell_fail(cell_error_slot(call), CELL_RESOURCE_EXHAUSTED, "%s", drawn.refusal);
	entry->refusal = *cell_error(call);
	return r;
}

/* One call draws for an entry. Meanwhile others ask only for themselves. */
static int draw_or_admit(struct cell_call *call, const struct question *question)
{
	struct permits *permits = question->permits;
	struct entry *entry = question->entry;

	if (entry && !entry->is_drawing && cell_now_ns() >= permits->draws_from_ns) {
		int r = draw(call, permits, entry);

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

/* Apart from CALL, so that its transaction may run again, and no outbox gets the request. */
static int ask(struct cell_call *call, struct question *question)
{
	const struct cell_error *error = &question->error;
	int r;

	question->left_ns = cell_call_left_ns(call);
	r = cell_call_apart(call, ask_apart, question);
	if (error->code)
		return cell_refuse_as(call, question->origin, error->code, "%s", error->text);
	return r;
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
	switch (entry ? stock_take(&entry->stock, cell_now_ns()) : STOCK_DRAW) {
	case STOCK_ADMIT: return 0;
	case STOCK_REFUSE:
		*cell_error_slot(call) = entry->refusal;
		return CELL_RESOURCE_EXHAUSTED;
	case STOCK_DRAW: break;
	}
	return ask(call, &(struct question){ .permits = permits,
					     .entry = entry,
					     .request = { .name = name.text,
							  .limit = limit,
							  .period_ms = period_ms } });
}
