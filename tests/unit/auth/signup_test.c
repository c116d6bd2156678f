#include "test.h"

#include "auth/signup/template.h"
#include "auth/signup/url.h"
#include "auth/users/rules.h"

#include <string.h>

static struct cell_arena arena;

TEST(folds_case_and_blanks_but_nothing_else)
{
	char email[PROFILE_EMAIL_MAX + 1];

	ck_assert(email_fold(email, " Ada.O'Neil+Shop@Example.ORG "));
	ck_assert_str_eq(email, "ada.o'neil+shop@example.org");
}

TEST(refuses_all_but_one_plain_address)
{
	static const char *const texts[] = {
		"",
		"ada",
		"ada@",
		"@example.org",
		"a@example.org,b@example.org",
		"a b@example.org",
		"Ada <a@example.org>",
		"a@example.org\n",
		"a@b@example.org",
		"\u212Aim@example.org",
	};
	char email[PROFILE_EMAIL_MAX + 1], long_text[PROFILE_EMAIL_MAX + 2] = "";

	for (size_t i = 0; i < COUNT(texts); i++)
		ck_assert_msg(!email_fold(email, texts[i]), "%s", texts[i]);
	ck_assert(!email_fold(email, memset(long_text, 'a', sizeof long_text - 1)));
}

TEST(a_url_has_only_scheme_host_and_port)
{
	static const char *const urls[] = { "a.test",
					    "https://",
					    "ftp://a.test",
					    "https://a.test/x",
					    "https://u@a.test",
					    "https://a.test:",
					    "https://a.test:65536",
					    "http://[::1",
					    "https://a.test\n" };

	ck_assert_str_eq(url_host("https://a.test"), "a.test");
	ck_assert_str_eq(url_host("http://[::1]:8080"), "[::1]:8080");
	for (size_t i = 0; i < COUNT(urls); i++)
		ck_assert_msg(!url_host(urls[i]), "%s", urls[i]);
	ck_assert(is_link_path("/#/welcome"));
	ck_assert(!is_link_path(".other.test/"));
	ck_assert(!is_link_path("/welcome?a=1"));
}

TEST(each_default_passes_the_check)
{
	for (enum template_id id = 0; id < TEMPLATES; id++) {
		ck_assert_int_eq(template_find(templates[id].name), id);
		ck_assert_int_eq(template_check(id, templates[id].text, NULL), 0);
	}
}

static void assert_refused(enum template_id id, const char *text, const char *reason)
{
	struct cell_error err;

	ck_assert_int_eq(template_check(id, text, &err), CELL_INVALID_ARGUMENT);
	ck_assert_msg(strstr(err.text, reason), "%s", err.text);
}

TEST(names_the_mistake_of_a_template)
{
	assert_refused(TEMPLATE_LINK_MAIL, "Hi\n{{link}}\n{{name}}", "link.txt:3: unknown");
	assert_refused(TEMPLATE_LINK_MAIL, "Hi\n{{link", "link.txt:2: unknown");
	assert_refused(TEMPLATE_LINK_MAIL, "Hi\nthere", "needs {{link}}");
	assert_refused(TEMPLATE_LINK_MAIL, "Open {{link}}\n{{link}}", "first line");
	assert_refused(TEMPLATE_SENT, "<!doctype html>\n", "first line");
	assert_refused(TEMPLATE_LAYOUT, "{{content}}", "needs {{error}}");
}

TEST(a_value_stays_text_in_a_page)
{
	const char *const values[VALUES] = {
		[VALUE_NAME] = "<'\"&>{{token}}", [VALUE_TOKEN] = "secret"
	};

	cell_arena_init(&arena, 0);
	ck_assert_str_eq(template_fill_page(&arena, "{{title}}|{{error}}|{{content}}",
					    "Hi\n<b>{{name}}", values),
			 "Hi||<b>&#60;&#39;&#34;&#38;&#62;{{token}}");
	ck_assert_str_eq(next_query(&arena, "/a?b=1&c"), "?next=/a%3Fb%3D1%26c");
	cell_arena_deinit(&arena);
}
