/* The processes that use the cache, and what they report of tables. */
#include "state.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

/* Health shows a failed preload for so long, unless a later one works. */
#define TROUBLE_MS 60000

/* The first half goes to the process, and the second stays here. */
static void keys_derive(const struct cache *cache, const struct scope *scope,
			const struct cache_hello *hello,
			uint8_t keys[static 2 * CELL_DIGEST_BYTES])
{
	crypto_generichash_state state;

	(void)crypto_generichash_init(&state,
				      hello->is_local ? cache->own_key : cache->shared_key,
				      sizeof cache->own_key, 2 * (size_t)CELL_DIGEST_BYTES);
	(void)crypto_generichash_update(&state, (const uint8_t *)scope->name,
					strlen(scope->name) + 1);
	(void)crypto_generichash_update(&state, hello->version, hello->n_version);
	(void)crypto_generichash_final(&state, keys, 2 * (size_t)CELL_DIGEST_BYTES);
}

/* The cell misses the changes of a table that no session watches. */
static void table_leave(struct session *session, size_t i)
{
	struct watched *table = session->tables[i];

	session->tables[i] = session->tables[--session->n_tables];
	if (--table->n_sessions == 0)
		table->era = 0;
}

/* The end of its computations wakes their waiters, and one of those takes over. */
static void session_end(struct cache *cache, struct session *session)
{
	for (struct memo_entry *entry = memo_each(&cache->flights, NULL), *next; entry;
	     entry = next) {
		next = memo_each(&cache->flights, entry);
		if (((struct memo_flight *)memo_value(entry))->session == session->link.hash)
			memo_drop(&cache->flights, entry);
	}
	while (session->n_tables)
		table_leave(session, 0);
	hash_remove(&cache->sessions, &session->link);
	session->scope->usage.processes--;
}

int session_follow(struct cell_call *call, struct cache *cache, struct scope *scope,
		   const struct cache_hello *in, struct cache_news_sink *out)
{
	uint8_t keys[2 * CELL_DIGEST_BYTES];
	struct session session = { .scope = scope };
	const struct cache_tagging tagging = cdn_tagging(&cache->cdn, scope->id);
	struct cache_news first = { .n_key = CELL_DIGEST_BYTES,
				    .key = keys,
				    .position = scope->journal.position };
	int r;

	if (cache->cdn.urls)
		first.cdn = &tagging;
	keys_derive(cache, scope, in, keys);
	memcpy(session.key, keys + CELL_DIGEST_BYTES, sizeof session.key);
	while (!first.session)
		randombytes_buf(&first.session, sizeof first.session);
	if (hash_add(&cache->sessions, &session.link, first.session) < 0)
		return no_memory(cell_error_slot(call), "a session");
	scope->usage.processes++;
	r = cache_news_send(out, &first);
	if (r == 0)
		r = journal_send(&scope->journal, call, first.position, false, out);
	session_end(cache, &session);
	return r;
}

/* Where SESSION has the table NAME; n_tables if it has not. */
static size_t table_index(const struct session *session, uint64_t name)
{
	size_t i = 0;

	while (i < session->n_tables && session->tables[i]->name != name)
		i++;
	return i;
}

/* The table NAME. It may reuse one that no session watches. NULL without memory. */
static struct watched *table_get(struct scope *scope, uint64_t name)
{
	struct watched **at = &scope->tables;
	struct watched *table = NULL;

	for (; *at; at = &(*at)->next) {
		if ((*at)->name == name)
			return *at;
		if (!(*at)->n_sessions)
			table = *at;
	}
	if (!table) {
		table = calloc(1, sizeof *table);
		if (!table)
			return NULL;
		*at = table;
	}
	table->name = name;
	return table;
}

int session_join(struct cell_call *call, struct cache *cache, struct session *session,
		 const struct cache_watcher *in, struct cache_point *out)
{
	const size_t max = sizeof session->tables / sizeof *session->tables;
	const size_t i = table_index(session, in->table);
	struct watched *table = table_get(session->scope, in->table);

	if (!table)
		return no_memory(cell_error_slot(call), "a table");
	if (i == max)
		return cell_refuse(call, CELL_RESOURCE_EXHAUSTED,
				   "a process may watch %zu tables for the cache", max);
	if (i == session->n_tables) {
		session->tables[session->n_tables++] = table;
		table->n_sessions++;
	}
	if (!table->era) {
		table->era = ++cache->eras;
		table->after = in->now;
		scope_invalidate(cache, session->scope->id, table->name);
	}
	out->after = table->after < in->now ? table->after : in->now;
	out->position = session->scope->journal.position;
	return 0;
}

/* A late report of a commit must not drop what was computed after the first one. */
static bool is_first_report(struct cache *cache, const struct watched *table, uint64_t at,
			    uint64_t name)
{
	uint64_t parts[3];
	struct memo_key hash;

	if (!table || !table->era || !at)
		return true;
	parts[0] = table->era;
	parts[1] = at;
	parts[2] = name;
	cell_digest(cache->own_key, parts, sizeof parts, (uint8_t *)&hash);
	if (cache->seen[hash.words[0] % SEEN_NAMES] == hash.words[1])
		return false;
	cache->seen[hash.words[0] % SEEN_NAMES] = hash.words[1];
	return true;
}

void session_report(struct cache *cache, struct session *session,
		    const struct cache_changes *in)
{
	const size_t i = table_index(session, in->table);
	struct watched *table = i < session->n_tables ? session->tables[i] : NULL;

	for (size_t k = 0; k < in->n_names; k++)
		if (is_first_report(cache, table, in->at, in->names[k]))
			scope_invalidate(cache, session->scope->id, in->names[k]);
	/* A large commit comes in several reports, so only those before it are whole. */
	if (table && in->is_watched && in->at && in->at - 1 > table->after)
		table->after = in->at - 1;
	if (table && in->is_lost) {
		table->era = 0;
		table_leave(session, i);
	}
}

/* The entry of PRELOAD, or NULL. */
static struct preload_failure *failure_find(struct session *session, const char *preload)
{
	for (size_t i = 0; i < PRELOAD_FAILURES_MAX; i++) {
		struct preload_failure *failure = &session->failures[i];

		if (strncmp(failure->preload, preload, sizeof failure->preload - 1) == 0)
			return failure;
	}
	return NULL;
}

static struct preload_failure *failure_oldest(struct session *session)
{
	struct preload_failure *oldest = session->failures;

	for (size_t i = 1; i < PRELOAD_FAILURES_MAX; i++)
		if (session->failures[i].until_ms < oldest->until_ms)
			oldest = &session->failures[i];
	return oldest;
}

void session_tell(struct session *session, const struct cache_tally *in)
{
	struct preload_failure *failure = failure_find(session, in->preload);

	session->scope->usage.process_hits += in->hits;
	session->scope->usage.misses += in->misses;
	if (!*in->trouble) {
		if (failure)
			failure->until_ms = 0;
		return;
	}
	if (!failure)
		failure = failure_oldest(session);
	(void)snprintf(failure->preload, sizeof failure->preload, "%s", in->preload);
	(void)snprintf(failure->reason, sizeof failure->reason, "%s", in->trouble);
	failure->until_ms = memo_now_ms() + TROUBLE_MS;
}

const struct preload_failure *sessions_trouble(const struct cache *cache,
					       const char **ret_cell)
{
	const uint64_t now_ms = memo_now_ms();

	for (const struct hash_link *link = NULL;
	     (link = hash_each(&cache->sessions, link));) {
		const struct session *session =
			cell_container_of(link, const struct session, link);

		for (size_t i = 0; i < PRELOAD_FAILURES_MAX; i++)
			if (now_ms < session->failures[i].until_ms) {
				*ret_cell = session->scope->name;
				return &session->failures[i];
			}
	}
	return NULL;
}
