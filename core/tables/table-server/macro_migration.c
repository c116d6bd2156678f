/* migration: a function that changes the store's data once. table-client/migration.c runs it.
 */
#include "macros.h"

#include <cell/cell.h>
#include <cell/exec.h>
#include <cell/internal/table/own_macro.h>
#include <cell/kit.h>

/*
 * A struct cell_linked_migration, in a text that needs only <cell/cell.h>. It is not static,
 * so two with one number do not link.
 */
static const char record[] =
	"static int cell_migrate_$name$(struct cell_call *call, uint64_t *position)\n"
	"{\n"
	"\t(void)position;\n"
	"\treturn $name$(call$position$);\n"
	"}\n\n"
	"int cell_migrate_records(struct cell_call *, const struct cell_linked *const *,\n"
	"\t\t\t const struct cell_linked *const *);\n"
	"const struct {\n"
	"\tstruct cell_linked linked;\n"
	"\tuint64_t number;\n"
	"\tconst char *name;\n"
	"\tint (*step)(struct cell_call *, uint64_t *);\n"
	"\t__typeof__(cell_migrate_records) *run_all;\n"
	"} cell_migration_number_$number$ = {\n"
	"\t{ $kind$, sizeof cell_migration_number_$number$ }, $number$, \"$name$\",\n"
	"\tcell_migrate_$name$, cell_migrate_records\n"
	"};\n"
	"CELL_LINK(cell_migrate_$name$_link, cell_migration_number_$number$);\n";

bool macro_points_to_uint64(const struct cell_macro_work *work, uint32_t type)
{
	const struct macro_type *pointer = cell_macro_plain_type(work, type), *to = NULL;

	if (pointer && pointer->kind == MACRO_TYPE_KIND_POINTER)
		to = cell_macro_plain_type(work, pointer->element);
	return to && to->kind == MACRO_TYPE_KIND_UNSIGNED && to->size == sizeof(uint64_t);
}

static int64_t number_of(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	return cell_macro_integer(work, mine, "number", 1);
}

int macro_migration_plan(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	const struct table_provider *provider = cell_macro_self(work);
	const struct macro_declaration *function = cell_macro_declaration(work);
	int r = cell_macro_need_call(work, mine);

	if (r < 0)
		return r;
	if (function->n_parameters > 2 ||
	    (function->n_parameters == 2 &&
	     !macro_points_to_uint64(work, function->parameters[1].type)))
		return cell_macro_refuse(
			work, mine, NULL,
			"write int %s(struct cell_call *call[, uint64_t *position])",
			function->name);
	if (number_of(work, mine) < 1)
		return cell_macro_refuse(work, mine,
					 cell_macro_argument(work, mine, "number"),
					 "the numbers of migrations begin at 1");
	r = cell_plan_symbol(work, mine, MACRO_PIECE_KIND_ONCE,
			     "cell_migration_number_%" PRId64, number_of(work, mine));
	if (r < 0)
		return r;
	return cell_plan_use(work, mine, provider->cell, "macro")
		       ?: cell_plan_use(work, mine, provider->cell, "app");
}

int macro_migration_expand(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	const struct macro_declaration *function = cell_macro_declaration(work);
	struct cell_piece *piece =
		cell_piece(work, mine, MACRO_ANCHOR_END, MACRO_PIECE_KIND_ONCE);
	const char *number = cell_macro_printf(work, "%" PRId64, number_of(work, mine));
	const char *kind = cell_macro_printf(work, "%d", CELL_LINKED_MIGRATION);
	const char *position = function->n_parameters == 2 ? ", position" : "";

	if (!number || !kind)
		return -ENOMEM;
	cell_piece_template(piece, record,
			    (const char *const[]){ "name", function->name, "number", number,
						   "kind", kind, "position", position,
						   NULL });
	return own_macro_hint(work, piece, function->name, NULL, CELL_OWN_ANYWHERE);
}
