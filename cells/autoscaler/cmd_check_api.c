#include "cmd_check_api.h"

#include "auth_marks.cell.h"
#include "http_marks.cell.h"

#include <cell/internal/http_marks.h>
#include <cell/internal/json/schema.h>
#include <cell/internal/text.h>
#include <cell/internal/ticket.h>
#include <strings.h>

/* ---- routes ---- */

struct api api_read(struct command *command, const struct planned *cell)
{
	const struct deploy_deployment *wanted = cell->wanted;
	const char *stable = deployment_revision(wanted, wanted->stable)->bundle;
	const bool is_renamed = strcmp(wanted->cell, cell->order->cell) != 0;

	return (struct api){
		.before = declared_list(command,
					is_renamed ? wanted->release : cell->order->release,
					stable),
		.after = declared_list(command, cell->order->release,
				       cell->version->bundle.hash),
	};
}

static bool is_route(const struct declared *item)
{
	return starts_with(item->name, "route ");
}

static bool is_route_of(const struct declared *item, const char *method)
{
	return is_route(item) && item->method && strcmp(item->method, method) == 0;
}

/* The item of LIST that has the verb and path of ROUTE; or NULL. */
static const struct declared *route_find(const struct declared_list *list,
					 const struct declared *route)
{
	for (size_t i = 0; i < list->n; i++)
		if (is_same_route(list->items[i].name, route->name))
			return &list->items[i];
	return NULL;
}

bool api_had_route(const struct api *api, const char *method)
{
	for (size_t i = 0; i < api->before.n; i++)
		if (is_route_of(&api->before.items[i], method))
			return true;
	return false;
}

bool api_passes_route(const struct api *api, const char *was, const char *is)
{
	for (size_t i = 0; i < api->before.n; i++) {
		const struct declared *next;

		if (!is_route_of(&api->before.items[i], was))
			continue;
		next = route_find(&api->after, &api->before.items[i]);
		if (next && is_route_of(next, is))
			return true;
	}
	return false;
}

/* A new route of the method that had ROUTE; or NULL. */
static const struct declared *replacement_find(const struct api *api,
					       const struct declared *route)
{
	for (size_t i = 0; route->method && i < api->after.n; i++) {
		const struct declared *next = &api->after.items[i];

		if (is_route_of(next, route->method) && !route_find(&api->before, next))
			return next;
	}
	return NULL;
}

static void warn_of_path(struct command *command, const struct api *api,
			 const struct declared *route)
{
	const struct declared *next = replacement_find(api, route);

	if (next)
		warn_always(command, "the %s is now %s; clients that use the old one fail",
			    route->name, text_after(next->name, "route "));
	else
		warn_always(command, "the %s is gone; clients that use it fail", route->name);
}

/* ---- one method, before and after ---- */

struct pair {
	const struct schema_message *before, *after;
};

struct comparison {
	struct command *command;
	const char *subject; /* "route GET /items", "method Shop/Add" */
	const struct schema_method *before, *after;
	bool is_request; /* it is compared now, or else the reply */
	/* Messages may contain themselves, so each pair of them is listed once. */
	struct pair *pairs;
	size_t n_pairs;
};

/* An absent mark has its defaults. */
static bool mark_read(const struct comparison *c, const struct schema_options *options,
		      uint32_t number, const struct cell_message_type *type, void *ret_mark)
{
	struct cell_arena *arena = cell_arena(command_call(c->command));
	const int r = schema_mark(options, number, type, ret_mark, arena, NULL);

	if (r < 0)
		(void)schema_mark(&(struct schema_options){ 0 }, number, type, ret_mark,
				  arena, NULL);
	return r > 0;
}

/* ---- guards ---- */

struct guards {
	struct auth_guard own, common; /* of the method, and of its service */
	bool needs_user;
};

static struct guards guards_read(const struct comparison *c,
				 const struct schema_method *method)
{
	struct guards all;
	const bool has_own =
		mark_read(c, &method->options, MARK_GUARD, &auth_guard_type, &all.own);
	const bool has_common = mark_read(c, &method->service->options, MARK_SERVICE_GUARD,
					  &auth_guard_type, &all.common);

	all.needs_user = has_own ? !all.own.optional : has_common && !all.common.optional;
	all.needs_user |= all.own.n_require || all.common.n_require || *all.own.owner;
	return all;
}

static void requirements_compare(const struct comparison *c, const struct auth_guard *was,
				 const struct guards *is)
{
	for (size_t i = 0; i < was->n_require; i++) {
		const char *right = was->require[i];

		if (!strings_have(is->own.require, is->own.n_require, right) &&
		    !strings_have(is->common.require, is->common.n_require, right))
			warn_always(c->command, "the %s no longer requires %s", c->subject,
				    right);
	}
	if (*was->owner && !*is->own.owner && !*is->common.owner)
		warn_always(c->command, "the %s no longer requires its owner", c->subject);
}

static void guards_compare(const struct comparison *c)
{
	const struct guards was = guards_read(c, c->before), is = guards_read(c, c->after);

	if (was.needs_user && !is.needs_user) {
		warn_always(c->command, "the %s loses its guard; anybody may then call it",
			    c->subject);
		return;
	}
	requirements_compare(c, &was.common, &is);
	requirements_compare(c, &was.own, &is);
}

/* ---- names in JSON, queries and headers ---- */

static int pair_add(struct comparison *c, struct pair pair)
{
	for (size_t i = 0; i < c->n_pairs; i++)
		if (c->pairs[i].before == pair.before && c->pairs[i].after == pair.after)
			return 0;
	return cell_append(command_call(c->command), c->n_pairs, c->pairs, pair);
}

/* The name of FIELD for the clients of METHOD. NULL if they see none. */
static const char *public_name(const struct comparison *c, const struct schema_method *method,
			       const struct schema_field *field)
{
	struct http_member member;
	struct http_style style;

	(void)mark_read(c, &field->options, MARK_MEMBER, &http_member_type, &member);
	if (member.status || member.raw || member.filename || member.address ||
	    member.event_id || member.protocol || member.text_frame || *member.sent ||
	    *member.sent_null)
		return NULL;
	if (*member.header)
		return command_text(c->command, "the header %s", member.header);
	if (*member.cookie)
		return command_text(c->command, "the cookie %s", member.cookie);
	(void)mark_read(c, &method->service->options, MARK_STYLE, &http_style_type, &style);
	return command_text(c->command, "'%s'",
			    style.names_as_written ? field->name : field->json_name);
}

static bool is_same_name(const char *a, const char *b)
{
	return starts_with(a, "the header ") ? strcasecmp(a, b) == 0 : strcmp(a, b) == 0;
}

static void warn_of_name(const struct comparison *c, const char *was, const char *is)
{
	warn_always(c->command,
		    "in the %s of the %s, %s is now %s; old clients still use the old name",
		    c->is_request ? "request" : "reply", c->subject, was, is);
}

static void values_compare(const struct comparison *c, const struct schema_enum *before,
			   const struct schema_enum *after)
{
	for (size_t i = 0; i < before->n_values; i++) {
		const struct schema_value *was = &before->values[i];
		const char *name = NULL;
		bool is_kept = false;

		for (size_t k = 0; k < after->n_values; k++) {
			is_kept |= strcmp(after->values[k].name, was->name) == 0;
			if (after->values[k].number == was->number)
				name = after->values[k].name;
		}
		if (name && !is_kept)
			warn_of_name(c, was->name, name);
	}
}

/* Whether a placeholder of the route fills FIELD, a member of MESSAGE. */
static bool is_in_path(const struct comparison *c, const struct schema_message *message,
		       const struct schema_field *field)
{
	if (!c->is_request || message != c->before->in)
		return false;
	return strstr(c->subject, command_text(c->command, "{%s}", field->name)) ||
	       strstr(c->subject, command_text(c->command, "{%s=", field->name));
}

/* A field that is gone is a matter for losses_list(). */
static int fields_compare(struct comparison *c, struct pair messages)
{
	int err = 0;

	for (size_t i = 0; !err && i < messages.before->n_fields; i++) {
		const struct schema_field *was = &messages.before->fields[i];
		const struct schema_field *is = schema_field(messages.after, was->number);
		const char *old_name, *new_name;

		if (!is)
			continue;
		old_name = public_name(c, c->before, was);
		new_name = public_name(c, c->after, is);
		if (old_name && new_name && !is_same_name(old_name, new_name) &&
		    !is_in_path(c, messages.before, was))
			warn_of_name(c, old_name, new_name);
		if (was->enumeration && is->enumeration)
			values_compare(c, was->enumeration, is->enumeration);
		if (was->message && is->message)
			err = pair_add(c, (struct pair){ was->message, is->message });
	}
	return err;
}

static int side_compare(struct comparison *c, bool is_request, struct pair messages)
{
	int err;

	c->is_request = is_request;
	c->pairs = NULL;
	c->n_pairs = 0;
	err = pair_add(c, messages);
	for (size_t i = 0; !err && i < c->n_pairs; i++)
		err = fields_compare(c, c->pairs[i]);
	return err;
}

static int names_compare(struct comparison *c)
{
	struct http_route was, is;

	(void)mark_read(c, &c->before->options, MARK_ROUTE, &http_route_type, &was);
	(void)mark_read(c, &c->after->options, MARK_ROUTE, &http_route_type, &is);
	if (strcmp(was.envelope, is.envelope) != 0)
		warn_always(c->command,
			    "the envelope of the %s was '%s', and is now '%s'; old clients "
			    "still use the old one",
			    c->subject, was.envelope, is.envelope);
	return side_compare(c, true, (struct pair){ c->before->in, c->after->in })
		       ?: side_compare(c, false,
				       (struct pair){ c->before->out, c->after->out });
}

/* ---- all of it ---- */

static int routes_compare(struct command *command, const struct api *api,
			  const struct schema *before, const struct schema *after)
{
	int err = 0;

	for (size_t i = 0; !err && i < api->before.n; i++) {
		const struct declared *route = &api->before.items[i], *next;
		struct comparison c = { .command = command, .subject = route->name };

		if (!is_route(route))
			continue;
		next = route_find(&api->after, route);
		if (!next) {
			warn_of_path(command, api, route);
			next = replacement_find(api, route);
		}
		if (!next || !route->method || !next->method)
			continue;
		c.before = schema_method(before, route->method);
		c.after = schema_method(after, next->method);
		if (!c.before || !c.after)
			continue;
		guards_compare(&c);
		err = names_compare(&c);
	}
	return err;
}

/* A method without a route may have a guard, too. */
static void service_compare(struct command *command, const struct api *api,
			    const struct schema_service *service, const struct schema *after)
{
	for (size_t i = 0; service->is_served && i < service->n_methods; i++) {
		const struct schema_method *method = &service->methods[i];
		const struct comparison c = {
			.command = command,
			.subject = command_text(command, "method %s", method->full_name),
			.before = method,
			.after = schema_method(after, method->full_name),
		};

		if (c.after && !api_had_route(api, method->full_name))
			guards_compare(&c);
	}
}

int api_warn(struct command *command, const struct api *api, const struct program *stable,
	     const struct program *next)
{
	struct schema *before = program_schema(command, stable);
	struct schema *after = program_schema(command, next);
	int err = 0;

	if (before && after && api->after.is_known)
		err = routes_compare(command, api, before, after);
	for (size_t f = 0; before && after && f < before->n_files; f++)
		for (size_t i = 0; i < before->files[f].n_services; i++)
			service_compare(command, api, &before->files[f].services[i], after);
	schema_release(before);
	schema_release(after);
	return err;
}
