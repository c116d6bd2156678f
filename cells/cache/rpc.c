#include "state.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/facts.h>
#include <cell/internal/holder.h>
#include <cell/internal/memory.h>
#include <cell/internal/owner.h>

#define WAIT_MAX_MS 1000
#define LIFE_MAX_MS (UINT64_C(1000) * 86400 * 366 * 2)

/* --- who calls ------------------------------------------------------------------------- */

static bool is_remote(const struct cache *cache, const struct cell_call *call)
{
	return strcmp(cell_call_peer(call)->node, cell_call_peer(cache->root)->node) != 0;
}

/*
 * The name of the caller's scope. No cell has an '@' in its name. NULL: CALL has the error.
 */
static const char *caller_name(const struct cache *cache, struct cell_call *call,
			       const char *program)
{
	const struct cell_peer *peer = cell_call_peer(call);
	const char *name = peer->cell;

	if (is_remote(cache, call)) {
		(void)cell_refuse(call, CELL_PERMISSION_DENIED,
				  "use the cell cache of your own node");
		return NULL;
	}
	if (!*name)
		name = cell_arena_printf(cell_arena(call), "%.64s@uid%u", program, peer->uid);
	if (!name)
		(void)no_memory(cell_error_slot(call), "a name");
	return name;
}

static struct session *session_find(const struct cache *cache, uint64_t number)
{
	struct hash_link *link = hash_first(&cache->sessions, number);

	return link ? cell_container_of(link, struct session, link) : NULL;
}

static int no_session(struct cell_call *call)
{
	return cell_refuse(call, CELL_FAILED_PRECONDITION, "the session has ended");
}

static int follow(struct cell_call *call, void *self, const struct cache_hello *in,
		  struct cache_news_sink *out)
{
	const char *name = caller_name(self, call, in->program);
	struct scope *scope;

	if (!name)
		return cell_error(call)->code;
	scope = scope_get(self, call, name);
	if (!scope)
		return cell_error(call)->code;
	return session_follow(call, self, scope, in, out);
}

/* --- entries --------------------------------------------------------------------------- */

/* One question. A wait may outlast the session, so this has what it needs of that. */
struct asking {
	struct cache *cache;
	struct scope *scope;
	const struct cache_question *in;
	struct cache_answer *out;
	struct memo_key key;
};

static struct memo_key key_of(const struct session *session, const uint8_t *bytes, size_t len)
{
	struct memo_key key;

	cell_digest(session->key, bytes, len, (uint8_t *)&key);
	return key;
}

/* The flight of the result ends here. The value begins with N_INHERITED names. */
static void keep(struct cache *cache, struct memo_entry *flight,
		 const struct redis_entry *what, size_t n_inherited)
{
	struct memo_entry *entry;
	struct memo_names names;

	memo_names_of(flight, &names);
	for (size_t i = 0; i < n_inherited; i++) {
		uint64_t name;

		memcpy(&name, what->value.at + i * sizeof name, sizeof name);
		names.items[names.n++] =
			scope_token(cache, cache->scopes[flight->mark]->id, name).words[0];
	}
	entry = memo_add(&cache->entries, &flight->key, &names, what->value.at,
			 what->value.len);
	if (entry) {
		entry->mark = flight->mark;
		entry->n_inherited = n_inherited;
		cache->scopes[entry->mark]->usage.entries++;
		cache->scopes[entry->mark]->usage.bytes += memo_entry_bytes(entry);
		entry->stale_at_ms = memo_now_ms() + what->fresh_ms;
		entry->gone_at_ms = entry->stale_at_ms + what->life_ms - what->fresh_ms;
	}
	memo_drop(&cache->flights, flight);
}

static int answer(const struct asking *a, const struct redis_entry *what)
{
	a->scope->usage.hits++;
	*a->out = (struct cache_answer){ .verdict = CACHE_VERDICT_HIT,
					 .n_value = what->value.len,
					 .value = what->value.at,
					 .fresh_ms = what->fresh_ms,
					 .life_ms = what->life_ms };
	return 0;
}

/* A large reply is sent in parts, and the entry may go meanwhile. So it gets a copy. */
static bool find(const struct asking *a, struct cell_call *call)
{
	struct memo_entry *entry = memo_find(&a->cache->entries, &a->key);
	const uint64_t now_ms = memo_now_ms();
	struct redis_entry found = { 0 };
	size_t head;
	uint8_t *copy;

	if (!entry || now_ms >= (a->in->takes_stale ? entry->gone_at_ms : entry->stale_at_ms))
		return false;
	copy = cell_arena_alloc(cell_arena(call), entry->len + 1);
	if (!copy)
		return false;
	memcpy(copy, memo_value(entry), entry->len);
	head = entry->n_inherited * sizeof *a->out->inherited;
	memo_touch(entry);
	found.value = (struct cell_bytes){ .len = entry->len - head, .at = copy + head };
	if (entry->stale_at_ms > now_ms)
		found.fresh_ms = entry->stale_at_ms - now_ms;
	found.life_ms = entry->gone_at_ms - now_ms;
	(void)answer(a, &found);
	a->out->n_inherited = entry->n_inherited;
	a->out->inherited = (const void *)copy;
	return true;
}

/* The caller leads from here on, so others wait while Redis is asked. */
static int lead(const struct asking *a, struct cell_call *call)
{
	struct cache *cache = a->cache;
	const struct cache_question *in = a->in;
	struct memo_key tokens[MEMO_NAMES_MAX + 1];
	struct memo_names names = { .n = in->n_names };
	struct redis_found found = { 0 };
	struct memo_entry *entry;

	for (size_t i = 0; i < names.n; i++) {
		tokens[i] = scope_token(cache, a->scope->id, in->names[i]);
		names.items[i] = tokens[i].words[0];
	}
	tokens[names.n] = scope_token(cache, a->scope->id, MEMO_NAME_ALL);
	entry = memo_flight_begin(&cache->flights, &a->key, &names, in->session, in->ticket,
				  in->compute_ms);
	if (entry)
		entry->mark = a->scope->number;
	if (entry && cache->redis) {
		redis_fetch(cache->redis, call, &a->key, tokens, names.n + 1, &found);
		entry = memo_flight_mine(&cache->flights, &a->key, in->session, in->ticket);
	}
	if (entry && found.entry.life_ms && (found.entry.fresh_ms || in->takes_stale)) {
		cache->redis_hits++;
		keep(cache, entry, &found.entry, 0);
		return answer(a, &found.entry);
	}
	if (entry) {
		struct memo_flight *flight = memo_value(entry);

		flight->has_stamp = found.has_stamp;
		flight->stamp = found.stamp;
	}
	a->scope->usage.misses++;
	a->out->verdict = entry ? CACHE_VERDICT_COMPUTE : CACHE_VERDICT_ALONE;
	a->out->position = a->scope->journal.position;
	return 0;
}

static int get(struct cell_call *call, void *self, const struct cache_question *in,
	       struct cache_answer *out)
{
	struct cache *cache = self;
	const struct session *session = session_find(cache, in->session);
	struct memo_flight *flight;
	struct asking a;
	int r;

	if (!session)
		return no_session(call);
	if (in->n_names > MEMO_NAMES_MAX)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "%zu names, limit %d",
				   in->n_names, MEMO_NAMES_MAX);
	a = (struct asking){ .cache = cache,
			     .scope = session->scope,
			     .in = in,
			     .out = out,
			     .key = key_of(session, in->key, in->n_key) };
	a.scope->usage.process_hits += in->hits;
	if ((cache->n_unreachable && in->n_names) || find(&a, call))
		return 0;
	flight = memo_flight_find(&cache->flights, &a.key);
	if (!flight)
		return lead(&a, call);
	r = memo_wait(&flight->waiters, call,
		      in->wait_ms < WAIT_MAX_MS ? in->wait_ms : WAIT_MAX_MS);
	if (r < 0)
		return cell_refuse(call, r, "waiting for another process");
	if (r != MEMO_FAILED && !find(&a, call))
		out->verdict = CACHE_VERDICT_BUSY;
	/* The process asks again, and then leads unless another one does. */
	return 0;
}

/*
 * The flight had only the function's own names, so the journal must clear the others. Redis
 * gets nothing: the stamp does not cover them.
 */
static void keep_inheriting(struct cache *cache, struct cell_call *call,
			    struct memo_entry *flight, const struct cache_result *in)
{
	const struct journal *journal = &cache->scopes[flight->mark]->journal;
	const size_t head = in->n_inherited * sizeof *in->inherited;
	const struct redis_entry what = {
		.value = { .len = head + in->n_value,
			   .at = arena_extend(cell_arena(call), in->inherited, head,
					      in->value, in->n_value) },
		.fresh_ms = in->fresh_ms,
		.life_ms = in->life_ms,
	};

	if (!what.value.at || cache->n_unreachable ||
	    flight->n_links + in->n_inherited > MEMO_NAMES_MAX ||
	    journal_concerns(journal, in->position, in->inherited, in->n_inherited))
		memo_drop(&cache->flights, flight);
	else
		keep(cache, flight, &what, in->n_inherited);
}

static int put(struct cell_call *call, void *self, const struct cache_result *in)
{
	struct cache *cache = self;
	const struct session *session = session_find(cache, in->session);
	const struct redis_entry what = { .value = { .len = in->n_value, .at = in->value },
					  .fresh_ms = in->fresh_ms,
					  .life_ms = in->life_ms };
	struct memo_flight *flight;
	struct memo_entry *entry;
	struct memo_key key;

	if (!session)
		return no_session(call);
	if (in->fresh_ms > in->life_ms || in->life_ms > LIFE_MAX_MS ||
	    in->n_value > MEMO_VALUE_MAX)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "a result that is too large, or has wrong times");
	key = key_of(session, in->key, in->n_key);
	entry = memo_flight_mine(&cache->flights, &key, in->session, in->ticket);
	if (!entry)
		return 0;
	flight = memo_value(entry);
	if (in->outcome == CACHE_OUTCOME_TOO_LARGE)
		session->scope->usage.too_large++;
	if (in->outcome == CACHE_OUTCOME_INHERITS) {
		keep_inheriting(cache, call, entry, in);
		return 0;
	}
	if (in->outcome != CACHE_OUTCOME_DONE) {
		flight->has_failed = in->outcome != CACHE_OUTCOME_GIVEN_UP;
		memo_drop(&cache->flights, entry);
		return 0;
	}
	if (flight->has_stamp)
		redis_store(cache->redis, &key, &flight->stamp, &what);
	keep(cache, entry, &what, 0);
	return 0;
}

/* --- invalidations --------------------------------------------------------------------- */

static int join(struct cell_call *call, void *self, const struct cache_watcher *in,
		struct cache_point *out)
{
	struct session *session = session_find(self, in->session);

	if (!session)
		return no_session(call);
	return session_join(call, self, session, in, out);
}

static int report(struct cell_call *call, void *self, const struct cache_changes *in)
{
	struct session *session = session_find(self, in->session);

	if (!session)
		return no_session(call);
	session_report(self, session, in);
	return 0;
}

static int tell(struct cell_call *call, void *self, const struct cache_tally *in)
{
	struct session *session = session_find(self, in->session);

	if (!session)
		return no_session(call);
	session_tell(session, in);
	return 0;
}

static int invalidate(struct cell_call *call, void *self, const struct cache_tags *in)
{
	struct cache *cache = self;
	const char *name = *in->cell ? in->cell : caller_name(cache, call, in->program);
	uint64_t cell;

	if (!name || ((*in->cell || in->is_for_all) && owner_check(call) < 0))
		return cell_error(call)->code;
	cell = in->is_for_all ? 0 : scope_id(name);
	for (size_t i = 0; i < in->n_names; i++) {
		scope_invalidate(cache, cell, in->names[i]);
		journal_add(&cache->tags, cell, in->names[i]);
	}
	return 0;
}

static int relay(struct cell_call *call, void *self, const struct cache_point *in,
		 struct cache_news_sink *out)
{
	struct cache *cache = self;
	int r;

	if (!facts_caller_is(call, "cache"))
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "only the cell cache of another node may ask that");
	r = cache_news_send(out, &(struct cache_news){ .position = in->after });
	if (r < 0)
		return r;
	return journal_send(&cache->tags, call, in->after, true, out);
}

static int describe(struct cell_call *call, void *self, struct cache_status *out)
{
	struct cache *cache = self;
	struct cache_usage *cells;

	if (strcmp(cell_call_peer(call)->cell, "telemetry") != 0 && owner_check(call) < 0)
		return CELL_PERMISSION_DENIED;
	if (cell_call_peer(call)->is_owner) {
		redis_describe(cache->redis, call, out);
		out->cdn = cache->cdn.urls;
		out->purges = cache->cdn.n_purges;
	}
	cells = cell_arena_calloc(cell_arena(call), cache->n_scopes + 1, sizeof *cells);
	if (!cells)
		return no_memory(cell_error_slot(call), "a listing");
	for (size_t i = 0; i < cache->n_scopes; i++)
		cells[i] = cache->scopes[i]->usage;
	out->n_cells = cache->n_scopes;
	out->cells = cells;
	out->bytes = memo_bytes(&cache->entries);
	out->limit_bytes = cache->entries.limit_bytes;
	out->evictions = cache->entries.evictions;
	out->is_shared = cache->is_shared;
	out->redis_hits = cache->redis_hits;
	return 0;
}

static int purge(struct cell_call *call, void *self, const struct cache_tags *in)
{
	struct cache *cache = self;
	const char *name = caller_name(cache, call, in->program);

	if (!name)
		return cell_error(call)->code;
	if (*in->cell && owner_check(call) < 0)
		return CELL_PERMISSION_DENIED;
	if (*in->cell)
		name = in->cell;
	return cdn_purge(&cache->cdn, call, scope_id(name), in);
}

const struct cache_handlers cache_handlers = {
	.follow = follow,
	.get = get,
	.put = put,
	.join = join,
	.report = report,
	.tell = tell,
	.invalidate = invalidate,
	.relay = relay,
	.describe = describe,
	.purge = purge,
};

/* A function may have put personal data into a result without marks, so all results go. */
static int subjects_clear(struct cell_call *call, void *self, const struct ops_subject_list *,
			  struct ops_held_place_list *out)
{
	struct ops_held_place place = { .place = "cache", .outcome = "results dropped" };
	struct cache *cache = self;
	const int err = holder_check(call);

	if (err)
		return err;
	place.count = cache->entries.n;
	scope_invalidate(cache, 0, MEMO_NAME_ALL);
	return cell_append(call, out->n_places, out->places, place);
}

const struct ops_holder_handlers cache_holder = { .clear = subjects_clear };
