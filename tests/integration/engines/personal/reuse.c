/* Rows of subjects come and go: reuse STEP ID. */
#include "check.h"

#include <cell/time.h>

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

/* The database removes these subjects by itself. */
struct [[db::table, security::subject(id)]] badge {
	[[db::key]] int64_t id;
	[[db::ref("tenant", on_delete = "cascade")]] int64_t tenant;
	[[db::expires]] cell_time ends;
};

/* Each tenant has one, but it is no subject. */
struct [[db::table, security::subject(tenant, of = "tenant")]] desk {
	[[db::key]] int64_t tenant;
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
		CHECK(badge_put(call, &(struct badge){ .id = tenant.id,
						       .tenant = tenant.id,
						       .ends = 2 * cell_time_now() }) == 0);
		printf("%d\n", (int)tenant.id);
	} else if (strcmp(argv[1], "delete") == 0) {
		CHECK(tenant_delete(call, id) == 0 && clerk_delete(call, id) == 0);
	} else if (strcmp(argv[1], "replace") == 0) {
		CHECK(cell_txn_begin(call) == 0);
		CHECK(tenant_delete(call, id) == 0 && clerk_delete(call, id) == 0);
		CHECK(tenant_insert(call, &tenant) == 0 && clerk_put(call, &clerk) == 0);
		CHECK(cell_txn_end(call, 0) == 0);
	} else if (strcmp(argv[1], "clash") == 0) {
		CHECK(cell_txn_begin(call) == 0);
		CHECK(tenant_insert(call, &tenant) == 0);
		CHECK(clerk_insert(call, &(struct clerk){ .id = id, .login = "1" }) == 0);
		CHECK(cell_txn_end(call, 0) == CELL_ALREADY_EXISTS);
	} else if (strcmp(argv[1], "touch") == 0) {
		CHECK(tenant_insert(call, &tenant) == CELL_ALREADY_EXISTS);
		CHECK(tenant_put(call, &tenant) == 0 && clerk_put(call, &clerk) == 0);
		CHECK(desk_put(call, &(struct desk){ .tenant = id }) == 0);
		CHECK(desk_delete(call, id) == 0);
	} else {
		const int status = strcmp(argv[1], "commit") == 0 ? 0 : CELL_CANCELLED;

		CHECK(cell_txn_begin(call) == 0);
		CHECK(evict(call, id) == 0 && clerk_delete(call, id) == 0);
		CHECK(cell_txn_end(call, status) == status);
	}
	cell_close(call);
	return 0;
}
