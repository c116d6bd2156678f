/* The macros http::. Each checks its place and puts a mark: see http-macros(7). */
#pragma once

#include "http_marks.cell.h"

#include <cell/internal/http_marks.h>
#include <cell/kit.h>

extern const struct cell_kit door_kit;

/* The arguments of get, post, put, patch and delete. */
struct route_arguments {
	const char *path, *body, *response_body, *envelope, *protocols;
	bool is_public, is_form;
	int64_t status;
};

/* Those of all other macros. */
struct arguments {
	const char *text, *more, *last;
	int64_t number;
	bool flag;
};

/*
 * Each of these is both the `plan` and the `expand` of its macros. They are in
 * macros_method.c, macros_service.c and macros_member.c.
 */
typedef int macro_fn(struct cell_macro_work *work, const struct macro_attribute *mine,
		     const void *arguments);
macro_fn route_expand, rpc_expand, cache_expand;
macro_fn style_expand, error_status_expand, files_expand;
macro_fn member_expand;

/* Refuse the argument NAME unless it is a path. PATTERN is NULL if it has no placeholders. */
struct pattern;
int path_check(struct cell_macro_work *work, const struct macro_attribute *mine,
	       const char *name, struct pattern *pattern);

/* Refuse MINE if it stands on a struct that is no service. */
int service_check(struct cell_macro_work *work, const struct macro_attribute *mine);

static inline int mark_put(struct cell_macro_work *work, const struct macro_attribute *mine,
			   uint32_t number, const struct cell_message_type *type,
			   const void *value)
{
	return cell_macro_mark(work, mine,
			       &(struct cell_mark){ number, type, .value = value });
}
