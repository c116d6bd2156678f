/* A provider from outside the tree, whose one macro puts a mark anywhere. */
#include <cell/cell.h>
#include <cell/kit.h>

#include "slow.cell.h"

static int expand(struct cell_macro_work *work, const struct macro_attribute *mine,
		  const void *limit)
{
	return cell_macro_mark(work, mine,
			       &(struct cell_mark){ .number = 50001,
						    .type = &slow_limit_type,
						    .value = limit,
						    .definition = "slow_limit_type" });
}

static const struct cell_kit_argument arguments[] = {
	{ "calls", CELL_KIT_INTEGER, CELL_KIT_INTO(struct slow_limit, calls),
	  .is_positional = true, .doc = "How many." },
	{ 0 },
};

static const struct cell_kit_macro macros[] = {
	{ "limit", "Says a limit.", arguments, .expand = expand,
	  .places = CELL_MACRO_BIT(MACRO_PLACE_FILE) | CELL_MACRO_BIT(MACRO_PLACE_STRUCT) |
		    CELL_MACRO_BIT(MACRO_PLACE_MEMBER) |
		    CELL_MACRO_BIT(MACRO_PLACE_FUNCTION) },
	{ 0 },
};

int main(void)
{
	static const struct cell_kit kit = { .ns = "slow", .macros = macros };
	struct cell_call *call = cell_open("slow");

	return cell_exit(call, cell_provide_kit(call, &kit, NULL) ?: cell_loop_run(call));
}
