/* Any text as a mail address, a name, a URL, a template and a value in a page. */
#include "auth/signup/template.h"
#include "auth/signup/url.h"
#include "auth/users/rules.h"

#include <cell/cell.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char email[PROFILE_EMAIL_MAX + 1], again[PROFILE_EMAIL_MAX + 1];
	const char *values[VALUES] = { [VALUE_LINK] = "\rlink" };
	const char *text, *subject, *body;
	struct cell_arena arena;
	struct cell_error err;

	cell_arena_init(&arena, 0);
	text = size ? cell_arena_strndup(&arena, (const char *)data, size) : "";
	if (email_fold(email, text)) {
		cell_assert(!strpbrk(email, " ,<>\r\n"));
		cell_assert(email_fold(again, email) && strcmp(again, email) == 0);
	}
	if (display_name_check(text, &err) == 0)
		cell_assert(!strpbrk(text, "\r\n"));
	if (url_host(text))
		cell_assert(!strpbrk(url_host(text), "/@ \n"));
	if (template_check(TEMPLATE_LINK_MAIL, text, &err) == 0) {
		cell_assert(template_fill_mail(&arena, text, values, &subject, &body));
		cell_assert(!strpbrk(subject, "\r\n") && strstr(body, values[VALUE_LINK]));
	}
	values[VALUE_NAME] = text;
	body = template_fill_page(&arena, "{{content}}", "Title\n{{name}}", values);
	cell_assert(!strpbrk(body, "<>\"'"));
	cell_arena_deinit(&arena);
	return 0;
}
