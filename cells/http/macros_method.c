/* The macros that stand on a handler. */
#include "macros.h"
#include "route/pattern.h"

#include <cell/internal/guess.h>
#include <cell/internal/macro_route.h>
#include <cell/internal/text.h>
#include <errno.h>

static const char *const verbs[] = { "get", "put", "post", "delete", "patch" };
#define N_VERBS (sizeof verbs / sizeof *verbs)

int path_check(struct cell_macro_work *work, const struct macro_attribute *mine,
	       const char *name, struct pattern *pattern)
{
	const struct macro_value *value = cell_macro_argument(work, mine, name);
	struct cell_arena *arena = cell_arena(cell_macro_call(work));
	struct cell_error why;
	struct pattern plain;
	int r = pattern ? pattern_parse(pattern, value->text, arena, &why)
			: pattern_parse_plain(&plain, value->text, arena, &why);

	return r < 0 ? cell_macro_refuse_at(work, mine, value, (pattern ?: &plain)->at, "%s",
					    why.text)
		     : 0;
}

static const struct macro_attribute *attribute_find(const struct macro_type *type,
						    const char *name)
{
	return cell_macro_find(type->attributes, type->n_attributes, "cell", name);
}

/*
 * Refuse the argument ARGUMENT unless NAME, up to a '.', is a member of the request or reply.
 * The items of streams and all types are checked later, when the route is registered.
 */
static int member_check(struct cell_macro_work *work, const struct macro_attribute *mine,
			const char *argument, const char *name, bool is_reply)
{
	const struct macro_value *value = cell_macro_argument(work, mine, argument);
	const size_t offset = (size_t)(strstr(value->text, name) - value->text);
	struct guess guess = { .word = cell_macro_printf(work, "%.*s",
							 (int)strcspn(name, "."), name) };
	const struct macro_type *message = NULL;

	if (!guess.word)
		return -ENOMEM;
	for (size_t i = 1; i < cell_macro_declaration(work)->n_parameters; i++) {
		const struct macro_type *type = cell_macro_pointee(work, i);

		if (!type ||
		    (!attribute_find(type, "message") && !attribute_find(type, "service")))
			return 0;
		if (attribute_find(type, "message") &&
		    cell_macro_is_output(work, i) == is_reply)
			message = type;
	}
	if (!message)
		return cell_macro_refuse_at(work, mine, value, offset,
					    "the handler has no %s, so '%s' names nothing",
					    is_reply ? "reply" : "request", guess.word);
	for (size_t i = 0; i < message->n_members; i++) {
		if (strcmp(message->members[i].name, guess.word) == 0)
			return 0;
		guess_try(&guess, message->members[i].name);
	}
	(void)cell_macro_refuse_at(work, mine, value, offset, "struct %s has no member '%s'",
				   message->tag, guess.word);
	if (guess.best)
		cell_macro_note(work, "did you mean '%s'?", guess.best);
	return CELL_INVALID_ARGUMENT;
}

/* The handler's first attribute of ours that has one of the N NAMES, or NULL. */
static const struct macro_attribute *first_of(const struct cell_macro_work *work,
					      const char *const *names, size_t n)
{
	const struct macro_plan_request *request = cell_macro_request(work);

	for (size_t i = 0; i < request->n_attributes; i++)
		if (strcmp(request->attributes[i].ns, "http") == 0 &&
		    strings_have(names, n, request->attributes[i].name))
			return &request->attributes[i];
	return NULL;
}

int route_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
		 const void *arguments)
{
	const struct route_arguments *in = arguments;
	struct http_route route = { .public_ = in->is_public,
				    .status = (uint32_t)in->status,
				    .body = in->body,
				    .response_body = in->response_body,
				    .envelope = in->envelope,
				    .form = in->is_form,
				    .protocols = in->protocols };
	const char **paths[N_VERBS] = { &route.get, &route.put, &route.post, &route.delete_,
					&route.patch };
	struct pattern pattern;
	int r = path_check(work, mine, "path", &pattern)
			?: macro_need_guard(work, mine, "route", in->is_public);

	for (size_t i = 0; r == 0 && i < pattern.n_names; i++)
		r = member_check(work, mine, "path", pattern.names[i], false);
	if (r == 0 && in->body && strcmp(in->body, "*") != 0 && strcmp(in->body, "-") != 0)
		r = member_check(work, mine, "body", in->body, false);
	if (r == 0 && in->response_body)
		r = member_check(work, mine, "response_body", in->response_body, true);
	for (size_t i = 0; i < N_VERBS; i++)
		*paths[i] = strcmp(mine->name, verbs[i]) == 0 ? in->path : NULL;
	if (first_of(work, verbs, N_VERBS)->id == mine->id)
		macro_warn_unchecked(work, mine);
	/* The marks of one method merge. */
	return r
		       ?: mark_put(work, mine, MARK_ROUTE, &http_route_type,
				   first_of(work, verbs, N_VERBS)->id == mine->id
					   ? &route
					   : &(struct http_route){ .n_also = 1,
								   .also = &route });
}

int rpc_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
	       const void *arguments)
{
	const struct arguments *in = arguments;
	bool is_method = cell_macro_declaration(work)->place == MACRO_PLACE_FUNCTION;

	if (!first_of(work, verbs, N_VERBS))
		macro_warn_unchecked(work, mine);
	return (is_method ? 0 : service_check(work, mine)) ?: macro_need_guard(work, mine, "route", in->flag)
		       ?: mark_put(work, mine, is_method ? MARK_RPC : MARK_SERVICE_RPC,
				   &http_access_type, &(struct http_access){ in->flag });
}

int cache_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
		 const void *arguments)
{
	const struct arguments *in = arguments;

	if (!first_of(work, verbs, 1))
		return cell_macro_refuse(work, mine, NULL,
					 "only replies to GET are kept; add http::get");
	return mark_put(work, mine, MARK_CACHE, &http_cache_type,
			&(struct http_cache){ .max_age_s = (uint32_t)in->number,
					      .private_ = in->flag });
}
