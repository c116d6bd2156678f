/*
 * Three of the macros only put the lines of a section [deploy] into the program. The reader
 * of manifests checks them, here and again in `cell deploy`.
 */
#include "macros.h"

#include <cell/cell.h>
#include <cell/internal/fnv.h>
#include <cell/internal/manifest.h>

/* ---- the policy ---- */

/* LINES, or an error at VALUE (NULL: at the attribute). */
static int lines_check(struct cell_macro_work *work, const struct macro_attribute *mine,
		       const struct macro_value *value, const char *lines)
{
	cell_cleanup(cell_manifest_freep) struct cell_manifest *manifest = NULL;
	const char *const attributes[] = {
		cell_macro_printf(work, "deploy::%s\n[deploy]\n%s", mine->name, lines), NULL
	};
	struct cell_error why;

	if (!attributes[0])
		return -ENOMEM;
	if (cell_manifest_parse_attributes(&manifest, "", "any.cell", attributes, &why) == 0)
		return 0;
	/* cellc names the attribute. */
	return cell_macro_refuse(work, mine, value, "%s",
				 why.text + strcspn(why.text, " ") + 1);
}

static int lines_of(struct cell_macro_work *work, const struct macro_attribute *mine,
		    const char **ret_lines)
{
	const char *lines = "";

	if (mine->n_values == 0)
		return cell_macro_refuse(work, mine, NULL,
					 "it needs an argument; `cell macro info deploy::%s` "
					 "lists them",
					 mine->name);
	for (const struct macro_value *value = mine->values;
	     value < mine->values + mine->n_values; value++) {
		const char *key =
			strcmp(mine->name, "requires") == 0 ? mine->name : value->name;
		const char *line =
			value->kind == MACRO_VALUE_KIND_INTEGER
				? cell_macro_printf(work, "%s = %" PRId64 "\n", key,
						    value->integer)
				: cell_macro_printf(work, "%s = %s\n", key, value->text);
		int r;

		if (strpbrk(value->text, "\r\n;#"))
			return cell_macro_refuse(work, mine, value,
						 "%s: a value has no ';', '#' or line break",
						 key);
		r = line ? lines_check(work, mine, value, line) : -ENOMEM;
		if (r < 0)
			return r;
		lines = cell_macro_printf(work, "%s%s", lines, line);
		if (!lines)
			return -ENOMEM;
	}
	*ret_lines = lines;
	return lines_check(work, mine, NULL, lines);
}

static int policy_plan(struct cell_macro_work *work, const struct macro_attribute *mine,
		       const void *)
{
	return lines_of(work, mine, &(const char *){ NULL });
}

static int policy_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
			 const void *)
{
	const char *lines = "", *text;
	struct cell_piece *piece;
	int r = lines_of(work, mine, &lines);

	if (r < 0)
		return r;
	text = cell_macro_printf(work, "deploy::%s\n[deploy]\n%s", mine->name, lines);
	if (!text)
		return -ENOMEM;
	piece = cell_piece(work, mine, MACRO_ANCHOR_AFTER, MACRO_PIECE_KIND_DECL);
	cell_piece_put(piece,
		       "static const char cell_deploy_%s_%016" PRIx64 "[]\n"
		       "\t__attribute__((used, retain, section(\"" POLICY_SECTION
		       "\"))) =\n\t\t",
		       cell_macro_declaration(work)->name,
		       fnv64(FNV64_BASIS, text, strlen(text)));
	cell_piece_literal(piece, text);
	cell_piece_put(piece, ";\n");
	return 0;
}

/* ---- health ---- */

/* The service whose state is the function's second parameter; NULL if it is none. */
static const char *service_of_state(struct cell_macro_work *work)
{
	const struct macro_type *state = cell_macro_pointee(work, 1);
	const struct macro_attribute *service =
		state ? cell_macro_find(state->attributes, state->n_attributes, "cell",
					"service")
		      : NULL;

	return service ? cell_macro_text(work, service, "name", state->tag) : NULL;
}

static int health_plan(struct cell_macro_work *work, const struct macro_attribute *mine,
		       const void *)
{
	const struct macro_declaration *function = cell_macro_declaration(work);

	if (cell_macro_is_fallible(work) &&
	    (function->n_parameters == 1 ||
	     (function->n_parameters == 2 && service_of_state(work))))
		return 0;
	(void)cell_macro_refuse(work, mine, NULL,
				"'%s' must take the call and at most a service's state, and "
				"return int",
				function->name);
	cell_macro_note(work, "write: int %s(struct cell_call *call)", function->name);
	return CELL_INVALID_ARGUMENT;
}

static int health_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
			 const void *)
{
	const struct macro_declaration *function = cell_macro_declaration(work);
	const char *service = function->n_parameters == 2 ? service_of_state(work) : NULL;

	cell_piece_template(
		cell_piece(work, mine, MACRO_ANCHOR_END, MACRO_PIECE_KIND_ONCE),
		"static int cell_health_$name$(struct cell_call *call, void *self)\n"
		"{\n"
		"\t(void)self;\n"
		"\treturn $name$(call$self$);\n"
		"}\n\n"
		"static const struct cell_linked_hook cell_health_$name$_hook = {\n"
		"\t.linked = { CELL_LINKED_HEALTH, sizeof(struct cell_linked_hook) },\n"
		"\t.service = \"$service$\",\n"
		"\t.name = \"$name$\",\n"
		"\t.run = cell_health_$name$,\n"
		"};\n"
		"CELL_LINK(cell_health_$name$_link, cell_health_$name$_hook);\n",
		(const char *const[]){ "name", function->name, "service", service ?: "",
				       "self", service ? ", self" : "", NULL });
	return 0;
}

/* ---- the tables ---- */

static const struct cell_kit_argument autoscale[] = {
	{ "min", CELL_KIT_INTEGER,
	  .doc = "the fewest instances; with 0, the first call starts one (1)" },
	{ "max", CELL_KIT_INTEGER, .doc = "the most instances (10)" },
	{ "cpu", CELL_KIT_INTEGER,
	  .doc = "target: an instance's percent of one CPU (70, without another target)" },
	{ "memory", CELL_KIT_TEXT, .doc = "target: an instance's memory: \"256M\"" },
	{ "p99", CELL_KIT_TEXT,
	  .doc = "target: the time within which 99 % of the calls are answered: \"50ms\"" },
	{ "calls", CELL_KIT_INTEGER, .doc = "target: an instance's calls in flight" },
	{ "metric", CELL_KIT_TEXT,
	  .doc = "target: a metric's rise, a second and an instance: \"orders_total=50\"" },
	{ "period", CELL_KIT_TEXT, .doc = "the time between two decisions (\"15s\")" },
	{ "cooldown", CELL_KIT_TEXT,
	  .doc = "shrink only after so long with too many (\"5m\")" },
	{ 0 },
};

static const struct cell_kit_argument rollout[] = {
	{ "strategy", CELL_KIT_TEXT, .doc = "\"rolling\", \"canary\" or \"blue-green\"" },
	{ "steps", CELL_KIT_TEXT,
	  .doc = "the new version's part in each step: \"10%, 50%, 100%\"" },
	{ "wait", CELL_KIT_TEXT, .doc = "how long the gate watches each step: \"30s\"" },
	{ 0 },
};

static const struct cell_kit_argument labels[] = {
	{ "labels", CELL_KIT_TEXT, .is_positional = true, .is_required = true, .min = 1,
	  .doc = "that a node must have: \"gpu=yes, zone=a\"" },
	{ 0 },
};

#define POLICY                                                                               \
	.places = CELL_MACRO_BIT(MACRO_PLACE_FILE) | CELL_MACRO_BIT(MACRO_PLACE_STRUCT),     \
	.plan = policy_plan, .expand = policy_expand

static const struct cell_kit_macro macros[] = {
	{ "autoscale", "Gives the deployed program as many instances as its load needs.",
	  autoscale, POLICY },
	{ "rollout", "Says how this version replaces the one that runs.", rollout, POLICY },
	{ "requires", "Keeps the deployed program on nodes with these labels.", labels,
	  POLICY },
	{ "health_check",
	  "Makes the instance unhealthy while the function fails.\n"
	  "It runs whenever somebody asks for the health. Rollouts wait for it.",
	  .plan = health_plan, .expand = health_expand },
	{ 0 },
};

const struct cell_kit deploy_kit = { .ns = "deploy", .macros = macros };
