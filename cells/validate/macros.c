/*
 * validate::range, ::length, ::characters, ::email, ::one_of on members, validate::checked on
 * functions.
 *
 * A struct with guarded members gets `TAG_check(call, &it)`: 0, or CELL_INVALID_ARGUMENT
 * whose text names the first bad member, and its detail all. A checked function is called
 * only if all that it takes passes. Nested structs are checked by their own function, or
 * member by member if they have none of their own.
 */
#include "generate.h"
#include "rules.h"
#include "validate.h"

#include <cell/internal/macrocheck.h>
#include <cell/kit.h>
#include <string.h>

static const struct macro_type *struct_of(struct cell_macro_work *work)
{
	return cell_macro_plain_type(work, cell_macro_declaration(work)->type);
}

/* The struct's one function is planned and written for its first guard. */
static int plan_guard(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	const char *tag = cell_macro_declaration(work)->name;
	int err = rules_check(work, struct_of(work), mine);

	if (err || !cell_macro_is_first(work, mine))
		return err;
	if (!*tag)
		return cell_macro_refuse(work, mine, NULL,
					 "a guarded struct needs a tag, to name its check");
	err = cell_plan_symbol(work, mine, MACRO_PIECE_KIND_INLINE, "%s_check", tag);
	if (err == 0 && rules_want_email(work, struct_of(work)))
		err = cell_plan_symbol(work, mine, MACRO_PIECE_KIND_INLINE, "cell_email_%s", tag);
	return err;
}

static int expand_guard(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	const char *tag = cell_macro_declaration(work)->name;
	struct cell_piece *piece;
	int err = rules_mark(work, struct_of(work), mine);

	if (err || !cell_macro_is_first(work, mine))
		return err;
	piece = cell_piece(work, mine, MACRO_ANCHOR_AFTER, MACRO_PIECE_KIND_INLINE);
	generate_prototypes(work, piece);
	if (rules_want_email(work, struct_of(work)))
		generate_email(piece, tag);
	cell_piece_template(piece,
			    "/* 0, or CELL_INVALID_ARGUMENT naming the first member that is wrong. */\n"
			    "static inline int $tag$_check(struct cell_call *call, const struct $tag$ *it)\n"
			    "{\n",
			    (const char *const[]){ "tag", tag, NULL });
	generate_checks(work, piece, struct_of(work), tag);
	return 0;
}

/* ---- checked -------------------------------------------------------------------------- */

/* The struct that parameter I points to, if its members, or what is in them, are guarded. */
static const struct macro_type *guarded_parameter(struct cell_macro_work *work, size_t i)
{
	const struct macro_type *type = cell_macro_pointee(work, i);

	return type && !cell_macro_is_output(work, i) && rules_are_below(work, type) ? type
										     : NULL;
}

static size_t count_guarded(struct cell_macro_work *work)
{
	size_t n = 0;

	for (size_t i = 1; i < cell_macro_declaration(work)->n_parameters; i++)
		n += guarded_parameter(work, i) != NULL;
	return n;
}

static int plan_checked(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	const struct macro_declaration *function = cell_macro_declaration(work);
	int err = cell_macro_need_call(work, mine);

	if (!err)
		err = macro_need_name(work, mine, "cell_err");
	if (err)
		return err;
	if (!count_guarded(work)) {
		(void)cell_macro_refuse(work, mine, NULL, "no parameter of '%s' has a guard",
					function->name);
		cell_macro_note(work,
				"put a guard such as [[validate::range(1, 10)]] on a member "
				"of a parameter; check items of a stream with their "
				"TAG_check()");
		return CELL_INVALID_ARGUMENT;
	}
	err = cell_plan_order(work, mine, CELL_ORDER_VALIDATE);
	return err ? err
		   : cell_plan_symbol(work, mine, MACRO_PIECE_KIND_INLINE, "cell_40_%s",
				      function->name);
}

/* What checks parameter I of TYPE: the struct's own function, or one for what is in it. */
static const char *put_check(struct cell_macro_work *work, const struct macro_attribute *mine, size_t i,
			     const struct macro_type *type)
{
	const char *name = cell_macro_printf(work, "cell_check_%s_%zu",
					     cell_macro_declaration(work)->name, i);
	bool is_const = strncmp(type->spelling, "const ", 6) == 0;
	struct cell_piece *piece;

	if (rules_are_on(work, type))
		return cell_macro_printf(work, "%s_check", type->tag);
	piece = cell_piece(work, mine, MACRO_ANCHOR_BEFORE, MACRO_PIECE_KIND_INLINE);
	generate_prototypes(work, piece);
	cell_piece_put(piece, "static inline int %s(struct cell_call *call, const %s *it)\n{\n", name,
		       type->spelling + (is_const ? 6 : 0));
	generate_checks(work, piece, type, name);
	return name;
}

static int expand_checked(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	const struct macro_declaration *function = cell_macro_declaration(work);
	const char *symbol = cell_macro_printf(work, "cell_40_%s", function->name);
	const char *call = cell_macro_parameter_name(work, 0);
	bool gathers = count_guarded(work) > 1 && !macro_is_without(work, MACRO_QUIET_KEYS);
	struct cell_piece *piece = cell_piece_wrap(work, mine, MACRO_PHASE_VALIDATE, symbol);

	if (gathers)
		generate_prototypes(work, cell_piece(work, mine, MACRO_ANCHOR_BEFORE,
						     MACRO_PIECE_KIND_INLINE));
	cell_piece_prototype(piece, symbol);
	cell_piece_put(piece, "\n{\n\t%s;\n\n",
		       gathers ? "struct cell_faults *cell_err = 0" : "int cell_err");
	for (size_t i = 1; i < function->n_parameters; i++) {
		const struct macro_type *type = guarded_parameter(work, i);

		if (type && gathers)
			cell_piece_put(
				piece,
				"\tif (%s(%s, %s) && !cell_faults_take(&cell_err, %s, 0, \"%%s\", \"\"))\n"
				"\t\treturn cell_faults_refuse(cell_err, %s);\n",
				put_check(work, mine, i, type), call,
				cell_macro_parameter_name(work, i), call, call);
		else if (type)
			cell_piece_put(piece,
				       "\tcell_err = %s(%s, %s);\n\tif (cell_err)\n"
				       "\t\treturn cell_err;\n",
				       put_check(work, mine, i, type), call,
				       cell_macro_parameter_name(work, i));
	}
	if (gathers)
		cell_piece_put(
			piece,
			"\tif (cell_err)\n\t\treturn cell_faults_refuse(cell_err, %s);\n",
			call);
	cell_piece_put(piece, "\treturn ");
	cell_piece_next(piece);
	cell_piece_put(piece, ";\n}\n");
	return 0;
}

/* ---- the table ------------------------------------------------------------------------- */

static const struct cell_macro_argument range_arguments[] = {
	{ .name = "min", .kind = MACRO_VALUE_KIND_ANY, .is_positional = true,
	  .doc = "the smallest value that passes; null = none" },
	{ .name = "max", .kind = MACRO_VALUE_KIND_ANY, .is_positional = true,
	  .doc = "the largest; null = none" },
	{ 0 },
};

static const struct cell_macro_argument length_arguments[] = {
	{ .name = "min", .kind = MACRO_VALUE_KIND_INTEGER, .is_positional = true,
	  .is_required = true, .doc = "bytes of a string, items of a repeated member" },
	{ .name = "max", .kind = MACRO_VALUE_KIND_INTEGER, .is_positional = true,
	  .doc = "none if left out" },
	{ 0 },
};

static const struct cell_macro_argument characters_arguments[] = {
	{ .name = "min",
	  .kind = MACRO_VALUE_KIND_INTEGER,
	  .is_positional = true,
	  .is_required = true,
	  .doc = "Unicode code points" },
	{ .name = "max",
	  .kind = MACRO_VALUE_KIND_INTEGER,
	  .is_positional = true,
	  .doc = "none if left out" },
	{ 0 },
};

static const struct cell_macro validate_macros[] = {
	{ .name = "range",
	  .doc = "Requires a number within bounds, both included.\n"
		 "On a repeated member it checks each item. An optional member passes when it is absent.\n"
		 "NaN never passes.",
	  .places = CELL_MACRO_BIT(MACRO_PLACE_MEMBER),
	  .may = CELL_MACRO_BIT(MACRO_ADDITION_DECLARATIONS),
	  .arguments = range_arguments,
	  .plan = plan_guard,
	  .expand = expand_guard },
	{ .name = "length",
	  .doc = "Limits the bytes of a string, or the items of a list.",
	  .places = CELL_MACRO_BIT(MACRO_PLACE_MEMBER),
	  .may = CELL_MACRO_BIT(MACRO_ADDITION_DECLARATIONS),
	  .arguments = length_arguments,
	  .plan = plan_guard,
	  .expand = expand_guard },
	{ .name = "characters",
	  .doc = "Limits the characters of a string, or of each string of a list.",
	  .places = CELL_MACRO_BIT(MACRO_PLACE_MEMBER),
	  .may = CELL_MACRO_BIT(MACRO_ADDITION_DECLARATIONS),
	  .arguments = characters_arguments,
	  .headers = (const char *const[]){ "<cell/codec.h>", NULL },
	  .plan = plan_guard,
	  .expand = expand_guard },
	{ .name = "email",
	  .doc = "Requires a mail address: one @, a dot after it, no spaces, at most 254 bytes.\n"
		 "The empty string does not pass. It checks the form only, not that the mailbox exists.",
	  .places = CELL_MACRO_BIT(MACRO_PLACE_MEMBER),
	  .may = CELL_MACRO_BIT(MACRO_ADDITION_DECLARATIONS),
	  .plan = plan_guard,
	  .expand = expand_guard },
	{ .name = "one_of",
	  .doc = "Requires one of the listed values: strings, integers, or enumerators by name.",
	  .places = CELL_MACRO_BIT(MACRO_PLACE_MEMBER),
	  .may = CELL_MACRO_BIT(MACRO_ADDITION_DECLARATIONS),
	  .takes_any_argument = true,
	  .plan = plan_guard,
	  .expand = expand_guard },
	{ .name = "checked",
	  .doc = "Calls the function only if its arguments pass their checks.\n"
		 "Else the caller gets CELL_INVALID_ARGUMENT naming the member.",
	  .places = CELL_MACRO_BIT(MACRO_PLACE_FUNCTION),
	  .may = CELL_MACRO_BIT(MACRO_ADDITION_WRAP) |
		 CELL_MACRO_BIT(MACRO_ADDITION_DECLARATIONS),
	  .plan = plan_checked,
	  .expand = expand_checked },
	{ 0 },
};

const struct cell_macro_provider validate_provider = {
	.namespaces = (const char *const[]){ "validate", NULL },
	.macros = validate_macros,
};
