/* Rows of subjects come and go: reuse STEP ID. */
#include "check.h"

struct [[db::table, security::subject(id)]] tenant {
	[[db::key, db::serial]] int64_t id;
	[[security::pii]] const char *name;
};

/* Its subject is not its key. */
struct [[db::table, security::subject(login)]] clerk {
	[[db::key]] int64_t id;
	[[db::unique]] const char *login;
	[[security::pii]] const char *name;
};

#ifdef QUERIES
[[db::exec("DELETE FROM tenant WHERE id = $1")]]
int evict(struct cell_call *call, int64_t id);
#else
#define evict tenant_delete
#endif

int main(int argc, char **argv)
{
	const int id = atoi(argv[argc - 1]);
	struct tenant tenant = { .id = id, .name = "Ada" };
	const struct clerk clerk = { .id = id, .login = argv[argc - 1], .name = "Bob" };

	call = cell_open("people");
	if (strcmp(argv[1], "add") == 0) {
		CHECK(tenant_insert(call, &tenant) == 0 && clerk_put(call, &clerk) == 0);
		printf("%d\n", (int)tenant.id);
	} else if (strcmp(argv[1], "delete") == 0) {
		CHECK(tenant_delete(call, id) == 0 && clerk_delete(call, id) == 0);
	} else {
		const int status = strcmp(argv[1], "commit") == 0 ? 0 : CELL_CANCELLED;

		CHECK(cell_txn_begin(call) == 0);
		CHECK(evict(call, id) == 0 && clerk_delete(call, id) == 0);
		CHECK(cell_txn_end(call, status) == status);
	}
	cell_close(call);
	return 0;
}
