/*
 * One call of a function with cache::memoize. It looks in the process, then waits for a
 * computation there, then asks the cell, and then computes.
 */
#include "expiry.h"
#include "image.h"
#include "name.h"
#include "process.h"

#include <cell/cell.h>
#include <cell/memoized.h>
#include <cell/personal_message.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

/* How long a caller waits for another's computation: half of its time, but within these. */
#define PATIENCE_MIN_MS 5000
#define PATIENCE_MAX_MS 30000
/* A caller that others wait for may be part of a cycle. */
#define PATIENCE_NESTED_MS 1000
/* One question waits no longer, so a cell that hangs differs from a slow function. */
#define QUESTION_MS 500
/* How often a caller waits in the process, if the results are invalidated or not kept. */
#define ROUNDS      3
#define COMPUTE_MS  60000 /* without a deadline */
#define REFRESH_MS  30000
#define LEAD_DIGITS 16
#define LEADS_MAX   8

/* Not errors: what comes next. */
enum { RUN_ALONE = MEMO_LATE + 1, IS_STALE, MUST_COMPUTE };

struct lookup {
	struct memo *memo;
	const struct cell_cache_function *function;
	const void *const *arguments;
	struct memo_key key;
	struct memo_needs needs;
	struct memo_rows *expiring; /* of its own names */
	uint64_t session, ticket;
	uint64_t losses; /* of the process, when its tables were watched */
	uint64_t wait_until_ms;
	bool takes_stale;
};

struct refresh {
	struct lookup lookup;
	struct cell_arena arena; /* the copies of its arguments */
};

/* --- the names of `until` -------------------------------------------------------------- */

bool memo_names_make(struct memo *memo, struct cell_call *call, const char *format,
		     va_list *args, struct memo_needs *needs, struct memo_rows **expiring)
{
	struct memo_names *names = &needs->names;

	do {
		const size_t n = names->n;

		if (names->n + 2 > MEMO_NAMES_MAX || !memo_watch(memo, call, format, names))
			return false;
		if (names->n > n &&
		    !memo_rows_add(expiring, memo_watch_find(memo, names->items[n]), format,
				   args, cell_arena(call)))
			return false;
		names->items[names->n++] = memo_name_print(&format, args);
	} while (*format++);
	needs->n_own = names->n;
	return true;
}

/* --- who waits for whom ---------------------------------------------------------------- */

static void lead_print(uint64_t lead, char text[static LEAD_DIGITS + 1])
{
	(void)snprintf(text, LEAD_DIGITS + 1, "%016" PRIx64, lead);
}

/* 0 if CALL is part of the computation that it would wait for, also through other cells. */
static uint64_t patience_ms(const struct lookup *lookup, const struct cell_call *call)
{
	const char *leads = cell_call_value(call, CELL_MEMOIZED_LEADS);
	const uint64_t half_ms = cell_call_left_ns(call) / 2000000;
	char mine[LEAD_DIGITS + 1];

	if (leads) {
		lead_print(lookup->key.words[0], mine);
		return strstr(leads, mine) ? 0 : PATIENCE_NESTED_MS;
	}
	if (half_ms < PATIENCE_MIN_MS)
		return PATIENCE_MIN_MS;
	return half_ms < PATIENCE_MAX_MS ? half_ms : PATIENCE_MAX_MS;
}

struct cell_call *memo_with_lead(struct cell_call *call, uint64_t lead)
{
	char leads[LEADS_MAX * LEAD_DIGITS + 1];

	lead_print(lead, leads);
	(void)snprintf(leads + LEAD_DIGITS, sizeof leads - LEAD_DIGITS, "%.*s",
		       (LEADS_MAX - 1) * LEAD_DIGITS,
		       cell_call_value(call, CELL_MEMOIZED_LEADS) ?: "");
	return cell_with_value(call, CELL_MEMOIZED_LEADS, leads);
}

static uint64_t patience_left_ms(const struct lookup *lookup)
{
	const uint64_t now_ms = memo_now_ms();

	return lookup->wait_until_ms > now_ms ? lookup->wait_until_ms - now_ms : 0;
}

static uint32_t compute_ms(const struct cell_call *call)
{
	const uint64_t left_ms = cell_call_left_ns(call) / 1000000;

	return left_ms < UINT32_MAX ? (uint32_t)left_ms + 1 : COMPUTE_MS;
}

/* --- inherited names ------------------------------------------------------------------- */

void memo_fetch_begin(struct memo *memo, struct memo_needs *needs)
{
	needs->next = memo->fetching;
	memo->fetching = needs;
}

void memo_fetch_end(struct memo *memo, struct memo_needs *needs)
{
	struct memo_needs **at = &memo->fetching;

	while (*at != needs)
		at = &(*at)->next;
	*at = needs->next;
}

/* The innermost of LEADS. */
static uint64_t lead_read(const char *leads)
{
	char digits[LEAD_DIGITS + 1];

	(void)snprintf(digits, sizeof digits, "%.*s", LEAD_DIGITS, leads);
	return strtoull(digits, NULL, 16);
}

void cell_memoized_note_lag(struct cell_call *call)
{
	const char *leads = cell_call_value(call, CELL_MEMOIZED_LEADS);
	struct memo *memo = memo_get(call);

	if (!leads || !memo)
		return;
	for (struct memo_needs *needs = memo->fetching; needs; needs = needs->next)
		if (needs->lead == lead_read(leads) && needs->names.n)
			needs->is_unknown = true;
}

void memo_pass_up(struct memo *memo, const struct cell_call *call,
		  const struct memo_needs *inner)
{
	const char *leads = cell_call_value(call, CELL_MEMOIZED_LEADS);
	uint64_t lead;

	if (!leads || !memo)
		return;
	lead = lead_read(leads);
	for (struct memo_needs *outer = memo->fetching; outer; outer = outer->next) {
		if (outer->lead != lead)
			continue;
		for (size_t i = 0; i < inner->names.n; i++)
			(void)memo_needs_add(outer, inner->names.items[i],
					     memo_watch_find(memo, inner->names.items[i]));
		memo_needs_end_by(outer, inner->ends_at_ms);
		outer->is_old |= inner->is_old;
		outer->is_unknown |= inner->is_unknown;
	}
}

/*
 * Whether ANSWER has inherited names that are new to LOOKUP. It then knows them. But this
 * process may have missed their change, so it must ask again.
 */
static bool names_learn(struct lookup *lookup, struct cell_call *call,
			const struct cache_answer *answer)
{
	struct memo *memo = lookup->memo;
	bool has_new = false;

	for (size_t i = 0; i < answer->n_inherited; i++) {
		const uint64_t name = answer->inherited[i];

		if (!memo_watch_named(memo, call, name) || memo->losses != lookup->losses)
			lookup->needs.is_unknown = true;
		has_new |= memo_needs_add(&lookup->needs, name, memo_watch_find(memo, name));
	}
	return has_new;
}

/* MS, or less if a row of the result expires before. */
static uint64_t span_ms(const struct lookup *lookup, uint64_t ms)
{
	const uint64_t now_ms = memo_now_ms(), ends_at_ms = lookup->needs.ends_at_ms;

	if (!ends_at_ms || now_ms + ms <= ends_at_ms)
		return ms;
	return ends_at_ms > now_ms ? ends_at_ms - now_ms : 0;
}

/* --- in the process -------------------------------------------------------------------- */

static void flight_begin(struct lookup *lookup, uint64_t ms)
{
	(void)memo_flight_begin(&lookup->memo->flights, &lookup->key, &lookup->needs.names,
				lookup->session, lookup->ticket, ms);
}

static struct memo_entry *flight_of(const struct lookup *lookup)
{
	return memo_flight_mine(&lookup->memo->flights, &lookup->key, lookup->session,
				lookup->ticket);
}

static void flight_end(struct lookup *lookup, bool has_failed)
{
	struct memo_entry *entry = flight_of(lookup);

	if (!entry)
		return;
	((struct memo_flight *)memo_value(entry))->has_failed = has_failed;
	memo_drop(&lookup->memo->flights, entry);
}

/* An invalidation since the flight began has ended it. Then nothing is kept. */
static void keep(struct lookup *lookup, struct cell_bytes value, uint64_t fresh_ms,
		 uint64_t life_ms)
{
	const struct cell_message_type *type =
		lookup->function->parameters[lookup->function->n_inputs].type;
	const bool is_sealed = type && cell_personal_message_is_sealed(value);
	struct memo_store *entries = &lookup->memo->entries;
	struct memo_entry *entry;
	struct memo_image image;
	size_t image_len = 0;

	if (!entries->limit_bytes || !flight_of(lookup) || lookup->needs.is_old)
		return;
	if (type && !is_sealed)
		image_len = memo_image_make(type, value, &image);
	if (image_len)
		value = (struct cell_bytes){ .len = image_len,
					     .at = (const uint8_t *)&image };
	entry = memo_add(entries, &lookup->key, &lookup->needs.names, value.at, value.len);
	if (!entry)
		return;
	entry->mark = image_len ? MEMO_IS_IMAGE : 0;
	if (is_sealed)
		entry->mark = MEMO_IS_SEALED;
	entry->stale_at_ms = memo_now_ms() + fresh_ms;
	entry->gone_at_ms = entry->stale_at_ms + life_ms - fresh_ms;
}

/* Give the caller VALUE as its result. May wait for keys. */
static bool result_open(const struct lookup *lookup, struct cell_call *call,
			struct cell_bytes value)
{
	const size_t n = lookup->function->n_inputs;
	const struct cell_cache_parameter *parameter = &lookup->function->parameters[n];

	if (parameter->type && cell_personal_open_message(call, &value) < 0)
		return false;
	return memo_decode(parameter, value, (void *)(uintptr_t)lookup->arguments[n],
			   cell_arena(call));
}

/* ENTRY may be dropped during a wait. */
static bool sealed_copy(const struct lookup *lookup, struct cell_call *call,
			struct memo_entry *entry)
{
	uint8_t *copy = cell_arena_alloc(cell_arena(call), entry->len);

	if (!copy)
		return false;
	memcpy(copy, memo_value(entry), entry->len);
	return result_open(lookup, call,
			   (struct cell_bytes){ .at = copy, .len = entry->len });
}

/* Returns 0, IS_STALE, or RUN_ALONE if ENTRY is of no use. */
static int entry_take(struct lookup *lookup, struct cell_call *call, struct memo_entry *entry,
		      uint64_t now_ms)
{
	const bool is_sealed = entry->mark == MEMO_IS_SEALED;
	const bool is_fresh = now_ms < entry->stale_at_ms;

	if (!is_sealed && !memo_result_copy(call, lookup->function, lookup->arguments, entry))
		return RUN_ALONE;
	memo_names_of(entry, &lookup->needs.names);
	memo_hit_note(lookup->memo, &lookup->needs, entry->gone_at_ms);
	memo_touch(entry);
	lookup->memo->hits++;
	if (is_sealed) {
		/* An outer computation must hear of a change during the wait. */
		memo_pass_up(lookup->memo, call, &lookup->needs);
		if (!sealed_copy(lookup, call, entry))
			return RUN_ALONE;
	}
	return is_fresh ? 0 : IS_STALE;
}

/* 0, IS_STALE, RUN_ALONE, MUST_COMPUTE if the process has no result, or an error. */
static int local_lookup(struct lookup *lookup, struct cell_call *call)
{
	struct memo *memo = lookup->memo;

	for (unsigned round = 0;; round++) {
		struct memo_entry *entry = memo_find(&memo->entries, &lookup->key);
		const uint64_t now_ms = memo_now_ms();
		struct memo_flight *flight;
		uint64_t wait_ms;
		int r;

		if (memo->losses != lookup->losses)
			return RUN_ALONE;
		if (entry &&
		    now_ms < (lookup->takes_stale ? entry->gone_at_ms : entry->stale_at_ms))
			return entry_take(lookup, call, entry, now_ms);
		flight = memo_flight_find(&memo->flights, &lookup->key);
		if (!flight)
			flight_begin(lookup, compute_ms(call));
		if (!flight || round == ROUNDS)
			return MUST_COMPUTE;
		wait_ms = patience_left_ms(lookup);
		if (!wait_ms)
			return RUN_ALONE;
		r = memo_wait(&flight->waiters, call, wait_ms);
		if (r == CELL_CANCELLED || r == CELL_DEADLINE_EXCEEDED)
			return cell_refuse(call, r, "waiting for another call of %s()",
					   lookup->function->name);
		if (r != 0 || !memo_settle(memo, call))
			return RUN_ALONE;
	}
}

/* --- in the cell ----------------------------------------------------------------------- */

static int result_post(struct cell_call *call, void *result)
{
	return cache_put_post(cell_within_ms(call, MEMO_ANSWER_MS), result);
}

/* Others wait for this, so it leaves even if the caller has given up. */
static void result_send(struct lookup *lookup, struct cell_call *call,
			enum cache_outcome outcome, struct cell_bytes value)
{
	const struct cell_cache_function *function = lookup->function;
	const struct memo_needs *needs = &lookup->needs;
	const struct cell_error before = *cell_error(call);
	const uint64_t life_ms = span_ms(lookup, function->ttl_ms + function->stale_ms);
	struct cache_result result = { .session = lookup->session,
				       .n_key = sizeof lookup->key,
				       .key = (const uint8_t *)&lookup->key,
				       .ticket = lookup->ticket,
				       .outcome = outcome,
				       .n_value = value.len,
				       .value = value.at,
				       .life_ms = life_ms,
				       .fresh_ms = function->ttl_ms };

	if (result.fresh_ms > life_ms)
		result.fresh_ms = life_ms;
	if (outcome == CACHE_OUTCOME_DONE && needs->names.n > needs->n_own) {
		result.outcome = CACHE_OUTCOME_INHERITS;
		result.n_inherited = needs->names.n - needs->n_own;
		result.inherited = needs->names.items + needs->n_own;
		result.position = lookup->memo->position;
	}
	if (lookup->memo->session == lookup->session &&
	    cell_call_apart(call, result_post, &result) < 0)
		memo_close(lookup->memo, call);
	*cell_error_slot(call) = before;
}

static int ask(struct lookup *lookup, struct cell_call *call, struct cache_answer *ret_answer)
{
	const uint64_t wait_ms = patience_left_ms(lookup);
	const struct cache_question question = {
		.session = lookup->session,
		.n_key = sizeof lookup->key,
		.key = (const uint8_t *)&lookup->key,
		.n_names = lookup->needs.n_own,
		.names = lookup->needs.names.items,
		.ticket = lookup->ticket,
		.takes_stale = lookup->takes_stale,
		.wait_ms = wait_ms < QUESTION_MS ? (uint32_t)wait_ms : QUESTION_MS,
		.compute_ms = compute_ms(call),
		.hits = lookup->memo->hits,
	};
	int r;

	lookup->memo->hits = 0;
	r = cache_get(cell_within_ms(call, MEMO_ANSWER_MS), &question, ret_answer);
	if (r == 0 || lookup->memo->session != lookup->session)
		return r;
	/* The cell may have granted the computation. Too many questions are not its fault. */
	if (cell_call_is_cancelled(call))
		result_send(lookup, call, CACHE_OUTCOME_GIVEN_UP, (struct cell_bytes){ 0 });
	else if (r != CELL_RESOURCE_EXHAUSTED)
		memo_close(lookup->memo, call);
	return r;
}

/* Whether ANSWER is not yet the last one. */
static bool must_ask_again(struct lookup *lookup, struct cell_call *call,
			   const struct cache_answer *answer)
{
	if (answer->verdict == CACHE_VERDICT_BUSY)
		return patience_left_ms(lookup);
	return names_learn(lookup, call, answer) && !lookup->needs.is_unknown;
}

/* The cell has a result. Returns 0, IS_STALE, or RUN_ALONE if it is of no use. */
static int hit_take(struct lookup *lookup, struct cell_call *call,
		    const struct cache_answer *answer)
{
	const struct cell_bytes value = { .len = answer->n_value, .at = answer->value };

	if (lookup->needs.is_unknown || !result_open(lookup, call, value))
		return RUN_ALONE;
	keep(lookup, value, answer->fresh_ms, answer->life_ms);
	memo_hit_note(lookup->memo, &lookup->needs, memo_now_ms() + answer->life_ms);
	return answer->fresh_ms ? 0 : IS_STALE;
}

/* As local_lookup(). */
static int shared_lookup(struct lookup *lookup, struct cell_call *call)
{
	struct cache_answer answer;
	int r;

	do
		r = ask(lookup, call, &answer);
	while (r == 0 && must_ask_again(lookup, call, &answer));
	if (r < 0 && cell_call_is_cancelled(call))
		return r;
	if (r < 0) {
		(void)cell_refuse(call, 0, "%s", "");
		return RUN_ALONE;
	}
	if (answer.verdict == CACHE_VERDICT_HIT)
		return hit_take(lookup, call, &answer);
	if (answer.verdict != CACHE_VERDICT_COMPUTE)
		return RUN_ALONE;
	/* The function may use other entries, which must not be older than the cell knows. */
	if (memo_reach(lookup->memo, call, answer.position))
		return MUST_COMPUTE;
	result_send(lookup, call, CACHE_OUTCOME_GIVEN_UP, (struct cell_bytes){ 0 });
	return RUN_ALONE;
}

static bool result_seal(const struct lookup *lookup, struct cell_call *call,
			struct cell_bytes *value)
{
	const struct cell_cache_function *function = lookup->function;
	char reason[CELL_ERROR_TEXT_MAX];

	if (cell_personal_seal_typed(call, function->parameters[function->n_inputs].type,
				     CELL_PERSONAL_SEAL, value) == 0)
		return true;
	if (!lookup->memo->has_warned)
		cell_log(CELL_LOG_WARN, "cache", "not_caching", "function=%s reason=\"%s\"",
			 function->name,
			 cell_log_quote(reason, sizeof reason, cell_error(call)->text));
	lookup->memo->has_warned = true;
	return false;
}

static enum cache_outcome outcome_of(struct lookup *lookup, struct cell_call *call, int err,
				     struct cell_bytes *ret_value)
{
	const struct cell_cache_function *function = lookup->function;
	struct cell_bytes value;

	/* Its result may be incomplete. */
	if (cell_call_is_cancelled(call))
		return CACHE_OUTCOME_GIVEN_UP;
	if (err || lookup->needs.is_unknown)
		return CACHE_OUTCOME_FAILED;
	value = memo_encode(&function->parameters[function->n_inputs],
			    lookup->arguments[function->n_inputs], cell_arena(call));
	if (value.at && !result_seal(lookup, call, &value))
		return CACHE_OUTCOME_FAILED;
	if (value.len <= MEMO_VALUE_MAX) {
		*ret_value = value;
		return value.at ? CACHE_OUTCOME_DONE : CACHE_OUTCOME_FAILED;
	}
	if (!lookup->memo->has_warned)
		cell_log(CELL_LOG_WARN, "cache", "too_large",
			 "function=%s bytes=%zu limit=%d", function->name, value.len,
			 MEMO_VALUE_MAX);
	lookup->memo->has_warned = true;
	return CACHE_OUTCOME_TOO_LARGE;
}

static int compute(struct lookup *lookup, struct cell_call *call)
{
	const struct cell_cache_function *function = lookup->function;
	const int err =
		function->run(memo_with_lead(call, lookup->key.words[0]), lookup->arguments);
	const struct cell_arena_mark mark = cell_mark(call);
	struct cell_bytes value = { 0 };
	enum cache_outcome outcome = outcome_of(lookup, call, err, &value);

	/* A function that never waits has kept this process from hearing of changes. */
	if (outcome == CACHE_OUTCOME_DONE &&
	    (!memo_settle(lookup->memo, call) || lookup->needs.is_old))
		outcome = CACHE_OUTCOME_GIVEN_UP;
	if (outcome == CACHE_OUTCOME_DONE)
		keep(lookup, value, span_ms(lookup, function->ttl_ms),
		     span_ms(lookup, function->ttl_ms + function->stale_ms));
	result_send(lookup, call, outcome, value);
	flight_end(lookup,
		   outcome == CACHE_OUTCOME_FAILED || outcome == CACHE_OUTCOME_TOO_LARGE);
	cell_rewind(call, mark);
	return err;
}

/* The process has no result. Returns as local_lookup(), but never MUST_COMPUTE. */
static int fetch(struct lookup *lookup, struct cell_call *call)
{
	struct memo_needs *needs = &lookup->needs;
	int r;

	needs->lead = lookup->key.words[0];
	memo_fetch_begin(lookup->memo, needs);
	r = shared_lookup(lookup, call);
	if (r == MUST_COMPUTE) {
		/* A later scan could miss a row that the function still saw. */
		memo_rows_ask(lookup->expiring, call, needs);
		r = compute(lookup, call);
	} else {
		flight_end(lookup, r == RUN_ALONE);
	}
	memo_fetch_end(lookup->memo, needs);
	return r;
}

/* --- refreshing behind ----------------------------------------------------------------- */

static void refresh_free(struct refresh *refresh)
{
	flight_end(&refresh->lookup, false);
	cell_arena_deinit(&refresh->arena);
	free(refresh);
}

static void refresh_run(struct cell_call *task, void *userdata)
{
	struct refresh *refresh = userdata;
	char reason[CELL_ERROR_TEXT_MAX];

	if (fetch(&refresh->lookup, cell_within_ms(task, REFRESH_MS)) < 0)
		cell_log(CELL_LOG_INFO, "cache", "refresh_failed",
			 "function=%s reason=\"%s\"", refresh->lookup.function->name,
			 cell_log_quote(reason, sizeof reason, cell_error(task)->text));
	refresh_free(refresh);
}

/* The result is only zeroed. */
static bool argument_copy(const struct cell_cache_parameter *parameter, bool is_result,
			  const void **value, struct cell_arena *arena)
{
	const void *from = *value;
	struct cell_bytes bytes;
	void *to;

	if (parameter->kind == CELL_CACHE_STATE || !from)
		return true;
	if (parameter->kind == CELL_CACHE_TEXT) {
		*value = cell_arena_strdup(arena, from);
		return *value != NULL;
	}
	*value = to = cell_arena_calloc(arena, 1, parameter->size);
	if (!to || is_result)
		return to != NULL;
	bytes = memo_encode(parameter, from, arena);
	return bytes.at && memo_decode(parameter, bytes, to, arena);
}

/* Replace what REFRESH has of its caller's memory by copies. False without memory. */
static bool refresh_detach(struct refresh *refresh)
{
	struct lookup *lookup = &refresh->lookup;
	const size_t n = lookup->function->n_inputs + 1;
	const void **arguments = cell_arena_calloc(&refresh->arena, n, sizeof *arguments);

	if (!arguments)
		return false;
	for (size_t i = 0; i < n; i++) {
		arguments[i] = lookup->arguments[i];
		if (!argument_copy(&lookup->function->parameters[i], i == n - 1,
				   &arguments[i], &refresh->arena))
			return false;
	}
	lookup->arguments = arguments;
	return memo_rows_copy(&lookup->expiring, &refresh->arena);
}

static void refresh_start(const struct lookup *lookup, struct cell_call *call)
{
	struct refresh *refresh;

	if (lookup->memo->losses != lookup->losses ||
	    memo_flight_find(&lookup->memo->flights, &lookup->key))
		return;
	refresh = malloc(sizeof *refresh);
	if (!refresh)
		return;
	cell_arena_init(&refresh->arena, 0);
	refresh->lookup = *lookup;
	refresh->lookup.needs = (struct memo_needs){ .names = lookup->needs.names,
						     .n_own = lookup->needs.n_own };
	refresh->lookup.needs.names.n = lookup->needs.n_own;
	refresh->lookup.takes_stale = false;
	refresh->lookup.wait_until_ms = memo_now_ms() + REFRESH_MS;
	flight_begin(&refresh->lookup, REFRESH_MS);
	if (!refresh_detach(refresh) || cell_spawn_for_user(call, refresh_run, refresh) < 0)
		refresh_free(refresh);
}

/* --- a miss ---------------------------------------------------------------------------- */

/* Make the key and the names. False if this call cannot use the cache. May wait. */
static bool lookup_begin(struct lookup *lookup, struct cell_call *call, const char *format,
			 va_list *args)
{
	const struct cell_cache_function *function = lookup->function;
	struct memo *memo = lookup->memo;

	if (!memo || !lookup->arguments[function->n_inputs] || !cell_call_is_plain(call))
		return false;
	if (!memo_open(memo, call))
		return false;
	lookup->session = memo->session;
	lookup->losses = memo->losses;
	if (!memo_key_make(memo, call, function, lookup->arguments, &lookup->key))
		return false;
	if (!memo_settle(memo, call))
		return false;
	return !format ||
	       memo_names_make(memo, call, format, args, &lookup->needs, &lookup->expiring);
}

int cell_cache_miss(struct cell_call *call, const void *described,
		    const void *const *arguments, bool is_early, const char *format, ...)
{
	const struct cell_cache_function *function = described;
	struct lookup lookup = { .memo = memo_get(call),
				 .function = function,
				 .arguments = arguments,
				 .takes_stale = !is_early };
	bool is_cacheable;
	va_list args;
	int r;

	va_start(args, format);
	is_cacheable = lookup_begin(&lookup, call, format, &args);
	va_end(args);
	lookup.needs.is_unknown = format && !is_cacheable;
	memo_pass_up(lookup.memo, call, &lookup.needs);
	if (!is_cacheable)
		return function->run(call, arguments);
	lookup.ticket = ++lookup.memo->tickets;
	lookup.wait_until_ms = memo_now_ms() + patience_ms(&lookup, call);
	r = local_lookup(&lookup, call);
	if (r == MUST_COMPUTE)
		r = fetch(&lookup, call);
	if (format && r == RUN_ALONE)
		lookup.needs.is_unknown = true;
	memo_pass_up(lookup.memo, call, &lookup.needs);
	if (r == RUN_ALONE)
		return function->run(call, arguments);
	if (r != IS_STALE)
		return r;
	refresh_start(&lookup, call);
	return 0;
}
