#include "expand_internal.h"

#include "accept.h"
#include "../lock/key.h"
#include "session.h"

#include <cell/cell.h>
#include <cell/internal/macrocheck.h>
#include <cell/internal/text.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

/* A plan that changes under us is made anew this often. */
#define ATTEMPTS 3

struct asked {
	struct item **items;
	const struct macro_plan_request **requests;
	struct macro_plan *plans;
	struct macro_generated_code *codes;
	struct cell_error *errors;
	size_t n;
};

/* What the attributes of the declaration may add, all together. */
static uint32_t may_of(const struct work *w, const struct item *item)
{
	uint32_t may = 0;

	for (size_t i = 0; i < item->prepared.request.n_attributes; i++) {
		const struct macro_attribute *attribute =
			&item->prepared.request.attributes[i];
		const struct macro_macro_description *macro =
			check_find(&w->context.check, attribute->ns, attribute->name);

		may |= macro ? macro->may : 0;
	}
	return may;
}

/* Headers and libraries that signatures name, without those that the plan has. */
static void complete_plan(const struct work *w, struct item *item)
{
	for (size_t i = 0; i < item->prepared.request.n_attributes; i++) {
		const struct macro_attribute *attribute =
			&item->prepared.request.attributes[i];
		const struct macro_macro_description *macro =
			check_find(&w->context.check, attribute->ns, attribute->name);

		if (!macro)
			continue;
		strings_unite(w->arena, &item->plan.headers, &item->plan.n_headers,
			      macro->headers, macro->n_headers);
		strings_unite(w->arena, &item->plan.link, &item->plan.n_link, macro->link,
			      macro->n_link);
	}
}

/* Where each piece comes from must be a namespace of the declaration: it names a folder. */
static const char *foreign_piece(const struct item *item)
{
	for (size_t i = 0; i < item->code.n_pieces; i++) {
		bool is_ours = false;

		for (size_t k = 0; k < item->prepared.n_namespaces && !is_ours; k++)
			is_ours = strcmp(item->prepared.namespaces[k]->ns,
					 item->code.pieces[i].ns) == 0;
		if (!is_ours)
			return item->code.pieces[i].ns;
	}
	return NULL;
}

static int states_order(const void *a, const void *b)
{
	return strcmp(((const struct lock_state *)a)->id, ((const struct lock_state *)b)->id);
}

/* What was looked at, as the providers found it. */
static void take_states(const struct work *w, const struct item *item,
			struct lock_state **ret_states, size_t *ret_n)
{
	*ret_states = NULL;
	*ret_n = 0;
	for (size_t i = 0; i < item->code.n_states; i++) {
		const struct macro_state *state = &item->code.states[i];

		if (state->n_digest == 32)
			*must_add(w->arena, *ret_states, *ret_n) = (struct lock_state){
				state->id,
				hex_of(w->arena, state->digest, state->n_digest),
			};
	}
	if (item->plan.n_wants)
		*must_add(w->arena, *ret_states, *ret_n) =
			(struct lock_state){ FEATURES, lookup_features(w) };
	for (size_t i = 0; i < item->prepared.files.n; i++) {
		const struct file_argument *file = &item->prepared.files.list[i];

		*must_add(w->arena, *ret_states, *ret_n) = (struct lock_state){
			.id = must_printf(w->arena, FILE_STATE "%s", file->name),
			.digest = file->hash,
		};
	}
	queries_add_states(w, item, ret_states, ret_n);
	if (*ret_n)
		qsort(*ret_states, *ret_n, sizeof **ret_states, states_order);
}

/* Kept lists as requests have them: sorted by namespace, those of the declaration only. */
static void take_kept(const struct work *w, struct item *item)
{
	for (size_t i = 0; i < item->prepared.n_namespaces; i++)
		for (size_t k = 0; k < item->code.n_kept; k++)
			if (strcmp(item->prepared.namespaces[i]->ns, item->code.kept[k].ns) ==
				    0 &&
			    item->code.kept[k].n_kept)
				*must_add(w->arena, item->kept, item->n_kept) =
					request_sort_kept(&item->code.kept[k], w->arena);
}

/* Files have whole lines. */
static void end_lines(const struct work *w, struct macro_generated_code *code)
{
	struct macro_piece *pieces = must_new(w->arena, struct macro_piece, code->n_pieces);

	for (size_t i = 0; i < code->n_pieces; i++) {
		size_t len = strlen(code->pieces[i].text);

		pieces[i] = code->pieces[i];
		if (len > 0 && pieces[i].text[len - 1] != '\n')
			pieces[i].text = must_printf(w->arena, "%s\n", pieces[i].text);
	}
	code->pieces = pieces;
}

/* Whether the answer is the one that .cell has, though STATES (N) are others: it stays. */
static bool is_same_answer(const struct work *w, struct item *item,
			   const struct macro_plan_request *request,
			   const struct lock_state *states, size_t n)
{
	const char *text;

	if (!item->use || n != item->n_states)
		return false;
	for (size_t i = 0; i < n; i++)
		if (strcmp(states[i].id, item->states[i].id) != 0)
			return false;
	/* Other numbers to be kept are another answer. */
	if (strcmp(lookup_key(w, item, request, item->states, n), item->use->key) != 0)
		return false;
	answer_make(&item->answer, &item->plan, &item->code, item->prepared.name,
		    item->use->key, w->arena);
	text = answer_text(&item->answer, w->arena);
	return strcmp(key_hash(text, strlen(text), w->arena), item->use->plan) == 0;
}

/*
 * Older locks have no "wire" lines, and must hold as they are. So those lines alone are no
 * reason for a new answer: ITEM goes without them if its answer is then the one in .cell.
 */
static void spare_old_lock(const struct work *w, struct item *item,
			   const struct lock_state *states, size_t n_states)
{
	struct macro_kept_of *bare = must_new(w->arena, struct macro_kept_of, item->n_kept);
	struct macro_plan_request request;
	bool has_wire = false;

	for (size_t i = 0; i < item->n_kept; i++) {
		const struct macro_kept_of *all = &item->kept[i];
		struct macro_kept *list = NULL;
		size_t n = 0;

		for (size_t k = 0; k < all->n_kept; k++)
			if (strncmp(all->kept[k].key, "wire ", 5) != 0)
				*must_add(w->arena, list, n) = all->kept[k];
		has_wire |= n < all->n_kept;
		bare[i] = (struct macro_kept_of){ .ns = all->ns, .n_kept = n, .kept = list };
	}
	request = request_with_kept(&item->prepared.request, bare, item->n_kept);
	if (has_wire && is_same_answer(w, item, &request, states, n_states))
		item->kept = bare;
}

/*
 * Locks of earlier releases must hold under --locked. So an answer that is not the one in
 * .cell is asked for again, as the release before gave it. Returns whether ITEM is ready for
 * that.
 */
static bool turn_marks_off(const struct work *w, struct item *item)
{
	struct macro_plan_request *request = &item->prepared.request;
	const char **off = NULL, *change;
	size_t n = 0;

	if (!w->project->locked || !item->use ||
	    strings_have(request->features_off, request->n_features_off, MACRO_MARKS))
		return false;
	for (size_t i = 0; i < request->n_features_off; i++)
		*must_add(w->arena, off, n) = request->features_off[i];
	change = strings_have(off, n, MACRO_QUIET_KEYS) ? MACRO_MARKS : MACRO_QUIET_KEYS;
	if (!strings_have(off, n, MACRO_ABSENT_BYTES))
		change = MACRO_ABSENT_BYTES;
	*must_add(w->arena, off, n) = change;
	request->features_off = off;
	request->n_features_off = n;
	item->kept = NULL;
	item->n_kept = 0;
	return true;
}

/* Take the answer, or report why not. ITEM stays without one if it is to be asked again. */
static void accept(struct work *w, struct item *item)
{
	const struct accept_rules rules = {
		.root = w->project->root,
		.plan = &item->plan,
		.may = may_of(w, item),
		.request = &item->prepared.request,
	};
	const char *foreign = foreign_piece(item);
	struct macro_plan_request request;
	struct lock_state *states;
	struct cell_error err;
	uint32_t attribute;
	size_t n_states;

	if (report_errors(w, item, item->code.diagnostics, item->code.n_diagnostics)) {
		w->err = -EINVAL;
		return;
	}
	if (foreign) {
		report_refusal(
			w, item,
			must_printf(
				w->arena,
				"the answer has code from '%.60s', which has no attribute "
				"on this declaration",
				foreign));
		return;
	}
	if (accept_code(&rules, &item->code, &attribute, &err) < 0) {
		const struct attribute *a = conflict_attribute(&item->prepared, attribute);

		if (!a) {
			report_refusal(w, item, err.text);
			return;
		}
		w->err = -EINVAL;
		diag_say(w->diag, SEVERITY_ERROR, &a->at, a->ns, "%s::%s: refused: %s", a->ns,
			 a->name, err.text);
		return;
	}
	take_states(w, item, &states, &n_states);
	take_kept(w, item);
	end_lines(w, &item->code);
	spare_old_lock(w, item, states, n_states);
	request = request_with_kept(&item->prepared.request, item->kept, item->n_kept);
	if (!is_same_answer(w, item, &request, states, n_states)) {
		if (turn_marks_off(w, item))
			return;
		item->key = item->question = lookup_key(w, item, &request, states, n_states);
		item->states = states;
		item->n_states = n_states;
		answer_make(&item->answer, &item->plan, &item->code, item->prepared.name,
			    item->key, w->arena);
	}
	item->now = states;
	item->is_there = item->is_new = true;
	item->is_degraded = item->code.degraded;
	if (item->is_degraded && (w->project->strict || w->project->locked)) {
		report_warnings(w, item);
		report_refusal(w, item,
			       "its expansion is incomplete, and --strict forbids that");
	}
}

static void ask_plans(struct work *w, struct asked *asked)
{
	size_t left = 0;

	session_plan(w->session, asked->requests, asked->n, asked->plans, asked->errors);
	for (size_t i = 0; i < asked->n; i++) {
		struct item *item = asked->items[i];

		item->plan = asked->plans[i];
		if (asked->errors[i].code) {
			report_refusal(w, item, asked->errors[i].text);
			continue;
		}
		complete_plan(w, item);
		if (report_errors(w, item, item->plan.diagnostics,
				  item->plan.n_diagnostics) ||
		    !headers_are_there(w, item, &item->plan) ||
		    conflict_check(&w->context, &item->prepared, &item->plan, w->diag) < 0) {
			w->err = -EINVAL;
			continue;
		}
		asked->items[left] = item;
		asked->requests[left] = asked->requests[i];
		asked->plans[left++] = asked->plans[i];
	}
	asked->n = left;
}

static bool is_wanted(const struct asked *asked, const struct macro_declared *declared)
{
	for (const struct macro_plan *plan = asked->plans; plan < asked->plans + asked->n;
	     plan++)
		for (size_t i = 0; i < plan->n_wants; i++)
			if (strcmp(plan->wants[i].ns, declared->ns) == 0 &&
			    strcmp(plan->wants[i].key, declared->name) == 0)
				return true;
	return false;
}

/*
 * A provider knows what is not yet provisioned only from its plans. So a declaration whose
 * answer is in the lock is planned again if another one will ask for it.
 */
static void plan_wanted(struct work *w, const struct asked *asked)
{
	for (const struct item *item = w->items; item < w->items + w->n_items; item++) {
		const struct macro_plan_request *request = &item->prepared.request;
		struct cell_error ignored;
		struct macro_plan plan;

		if (!item->is_there || lookup_unreachable(item))
			continue;
		for (size_t i = 0; i < item->answer.code.n_declared; i++)
			if (is_wanted(asked, &item->answer.code.declared[i]))
				session_plan(w->session, &request, 1, &plan, &ignored);
	}
}

static bool is_queried(const struct asked *asked, const struct item *item)
{
	const struct macro_declared *table;

	if (!queries_table_of(item, &table))
		return false;
	for (size_t i = 0; i < asked->n; i++)
		if (queries_need_server(asked->items[i], table->ns))
			return true;
	return false;
}

/*
 * A server checks a statement against its own tables, and against those that it has expanded.
 * It may have neither for a table whose answer is in the lock. So that is expanded again.
 */
static void expand_queried(struct work *w, const struct asked *asked)
{
	for (const struct item *item = w->items; item < w->items + w->n_items; item++) {
		const struct macro_plan_request *request = &item->prepared.request;
		struct cell_error error = { .code = 0 };
		struct macro_generated_code code;
		struct macro_plan plan;

		if (item->is_new || !is_queried(asked, item) || lookup_unreachable(item))
			continue;
		session_plan(w->session, &request, 1, &plan, &error);
		if (!error.code)
			session_expand(w->session, &request, &plan, 1, &code, &error);
	}
}

/* Those whose plan or request has changed stay in ASKED, to be planned again. */
static void ask_texts(struct work *w, struct asked *asked, bool is_last)
{
	size_t left = 0;

	session_expand(w->session, asked->requests, asked->plans, asked->n, asked->codes,
		       asked->errors);
	for (size_t i = 0; i < asked->n; i++) {
		struct item *item = asked->items[i];

		if (asked->errors[i].code == CELL_ABORTED && !is_last) {
			asked->items[left] = item;
			asked->requests[left++] = asked->requests[i];
		} else if (asked->errors[i].code) {
			report_refusal(w, item, asked->errors[i].text);
		} else {
			item->code = asked->codes[i];
			accept(w, item);
			if (!item->is_there && w->err == 0) {
				asked->items[left] = item;
				asked->requests[left++] = asked->requests[i];
			}
		}
	}
	asked->n = left;
}

static void ask_some(struct work *w, bool is_late, bool any_waits)
{
	struct asked asked = {
		.items = must_new(w->arena, struct item *, w->n_items),
		.requests = must_new(w->arena, const struct macro_plan_request *, w->n_items),
		.plans = must_new(w->arena, struct macro_plan, w->n_items),
		.codes = must_new(w->arena, struct macro_generated_code, w->n_items),
		.errors = must_new(w->arena, struct cell_error, w->n_items),
	};

	for (size_t i = 0; i < w->n_items; i++) {
		struct item *item = &w->items[i];
		const bool is_query = queries_has(item);
		const struct attribute *a;

		if (item->is_there || queries_waits(item, any_waits) != is_late)
			continue;
		/* Its tables may have come since, and be those that .cell knows. */
		if (is_query) {
			*item = (struct item){ .prepared = item->prepared,
					       .is_beside_pii = item->is_beside_pii };
			lookup_item(w, item);
			if (item->is_there)
				continue;
			queries_tell_tables(w, item);
		}
		a = lookup_unreachable(item);
		if (a) {
			report_unreachable(w, item, a);
			continue;
		}
		if (is_query)
			queries_start_checker(w, item);
		asked.items[asked.n] = item;
		asked.requests[asked.n++] = &item->prepared.request;
	}
	for (int attempt = 1; asked.n > 0 && w->err == 0; attempt++) {
		ask_plans(w, &asked);
		if (w->err < 0)
			return;
		plan_wanted(w, &asked);
		expand_queried(w, &asked);
		ask_texts(w, &asked, attempt >= ATTEMPTS);
	}
}

void ask_missing(struct work *w)
{
	bool any_waits = false;

	for (size_t i = 0; i < w->n_items; i++)
		any_waits |= !w->items[i].is_there && queries_has(&w->items[i]);
	ask_some(w, false, any_waits);
	if (w->err == 0)
		ask_some(w, true, any_waits);
}
