/* The rules for a message. */
#include "mail/client/check.h"

#include "test.h"

#include <string.h>

static const struct mail_address ada = { .address = "ada@example.org" };

TEST(takes_only_one_plain_address)
{
	static const char *const wrong[] = { NULL,
					     "",
					     "ada",
					     "ada@",
					     "@a.org",
					     "a..b@a.org",
					     "a@a.org.",
					     "a b@a.org",
					     "a@a.org,b@a.org",
					     "a@a.org\n",
					     "a@b@a.org",
					     "<a@a.org>",
					     "zoë@a.org",
					     "=?x?q?a?=@a.org" };

	ck_assert(mail_address_is_valid("o'neil+tag@xn--bcher-kva.example"));
	for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++)
		ck_assert_msg(!mail_address_is_valid(wrong[i]), "case %zu", i);
}

TEST(reads_a_name_before_an_address)
{
	struct mail_address got;
	struct cell_arena arena;
	struct cell_error err;

	cell_arena_init(&arena, 0);
	ck_assert(cell_mail_address_parse("to", "\"Doe, J.\" <j@a.org>", &arena, &got,
					  &err) == 0);
	ck_assert_str_eq(got.name, "Doe, J.");
	ck_assert_str_eq(got.address, "j@a.org");
	ck_assert(cell_mail_address_parse("to", "a@a.org, B <b@a.org>", &arena, &got, &err) <
		  0);
	ck_assert(cell_mail_address_parse("to", "A\n<a@a.org>", &arena, &got, &err) < 0);
	cell_arena_deinit(&arena);
}

#define HEADER(...)                                                                          \
	.n_headers = 1, .headers = &(struct mail_header)                                     \
	{                                                                                    \
		__VA_ARGS__                                                                  \
	}
#define FILE_(...)                                                                           \
	.n_attachments = 1, .attachments = &(struct mail_attachment)                         \
	{                                                                                    \
		__VA_ARGS__                                                                  \
	}

TEST(names_the_member_that_is_wrong)
{
	struct {
		const char *says;
		struct mail_message message;
	} cases[] = {
		{ "the subject has a line break", { .subject = "a\u2028b" } },
		{ "the subject has a control character", { .subject = "\033" } },
		{ "the text is not UTF-8", { .text = "\xe9" } },
		{ "reply_to: ''", { .reply_to = &(struct mail_address){ 0 } } },
		{ "writes Bcc itself", { HEADER(.name = "bcc") } },
		{ "header 1: the name", { HEADER(.name = "A: b") } },
		{ "X-A has a line break", { HEADER(.name = "X-A", .value = "\r") } },
		{ "attachment 1: it has no name", { FILE_(.type = "text/csv") } },
		{ "the type has a line break", { FILE_(.name = "a", .type = "a/b;\nX: y") } },
		{ "image/png", { FILE_(.name = "a", .type = "pdf") } },
		{ "content_id", { FILE_(.name = "a", .content_id = "<a>") } },
	};
	struct cell_error err;

	ck_assert(cell_mail_check(&(struct mail_message){ 0 }, &err) < 0);
	for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
		cases[i].message.n_to = 1;
		cases[i].message.to = &ada;
		ck_assert_int_eq(cell_mail_check(&cases[i].message, &err),
				 CELL_INVALID_ARGUMENT);
		ck_assert_msg(strstr(err.text, cases[i].says), "%s", err.text);
	}
}
