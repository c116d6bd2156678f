#include <cell/cell.h>

struct [[cell::message]] order {
	int32_t amount;
	const char *note;
};

struct [[db::table]] part {
	[[db::key]] uint64_t id;
	[[db::ref("part"), db::renamed(from = "owner")]] uint64_t whole;
};
