#include "macros.h"

#include "describe.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define MARK_SYMBOL "cell_ai_%s_%s"

static int mark_plan(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	return cell_plan_symbol(work, mine, MACRO_PIECE_KIND_INLINE, MARK_SYMBOL, mine->name,
				cell_macro_declaration(work)->name);
}

static int mark_expand(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	const char *name = cell_macro_declaration(work)->name;
	json_auto_t *mark = json_pack("{ss ss}", "macro", mine->name, "function", name);
	struct cell_piece *piece;
	char *text;

	if (strcmp(mine->name, "test") == 0 &&
	    json_object_set_new(mark, "inputs", describe_parameters(work)) < 0)
		return -ENOMEM;
	text = json_dumps(mark, JSON_COMPACT | JSON_ENSURE_ASCII);
	if (!text)
		return -ENOMEM;
	piece = cell_piece(work, mine, MACRO_ANCHOR_AFTER, MACRO_PIECE_KIND_INLINE);
	cell_piece_put(piece,
		       "__attribute__((used, retain)) static const char " MARK_SYMBOL "[] =\n"
		       "\t\"" MARK_PREFIX "\"\n\t",
		       mine->name, name);
	cell_piece_literal(piece, text);
	cell_piece_put(piece, ";\n");
	free(text);
	return 0;
}

static const struct cell_macro macros[] = {
	{ .name = "review",
	  .doc = "Marks a function for clang's analyzer, and for a language model.\n"
		 "`cell ai review` does the work. Builds show its findings.",
	  .places = CELL_MACRO_BIT(MACRO_PLACE_FUNCTION),
	  .may = CELL_MACRO_BIT(MACRO_ADDITION_DECLARATIONS),
	  .plan = mark_plan,
	  .expand = mark_expand },
	{ .name = "test",
	  .doc = "Marks a function for generated inputs, and for a language model's test.\n"
		 "`cell ai review` runs them in the sandbox. Builds show the failures.",
	  .places = CELL_MACRO_BIT(MACRO_PLACE_FUNCTION),
	  .may = CELL_MACRO_BIT(MACRO_ADDITION_DECLARATIONS),
	  .plan = mark_plan,
	  .expand = mark_expand },
	{ 0 },
};

const struct cell_macro_provider ai_provider = {
	.namespaces = (const char *const[]){ "ai", NULL },
	.macros = macros,
};
