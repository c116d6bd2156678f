/* The gateway finds the nodes of accepted meshes that run a market. All are asked at once. */
#include "quotes.h"

#include "meshes.h"
#include "offer.h"
#include "terms.h"

#include <cell/extend.h>
#include <cell/internal/array.h>
#include <cell/internal/encode.h>

/* A silent mesh delays each of the two steps by so much. */
#define STEP_WAIT_MS 3000
/* Unused searches are dropped at this age, or beyond this number. */
#define SEARCH_KEEP_NS UINT64_C(60000000000)
#define SEARCHES_MAX   256

struct finding {
	const struct market_want *want;
	struct mesh_state meshes;
	struct market_candidate *candidates;
	struct market_candidate_list list;
};

static int problem_add(struct cell_call *call, struct finding *finding, const char *mesh,
		       const char *why)
{
	const char *text = cell_arena_printf(cell_arena(call), "%s: %s", mesh, why);

	if (!text)
		return no_memory(cell_error_slot(call), "a text");
	return cell_append(call, finding->list.n_problems, finding->list.problems, text);
}

static int candidate_add(struct cell_call *call, struct finding *finding,
			 const struct peer *seller, const struct mesh_offer *node,
			 const struct market_signed_quote *proof)
{
	const struct parties parties = { .seller = seller->key, .buyer = seller->own_key };
	struct market_quote *quote = cell_arena_alloc(cell_arena(call), sizeof *quote);
	const struct market_candidate candidate = { .mesh = seller->name,
						    .node = node->node,
						    .rtt_us = node->rtt_us,
						    .quote = quote,
						    .proof = proof };
	int err;

	if (!quote)
		return no_memory(cell_error_slot(call), "a quote");
	err = quote_read(proof, parties, cell_arena(call), quote, cell_error_slot(call))
		      ?: quote_verify(call, proof, seller->key);
	if (err || !want_matches(finding->want, quote->method, quote->capability))
		return err;
	return cell_append(call, finding->list.n_candidates, finding->candidates, candidate);
}

static int answer_take(struct cell_call *call, struct finding *finding,
		       const struct mesh_offer *node,
		       struct market_peer_get_quotes_future *future)
{
	struct market_signed_quotes answer;
	struct peer seller;
	int err = market_peer_get_quotes_wait(future, &answer);

	if (!meshes_find(&finding->meshes, node->node, &seller))
		return 0;
	for (size_t i = 0; !err && i < answer.n_quotes && i < OFFERS_MAX; i++)
		err = candidate_add(call, finding, &seller, node, &answer.quotes[i]);
	return err ? problem_add(call, finding, seller.name, cell_error(call)->text) : 0;
}

static int nodes_ask(struct cell_call *call, struct finding *finding,
		     const struct mesh_offers *nodes)
{
	struct market_peer_get_quotes_future *futures =
		cell_arena_calloc(cell_arena(call), nodes->n_offers + 1, sizeof *futures);
	int err = 0;

	if (!futures)
		return no_memory(cell_error_slot(call), "a search");
	for (size_t i = 0; i < nodes->n_offers; i++)
		futures[i] = market_peer_get_quotes_start(
			to_node(cell_within_ms(call, STEP_WAIT_MS), nodes->offers[i].node),
			finding->want);
	for (size_t i = 0; !err && i < nodes->n_offers; i++)
		err = answer_take(call, finding, &nodes->offers[i], &futures[i]);
	return err;
}

int quotes_find(struct cell_call *call, const struct market_want *want,
		struct market_candidate_list *ret_list)
{
	const struct mesh_find_request request = {
		.filter = &(struct mesh_filter){ .cell = MARKET_CELL },
		.wait_ms = STEP_WAIT_MS
	};
	struct finding finding = { .want = want };
	struct mesh_offers nodes;
	int err = capability_check(want->capability ?: "", cell_error_slot(call))
			  ?: mesh_find(call, &request, &nodes);

	if (err)
		return err;
	err = meshes_get(call, &finding.meshes) ?: nodes_ask(call, &finding, &nodes);
	for (size_t i = 0; !err && i < finding.meshes.n_partners; i++) {
		const struct mesh_partner *mesh = &finding.meshes.partners[i];

		if (*mesh->problem)
			err = problem_add(call, &finding, mesh->name, mesh->problem);
	}
	if (err)
		return err;
	candidates_sort(finding.candidates, finding.list.n_candidates);
	finding.list.candidates = finding.candidates;
	*ret_list = finding.list;
	return 0;
}

/* ---- shared searches ---- */

/* It runs in a task, so a caller with a short deadline does not spoil it for the others. */
struct search {
	struct list link;
	struct cell_arena arena;
	struct market_want want;
	struct market_candidate_list list;
	struct cell_error error;
	uint64_t ended_ns; /* 0: it runs */
	struct condition ended;
	unsigned n_waiters;
};

static void search_free(struct search *search)
{
	list_unlink(&search->link);
	cell_arena_deinit(&search->arena);
	free(search);
}

static void search_task(struct cell_call *call, void *userdata)
{
	struct search *search = userdata;
	struct market_candidate_list list;
	const int err = quotes_find(call, &search->want, &list)
				?: message_copy(&search->arena, &market_candidate_list_type,
						&list, &search->list, cell_error_slot(call));

	if (err)
		(void)cell_fail(&search->error, err, "%s", cell_error(call)->text);
	search->ended_ns = cell_now_ns();
	condition_wake(&search->ended);
}

/* NULL without memory, or if the cell ends. */
static struct search *search_start(struct market *market, const struct market_want *want)
{
	struct search *search = calloc(1, sizeof *search);

	if (!search)
		return NULL;
	cell_arena_init(&search->arena, 0);
	list_append(&market->searches, &search->link);
	if (message_copy(&search->arena, &market_want_type, want, &search->want, NULL) < 0 ||
	    cell_spawn_task(market->root, search_task, search) < 0) {
		search_free(search);
		return NULL;
	}
	return search;
}

/* The newest result that is young enough; or else a running search; or NULL. */
static struct search *search_find(struct market *market, const struct market_want *want,
				  uint64_t max_age_ms)
{
	struct search *search, *found = NULL;

	list_walk(search, &market->searches, struct search, link) {
		if (strcmp(search->want.capability, want->capability ?: "") != 0 ||
		    strcmp(search->want.method, want->method ?: "") != 0)
			continue;
		if (!search->ended_ns)
			return found ?: search;
		if (search->list.n_candidates &&
		    cell_now_ns() - search->ended_ns < max_age_ms * 1000000)
			found = search;
	}
	return found;
}

static void searches_trim(struct market *market)
{
	struct search *search;
	size_t n = 0;

	list_walk(search, &market->searches, struct search, link)
		n++;
	list_walk(search, &market->searches, struct search, link) {
		if (!search->ended_ns || search->n_waiters)
			continue;
		if (n-- > SEARCHES_MAX || cell_now_ns() - search->ended_ns > SEARCH_KEEP_NS)
			search_free(search);
	}
}

int quotes_get(struct market *market, struct cell_call *call, const struct market_want *want,
	       uint64_t max_age_ms, struct market_candidate_list *ret_list)
{
	struct search *search;
	int err = 0;

	market->has_searched = true;
	searches_trim(market);
	search = search_find(market, want, max_age_ms) ?: search_start(market, want);
	if (!search)
		return cell_refuse(call, CELL_UNAVAILABLE,
				   "the market cannot start a search");
	search->n_waiters++;
	while (!err && !search->ended_ns)
		err = condition_wait(&search->ended, call);
	search->n_waiters--;
	if (err)
		return cell_refuse(call, err, "the search for offers has not ended");
	if (!search->list.n_candidates)
		cell_event_set(&market->wake);
	/* The mesh lacks its key or partners. That must not look like an answer of the
	 * handler. */
	if (search->error.code == CELL_FAILED_PRECONDITION)
		return cell_refuse(call, CELL_UNAVAILABLE, "%s", search->error.text);
	if (search->error.code)
		return cell_refuse(call, search->error.code, "%s", search->error.text);
	return message_copy(cell_arena(call), &market_candidate_list_type, &search->list,
			    ret_list, cell_error_slot(call));
}

void quotes_deinit(struct market *market)
{
	struct search *search;

	list_walk(search, &market->searches, struct search, link)
		search_free(search);
}
