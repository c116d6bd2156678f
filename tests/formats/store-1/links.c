#include <cell/cell.h>

[[cell::service("columns")]];

struct [[cell::message]] size {
	int32_t width;
};

struct [[cell::message]] word {
	const char *key;
	int32_t value;
};

struct [[cell::message, db::table, db::crud]] page {
	[[db::key]] int64_t id;
	[[db::unique]] const char *url;
	[[db::index(descending = true)]] int32_t rank;
	[[db::nested]] struct size size;
	size_t n_words;
	[[cell::map]] const struct word *words;
};

struct [[db::table]] link {
	[[db::key]] int64_t id;
	[[db::ref("page.url", on_delete = cascade)]] const char *target;
};
