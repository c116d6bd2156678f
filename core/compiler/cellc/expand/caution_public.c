/*
 * Personal members in calls of functions that publish their arguments: `[macros] publishes`
 * of cell-facts(5). Bodies are only tokens here, so a member is known by its name.
 */
#include "expand_internal.h"

#include "../source/calls.h"

#include <cell/internal/facts.h>
#include <string.h>

static bool has_pii(const struct macro_type *type, const char *name)
{
	for (size_t i = 0; i < type->n_members; i++) {
		const struct macro_member *member = &type->members[i];

		for (size_t k = 0; k < member->n_attributes; k++)
			if (strcmp(member->name, name) == 0 &&
			    request_is_personal(member->attributes[k].ns,
						member->attributes[k].name))
				return true;
	}
	return false;
}

/* A struct that has the personal member NAME, or NULL. */
static const struct macro_type *owner_of(const struct work *w, const char *name)
{
	for (size_t i = 0; i < w->n_items; i++) {
		const struct macro_plan_request *request = &w->items[i].prepared.request;

		for (size_t k = 0; k < request->n_types; k++)
			if (has_pii(&request->types[k], name))
				return &request->types[k];
	}
	return NULL;
}

static void member_check(const struct work *w, const char *ns, const struct call *call,
			 const char *name)
{
	const struct macro_type *owner = owner_of(w, name);
	struct place place;

	if (!owner)
		return;
	place = lines_place(&w->unit->scan.lines, call->name.start, call->name.end);
	diag_say(w->diag, SEVERITY_CAUTION, &place, ns,
		 "'%s' is personal in struct %s, and %s() may make it public for ever", name,
		 owner->tag, call->callee);
	diag_say(
		w->diag, SEVERITY_NOTE, NULL, ns,
		"pass a random id instead; if the value may be public, copy it to a variable first");
}

static void arguments_check(const struct work *w, const char *ns, const struct call *call)
{
	struct token token, last = { 0 };
	bool is_member = false;
	struct lexer lexer;
	int depth = 0;

	lex_init(&lexer, w->unit->text, w->unit->len, call->name.end);
	while (lex_next(&lexer, &token) != TOKEN_END) {
		const bool is_designator = token_is(&last, '{') || token_is(&last, ',');

		depth += token_is(&token, '(') - token_is(&token, ')');
		if (!depth)
			return;
		if (is_member)
			member_check(w, ns, call, lex_text(&lexer, &token, w->arena));
		is_member = token.punctuator == PUNCTUATOR_2('-', '>') ||
			    (token_is(&token, '.') && !is_designator);
		last = token;
	}
}

/* Check the calls of each function that PIECE defines. */
static void piece_check(const struct work *w, const struct macro_piece *piece)
{
	const struct calls calls = calls_of_all(w->unit->text, w->unit->len, w->arena);

	for (size_t i = 0; i < calls.all.n; i++) {
		const struct call *call = &calls.all.items[i];

		if (strstr(piece->text, must_printf(w->arena, "int %s(", call->callee)))
			arguments_check(w, piece->ns, call);
	}
}

void caution_public(const struct work *w)
{
	for (size_t i = 0; i < w->n_items; i++) {
		const struct item *item = &w->items[i];

		for (size_t k = 0; item->is_beside_pii && k < item->answer.code.n_pieces;
		     k++) {
			const struct macro_piece *piece = &item->answer.code.pieces[k];
			const struct attribute *a =
				conflict_attribute(&item->prepared, piece->attribute);

			if (a &&
			    facts_have(facts_shipped(a->ns), "macros", "publishes", a->name))
				piece_check(w, piece);
		}
	}
}
