/* atomic: a function whose reads and writes are one transaction. idempotent: once for a key.
 */
#include "macros.h"

#include <cell/cell.h>
#include <cell/internal/deliver.h>
#include <cell/internal/macrocheck.h>
#include <cell/internal/personal_marks.h>
#include <cell/internal/table/own_macro.h>
#include <cell/internal/text.h>
#include <cell/kit.h>

/* A stream of requests: what was taken from it does not come again. */
static bool is_source(const struct macro_type *type)
{
	return !type->size && len_before(type->tag, "_source");
}

static bool has_source(const struct cell_macro_work *work)
{
	for (size_t i = 1; i < cell_macro_declaration(work)->n_parameters; i++)
		if (cell_macro_pointee(work, i) && is_source(cell_macro_pointee(work, i)))
			return true;
	return false;
}

/* Whether parameter I is the reply of a handler: each run begins with an empty one. */
static bool is_reply(const struct cell_macro_work *work, size_t i)
{
	const struct macro_type *type = cell_macro_pointee(work, i);

	return cell_macro_has(work, "cell", "handler") && type && type->size &&
	       cell_macro_is_output(work, i) &&
	       !cell_macro_find(type->attributes, type->n_attributes, "cell", "service");
}

/* A delivery may come twice, so its transaction always uses the inbox. */
static bool uses_inbox(const struct cell_macro_work *work)
{
	const struct macro_plan_request *request = cell_macro_request(work);
	const struct table_provider *provider = cell_macro_self(work);

	for (size_t i = 0; i < request->n_attributes; i++)
		if (macro_is_delivered(request->attributes[i].ns,
				       request->attributes[i].name))
			return true;
	return cell_macro_has(work, provider->ns, "idempotent");
}

/* The handler's request, or its reply, as an argument of cell_inbox_begin(). */
static const char *message_of(struct cell_macro_work *work, bool is_output)
{
	for (size_t i = 1; i < cell_macro_declaration(work)->n_parameters; i++) {
		const struct macro_type *type = cell_macro_pointee(work, i);

		if (type && cell_macro_is_output(work, i) == is_output &&
		    !cell_macro_find(type->attributes, type->n_attributes, "cell", "service"))
			return cell_macro_parameter_name(work, i);
	}
	return "0";
}

static int inbox_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
			const char *symbol)
{
	const struct table_provider *provider = cell_macro_self(work);
	const char *name = cell_macro_declaration(work)->name;
	struct cell_piece *piece = cell_piece_wrap(work, mine, MACRO_PHASE_TRANSACT, symbol);
	struct cell_piece *once =
		cell_piece(work, mine, MACRO_ANCHOR_END, MACRO_PIECE_KIND_ONCE);

	cell_piece_put(
		piece,
		"struct cell_inbox *cell_inbox_begin(struct cell_call *, const void *, void *);\n"
		"_Bool cell_inbox_next(struct cell_inbox *, int *);\n");
	cell_piece_prototype(piece, symbol);
	cell_piece_put(
		piece,
		"\n{\n\tstruct cell_inbox *cell_atomic = cell_inbox_begin(%s, %s, %s);\n"
		"\tint cell_err = 0;\n\n"
		"\twhile (cell_inbox_next(cell_atomic, &cell_err))\n\t\tcell_err = ",
		cell_macro_parameter_name(work, 0), message_of(work, false),
		message_of(work, true));
	cell_piece_next(piece);
	cell_piece_put(piece, ";\n\treturn cell_err;\n}\n");
	cell_piece_put(
		once,
		"int cell_inbox_start(struct cell_call *, void *);\n"
		"static const struct cell_linked_hook cell_inbox_of_%s = {\n"
		"\t{ CELL_LINKED_START, sizeof(struct cell_linked_hook) }, \"\", \"inbox\",\n"
		"\tcell_inbox_start\n};\n"
		"CELL_LINK(cell_inbox_of_%s_link, cell_inbox_of_%s);\n",
		name, name, name);
	return own_macro_hint(work, once, name,
			      strcmp(provider->ns, "db") == 0 ? NULL : provider->cell,
			      CELL_OWN_ANYWHERE);
}

int macro_atomic_plan(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	const struct table_provider *provider = cell_macro_self(work);
	const char *name = cell_macro_declaration(work)->name;
	int r = cell_macro_need_call(work, mine);

	if (r == 0)
		r = macro_need_name(work, mine, "cell_err");
	if (r == 0 && !has_source(work))
		r = macro_need_name(work, mine, "cell_atomic");
	if (r == 0)
		r = cell_plan_order(work, mine, CELL_ORDER_TRANSACTION);
	if (r == 0)
		r = cell_plan_symbol(work, mine, MACRO_PIECE_KIND_INLINE, "cell_60_%s", name);
	if (r == 0 && uses_inbox(work))
		r = cell_plan_use(work, mine, provider->cell, "macro");
	return r == 0 ? cell_plan_use(work, mine, provider->cell, "app") : r;
}

int macro_atomic_expand(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	const struct macro_declaration *function = cell_macro_declaration(work);
	const char *symbol = cell_macro_printf(work, "cell_60_%s", function->name);
	const char *call = cell_macro_parameter_name(work, 0);
	struct cell_piece *piece;

	if (uses_inbox(work))
		return inbox_expand(work, mine, symbol);
	piece = cell_piece_wrap(work, mine, MACRO_PHASE_TRANSACT, symbol);
	cell_piece_prototype(piece, symbol);
	if (has_source(work)) {
		cell_piece_put(
			piece,
			"\n{\n\tint cell_err = cell_txn_begin(%s);\n\n\tif (!cell_err)\n\t\tcell_err = cell_txn_end(%s, ",
			call, call);
		cell_piece_next(piece);
		cell_piece_put(piece, ");\n\treturn cell_err;\n}\n");
		return 0;
	}
	cell_piece_put(
		piece,
		"\n{\n\tstruct cell_atomic cell_atomic = cell_atomic_begin(%s);\n\tint cell_err;\n\n\tdo {\n",
		call);
	for (size_t i = 1; i < function->n_parameters; i++)
		if (is_reply(work, i))
			cell_piece_put(piece, "\t\t__builtin_memset(%s, 0, sizeof *%s);\n",
				       cell_macro_parameter_name(work, i),
				       cell_macro_parameter_name(work, i));
	cell_piece_put(piece, "\t\tcell_err = ");
	cell_piece_next(piece);
	cell_piece_put(
		piece,
		";\n\t} while (cell_atomic_again(&cell_atomic, &cell_err));\n\treturn cell_err;\n}\n");
	return 0;
}

/* With both attributes, the wrapper is that of atomic. */
static bool has_atomic(const struct cell_macro_work *work, const struct macro_attribute *mine)
{
	return cell_macro_has(work, mine->ns, "atomic");
}

int macro_idempotent_plan(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	const struct macro_declaration *function = cell_macro_declaration(work);

	if (macro_need_reply_subject(work, mine) < 0)
		return CELL_INVALID_ARGUMENT;
	if (!cell_macro_has(work, "cell", "handler")) {
		(void)cell_macro_refuse(work, mine, NULL,
					"only the call of a handler has a key");
		cell_macro_note(work, "add cell::handler to '%s'", function->name);
		return CELL_INVALID_ARGUMENT;
	}
	for (size_t i = 1; i < function->n_parameters; i++)
		if (cell_macro_pointee(work, i) && !cell_macro_pointee(work, i)->size)
			return cell_macro_refuse(
				work, mine, NULL,
				"'%s' streams, and the inbox keeps only one reply",
				function->name);
	return has_atomic(work, mine) ? 0 : macro_atomic_plan(work, mine);
}

int macro_idempotent_expand(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	return has_atomic(work, mine) ? 0 : macro_atomic_expand(work, mine);
}
