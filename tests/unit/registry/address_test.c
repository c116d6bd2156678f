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
