/* The macros that stand on a service, or at file scope. */
#include "macros.h"

#include <cell/internal/guess.h>
#include <cell/internal/text.h>
#include <cell/internal/zone.h>
#include <jansson.h>

int service_check(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	if (cell_macro_declaration(work)->place == MACRO_PLACE_FILE ||
	    cell_macro_has(work, "cell", "service"))
		return 0;
	return cell_macro_refuse(work, mine, NULL,
				 "put it on the struct with cell::service, or at file scope");
}

int style_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
		 const void *arguments)
{
	const struct http_style *style = arguments;
	int r = service_check(work, mine);
	struct cell_error err;
	json_error_t why;
	json_t *errors;

	if (r == 0 && style->prefix)
		r = path_check(work, mine, "prefix", NULL);
	if (r == 0 && style->prefix && !*base_name(style->prefix))
		r = cell_macro_refuse(work, mine, cell_macro_argument(work, mine, "prefix"),
				      "a prefix does not end in '/'");
	if (r == 0 && style->zone && zone_check(style->zone, &err) < 0)
		r = cell_macro_refuse(work, mine, cell_macro_argument(work, mine, "zone"),
				      "%s", err.text);
	if (r == 0 && style->errors) {
		errors = json_loads(style->errors, 0, &why);
		if (!errors)
			r = cell_macro_refuse(work, mine,
					      cell_macro_argument(work, mine, "errors"),
					      "the template is no JSON: %s", why.text);
		json_decref(errors);
	}
	return r ?: mark_put(work, mine, MARK_STYLE, &http_style_type, style);
}

int error_status_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
			const void *arguments)
{
	const struct arguments *in = arguments;
	const struct http_style_statuses_entry entry = { in->text, (uint32_t)in->number };
	struct guess guess = { .word = in->text };

	for (int code = CELL_CANCELLED; code >= CELL_UNAUTHENTICATED; code--) {
		if (strcmp(cell_status_name(code), in->text) == 0)
			return service_check(work, mine)
				       ?: mark_put(work, mine, MARK_STYLE, &http_style_type,
						   &(struct http_style){ .n_statuses = 1,
									 .statuses =
										 &entry });
		guess_try(&guess, cell_status_name(code));
	}
	return cell_macro_refuse(work, mine, cell_macro_argument(work, mine, "error"),
				 "there is no error %s; write one such as %s", in->text,
				 guess.best ?: text_after(in->text, "CELL_") ?: "NOT_FOUND");
}

int files_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
		 const void *arguments)
{
	const struct arguments *in = arguments;
	const struct http_folder folder = { .path = in->text, .dir = in->more, .fallback = in->last };

	return service_check(work, mine) ?: path_check(work, mine, "path", NULL)
		       ?: mark_put(work, mine, MARK_FILES, &http_files_type,
				   &(struct http_files){ 1, &folder });
}
