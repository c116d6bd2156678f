/* The build chooses the members of an event. So the generated code never reads a private one.
 */
#include "macros.h"

#include "event.h"

#include <cell/cell.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/text.h>
#include <errno.h>

struct track {
	const char *name;
	const char *const *properties;
	/* check() fills in the rest. */
	const char *taken[EVENT_PROPERTIES_MAX];
	size_t n_taken;
	struct strbuf values;
};

static const struct form {
	const char *kind, *member;
} forms[CELL_MEMBER_POINTER + 1] = {
	[CELL_MEMBER_BOOL] = { "FLAG", "flag" },
	[CELL_MEMBER_INT32] = { "SIGNED", "signed" },
	[CELL_MEMBER_INT64] = { "SIGNED", "signed" },
	[CELL_MEMBER_ENUM] = { "SIGNED", "signed" },
	[CELL_MEMBER_UINT32] = { "UNSIGNED", "unsigned" },
	[CELL_MEMBER_UINT64] = { "UNSIGNED", "unsigned" },
	[CELL_MEMBER_FLOAT] = { "NUMBER", "number" },
	[CELL_MEMBER_DOUBLE] = { "NUMBER", "number" },
	[CELL_MEMBER_TEXT] = { "TEXT", "text" },
	[CELL_MEMBER_CHARS] = { "TEXT", "text" },
};

/* Any namespace counts, because each engine has its own `encrypted`. */
static const struct macro_attribute *private_mark(const struct macro_member *member)
{
	static const char *const names[] = { "pii", "encrypted", "secret" };

	for (size_t i = 0; i < member->n_attributes; i++)
		if (strings_have(names, sizeof names / sizeof *names,
				 member->attributes[i].name))
			return &member->attributes[i];
	return NULL;
}

static bool is_listed(const struct track *track, const char *name)
{
	for (const char *const *at = track->properties; *at; at++)
		if (strcmp(*at, name) == 0)
			return true;
	return false;
}

/* People type texts, so even one without a mark may be personal. */
static bool is_default(const struct cell_macro_member *member)
{
	return forms[member->kind].kind && !member->is_repeated &&
	       member->kind != CELL_MEMBER_TEXT && member->kind != CELL_MEMBER_CHARS &&
	       !private_mark(member->at) && event_name_is_valid(member->at->name);
}

static void value_put(struct strbuf *out, const char *parameter,
		      const struct cell_macro_member *member)
{
	const struct form *form = &forms[member->kind];
	const char *name = member->at->name;

	strbuf_put(out, "\t\t{ .name = \"%s\", .kind = %s", name, parameter);
	if (member->has)
		strbuf_put(out, " && %s->%s", parameter, member->has->name);
	strbuf_put(out, " ? CELL_ANALYTICS_%s : CELL_ANALYTICS_ABSENT,\n", form->kind);
	strbuf_put(out, "\t\t  .as_%s = %s ? %s->%s : 0", form->member, parameter, parameter,
		   name);
	if (member->kind == CELL_MEMBER_CHARS)
		strbuf_put(out, ", .size = sizeof %s->%s", parameter, name);
	strbuf_put(out, " },\n");
}

static int member_take(struct cell_macro_work *work, const struct macro_attribute *mine,
		       struct track *track, size_t parameter,
		       const struct cell_macro_member *member)
{
	const struct macro_value *list = cell_macro_argument(work, mine, "properties");
	const struct macro_attribute *mark = private_mark(member->at);
	const char *name = member->at->name;

	if (strings_have(track->taken, track->n_taken, name))
		return 0;
	if (list && !is_listed(track, name))
		return 0;
	if (!list && (cell_macro_is_output(work, parameter) || !is_default(member)))
		return 0;
	if (mark)
		return cell_macro_refuse(work, mine, list,
					 "'%s' has %s::%s, so no event may have it", name,
					 mark->ns, mark->name);
	if (!forms[member->kind].kind || member->is_repeated)
		return cell_macro_refuse(work, mine, list,
					 "'%s' is not one number, bool, enum or text", name);
	if (!event_name_is_valid(name))
		return cell_macro_refuse(work, mine, list, "'%s': " EVENT_NAME_RULE, name);
	if (track->n_taken == EVENT_PROPERTIES_MAX)
		return cell_macro_refuse(work, mine, list,
					 "choose at most %d members, with properties = [...]",
					 EVENT_PROPERTIES_MAX);
	track->taken[track->n_taken++] = name;
	value_put(&track->values, cell_macro_parameter_name(work, parameter), member);
	return 0;
}

/* A struct from a .proto file does not show its secret members here, so it gives none. */
static int parameter_take(struct cell_macro_work *work, const struct macro_attribute *mine,
			  struct track *track, size_t parameter)
{
	const struct macro_type *type = cell_macro_pointee(work, parameter);
	int err = 0;

	if (!type ||
	    !cell_macro_find(type->attributes, type->n_attributes, "cell", "message"))
		return 0;
	for (size_t i = 0; !err && i < type->n_members;) {
		struct cell_macro_member member;

		err = cell_macro_member(work, type, &i, &member)
			      ?: member_take(work, mine, track, parameter, &member);
	}
	return err;
}

static int check(struct cell_macro_work *work, const struct macro_attribute *mine,
		 void *arguments, struct cell_wrapper *wrapper)
{
	const struct macro_declaration *function = cell_macro_declaration(work);
	struct track *track = arguments;

	if (!event_name_is_valid(track->name))
		return cell_macro_refuse(work, mine, cell_macro_argument(work, mine, "name"),
					 EVENT_NAME_RULE);
	track->values = strbuf_new(cell_arena(cell_macro_call(work)));
	for (size_t i = 1; i < function->n_parameters; i++) {
		const int err = parameter_take(work, mine, track, i);

		if (err)
			return err;
	}
	for (const char *const *at = track->properties; at && *at; at++)
		if (!strings_have(track->taken, track->n_taken, *at))
			return cell_macro_refuse(
				work, mine, cell_macro_argument(work, mine, "properties"),
				"no parameter is a cell::message with the member '%s'", *at);
	if (track->values.failed)
		return -ENOMEM;
	if (track->n_taken)
		wrapper->after = cell_macro_printf(
			work,
			"(*$STATE$ = $RESULT$) ? *$STATE$ :\n"
			"\t\tcell_analytics_track($CALL$, $name$, (const struct cell_analytics_value[]){\n"
			"%s\t}, %zu)",
			track->values.text, track->n_taken);
	return wrapper->after ? 0 : -ENOMEM;
}

static const struct cell_kit_argument arguments[] = {
	{ "name", CELL_KIT_TEXT, CELL_KIT_INTO(struct track, name), .is_positional = true,
	  .is_required = true, .doc = "of the event: \"signed up\"" },
	{ "properties", CELL_KIT_TEXTS, CELL_KIT_INTO(struct track, properties),
	  .doc = "members of the request or reply; default: the request's numbers, bools and enums" },
	{ 0 },
};

static const struct cell_kit_macro macros[] = {
	{ .name = "track",
	  .doc = "Makes an event each time the function succeeds.\n"
		 "With db::atomic, it commits with the rows. Personal and secret members are left out.",
	  .arguments = arguments,
	  .is_repeatable = true,
	  .wrapper = { .order = CELL_ORDER_TRANSACTION + 700,
		       .state = "int",
		       .after =
			       "(*$STATE$ = $RESULT$) ? *$STATE$ : cell_analytics_track($CALL$, $name$, 0, 0)" },
	  .check = check },
	{ 0 },
};

const struct cell_kit analytics_kit = {
	.ns = "analytics",
	.macros = macros,
	.header = "<cell/analytics.h>",
	.link = "-lcell-analytics",
	.calls = "analytics",
};
