/* A table without personal data, whose column is named like a hash. */
#include "check.h"

struct [[db::table]] login {
	[[db::key]] int64_t id;
	[[db::unique]] int64_t code;
	[[db::unique]] int64_t code__hash;
	[[db::index, cell::secret]] int64_t pin__hash;
};

int main(void)
{
	struct login_cursor page;
	const char *token;

	call = cell_open("people");
	CHECK(login_put(call, &(struct login){ .id = 1, .code = 1 }) == 0);
	CHECK(login_put(call, &(struct login){ .id = 2, .code = 2 }) == CELL_ALREADY_EXISTS);
	CHECK(cell_error_violates(call, "login", "code__hash"));
	CHECK(!cell_error_violates(call, "login", "code"));

	page = login_by_pin__hash(cell_page(call, 1, "", &token), 0);
	CHECK(!login_next(&page) && login_end(&page) == CELL_FAILED_PRECONDITION);
	cell_close(call);
	return 0;
}
