/*
 * A kit's wrappers and templates. Users keep the generated text in their locks, and
 * --locked compares it: do not change it by a byte.
 */
#include "kit.h"

#include <cell/cell.h>
#include <cell/internal/macrocheck.h>
#include <string.h>

static unsigned count(const char *text, const char *word)
{
	unsigned n = 0;

	for (; text && (text = strstr(text, word)); text += strlen(word))
		n++;
	return n;
}

static bool mentions(const struct cell_wrapper *wrapper, const char *word)
{
	return count(wrapper->before, word) || count(wrapper->after, word);
}

static bool is_handler(const struct kit_use *use)
{
	return cell_macro_has(use->work, "cell", "handler");
}

/* --- where it stands ------------------------------------------------------------------- */

static int reply_find(struct kit_use *use)
{
	struct cell_macro_work *work = use->work;
	const struct macro_declaration *function = cell_macro_declaration(work);

	use->reply = "NULL";
	for (size_t i = 1; is_handler(use) && i < function->n_parameters; i++) {
		const struct macro_type *type = cell_macro_pointee(work, i);

		if (!type || !cell_macro_is_output(work, i) ||
		    cell_macro_find(type->attributes, type->n_attributes, "cell", "service"))
			continue;
		if (!cell_macro_find(type->attributes, type->n_attributes, "cell",
				     "message")) {
			(void)cell_macro_refuse(
				work, use->mine, NULL,
				"a stream cannot be replayed to later callers");
			cell_macro_note(work, "put %s::%s on a function that '%s' calls",
					use->mine->ns, use->mine->name, function->name);
			return CELL_INVALID_ARGUMENT;
		}
		use->reply = cell_macro_parameter_name(work, i);
	}
	return 0;
}

static bool needs_parameters(const struct kit_use *use)
{
	const struct cell_kit_argument *all = use->macro->arguments;

	for (size_t i = 0; all && all[i].name; i++)
		if (all[i].kind == CELL_KIT_PATTERN &&
		    ((const struct cell_pattern *)use->values[i])->has_placeholder)
			return true;
	return mentions(&use->wrapper, "$REPLY$");
}

/* The place for ORDER just behind the decoder, which has rank 0 of its phase. */
static unsigned order_decoded(unsigned order)
{
	unsigned tens = order / CELL_ORDER_ADMIT;

	return (MACRO_PHASE_DECODE + tens) * 1000 + CELL_ORDER_RANK(order) + !tens;
}

int kit_wrapper_place(struct kit_use *use)
{
	struct cell_wrapper *wrapper = &use->wrapper;

	if (count(wrapper->before, "$RESULT$") ||
	    (wrapper->after && count(wrapper->after, "$RESULT$") != 1))
		return macro_bug(use->work, use->mine,
				 "its wrapper must have $RESULT$ once, in `after`");
	for (const struct macro_attribute *other = use->work->request->attributes;
	     other != use->mine; other++) {
		const struct cell_kit_macro *earlier = kit_macro_of(use->work, other);

		if (earlier && earlier->wrapper.is_shared && wrapper->is_shared) {
			wrapper->order = 0;
			return 0;
		}
		wrapper->order += earlier == use->macro;
	}
	if (CELL_ORDER_PHASE(wrapper->order) < MACRO_PHASE_DECODE) {
		if (needs_parameters(use))
			wrapper->order = order_decoded(wrapper->order);
		else
			use->is_undecoded = is_handler(use);
	}
	return mentions(wrapper, "$REPLY$") ? reply_find(use) : 0;
}

static const char *symbol_of(const struct kit_use *use)
{
	unsigned phase = CELL_ORDER_PHASE(use->wrapper.order);
	unsigned rank = CELL_ORDER_RANK(use->wrapper.order);
	const char *ns = use->mine->ns, *name = cell_macro_declaration(use->work)->name;

	return rank ? cell_macro_printf(use->work, "cell_%u_%u_%s_%s", phase, rank, ns, name)
		    : cell_macro_printf(use->work, "cell_%u_%s_%s", phase, ns, name);
}

static int variables_check(const struct kit_use *use)
{
	const char *const names[] = { use->wrapper.before ? "cell_err" : NULL,
				      use->wrapper.state ? "cell_state" : NULL,
				      mentions(&use->wrapper, "$DONE$") ? "cell_is_done"
									: NULL };
	int r = 0;

	for (size_t i = 0; r == 0 && !use->is_undecoded && i < sizeof names / sizeof *names;
	     i++)
		r = names[i] ? macro_need_name(use->work, use->mine, names[i]) : 0;
	return r;
}

int kit_wrapper_plan(const struct kit_use *use)
{
	const char *symbol = symbol_of(use);
	int r = symbol ? variables_check(use) : -ENOMEM;

	if (r == 0)
		r = cell_plan_order(use->work, use->mine, use->wrapper.order);
	return r < 0 ? r
		     : cell_plan_symbol(use->work, use->mine, MACRO_PIECE_KIND_INLINE, "%s",
					symbol);
}

/* --- its text -------------------------------------------------------------------------- */

static void put_next(struct cell_piece *piece, const struct kit_use *use)
{
	if (use->is_undecoded)
		cell_piece_put(piece, "$next$(%s, cell_self, cell_in, cell_out)",
			       cell_macro_parameter_name(use->work, 0));
	else
		cell_piece_next(piece);
}

/* Functions that put a word return false if there is none such. */
static bool put_argument(struct cell_piece *piece, const struct kit_use *use,
			 const char *name)
{
	const struct cell_kit_argument *all = use->macro->arguments;

	for (size_t i = 0; all && all[i].name; i++)
		if (strcmp(name, all[i].name) == 0) {
			kit_argument_put(piece, all[i].kind, use->values[i]);
			return true;
		}
	return false;
}

/* "MACRO.ARGUMENT". Patterns are no items of a list, and may need a decoded request. */
static bool put_each(struct cell_piece *piece, const char *word, const char *dot)
{
	struct cell_macro_work *work = piece->work;
	const struct macro_attribute named = {
		.ns = piece->mine->ns,
		.name = cell_macro_printf(work, "%.*s", (int)(dot - word), word),
	};
	const struct cell_kit_macro *macro = named.name ? kit_macro_of(work, &named) : NULL;
	const struct cell_kit_argument *argument = macro ? macro->arguments : NULL;
	struct kit_use other;

	while (argument && argument->name && strcmp(argument->name, dot + 1) != 0)
		argument++;
	if (!argument || !argument->name || argument->kind == CELL_KIT_PATTERN)
		return false;
	for (size_t i = 0; i < work->request->n_attributes; i++)
		if (kit_macro_of(work, &work->request->attributes[i]) == macro &&
		    kit_use_reread(&other, work, &work->request->attributes[i]) == 0) {
			(void)put_argument(piece, &other, dot + 1);
			cell_piece_put(piece, ",");
		}
	return true;
}

static bool put_word(struct cell_piece *piece, const struct kit_use *use, const char *word)
{
	const char *dot = strchr(word, '.');
	const char *const words[][2] = {
		{ "NOUN", cell_macro_declaration(use->work)->name },
		{ "CALL", cell_macro_parameter_name(use->work, 0) },
		{ "STATE", use->wrapper.state ? "&cell_state" : NULL },
		{ "DONE", "&cell_is_done" },
		{ "REPLY", use->reply },
	};

	if (strcmp(word, "RESULT") == 0) {
		put_next(piece, use);
		return true;
	}
	for (size_t i = 0; i < sizeof words / sizeof *words; i++)
		if (words[i][1] && strcmp(word, words[i][0]) == 0) {
			cell_piece_put(piece, "%s", words[i][1]);
			return true;
		}
	return dot ? put_each(piece, word, dot) : put_argument(piece, use, word);
}

void cell_kit_put(struct cell_piece *piece, const char *text)
{
	struct cell_macro_work *work = piece->work;

	/* A piece that there was no memory for has no work. */
	while (work && *text) {
		size_t len = strcspn(text, "$");
		const char *word;

		cell_piece_put(piece, "%.*s", (int)len, text);
		text += len;
		if (!*text++)
			return;
		len = strcspn(text, "$");
		word = cell_macro_printf(work, "%.*s", (int)len, text);
		if (!word)
			return;
		if (!text[len] || !work->use || !put_word(piece, work->use, word)) {
			(void)macro_bug(
				work, piece->mine,
				"its template has $%.40s$, which is no argument and no "
				"word that it can use",
				word);
			return;
		}
		text += len + 1;
	}
}

int kit_wrapper_expand(const struct kit_use *use)
{
	const struct cell_wrapper *wrapper = &use->wrapper;
	bool may_be_done = mentions(wrapper, "$DONE$");
	const char *symbol = symbol_of(use);
	struct cell_piece *piece;

	if (!symbol)
		return -ENOMEM;
	piece = cell_piece_wrap(use->work, use->mine, CELL_ORDER_PHASE(wrapper->order),
				symbol);
	if (!piece->work)
		return -ENOMEM;
	if (use->is_undecoded)
		cell_piece_put(piece,
			       "static int %s(struct cell_call *%s, void *cell_self, "
			       "const void *cell_in, void *cell_out)",
			       symbol, cell_macro_parameter_name(use->work, 0));
	else
		cell_piece_prototype(piece, symbol);
	cell_piece_put(piece, "\n{\n");
	if (wrapper->state)
		cell_piece_put(piece, "\t%s cell_state = { 0 };\n", wrapper->state);
	if (may_be_done)
		cell_piece_put(piece, "\tbool cell_is_done = false;\n");
	if (wrapper->before) {
		cell_piece_put(piece, "\tint cell_err = ");
		cell_kit_put(piece, wrapper->before);
		cell_piece_put(piece, ";\n\n\tif (cell_err%s)\n\t\treturn cell_err;\n",
			       may_be_done ? " || cell_is_done" : "");
	}
	cell_piece_put(piece, "\treturn ");
	cell_kit_put(piece, wrapper->after ? wrapper->after : "$RESULT$");
	cell_piece_put(piece, ";\n}\n");
	return 0;
}
