/*
 * Gives programs their keys.
 *
 * Each program seals under its own key of a subject. It gets another's key only by that key's
 * random id, which is in the envelope. So it opens exactly the subjects whose values a table
 * or a topic has let it read.
 */
#include "births.h"
#include "state.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>

/* With more news than this, a program drops its whole cache. */
#define DROPPED_MAX 256
/* Only a subject that is forgotten or renewed meanwhile needs a second exchange. */
#define EXCHANGES_MAX 4

struct fetching {
	struct cell_call *call;
	struct keys *keys;
	const struct personal_request *in;
	struct personal_key *answers; /* one for each query */
	bool has_asked;               /* a majority, about each open question */

	/* The next exchange. */
	struct cell_bytes records;
	const char **names;
	size_t n_names;
};

static bool query_is_valid(const struct personal_query *query)
{
	if (query->purpose == PERSONAL_PURPOSE_HASH)
		return *query->name && strlen(query->name) <= CELL_PERSONAL_SUBJECT_MAX &&
		       !strchr(query->name, ':');
	return (unsigned)query->purpose < PERSONAL_PURPOSE_HASH &&
	       cell_personal_is_subject(query->name);
}

static int request_check(struct cell_call *call, const struct personal_request *in)
{
	if (in->n_queries > PAGE_RECORDS)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "%zu keys are more than the limit of %d", in->n_queries,
				   PAGE_RECORDS);
	for (size_t i = 0; i < in->n_queries; i++)
		if (!query_is_valid(&in->queries[i]))
			return cell_refuse(call, CELL_INVALID_ARGUMENT,
					   "query %zu names no subject and no store", i + 1);
	return 0;
}

/* The owner's commands seal as the program of the subject's store does. */
static uint64_t maker_of(struct cell_call *call, const char *subject)
{
	const struct cell_peer *peer = cell_call_peer(call);

	if (peer->is_outside)
		return record_digest(subject, strcspn(subject, "/"));
	return record_digest(peer->cell, strlen(peer->cell));
}

static int answer_set(struct fetching *it, struct personal_key *answer,
		      const struct record *key)
{
	*answer = (struct personal_key){
		.generation = key->generation,
		.id = key->id,
		.secret = arena_copy(cell_arena(it->call), key->secret, sizeof key->secret),
		.n_secret = sizeof key->secret,
	};
	return answer->secret ? 0 : no_memory(cell_error_slot(it->call), "a key");
}

static int name_ask(struct fetching *it, const char *name)
{
	return cell_append(it->call, it->n_names, it->names, name);
}

static int open_answer(struct fetching *it, const struct personal_query *query,
		       const struct history *history, struct personal_key *answer)
{
	const struct record *key = history_find(history, RECORD_KEY, query->id);
	const uint32_t first_live = history_first_live(history);

	*answer = (struct personal_key){ .generation = query->generation, .id = query->id };
	if (key && key->generation >= first_live)
		return answer_set(it, answer, key);
	answer->is_forgotten = query->generation < first_live;
	if (answer->is_forgotten)
		return 0;
	if (!it->has_asked)
		return name_ask(it, query->name);
	it->keys->n_unknown++;
	it->keys->unknown = keys_record_new(RECORD_EXPECTED, query->name, query->generation);
	it->keys->unknown.id = query->id;
	return 0;
}

static int seal_answer(struct fetching *it, const struct personal_query *query,
		       const struct history *history, struct personal_key *answer)
{
	const uint64_t maker = maker_of(it->call, query->name);
	const struct record *known = it->in->notes_births
					     ? history_key_of(history, maker)
					     : births_find_old_key(history, maker);
	struct record key;
	int err = 0;

	if (answer->n_secret && answer->generation >= history_first_live(history))
		return 0;
	if (query->purpose == PERSONAL_PURPOSE_SEAL && history_is_forgotten(history)) {
		*answer = (struct personal_key){ .is_forgotten = true };
		return it->has_asked ? 0 : name_ask(it, query->name);
	}
	if (known) {
		key = *known;
	} else {
		key = keys_record_new(RECORD_KEY, query->name, history_first_live(history));
		key.maker = maker;
		if (it->in->notes_births)
			births_exempt_key(&key);
		/* A later query for the same subject must find it. */
		err = keys_add(it->call, it->keys, &key);
	}
	/* A known key is sent, too: a crash may have left it on this node alone. */
	if (!err)
		err = record_append(cell_arena(it->call), &it->records, &key,
				    cell_error_slot(it->call));
	if (err)
		return err;
	return answer_set(it, answer, &key) ?: name_ask(it, query->name);
}

static int query_answer(struct fetching *it, const struct personal_query *query,
			struct personal_key *answer)
{
	const struct history *history = keys_find(it->call, it->keys, query->name);

	if (!history)
		return cell_error(it->call)->code;
	if (query->purpose == PERSONAL_PURPOSE_OPEN)
		return open_answer(it, query, history, answer);
	if (query->purpose != PERSONAL_PURPOSE_HASH)
		return seal_answer(it, query, history, answer);
	return history_hash_key(history) ? answer_set(it, answer, history_hash_key(history))
					 : 0;
}

/* The last pass does not wait, so the answers agree with all tombstones of this node. */
static int queries_answer(struct fetching *it)
{
	for (int n = 0; n < EXCHANGES_MAX; n++) {
		int err = 0;

		it->records = (struct cell_bytes){ 0 };
		it->n_names = 0;
		for (size_t i = 0; !err && i < it->in->n_queries; i++)
			err = query_answer(it, &it->in->queries[i], &it->answers[i]);
		if (err || !it->n_names)
			return err;
		err = quorum_exchange(it->call, it->keys, it->records, it->names,
				      it->n_names);
		if (err)
			return err;
		it->has_asked = true;
	}
	return cell_refuse(it->call, CELL_UNAVAILABLE,
			   "a subject is forgotten again and again");
}

/* Tell the program of the notices since its CURSOR. */
static int dropped_list(struct cell_call *call, struct store *store,
			const struct personal_cursor *cursor, struct personal_reply *out)
{
	out->drops_all = !store_has_cursor(store, cursor);
	if (out->drops_all)
		return 0;
	for (uint32_t slot = store_next_notice(store, cursor->position);
	     slot < store->n_slots; slot = store_next_notice(store, slot + 1)) {
		struct record notice;
		const char *name;
		int err = store_read(store, slot, &notice, cell_error_slot(call));

		if (err)
			return err;
		name = cell_arena_strdup(cell_arena(call), notice.name);
		out->drops_all = !name || !*name || out->n_dropped == DROPPED_MAX;
		if (out->drops_all)
			return 0;
		err = cell_append(call, out->n_dropped, out->dropped, name);
		if (err)
			return err;
	}
	return 0;
}

static int lease_grant(struct cell_call *call, struct keys *keys, struct personal_reply *out)
{
	const struct slot_list *notices = &keys->store.notices;
	const uint32_t last = notices->n ? notices->slots[notices->n - 1] : 0;
	const uint64_t age_ms = clock_ms(LEASE_CLOCK) - keys->lease_began_ms;
	size_t n_cursors = 0;

	out->lease_ms = age_ms < LEASE_MS ? (uint32_t)(LEASE_MS - age_ms) : 0;
	return cell_append(call, n_cursors, out->cursor,
			   store_cursor(&keys->store, last + 1));
}

static int fetch(struct cell_call *call, void *self, const struct personal_request *in,
		 struct personal_reply *out)
{
	struct fetching it = { .call = call, .keys = self, .in = in };
	int err = rights_check_caller(call) ?: request_check(call, in);

	if (err)
		return err;
	it.answers = cell_arena_calloc(cell_arena(call), in->n_queries, sizeof *it.answers);
	if (!it.answers)
		return no_memory(cell_error_slot(call), "%zu keys", in->n_queries);
	err = quorum_renew(call, it.keys);
	for (size_t i = 0; !err && i < in->n_queries; i++)
		if (in->queries[i].purpose == PERSONAL_PURPOSE_HASH)
			err = rights_check_hash(call, it.keys, in->queries[i].name)
				      ?: hash_key_settle(call, it.keys, in->queries[i].name);
	if (!err)
		err = queries_answer(&it);
	if (err)
		return err;
	it.keys->n_fetched += in->n_queries;
	out->keys = it.answers;
	out->n_keys = in->n_queries;
	return dropped_list(call, &it.keys->store, in->cursor, out)
		       ?: lease_grant(call, it.keys, out);
}

const struct personal_keys_handlers fetch_handlers = { .fetch = fetch };
