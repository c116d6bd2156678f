/*
 * Released sources must go on building, with their locks and with -Werror. A provider's
 * warning would change the lock, so cellc gives these itself.
 */
#include "expand_internal.h"

#include <cell/internal/macrocheck.h>
#include <cell/internal/table/engine.h>
#include <string.h>

static bool is_macro(const struct macro_attribute *attribute, const char *ns,
		     const char *name)
{
	return strcmp(attribute->ns, ns) == 0 && strcmp(attribute->name, name) == 0;
}

static bool has_macro(const struct macro_attribute *list, size_t n, const char *ns,
		      const char *name)
{
	for (size_t i = 0; i < n; i++)
		if (is_macro(&list[i], ns, name))
			return true;
	return false;
}

/* ---- guards that libcell may waive ---- */

static void guard_check(const struct work *w, const struct macro_plan_request *request,
			const struct attribute *a)
{
	if (!request_is_off(w->project, MACRO_GUARDS) ||
	    has_macro(request->context, request->n_context, MACRO_GUARDS, "role") ||
	    has_macro(request->attributes, request->n_attributes, MACRO_GUARDS, "role"))
		return;
	diag_say(w->diag, SEVERITY_CAUTION, &a->at, a->ns,
		 "%s::%s: with auth = off and no declared role, this lets every call in, "
		 "unless the program has a route or another kind of guard",
		 a->ns, a->name);
	diag_say(
		w->diag, SEVERITY_NOTE, NULL, a->ns,
		"declare the role with [[auth::role(\"NAME\")]]; and say auth = on in .cell/project");
}

/* ---- encrypted members outside their table ---- */

static const struct keeper {
	const char *ns, *name;
	const char *place;
	bool keeps_only_reply;
} keepers[] = {
	{ "stream", "topic", "the topic", false },
	{ "stream", "publish", "the topic", true },
	{ "jobs", "task", "the job's runs", false },
	{ "jobs", "every", "the job's runs", false },
	{ "jobs", "cron", "the job's runs", false },
	{ "jobs", "workflow", "the job's runs", false },
	{ "jobs", "step", "the job's runs", false },
	{ "events", "apply", "events and snapshots", false },
};

/* Each engine has it. */
static const struct keeper idempotent = { NULL, "idempotent", "the stored replies", true };

struct walk {
	const struct work *w;
	const struct macro_plan_request *request;
	const struct attribute *a;
	const struct keeper *keeper;
	bool *seen; /* for each type */
};

static bool is_of_engine(const struct macro_attribute *attribute, const char *name)
{
	return strcmp(attribute->name, name) == 0 && table_engine_of_namespace(attribute->ns);
}

static bool is_encrypted(const struct macro_member *member)
{
	for (size_t i = 0; i < member->n_attributes; i++)
		if (is_of_engine(&member->attributes[i], "encrypted"))
			return true;
	return false;
}

static void type_check(const struct walk *walk, uint32_t index)
{
	const struct attribute *a = walk->a;
	const struct macro_type *type;

	if (!index || walk->seen[index - 1])
		return;
	walk->seen[index - 1] = true;
	type = &walk->request->types[index - 1];
	type_check(walk, type->element);
	if (!has_macro(type->attributes, type->n_attributes, "cell", "message"))
		return;
	for (size_t i = 0; i < type->n_members; i++) {
		const struct macro_member *member = &type->members[i];

		type_check(walk, member->type);
		if (!is_encrypted(member))
			continue;
		diag_say(
			walk->w->diag, SEVERITY_CAUTION, &a->at, a->ns,
			"%s::%s: '%s' of struct %s is encrypted only in its table, and lies in the clear in %s",
			a->ns, a->name, member->name, type->tag, walk->keeper->place);
		diag_say(
			walk->w->diag, SEVERITY_NOTE, NULL, a->ns,
			"use a message with only the row's key, and read the row where it is needed; "
			"a topic or job can say seal = true");
	}
}

static bool is_input(const struct macro_plan_request *request, uint32_t index)
{
	while (index && (index = request->types[index - 1].element))
		if (request->types[index - 1].is_const)
			return true;
	return false;
}

static bool has_seal(const struct macro_attribute *it)
{
	for (size_t i = 0; i < it->n_values; i++)
		if (strcmp(it->values[i].name, "seal") == 0)
			return it->values[i].integer;
	return false;
}

static void keeper_check(const struct work *w, const struct macro_plan_request *request,
			 const struct attribute *a, const struct keeper *keeper)
{
	const struct macro_declaration *on = request->declaration;
	const struct walk walk = { .w = w,
				   .request = request,
				   .a = a,
				   .keeper = keeper,
				   .seen = must_new(w->arena, bool, request->n_types) };

	type_check(&walk, on->type);
	for (size_t i = 0; i < on->n_parameters; i++)
		if (!keeper->keeps_only_reply || !is_input(request, on->parameters[i].type))
			type_check(&walk, on->parameters[i].type);
}

/* ---- encrypted members in names, which commands and logs show ---- */

/* Whether a placeholder of PATTERN ends with NAME, as in "{NAME}" or "{in.NAME}". */
static bool has_placeholder(const char *pattern, const char *name)
{
	const size_t len = strlen(name);

	for (const char *at = pattern; (at = strpbrk(at, "{.")); at++)
		if (strncmp(at + 1, name, len) == 0 && at[1 + len] == '}')
			return true;
	return false;
}

static void pattern_check(const struct work *w, const struct macro_type *type,
			  const struct attribute *a, const char *pattern)
{
	for (size_t i = 0; i < type->n_members; i++) {
		const struct macro_member *member = &type->members[i];

		if (!is_encrypted(member) || !has_placeholder(pattern, member->name))
			continue;
		diag_say(
			w->diag, SEVERITY_CAUTION, &a->at, a->ns,
			"%s::%s: struct %s encrypts '%s', but the name \"%s\" shows it in the clear",
			a->ns, a->name, type->tag, member->name, pattern);
		diag_say(w->diag, SEVERITY_NOTE, NULL, a->ns,
			 "put the row's key into the name instead");
	}
}

static void names_check(const struct work *w, const struct macro_plan_request *request,
			const struct attribute *a, const struct macro_attribute *it)
{
	if (strcmp(it->ns, "jobs") != 0 && strcmp(it->ns, "coord") != 0 &&
	    strcmp(it->ns, "cache") != 0)
		return;
	for (size_t i = 0; i < it->n_values; i++) {
		if (it->values[i].kind != MACRO_VALUE_KIND_STRING)
			continue;
		for (size_t k = 0; k < request->n_types; k++)
			pattern_check(w, &request->types[k], a, it->values[i].text);
	}
}

void caution_report(const struct work *w, const struct item *item)
{
	const struct macro_plan_request *request = &item->prepared.request;

	for (size_t i = 0; i < request->n_attributes; i++) {
		const struct macro_attribute *it = &request->attributes[i];
		const struct attribute *a = conflict_attribute(&item->prepared, it->id);

		if (!a)
			continue;
		if (is_macro(it, MACRO_GUARDS, "require"))
			guard_check(w, request, a);
		names_check(w, request, a, it);
		if (is_macro(it, "telemetry", "counter") ||
		    is_macro(it, "telemetry", "histogram"))
			caution_metric(w, request, a, it);
		for (size_t k = 0; k < sizeof keepers / sizeof *keepers; k++)
			if (is_macro(it, keepers[k].ns, keepers[k].name) && !has_seal(it))
				keeper_check(w, request, a, &keepers[k]);
		if (is_of_engine(it, idempotent.name))
			keeper_check(w, request, a, &idempotent);
	}
}
