/* Prints the guest with an email, and writes the row back. The story adds the marks. */
#include "check.h"

struct [[db::table]] guest {
	[[db::key]] int64_t id;
	[[db::index]] const char *email;
	[[db::default("none")]] const char *name;
};

#ifdef QUERIES
[[db::query("SELECT name FROM guest WHERE email = $1")]]
int name_of(struct cell_call *call, const char *email, const char **ret);
#endif

int main(int argc, char **argv)
{
	struct guest_cursor found;

	call = cell_open("people");
	found = guest_by_email(call, argv[argc - 1]);
	for (struct guest *it; (it = guest_next(&found));) {
#ifdef QUERIES
		CHECK(name_of(call, it->email, &it->name) == 0);
#endif
		printf("%d %s\n", (int)it->id, it->name);
		CHECK(guest_put(call, it) == 0);
	}
	CHECK(guest_end(&found) == 0);
	cell_close(call);
	return 0;
}
