/* An offer is a mark. A purchase is a hook of client/ around the calls of a client. */
#include "macros.h"

#include "../buy/choice.h"
#include "../offer.h"

#include <cell/cell.h>
#include <cell/internal/macro_method.h>
#include <cell/internal/manifest.h>
#include <cell/internal/text.h>
#include <cell/internal/zone.h>
#include <market_marks.cell.h>

#define print(...) (cell_macro_printf(work, __VA_ARGS__) ?: "")

#define POLICY                                                                               \
	".budget = $budget$, .max_price = $max_price$,\n"                                    \
	"\t\t.latency_ms = $latency$, .timeout_ms = $timeout$"

static int argument_refuse(struct cell_macro_work *work, const struct macro_attribute *mine,
			   const char *name, const char *why)
{
	return cell_macro_refuse(work, mine, cell_macro_argument(work, mine, name), "%s",
				 why);
}

/* "ray_tracer" of "ray-tracer" */
static const char *identifier_of(struct cell_macro_work *work, const char *cell)
{
	char *name = cell_arena_strdup(cell_arena(cell_macro_call(work)), cell);

	for (char *at = name; at && *at; at++)
		if (!isalnum((unsigned char)*at))
			*at = '_';
	return name ?: "";
}

/* ---- offer ---- */

static int offer_plan(struct cell_macro_work *work, const struct macro_attribute *mine,
		      const void *arguments)
{
	const struct market_offer_mark *mark = arguments;
	struct cell_error why;
	uint32_t hours;

	if (mark->hours && hours_parse(mark->hours, &hours, &why) < 0)
		return argument_refuse(work, mine, "hours", why.text);
	if (mark->zone && !mark->hours)
		return argument_refuse(work, mine, "zone", "a zone needs hours");
	if (mark->zone && zone_check(mark->zone, &why) < 0)
		return argument_refuse(work, mine, "zone", why.text);
	if (mark->capability && capability_check(mark->capability, &why) < 0)
		return argument_refuse(work, mine, "capability", why.text);
	return personal_check_function(work, mine);
}

static int offer_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
			const void *arguments)
{
	const struct cell_mark mark = { .number = MARK_OFFER,
					.type = &market_offer_mark_type,
					.value = arguments };

	return cell_macro_mark(work, mine, &mark);
}

/* ---- buy, on a prototype ---- */

static void client_members_put(struct cell_piece *piece, const char *service)
{
	cell_piece_put(piece, "\t.hook = CELL_MARKET_HOOK,\n\t.policy = { .name = ");
	cell_piece_literal(piece, service);
	cell_kit_put(piece, ", .capability = $capability$, " POLICY " },\n"
			    "\t.agree = $agree$,\n");
}

/* "frame" of render_frame(); NULL if the function's name begins otherwise. */
static const char *handler_name(struct cell_macro_work *work, const char *service)
{
	return text_after(cell_macro_declaration(work)->name,
			  print("%s_", identifier_of(work, service)));
}

static int prototype_plan(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	const struct macro_declaration *function = cell_macro_declaration(work);
	const char *service = cell_macro_text(work, mine, "service", "");
	const char *handler = handler_name(work, service);

	if (!cell_name_is_valid(service))
		return argument_refuse(
			work, mine, "service",
			"name the sellers' service: market::buy(\"render\", budget = 100)");
	if (!handler || !*handler)
		return cell_macro_refuse(
			work, mine, NULL,
			"name the function %s_HANDLER, after the sellers' handler",
			identifier_of(work, service));
	if (!cell_macro_is_fallible(work) || function->n_parameters != 3 ||
	    !parameter_message(work, 1) || cell_macro_is_output(work, 1) ||
	    !parameter_message(work, 2) || !cell_macro_is_output(work, 2)) {
		(void)cell_macro_refuse(
			work, mine, NULL,
			"'%s' must take a call and two structs with cell::message",
			function->name);
		cell_macro_note(
			work,
			"int %s(struct cell_call *call, const request *in, reply *out);",
			function->name);
		return CELL_INVALID_ARGUMENT;
	}
	for (size_t i = 0; i < function->n_parameters; i++)
		if (!*function->parameters[i].name)
			return cell_macro_refuse(work, mine, NULL,
						 "parameter %zu needs a name", i + 1);
	return personal_check_function(work, mine) ?: cell_plan_body(work, mine);
}

static const char *message_noun(struct cell_macro_work *work, size_t i)
{
	return cell_macro_text(work, parameter_message(work, i), "prefix",
			       cell_macro_pointee(work, i)->tag);
}

/* The body is an ordinary stub, so that tests can mock and record it. */
static int prototype_expand(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	const char *service = cell_macro_text(work, mine, "service", "");
	const char *package = macro_service_full_name(work, service);
	const char *method = macro_camel(work, handler_name(work, service));
	struct cell_piece *piece =
		cell_piece(work, mine, MACRO_ANCHOR_BODY, MACRO_PIECE_KIND_INLINE);
	const char *full_name;

	if (!package || !method)
		return -ENOMEM;
	full_name = print("%s/%s", package, method);
	cell_piece_put(piece,
		       "{\nstatic struct cell_ref cell_seller = CELL_REF(\"%s\");\n"
		       "static const struct cell_method cell_bought = {\n"
		       "\t.name = \"%s\", .full_name = \"%s\", .hash = 0x%08xu,\n"
		       "\t.in = &cell_%s_type, .out = &cell_%s_type,\n};\n"
		       "static const struct cell_market_client cell_buyer = {\n",
		       service, method, full_name, cell_method_hash(full_name),
		       message_noun(work, 1), message_noun(work, 2));
	client_members_put(piece, service);
	cell_piece_put(piece,
		       "\t.method = &cell_bought,\n};\n"
		       "CELL_LINK_HOOK(cell_buyer_link, cell_buyer.hook);\n\n"
		       "return cell_invoke(%s, &cell_seller, &cell_bought, %s, %s);\n}\n",
		       cell_macro_parameter_name(work, 0), cell_macro_parameter_name(work, 1),
		       cell_macro_parameter_name(work, 2));
	return 0;
}

/* ---- buy, beside cell::remote ---- */

/* NULL unless the declaration has exactly one client. */
static const char *remote_cell(struct cell_macro_work *work)
{
	const struct macro_plan_request *request = cell_macro_request(work);
	const char *cell = NULL;

	for (size_t i = 0; i < request->n_attributes; i++) {
		const struct macro_attribute *it = &request->attributes[i];

		if (!cell_macro_find(it, 1, "cell", "remote"))
			continue;
		if (cell || it->n_values != 1)
			return NULL;
		cell = it->values[0].text;
	}
	return cell;
}

static int remote_plan(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	const char *cell = remote_cell(work);

	if (cell && !cell_macro_argument(work, mine, "service"))
		return cell_plan_wants(work, mine, "cell", print("schema %s", cell), false);
	(void)cell_macro_refuse(work, mine, NULL,
				"at file scope it needs one client, which names the service");
	cell_macro_note(
		work,
		"write: [[cell::remote(render = \"render\"), market::buy(budget = 100)]];");
	return CELL_INVALID_ARGUMENT;
}

static int remote_expand(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	const char *cell = remote_cell(work);
	const char *name = print("cell_market_for_cell_%s", identifier_of(work, cell));
	enum macro_query_result_outcome outcome;
	struct cell_piece *piece;
	struct cell_bytes schema;
	int err = cell_macro_query(work, "cell", print("schema %s", cell), &schema.at,
				   &schema.len, &outcome);

	if (err)
		return cell_macro_refuse(work, mine, NULL,
					 "cell '%s' does not provide its schema", cell);
	err = personal_check_schema(work, mine, schema);
	if (err)
		return err;
	piece = cell_piece(work, mine, MACRO_ANCHOR_END, MACRO_PIECE_KIND_INLINE);
	cell_piece_put(piece, "static const struct cell_market_client %s = {\n", name);
	client_members_put(piece, cell);
	cell_piece_put(piece, "};\nCELL_LINK_HOOK(%s_link, %s.hook);\n", name, name);
	return 0;
}

static int buy_plan(struct cell_macro_work *work, const struct macro_attribute *mine,
		    const void *)
{
	struct cell_error why;

	if (capability_check(cell_macro_text(work, mine, "capability", ""), &why) < 0)
		return argument_refuse(work, mine, "capability", why.text);
	if (cell_plan_use(work, mine, "market", "app") < 0)
		return -ENOMEM;
	if (cell_macro_declaration(work)->place == MACRO_PLACE_FILE)
		return remote_plan(work, mine);
	return prototype_plan(work, mine);
}

static int buy_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
		      const void *)
{
	if (cell_macro_declaration(work)->place == MACRO_PLACE_FILE)
		return remote_expand(work, mine);
	return prototype_expand(work, mine);
}

/* ---- storage ---- */

static const char storage_functions[] =
	"__attribute__((unused)) static inline int $name$_put(struct cell_call *call,\n"
	"\tconst void *bytes, size_t len, uint64_t seconds, const char **ret_lease)\n"
	"{\n\treturn cell_market_put(call, &cell_market_storage_$name$, bytes, len, seconds,\n"
	"\t\tret_lease);\n}\n\n"
	"__attribute__((unused)) static inline int $name$_get(struct cell_call *call,\n"
	"\tconst char *lease, struct cell_bytes *ret_bytes)\n"
	"{\n\treturn cell_market_get(call, lease, ret_bytes);\n}\n";

static int storage_plan(struct cell_macro_work *work, const struct macro_attribute *mine,
			const void *)
{
	const char *name = cell_macro_text(work, mine, "name", "");

	if (!islower((unsigned char)*name) ||
	    name[strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789_")])
		return argument_refuse(
			work, mine, "name",
			"a name has lower-case letters, digits and '_', and begins with a letter");
	if (cell_plan_use(work, mine, "market", "app") < 0)
		return -ENOMEM;
	return cell_plan_symbol(work, mine, MACRO_PIECE_KIND_INLINE, "%s_put", name)
		       ?: cell_plan_symbol(work, mine, MACRO_PIECE_KIND_INLINE, "%s_get",
					   name);
}

static int storage_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
			  const void *)
{
	const char *name = cell_macro_text(work, mine, "name", "");
	struct cell_piece *piece =
		cell_piece(work, mine, MACRO_ANCHOR_AFTER, MACRO_PIECE_KIND_INLINE);

	cell_piece_put(piece,
		       "static const struct cell_market_policy cell_market_storage_%s = {\n",
		       name);
	cell_kit_put(piece, "\t\t.name = $name$, " POLICY "\n};\n\n");
	cell_piece_template(piece, storage_functions,
			    (const char *const[]){ "name", name, NULL });
	return 0;
}

/* ---- the tables ---- */

#define INTO(member) CELL_KIT_INTO(struct market_offer_mark, member)

static const struct cell_kit_argument offer_arguments[] = {
	{ "price", CELL_KIT_INTEGER, INTO(price), .is_required = true, .max = PRICE_MAX,
	  .doc = "credits for a call" },
	{ "hours", CELL_KIT_TEXT, INTO(hours),
	  .doc = "\"22-06\" sells from 22:00 until 06:00; default: always" },
	{ "zone", CELL_KIT_TEXT, INTO(zone),
	  .doc = "the time zone of the hours; default: UTC" },
	{ "capability", CELL_KIT_TEXT, INTO(capability),
	  .doc = "a tag that buyers can ask for, such as \"gpu:fast\"" },
	{ 0 },
};

/* clang-format off */
#define POLICY_ARGUMENTS                                                                     \
	{ "budget", CELL_KIT_INTEGER, .is_required = true, .min = 1, .max = BUDGET_MAX,      \
	  .doc = "credits for all purchases together, until `cell market refill`" },         \
	{ "max_price", CELL_KIT_INTEGER, .min = 1, .max = PRICE_MAX,                         \
	  .doc = "the highest price; default: any" },                                        \
	{ "latency", CELL_KIT_MILLISECONDS, .min = 1, .max = TIMEOUT_MAX_MS,                 \
	  .doc = "the longest round trip to a seller; default: any" },                       \
	{ "timeout", CELL_KIT_MILLISECONDS, .fallback = "10s", .min = 1,                     \
	  .max = TIMEOUT_MAX_MS, .doc = "the time for one seller's answer" }
/* clang-format on */

static const struct cell_kit_argument buy_arguments[] = {
	{ "service", CELL_KIT_TEXT, .is_positional = true,
	  .doc = "on a prototype: the name of the sellers' service" },
	POLICY_ARGUMENTS,
	{ "capability", CELL_KIT_TEXT, .doc = "a tag that the offer must have" },
	{ "agree", CELL_KIT_INTEGER, .fallback = "1", .min = 1, .max = AGREE_MAX,
	  .doc = "so many meshes must give the same answer" },
	{ 0 },
};

static const struct cell_kit_argument storage_arguments[] = {
	{ "name", CELL_KIT_TEXT, .is_positional = true, .is_required = true, .max = 40,
	  .doc = "it names the budget, and begins the names of the functions" },
	POLICY_ARGUMENTS,
	{ 0 },
};

static const struct cell_kit_macro macros[] = {
	{ .name = "offer",
	  .doc = "Sells the calls of a handler to accepted meshes.",
	  .arguments = offer_arguments,
	  .plan = offer_plan,
	  .expand = offer_expand },
	{ .name = "buy",
	  .doc = "Buys a client's calls from the cheapest mesh that fits.\n"
		 "It stands beside cell::remote, or on a prototype.",
	  .places = CELL_MACRO_BIT(MACRO_PLACE_FILE) | CELL_MACRO_BIT(MACRO_PLACE_PROTOTYPE),
	  .may = CELL_MACRO_BIT(MACRO_ADDITION_BODY),
	  .arguments = buy_arguments,
	  .plan = buy_plan,
	  .expand = buy_expand },
	{ .name = "storage",
	  .doc = "Rents storage for sealed bytes from another mesh.\n"
		 "It gives NAME_put() and NAME_get().",
	  .places = CELL_MACRO_BIT(MACRO_PLACE_FILE),
	  .is_repeatable = true,
	  .arguments = storage_arguments,
	  .plan = storage_plan,
	  .expand = storage_expand },
	{ 0 },
};

const struct cell_kit market_kit = {
	.ns = "market",
	.macros = macros,
	.header = "<cell/market.h>",
	.link = "-lcell-market",
};
