#include "macros.h"

#include <cell/cell.h>
#include <cell/internal/deliver.h>
#include <cell/internal/http_marks.h>
#include <cell/internal/macro_method.h>
#include <cell/internal/manifest.h>
#include <cell/internal/table/own_macro.h>
#include <ctype.h>
#include <http_marks.cell.h>
#include <jobs_marks.cell.h>

/* Stripe repeats an event for 3 days, and on request for 30. */
#define KEEP_MS (35 * INT64_C(86400000))
/* With pauses of up to an hour, these last for 3 days. */
#define RETRIES 84

#define print(...) (cell_macro_printf(work, __VA_ARGS__) ?: "")

struct arguments {
	const char *key, *prefix, *event, *name;
};

static bool is_identifier(const char *text)
{
	for (const char *at = text; *at; at++)
		if (!isalnum((uint8_t)*at) && *at != '_')
			return false;
	return isalpha((uint8_t)*text);
}

/* ---- payment::stripe ---- */

static const struct {
	const char *verb, *parameters, *arguments;
} functions[] = {
	{ "charge", "const struct payment_request *cell_in, struct payment_receipt *cell_out",
	  "cell_in, cell_out" },
	{ "find", "const char *cell_reference, struct payment_receipt *cell_out",
	  "cell_reference, cell_out" },
	{ "wait", "const char *cell_reference, struct payment_receipt *cell_out",
	  "cell_reference, cell_out" },
	{ "capture", "const char *cell_reference, int64_t cell_amount",
	  "cell_reference, cell_amount" },
	{ "refund", "const char *cell_reference, int64_t cell_amount, const char *cell_key",
	  "cell_reference, cell_amount, cell_key" },
};

static const char start_text[] =
	"static int cell_payment_start_$prefix$(struct cell_call *cell_call, void *cell_self)\n"
	"{\n\t(void)cell_self;\n\treturn cell_payment_announce(cell_call, \"$key$\");\n}\n\n"
	"static const struct cell_linked_hook cell_payment_hook_$prefix$ = {\n"
	"\t{ CELL_LINKED_START, sizeof(struct cell_linked_hook) },\n"
	"\t\"\", \"payment::stripe\", cell_payment_start_$prefix$\n};\n"
	"CELL_LINK(cell_payment_account_$prefix$, cell_payment_hook_$prefix$);\n\n";

static int stripe_plan(struct cell_macro_work *work, const struct macro_attribute *mine,
		       const void *arguments)
{
	const struct arguments *from = arguments;

	if (!cell_name_is_valid(from->key))
		return cell_macro_refuse(
			work, mine, cell_macro_argument(work, mine, "key"),
			"give the name of a secret, such as \"stripe-key\", and not the key itself");
	if (!is_identifier(from->prefix))
		return cell_macro_refuse(work, mine,
					 cell_macro_argument(work, mine, "prefix"),
					 "a prefix is a name in C, such as \"card\"");
	for (size_t i = 0; i < sizeof functions / sizeof *functions; i++) {
		const int err = cell_plan_symbol(work, mine, MACRO_PIECE_KIND_INLINE, "%s_%s",
						 from->prefix, functions[i].verb);

		if (err)
			return err;
	}
	return 0;
}

static int stripe_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
			 const void *arguments)
{
	struct cell_piece *piece =
		cell_piece(work, mine, MACRO_ANCHOR_AFTER, MACRO_PIECE_KIND_INLINE);
	const struct arguments *from = arguments;

	for (size_t i = 0; i < sizeof functions / sizeof *functions; i++)
		cell_piece_put(
			piece,
			"__attribute__((unused)) static inline int %s_%s(struct cell_call *cell_call,\n"
			"\t%s)\n{\n\treturn cell_payment_%s(cell_call, \"%s\", %s);\n}\n\n",
			from->prefix, functions[i].verb, functions[i].parameters,
			functions[i].verb, from->key, functions[i].arguments);
	cell_piece_template(piece, start_text,
			    (const char *const[]){ "prefix", from->prefix, "key", from->key,
						   NULL });
	return 0;
}

/* ---- payment::on ---- */

/* cell::handler takes only the program's own messages, so this writes the method itself. */
static const char listener_text[] =
	"static int cell_payment_invoke_$function$(const void *cell_handlers,\n"
	"\tstruct cell_call *cell_call, void *cell_self, const void *cell_in, void *cell_out)\n"
	"{\n\t(void)cell_handlers;\n\t(void)cell_self;\n\t(void)cell_out;\n"
	"\treturn $run$, (const struct payment_event *)cell_in);\n}\n\n"
	"static const struct cell_linked_method cell_payment_method_$function$ = {\n"
	"\t.linked = { CELL_LINKED_METHOD, sizeof(struct cell_linked_method) },\n"
	"\t.service = \"$service$\",\n"
	"\t.method = { .name = \"$method$\", .full_name = \"$full$/$method$\",\n"
	"\t\t.hash = $hash$, .channel = CELL_CHANNEL_APP,\n"
	"\t\t.in = &payment_event_type, .out = &cell_empty_type },\n"
	"\t.invoke = cell_payment_invoke_$function$,\n};\n"
	"CELL_LINK(cell_payment_link_$function$, cell_payment_method_$function$);\n"
	"CELL_LINK_MARK(\"$service$\", \"$method$\", \"\", \"$task$\", 0);\n\n"
	"__attribute__((constructor)) static void cell_payment_listen_$function$(void)\n"
	"{\n\tstatic struct cell_payment_listener cell_listener = {\n"
	"\t\t.type = \"$event$\", .job = \"$job$\", .service = \"$service$\",\n"
	"\t\t.webhook = \"$full$/PaymentWebhook\",\n"
	"\t\t.route = \"$route$\",\n\t};\n\n"
	"\tcell_payment_listen(&cell_listener);\n}\n";

static int on_check(struct cell_macro_work *work, const struct macro_attribute *mine,
		    void *arguments, struct cell_wrapper *)
{
	const struct macro_declaration *function = cell_macro_declaration(work);
	const struct macro_type *event = NULL;
	struct arguments *to = arguments;

	if (cell_macro_is_fallible(work) && function->n_parameters == 2 &&
	    !cell_macro_is_output(work, 1))
		event = cell_macro_pointee(work, 1);
	if (!event || strcmp(event->tag, "payment_event") != 0)
		return cell_macro_refuse(
			work, mine, NULL,
			"write: int %s(struct cell_call *, const struct payment_event *)",
			function->name);
	if (!cell_macro_service(work))
		return cell_macro_refuse(
			work, mine, NULL,
			"'%s' belongs to no service; write [[cell::service(\"shop\")]]; in this file",
			function->name);
	if (!to->name)
		to->name = function->name;
	if (!is_identifier(to->name))
		return cell_macro_refuse(
			work, mine, cell_macro_argument(work, mine, "name"),
			"a name begins with a letter, and has letters, digits and '_'");
	return 0;
}

static int on_plan(struct cell_macro_work *work, const struct macro_attribute *mine,
		   const void *)
{
	const int err = cell_plan_use(work, mine, JOBS_CELL, "app");

	if (err)
		return err;
	return cell_plan_use(work, mine, "celldb", "app")
		       ?: cell_plan_use(work, mine, "celldb", "macro");
}

static int on_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
		     const void *arguments)
{
	struct cell_arena *arena = cell_arena(cell_macro_call(work));
	const struct arguments *from = arguments;
	const char *function = cell_macro_declaration(work)->name;
	const char *service = cell_macro_service(work);
	const struct jobs_job job = { .name = from->name,
				      .has_retries = true,
				      .retries = RETRIES,
				      .keep_ms = KEEP_MS,
				      .own_tables = true };
	const struct http_route post = { .post = print("/webhooks/%s/{account}", service),
					 .public_ = true };
	const char *task = macro_option_text(arena, MARK_JOBS_FIRST, &jobs_job_type, &job);
	const char *route = macro_option_text(arena, MARK_ROUTE, &http_route_type, &post);
	const char *full = macro_service_full_name(work, service),
		   *method = macro_camel(work, from->name);
	const char *run = print("%s(cell_call", function);
	struct cell_piece *piece =
		cell_piece(work, mine, MACRO_ANCHOR_END, MACRO_PIECE_KIND_INLINE);

	if (!task || !route || !full || !method)
		return -ENOMEM;
	if (table_engine_attribute(work, "atomic"))
		run = print("cell_payment_run_once(cell_call, %s", function);
	/* clang-format off */
	cell_piece_template(piece, listener_text, (const char *const[]){
		"function", function,
		"run",      run,
		"service",  service,
		"full",     full,
		"method",   method,
		"hash",     print("0x%08xu", cell_method_hash(print("%s/%s", full, method))),
		"event",    from->event,
		"job",      from->name,
		"task",     task,
		"route",    route,
		NULL,
	});
	/* clang-format on */
	/* Stripe may repeat an event to another node. */
	return own_macro_hint(work, piece, print("payment_%s", function), NULL,
			      CELL_OWN_PREFER_RAFT);
}

/* ---- the tables ---- */

#define INTO(member) CELL_KIT_INTO(struct arguments, member)

static const char *const events[] = {
	"succeeded", "declined",      "needs_action", "authorized",     "cancelled",
	"refunded",  "refund_failed", "disputed",     "dispute_closed", NULL
};

static const struct cell_kit_argument stripe_arguments[] = {
	{ "key", CELL_KIT_TEXT, INTO(key), .is_required = true,
	  .doc = "the secret that has Stripe's API key; it also names the account" },
	{ "prefix", CELL_KIT_TEXT, INTO(prefix), .fallback = "payment", .max = 64,
	  .doc = "the first word of the functions" },
	{ 0 },
};

static const struct cell_kit_argument on_arguments[] = {
	{ "event", CELL_KIT_TEXT, INTO(event), .is_positional = true, .is_required = true,
	  .choices = events, .doc = "the type of the events" },
	{ "name", CELL_KIT_TEXT, INTO(name), .max = 63,
	  .doc = "of the task; give the old one when you rename the function" },
	{ 0 },
};

static const struct cell_kit_macro macros[] = {
	{ .name = "stripe",
	  .doc = "Makes payment_charge(), _wait(), _find(), _capture() and _refund().\n"
		 "They use a test ledger, until `cell payment stripe` sets the account up.",
	  .arguments = stripe_arguments,
	  .places = CELL_MACRO_BIT(MACRO_PLACE_FILE),
	  .is_repeatable = true,
	  .plan = stripe_plan,
	  .expand = stripe_expand },
	{ .name = "on",
	  .doc = "The function gets each event of one type, as a task.\n"
		 "With db::atomic, its writes commit once.",
	  .arguments = on_arguments,
	  .may = CELL_MACRO_BIT(MACRO_ADDITION_ASM), /* the constructor */
	  .check = on_check,
	  .plan = on_plan,
	  .expand = on_expand },
	{ 0 },
};

const struct cell_kit payment_kit = {
	.ns = "payment",
	.macros = macros,
	.header = "<cell/payment.h>",
	.link = "-lcell-payment",
	.calls = "payment",
};
