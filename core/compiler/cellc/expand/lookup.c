#include "expand_internal.h"

#include "../util/fs.h"
#include "../lock/key.h"
#include "../util/writer.h"

#include <cell/internal/text.h>
#include <string.h>

static const struct key_provider *providers_of(const struct work *w, const struct item *item)
{
	struct key_provider *list =
		must_new(w->arena, struct key_provider, item->prepared.n_namespaces);

	for (size_t i = 0; i < item->prepared.n_namespaces; i++) {
		const struct provider *provider = item->prepared.namespaces[i];

		list[i] = (struct key_provider){ provider->ns, provider->cell, provider->key,
						 provider->digest };
	}
	return list;
}

const char *lookup_features(const struct work *w)
{
	struct strbuf out = writer_new(w->arena);

	for (const char *const *off = w->project->features_off; off && *off; off++)
		strbuf_put(&out, "%s\n", *off);
	return key_hash(out.text, strlen(out.text), w->arena);
}

const char *lookup_state(const struct work *w, const char *id)
{
	for (size_t i = 0; i < w->providers.n; i++) {
		const struct macro_catalog *catalog = w->providers.list[i].catalog;

		for (size_t k = 0; catalog && k < catalog->n_states; k++)
			if (strcmp(catalog->states[k].id, id) == 0)
				return hex_of(w->arena, catalog->states[k].digest,
					      catalog->states[k].n_digest);
	}
	return NULL;
}

const char *lookup_key(const struct work *w, const struct item *item,
		       const struct macro_plan_request *request,
		       const struct lock_state *states, size_t n)
{
	struct key_state *list = must_new(w->arena, struct key_state, n);
	struct macro_plan_request plain = *request;

	for (size_t i = 0; i < n; i++)
		list[i] = (struct key_state){ states[i].id, states[i].digest };
	plain.n_features_off = 0;
	/* Guards that are off have another text. */
	for (size_t i = 0; i < item->prepared.n_namespaces; i++) {
		const char *const *ns = &item->prepared.namespaces[i]->ns;

		if (request_is_guard(*ns) && request_is_off(w->project, *ns)) {
			plain.features_off = ns;
			plain.n_features_off = 1;
		}
	}
	return key_make(&plain, providers_of(w, item), item->prepared.n_namespaces, list, n,
			w->arena);
}

const char *lookup_question(const struct work *w, const struct item *item)
{
	struct strbuf out = writer_new(w->arena);
	bool is_other = false;

	strbuf_put(&out, "%s\n", item->key);
	for (size_t i = 0; i < item->n_states; i++) {
		is_other |= strcmp(item->states[i].digest, item->now[i].digest) != 0;
		strbuf_put(&out, "%s %s\n", item->now[i].digest, item->now[i].id);
	}
	return is_other ? key_hash(out.text, out.len, w->arena) : item->key;
}

const char *lookup_plan_path(const struct item *item, const char *key,
			     struct cell_arena *arena)
{
	return must_printf(arena, "exp/%s.plan",
			   answer_stem(item->prepared.namespaces[0]->ns, item->prepared.name,
				       key, arena));
}

/* A file below .cell whose hash is known; NULL if it is not there or was changed by hand. */
static const char *load_file(const struct work *w, const char *path, const char *hash)
{
	const char *text = folder_get(w->project, &w->pack, path, w->arena);

	return text && strcmp(key_hash(text, strlen(text), w->arena), hash) == 0 ? text
										 : NULL;
}

static bool load(const struct work *w, struct item *item, const struct lock_use *use)
{
	const char *path = lookup_plan_path(item, use->key, w->arena);
	const char *text = load_file(w, path, use->plan);
	struct answer answer;
	struct macro_piece *pieces;

	if (!text || answer_parse(&answer, text, strlen(text), path, w->arena, NULL) < 0)
		return false;
	pieces = must_new(w->arena, struct macro_piece, answer.code.n_pieces);
	for (size_t i = 0; i < answer.code.n_pieces; i++) {
		pieces[i] = answer.code.pieces[i];
		pieces[i].text =
			load_file(w, must_printf(w->arena, "exp/%s", answer.paths[i]),
				  answer.hashes[i]);
		if (!pieces[i].text)
			return false;
	}
	answer.code.pieces = pieces;
	item->answer = answer;
	return true;
}

const struct attribute *lookup_unreachable(const struct item *item)
{
	for (size_t i = 0; i < item->prepared.request.n_attributes; i++) {
		const struct macro_attribute *attribute =
			&item->prepared.request.attributes[i];

		for (size_t k = 0; k < item->prepared.n_namespaces; k++)
			if (strcmp(item->prepared.namespaces[k]->ns, attribute->ns) == 0 &&
			    !item->prepared.namespaces[k]->catalog)
				return conflict_attribute(&item->prepared, attribute->id);
	}
	return NULL;
}

/*
 * Whether the programs that run now have given this answer. One that does not say which it is
 * stands by what it said as long as the states are the same.
 */
static bool is_confirmed(const struct item *item)
{
	for (size_t i = 0; i < item->prepared.n_namespaces; i++) {
		const struct provider *provider = item->prepared.namespaces[i];

		if ((*provider->program || strcmp(item->question, item->key) != 0) &&
		    !provenance_has(&provider->provenance, provider->program, item->question))
			return false;
	}
	return true;
}

/* ---- which use it is ---- */

/* Branches that were merged by themselves leave what each of them had. */
#define BRANCHES_MAX 4

/* Whether all namespaces of the declaration have USE, which is of the first one. */
static bool is_common(const struct item *item, const struct lock_use *use)
{
	for (size_t i = 1; i < item->prepared.n_namespaces; i++) {
		const struct lock *lock = &item->prepared.namespaces[i]->lock;
		const struct lock_use *other =
			lock_find_use(lock, use->file, use->declaration);

		while (other && (strcmp(other->key, use->key) != 0 ||
				 strcmp(other->plan, use->plan) != 0))
			other = lock_next_use(lock, other);
		if (!other)
			return false;
	}
	return true;
}

/* As the locks have it: what USE was made with, or what the NTH branch had. */
static const char *state_then(const struct work *w, const struct item *item, const char *id,
			      size_t nth)
{
	const char *digest =
		strcmp(id, FEATURES) == 0 ? lookup_features(w) : queries_state(w, id);

	for (size_t i = 0; i < item->prepared.n_namespaces && !digest; i++)
		digest = lock_nth_state(&item->prepared.namespaces[i]->lock, id, nth);
	return digest ? digest : "gone";
}

/* Whether USE answers ITEM: then it is put there, with what it was made with. */
static bool take_use(const struct work *w, struct item *item, const struct lock_use *use)
{
	struct lock_state *states = must_new(w->arena, struct lock_state, use->n_reads);

	for (size_t nth = 0; nth < BRANCHES_MAX; nth++) {
		for (size_t i = 0; i < use->n_reads; i++)
			states[i] = (struct lock_state){
				use->reads[i], state_then(w, item, use->reads[i], nth)
			};
		if (strcmp(lookup_key(w, item, &item->prepared.request, states, use->n_reads),
			   use->key) != 0)
			continue;
		item->key = use->key;
		item->use = use;
		item->states = states;
		item->n_states = use->n_reads;
		return true;
	}
	return false;
}

static void find_use(const struct work *w, struct item *item)
{
	const struct lock *lock = &item->prepared.namespaces[0]->lock;
	const struct lock_use *use =
		lock_find_use(lock, item->prepared.file, item->prepared.name);

	for (; use && !item->use; use = lock_next_use(lock, use)) {
		if (!is_common(item, use))
			continue;
		if (!item->old_key)
			item->old_key = use->key;
		if (!queries_outdate(w, item, use) && take_use(w, item, use))
			item->old_key = use->key;
	}
}

/*
 * As the cells that run say. What none of them names does not exist, but for the schema of a
 * cell that does not run: then, and if its provider does not run, the lock is believed.
 */
static const char *state_now(const struct work *w, struct item *item,
			     const struct lock_state *then)
{
	const char *said = lookup_state(w, then->id);

	if (said || starts_with(then->id, OWN_STATE))
		return said ? said : then->digest;
	if (lookup_unreachable(item))
		return then->digest;
	if (strncmp(then->id, REMOTE_STATE, strlen(REMOTE_STATE)) != 0)
		return ABSENT;
	item->assumed = then->id;
	return then->digest;
}

void lookup_item(struct work *w, struct item *item)
{
	request_take_kept(&item->prepared, w->project->root, w->arena);
	find_use(w, item);
	if (!item->use)
		return;
	item->now = must_new(w->arena, struct lock_state, item->n_states);
	for (size_t i = 0; i < item->n_states; i++)
		item->now[i] = (struct lock_state){ item->states[i].id,
						    state_now(w, item, &item->states[i]) };
	item->question = lookup_question(w, item);
	if (w->project->fresh || item->prepared.kept_from.file)
		return;
	/* Who would have to ask somebody who is gone cannot confirm anything. */
	if (!item->assumed && !lookup_unreachable(item) && !is_confirmed(item))
		return;
	item->is_there = load(w, item, item->use);
}
