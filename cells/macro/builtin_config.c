#include "builtin_part.h"

#include <cell/cell.h>
#include <cell/internal/application.h>
#include <cell/internal/manifest.h>
#include <ctype.h>
#include <inttypes.h>
#include <string.h>

/*
 * cell::config: typed settings. Each is a variable that a constructor fills from the
 * environment, a function that returns it, and a string that tells `cell deploy` of it. All
 * but the function is a unit of its own, so a header may declare a setting for several files.
 */

#define USAGE "write: cell::config(page_size = 20)"

struct type {
	enum macro_value_kind kind;
	const char *name; /* as in <cell/config.h> */
	const char *c;    /* as before a name */
};

static const struct type types[] = {
	{ MACRO_VALUE_KIND_INTEGER, "integer", "int64_t " },
	{ MACRO_VALUE_KIND_FLOAT, "number", "double " },
	{ MACRO_VALUE_KIND_BOOL, "bool", "bool " },
	{ MACRO_VALUE_KIND_STRING, "text", "const char *" },
};

static const struct type *type_of(const struct macro_value *value)
{
	for (size_t i = 0; i < sizeof types / sizeof *types; i++)
		if (types[i].kind == value->kind)
			return &types[i];
	return NULL;
}

/* The name must come back whole from "page-size" and from CELL_CONFIG_PAGE_SIZE. */
static bool is_setting_name(const char *name)
{
	size_t len = strlen(name);

	return *name >= 'a' && *name <= 'z' && len <= CELL_NAME_MAX &&
	       strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789_") == len;
}

static int setting_plan(struct cell_macro_work *work, const struct macro_attribute *mine,
			const struct macro_value *value)
{
	if (!*value->name)
		return cell_macro_refuse(work, mine, value,
					 "a setting needs a default; " USAGE);
	if (!is_setting_name(value->name))
		return cell_macro_refuse(
			work, mine, value,
			"a setting's name has small letters, digits and '_'");
	if (cell_macro_argument(work, mine, value->name) != value)
		return cell_macro_refuse(work, mine, value, "%s is given twice", value->name);
	if (!type_of(value))
		return cell_macro_refuse(
			work, mine, value,
			"the default of %s must be an integer, a number with "
			"a point, true, false or a string",
			value->name);
	return cell_plan_symbol(work, mine, MACRO_PIECE_KIND_INLINE, "%s", value->name);
}

int builtin_config_plan(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	const struct macro_value *value = cell_macro_next(mine, NULL, NULL);

	if (!value)
		return cell_macro_refuse(work, mine, NULL, USAGE);
	for (; value; value = cell_macro_next(mine, NULL, value)) {
		int r = setting_plan(work, mine, value);

		if (r < 0)
			return r;
	}
	return 0;
}

/* The default, as a person writes it in NAME.app. NULL without memory. */
static const char *default_text(struct cell_macro_work *work, const struct macro_value *value)
{
	if (value->kind == MACRO_VALUE_KIND_INTEGER)
		return cell_macro_printf(work, "%" PRId64, value->integer);
	if (value->kind == MACRO_VALUE_KIND_BOOL)
		return value->integer ? "true" : "false";
	return value->text;
}

static int setting_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
			  const struct macro_value *value)
{
	const struct type *type = type_of(value);
	const char *text = default_text(work, value);
	const char *record = NULL;
	char upper[CELL_NAME_MAX + 1] = "";
	const char *const words[] = { "name",     value->name, "NAME",  upper, "type",
				      type->name, "c",         type->c, NULL };
	struct cell_piece *piece;

	if (text)
		record = cell_macro_printf(work, "%s %s=%s", type->name, value->name, text);
	if (!record)
		return -ENOMEM;
	for (size_t i = 0; value->name[i]; i++)
		upper[i] = (char)toupper((unsigned char)value->name[i]);
	piece = cell_piece(work, mine, MACRO_ANCHOR_END, MACRO_PIECE_KIND_UNIT);
	cell_piece_template(piece, "#include <cell/config.h>\n$c$cell_config_value_$name$ = ",
			    words);
	if (value->kind == MACRO_VALUE_KIND_STRING)
		cell_piece_literal(piece, text);
	else
		cell_piece_put(piece, "%s", text);
	cell_piece_template(
		piece,
		";\nstatic const char cell_config_record_$name$[]\n"
		"\t__attribute__((used, retain, section(CELL_CONFIG_SECTION))) = ",
		words);
	cell_piece_literal(piece, record);
	cell_piece_template(
		piece,
		";\n__attribute__((constructor(101))) static void cell_config_read_$name$(void)\n"
		"{\n"
		"\tCELL_CONFIG_READ(cell_config_parse_$type$, \"$type$\",\n"
		"\t\t\t \"" APP_CONFIG_PREFIX "$NAME$\", cell_config_value_$name$);\n"
		"}\n",
		words);
	piece = cell_piece(work, mine, MACRO_ANCHOR_AFTER, MACRO_PIECE_KIND_INLINE);
	cell_piece_template(
		piece,
		"extern $c$cell_config_value_$name$;\n"
		"__attribute__((unused)) static inline $c$$name$(const struct cell_call *call)\n"
		"{\n"
		"\t(void)call;\n"
		"\treturn cell_config_value_$name$;\n"
		"}\n",
		words);
	return 0;
}

int builtin_config_expand(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	int r = builtin_config_plan(work, mine);

	for (const struct macro_value *value = NULL;
	     r == 0 && (value = cell_macro_next(mine, NULL, value));)
		r = setting_expand(work, mine, value);
	return r;
}
