/* What every wrapper needs of the function it stands around. */
#include "macro_work.h"

#include <cell/internal/macrocheck.h>
#include <cell/kit.h>
#include <stdio.h>
#include <string.h>

bool cell_macro_is_fallible(const struct cell_macro_work *work)
{
	const struct macro_declaration *function = cell_macro_declaration(work);
	const struct macro_type *result = cell_macro_plain_type(work, function->type);
	const struct macro_type *call;

	/* On all targets int has four bytes; long may have as many, so its name counts too. */
	if (!result || result->kind != MACRO_TYPE_KIND_SIGNED || result->size != 4 ||
	    strcmp(result->spelling, "int") != 0 || function->is_variadic ||
	    !function->n_parameters)
		return false;
	call = cell_macro_plain_type(work, function->parameters[0].type);
	if (!call || call->kind != MACRO_TYPE_KIND_POINTER)
		return false;
	call = cell_macro_plain_type(work, call->element);
	return call && call->kind == MACRO_TYPE_KIND_STRUCT && strcmp(call->tag, "cell_call") == 0;
}

int cell_macro_need_call(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	const char *name = cell_macro_declaration(work)->name;

	if (cell_macro_is_fallible(work))
		return 0;
	if (cell_macro_declaration(work)->is_variadic) {
		(void)cell_macro_refuse(work, mine, NULL,
					"a wrapper cannot pass on the '...' of '%s'", name);
		cell_macro_note(work, "put the attribute on a function that takes a va_list");
		return CELL_INVALID_ARGUMENT;
	}
	(void)cell_macro_refuse(work, mine, NULL,
				"'%s' must take a call first and return an error code", name);
	cell_macro_note(work, "int %s(struct cell_call *call, …)", name);
	return CELL_INVALID_ARGUMENT;
}

int macro_need_name(struct cell_macro_work *work, const struct macro_attribute *mine,
		    const char *name)
{
	const struct macro_declaration *function = cell_macro_declaration(work);

	for (size_t i = 0; i < function->n_parameters; i++)
		if (strcmp(function->parameters[i].name, name) == 0)
			return cell_macro_refuse(
				work, mine, NULL,
				"the wrapper has a variable '%s': rename that parameter of '%s'",
				name, function->name);
	return 0;
}

bool cell_macro_is_first(const struct cell_macro_work *work,
			 const struct macro_attribute *mine)
{
	for (size_t i = 0; i < work->request->n_attributes; i++)
		if (strcmp(work->request->attributes[i].ns, mine->ns) == 0)
			return work->request->attributes[i].id == mine->id;
	return false;
}

int cell_plan_order(struct cell_macro_work *work, const struct macro_attribute *mine,
		    unsigned order)
{
	char rank[16];
	const char *const after[] = { CELL_ORDER_RANK(order) ? rank : NULL, NULL };

	(void)snprintf(rank, sizeof rank, MACRO_RANK "%u", CELL_ORDER_RANK(order));
	return cell_plan_wrap(work, mine, CELL_ORDER_PHASE(order), NULL, after);
}

/* What parameter I points to, as an index of a type; 0 if it is no pointer. */
static uint32_t target_of(const struct cell_macro_work *work, size_t i)
{
	const struct macro_declaration *function = cell_macro_declaration(work);
	const struct macro_type *type =
		cell_macro_plain_type(work, i < function->n_parameters
						    ? function->parameters[i].type
						    : 0);

	return type && type->kind == MACRO_TYPE_KIND_POINTER ? type->element : 0;
}

const struct macro_type *cell_macro_pointee(const struct cell_macro_work *work, size_t i)
{
	const struct macro_type *type = cell_macro_plain_type(work, target_of(work, i));

	return type && type->kind == MACRO_TYPE_KIND_STRUCT ? type : NULL;
}

bool cell_macro_is_output(const struct cell_macro_work *work, size_t i)
{
	const struct macro_type *plain = cell_macro_plain_type(work, target_of(work, i));

	return plain && !plain->is_const &&
	       !cell_macro_type(work, target_of(work, i))->is_const;
}

const char *cell_macro_parameter_name(struct cell_macro_work *work, size_t i)
{
	const struct macro_declaration *function = cell_macro_declaration(work);
	const char *name = i < function->n_parameters ? function->parameters[i].name : "";

	return name && *name ? name : cell_macro_printf(work, "cell_%zu", i);
}

/* Where a name belongs in the spelling TYPE. */
static size_t name_place(const char *type)
{
	size_t at = 0;

	for (unsigned depth = 0; type[at]; at++) {
		/* As in _Atomic(int) and typeof (x). */
		bool is_operand = type[at] == '(' && at &&
				  (!strchr(" *(", type[at - 1]) ||
				   (at >= 7 && memcmp(type + at - 7, "typeof ", 7) == 0));

		if (depth || is_operand)
			depth += (unsigned)((type[at] == '(') - (type[at] == ')'));
		else if (strchr("[)", type[at]) || (type[at] == '(' && type[at + 1] != '*'))
			break;
	}
	return at;
}

/* TYPE as it stands before or around NAME: "const char *x", "int x[4]", "int (*x)(void)". */
static void put_parameter(struct cell_piece *piece, const char *type, const char *name)
{
	size_t at = name_place(type);

	cell_piece_put(piece, "%.*s%s%s%s", (int)at, type,
		       at && strchr("* ", type[at - 1]) ? "" : " ", name, type + at);
}

void cell_piece_prototype(struct cell_piece *piece, const char *symbol)
{
	struct cell_macro_work *work = piece->work;
	const struct macro_declaration *function = cell_macro_declaration(work);
	const struct macro_type *result = cell_macro_type(work, function->type);

	cell_piece_put(piece, "static ");
	put_parameter(piece, result ? result->spelling : "void", "");
	cell_piece_put(piece, "%s(", symbol);
	for (size_t i = 0; i < function->n_parameters; i++) {
		const struct macro_type *type =
			cell_macro_type(work, function->parameters[i].type);

		cell_piece_put(piece, "%s", i ? ", " : "");
		put_parameter(piece, type ? type->spelling : "int",
			      cell_macro_parameter_name(work, i));
	}
	cell_piece_put(piece, "%s)", function->n_parameters ? "" : "void");
}

void cell_piece_next(struct cell_piece *piece)
{
	const struct macro_declaration *function = cell_macro_declaration(piece->work);

	cell_piece_put(piece, "$next$(");
	for (size_t i = 0; i < function->n_parameters; i++)
		cell_piece_put(piece, "%s%s", i ? ", " : "",
			       cell_macro_parameter_name(piece->work, i));
	cell_piece_put(piece, ")");
}
