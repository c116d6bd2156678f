/* Tables without personal members. Their rows leave no keys. */
#include "check.h"

struct [[db::table, security::subject(id)]] owner {
	[[db::key]] int64_t id;
};

struct [[db::table, security::subject(id)]] buyer {
	[[db::key]] int64_t id;
};

struct [[db::table, security::subject(buyer, of = "people/byuer")]] bill {
	[[db::key]] int64_t id;
	int64_t buyer;
};

/* Either of these two may once have been the table guest. */
struct [[db::table, security::subject(id, of = "people/guest")]] lodger {
	[[db::key]] int64_t id;
};

struct [[db::table, security::subject(id, of = "people/guest")]] bed {
	[[db::key]] int64_t id;
};

struct [[db::table, security::subject(visitor, of = "people/visitor")]] visit {
	[[db::key]] int64_t id;
	uint8_t visitor[16];
};

int main(void)
{
	call = cell_open("people");
	cell_close(call);
	return 0;
}
