/* audit::log: a wrapper, and for a handler a start function that asks for its refusals. */
#include "macros.h"

#include "audit_marks.cell.h"

#include <cell/internal/macrocheck.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/trail.h>
#include <errno.h>
#include <string.h>

#define ACTION_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.:"

/* Behind the span, and before a cache can answer. */
#define ORDER_PLAIN  (CELL_ORDER_TRACE + 900)
#define ORDER_ATOMIC (CELL_ORDER_TRANSACTION + 100)

struct arguments {
	const char *action;
	int64_t retention_s;
	struct cell_pattern subject;
};

/* The functions of client/run.h. */
static const char prototypes[] =
	"struct cell_audit_run *cell_audit_new(struct cell_call *, const char *, uint32_t);\n"
	"int cell_audit_begin(struct cell_audit_run *);\n"
	"int cell_audit_end(struct cell_audit_run *, int);\n"
	"void cell_audit_subject(struct cell_audit_run *, const char *, ...);\n"
	"void cell_audit_owner(struct cell_audit_run *, const char *, ...);\n"
	"void cell_audit_name(struct cell_audit_run *, const char *, ...);\n"
	"const char *cell_audit_uuid(struct cell_audit_run *, const uint8_t *);\n"
	"void cell_audit_format(struct cell_audit_run *, const char *, ...);\n"
	"void cell_audit_text(struct cell_audit_run *, const char *, size_t);\n"
	"void cell_audit_time(struct cell_audit_run *, int64_t);\n"
	"void cell_audit_personal(struct cell_audit_run *, const char *, unsigned);\n"
	"int cell_audit_has_room(struct cell_audit_run *);\n"
	"int cell_audit_watch(struct cell_call *, const char *, const char *, const char *,\n"
	"\tuint32_t);\n";

static const char wrapper_head[] =
	"\n{\n"
	"\tstruct cell_audit_run *cell_run = cell_audit_new($CALL$, $action$, $retention$u);\n"
	"\tint cell_err;\n\n"
	"\tif (!cell_run)\n"
	"\t\treturn CELL_RESOURCE_EXHAUSTED;\n";

static const char wrapper_call[] = "\tcell_err = cell_audit_begin(cell_run);\n"
				   "\tif (cell_err)\n"
				   "\t\treturn cell_err;\n"
				   "\tcell_err = $RESULT$;\n";

static const char start_head[] =
	"static int cell_audit_start_$NOUN$(struct cell_call *cell_call, void *cell_self)\n"
	"{\n"
	"\t(void)cell_self;\n"
	"\treturn cell_audit_watch(cell_call, ";

static const char start_tail[] =
	", $action$, $retention$u);\n"
	"}\n"
	"static const struct cell_linked_hook cell_audit_hook_$NOUN$ = {\n"
	"\t{ CELL_LINKED_START, sizeof(struct cell_linked_hook) }, \"\", \"audit\",\n"
	"\tcell_audit_start_$NOUN$\n"
	"};\n"
	"CELL_LINK(cell_audit_link_$NOUN$, cell_audit_hook_$NOUN$);\n";

/* The engine whose attribute makes the function a transaction; or NULL. */
static const struct facts *engine_of(const struct cell_macro_work *work)
{
	table_engine_each(engine)
		if (cell_macro_has(work, table_engine_namespace(engine), "atomic") ||
		    cell_macro_has(work, table_engine_namespace(engine), "idempotent"))
			return engine;
	return NULL;
}

static unsigned order_of(const struct cell_macro_work *work)
{
	return engine_of(work) ? ORDER_ATOMIC : ORDER_PLAIN;
}

static int check(struct cell_macro_work *work, const struct macro_attribute *mine,
		 void *arguments, struct cell_wrapper *)
{
	struct arguments *it = arguments;

	if (it->action[strspn(it->action, ACTION_CHARACTERS)])
		return cell_macro_refuse(work, mine,
					 cell_macro_argument(work, mine, "action"),
					 "an action has only letters, digits and _ - . :");
	if (cell_macro_has(work, "jobs", "workflow"))
		return cell_macro_refuse(work, mine, NULL,
					 "a workflow runs again after each wait; "
					 "put audit::log on its steps");
	if (engine_of(work) && cell_macro_has(work, "resilience", "hedge"))
		return cell_macro_refuse(
			work, mine, NULL,
			"a hedged transaction may commit twice for one call; "
			"remove resilience::hedge");
	if (it->subject.format)
		it->subject.format = subject_qualify(work, it->subject.format);
	return cell_macro_need_call(work, mine)
		       ?: macro_need_name(work, mine, "cell_run")
		       ?: macro_need_name(work, mine, "cell_err");
}

static int plan(struct cell_macro_work *work, const struct macro_attribute *mine,
		const void *)
{
	/* The program creates its outbox there. */
	const int err = engine_of(work)
				? cell_plan_use(work, mine, engine_of(work)->name, "macro")
				: 0;

	if (err)
		return err;
	return cell_plan_order(work, mine, order_of(work))
		       ?: cell_plan_symbol(work, mine, MACRO_PIECE_KIND_INLINE,
					   "cell_audited_%s",
					   cell_macro_declaration(work)->name);
}

static int refusals_put(struct cell_macro_work *work, const struct macro_attribute *mine,
			const struct arguments *it)
{
	const struct audit_refusals_mark value = { .action = it->action,
						   .retention_s = (uint32_t)it->retention_s };
	const struct cell_mark mark = { .number = MARK_REFUSALS,
					.type = &audit_refusals_mark_type,
					.value = &value };
	const struct macro_plan_request *request = cell_macro_request(work);
	const struct macro_attribute *handler =
		cell_macro_find(request->attributes, request->n_attributes, "cell",
				"handler");
	struct cell_piece *piece;
	const char *method;

	if (!handler)
		return 0;
	method = macro_camel(work, cell_macro_text(work, handler, "name",
						   request->declaration->name));
	if (!method)
		return -ENOMEM;
	piece = cell_piece(work, mine, MACRO_ANCHOR_END, MACRO_PIECE_KIND_ONCE);
	cell_kit_put(piece, start_head);
	cell_piece_literal(piece, cell_macro_service(work) ?: request->program);
	cell_piece_put(piece, ", \"%s\"", method);
	cell_kit_put(piece, start_tail);
	return cell_macro_mark(work, mine, &mark);
}

static int expand(struct cell_macro_work *work, const struct macro_attribute *mine,
		  const void *arguments)
{
	const char *symbol = cell_macro_printf(work, "cell_audited_%s",
					       cell_macro_declaration(work)->name);
	const struct arguments *it = arguments;
	struct cell_piece *piece;
	int err;

	if (!symbol)
		return -ENOMEM;
	piece = cell_piece_wrap(work, mine, CELL_ORDER_PHASE(order_of(work)), symbol);
	cell_piece_prototype(piece, symbol);
	cell_kit_put(piece, wrapper_head);
	if (it->subject.format)
		cell_kit_put(piece, "\tcell_audit_subject(cell_run, $subject$);\n");
	err = arguments_put(work, piece);
	if (err)
		return err;
	cell_kit_put(piece, wrapper_call);
	err = output_subjects_put(work, piece);
	cell_kit_put(piece, "\treturn cell_audit_end(cell_run, cell_err);\n}\n");
	return err ?: refusals_put(work, mine, it);
}

static const struct cell_kit_argument arguments[] = {
	{ "action", CELL_KIT_TEXT, CELL_KIT_INTO(struct arguments, action),
	  .is_positional = true, .is_required = true, .min = 1, .max = TRAIL_ACTION_MAX,
	  .doc = "the name of what the function does" },
	{ "retention", CELL_KIT_SECONDS, CELL_KIT_INTO(struct arguments, retention_s),
	  .min = 1, .max = INT64_C(36500) * 86400,
	  .doc = "how long its entries are kept; by default for ever" },
	{ "subject", CELL_KIT_PATTERN, CELL_KIT_INTO(struct arguments, subject),
	  .doc = "the thing or person that it acts on, such as \"customer:{id}\"" },
	{ 0 },
};

static const struct cell_kit_macro macros[] = {
	{ .name = "log",
	  .doc = "Records each call in the audit trail: who, what, when and the outcome.\n"
		 "With db::atomic, the entry commits with the rows.",
	  .arguments = arguments,
	  .may = CELL_MACRO_BIT(MACRO_ADDITION_WRAP),
	  .check = check,
	  .plan = plan,
	  .expand = expand },
	{ 0 },
};

const struct cell_kit audit_kit = {
	.ns = "audit",
	.macros = macros,
	.prototypes = prototypes,
	.link = "-lcell-audit",
	.calls = "audit",
};
