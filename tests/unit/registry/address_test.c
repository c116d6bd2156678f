#include "registry/git/address.h"

#include "test.h"

#include <string.h>

static void expect(const char *address, const char *cause)
{
	struct cell_error err = { 0 };

	ck_assert_int_eq(address_check(address, &err), cause ? CELL_INVALID_ARGUMENT : 0);
	ck_assert_msg(strstr(err.text, cause ?: ""), "'%s' lacks '%s'", err.text, cause);
	ck_assert_ptr_null(strstr(err.text, "secret"));
}

TEST(accepts_folders_ssh_and_https)
{
	expect("/srv/my index", NULL);
	expect("file:///srv/index", NULL);
	expect("ssh://git@[::1]:2222/index", NULL);
	expect("git@git-1.example.org:team/index.git", NULL);
	expect("https://example.org/@team/index", NULL);
}

TEST(refuses_what_git_or_ssh_could_take_for_an_option)
{
	expect("--upload-pack=true", "option");
	expect("ssh://-oProxyCommand=true/a", "option");
	expect("ssh://git@-x/a", "option");
	expect("[-x]:a", "option");
	expect("example.org:-a", "option");
	expect("ssh://%2dx/a", "invalid host");
}

TEST(refuses_other_protocols_relative_paths_and_passwords)
{
	expect("http://example.org/a", "protocol");
	expect("ext::true", "protocol");
	expect("../index", "absolute");
	expect("", "host");
	expect("/a\nb", "printable");
	expect("https://me:secret@example.org/a", "password");
}

TEST(drops_passwords_and_tokens_but_keeps_the_user_of_ssh)
{
	static const char *const pairs[][2] = {
		{ "https://secret@example.org/@a", "https://example.org/@a" },
		{ "https://me:sec@ret@example.org/a", "https://example.org/a" },
		{ "http://me:secret@example.org/a", "http://example.org/a" },
		{ "ssh://git:secret@example.org:22/a", "ssh://git@example.org:22/a" },
		{ "git@example.org:a@b", "git@example.org:a@b" },
		{ "/srv/a@b", "/srv/a@b" },
	};

	for (size_t i = 0; i < sizeof pairs / sizeof pairs[0]; i++)
		ck_assert_str_eq(address_without_secrets(pairs[i][0]), pairs[i][1]);
}

TEST(gives_users_the_real_host_but_not_the_publishers_way_in)
{
	const char *web = "https://example.org/a";

	ck_assert_str_eq(address_for_users("work:a", "https://secret@example.org/a"), web);
	ck_assert_str_eq(address_for_users("https://old.example/a", web), web);
	ck_assert_str_eq(address_for_users(web, "git@example.org:a"), web);
	ck_assert_str_eq(address_for_users(web, "ssh://git@example.org:2222/a"), web);
}
