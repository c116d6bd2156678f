#include "macros.h"

#include "data.h"
#include "place_marks.cell.h"

#include <cell/internal/steer_marks.h>
#include <cell/internal/text.h>

#define BUDGET_MAX_MS 3600000
#define SPREAD_MAX    64

struct arguments {
	const char *word, *data;
	int64_t number;
};

static int mark_put(struct cell_macro_work *work, const struct macro_attribute *mine,
		    uint32_t number, const struct cell_message_type *type, const void *value)
{
	return cell_macro_mark(work, mine,
			       &(struct cell_mark){
				       .number = number, .type = type, .value = value });
}

static int unary_check(struct cell_macro_work *work, const struct macro_attribute *mine,
		       void *, struct cell_wrapper *)
{
	const struct macro_declaration *on = cell_macro_declaration(work);

	if (!cell_macro_has(work, "cell", "handler"))
		return cell_macro_refuse(work, mine, NULL,
					 "'%s' needs the attribute cell::handler", on->name);
	for (size_t i = 1; i < on->n_parameters; i++) {
		const struct macro_type *type = cell_macro_pointee(work, i);

		if (type && !type->size &&
		    (len_before(type->tag, "_source") || len_before(type->tag, "_sink")))
			return cell_macro_refuse(
				work, mine, NULL,
				"'%s' streams; this needs one request and one reply",
				on->name);
	}
	return 0;
}

static int near_plan(struct cell_macro_work *work, const struct macro_attribute *mine,
		     const void *arguments)
{
	const struct arguments *in = arguments;

	if (!in->word == !in->data)
		return cell_macro_refuse(
			work, mine, NULL,
			"write either near(caller) or near(data = \"TABLE:{MEMBER}\")");
	return in->data ? data_plan(work, mine, in->data) : 0;
}

static int near_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
		       const void *arguments)
{
	const struct arguments *in = arguments;
	struct place_near mark = { .caller = !in->data, .data = in->data };
	int r = in->data ? data_check(work, mine, in->data, &mark.store) : 0;

	if (r < 0)
		return r;
	return mark_put(work, mine, MARK_NEAR, &place_near_type, &mark);
}

static int budget_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
			 const void *arguments)
{
	const struct arguments *in = arguments;
	const struct place_budget mark = { .ms = (uint32_t)in->number };

	return mark_put(work, mine, MARK_BUDGET, &place_budget_type, &mark);
}

static int prefer_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
			 const void *)
{
	const struct place_prefer mark = { .cost = true };

	return mark_put(work, mine, MARK_PREFER, &place_prefer_type, &mark);
}

static int spread_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
			 const void *arguments)
{
	const struct arguments *in = arguments;
	const struct place_spread mark = { .label = in->word, .count = (uint32_t)in->number };

	return mark_put(work, mine, MARK_SPREAD, &place_spread_type, &mark);
}

#define INTO(member) CELL_KIT_INTO(struct arguments, member)
#define REQUIRED     .is_positional = true, .is_required = true

static const struct cell_kit_argument of_near[] = {
	{ "to", CELL_KIT_NAME, .is_positional = true, INTO(word),
	  .choices = (const char *const[]){ "caller", NULL },
	  .doc = "the closest instance gets the call" },
	{ "data", CELL_KIT_TEXT, INTO(data),
	  .doc = "a table, and the request's member with its key: \"customer:{id}\"" },
	{ 0 },
};

static const struct cell_kit_argument of_budget[] = {
	{ "time", CELL_KIT_MILLISECONDS, REQUIRED, .min = 1, .max = BUDGET_MAX_MS,
	  INTO(number), .doc = "for one call, with its round trip: \"50ms\"" },
	{ 0 },
};

static const struct cell_kit_argument of_prefer[] = {
	{ "goal", CELL_KIT_NAME, REQUIRED, .choices = (const char *const[]){ "cost", NULL },
	  .doc = "the lowest price" },
	{ 0 },
};

static const struct cell_kit_argument of_spread[] = {
	{ "label", CELL_KIT_NAME, REQUIRED, INTO(word), .doc = "of nodes, such as region" },
	{ "count", CELL_KIT_INTEGER, REQUIRED, .min = 2, .max = SPREAD_MAX, INTO(number),
	  .doc = "of its different values" },
	{ 0 },
};

static const struct cell_kit_macro macros[] = {
	{ "near", "Sends each call to the instance near its caller, or near its row.",
	  of_near, .check = unary_check, .plan = near_plan, .expand = near_expand },
	{ "budget", "Sets the deadline of each call of the handler.", of_budget,
	  /* Not every caller reads the mark. */
	  .wrapper = { .order = CELL_ORDER_ADMIT + 900,
		       .before = "($CALL$ = cell_within_ms($CALL$, $time$), 0)" },
	  .check = unary_check, .expand = budget_expand },
	{ "prefer", "Runs the cell on the cheapest nodes within its budget.", of_prefer,
	  .plan = prefer_expand, .expand = prefer_expand },
	{ "spread", "Keeps instances of the cell in several regions.", of_spread,
	  .plan = spread_expand, .expand = spread_expand },
	{ 0 },
};

const struct cell_kit place_kit = { .ns = "place", .macros = macros };
