/* A second application on the shop's servers. Its table is in a file of one node. */
#include <cell/cell.h>

[[cell::service("notes")]];

struct [[cell::message, sqlite::table, sqlite::crud]] note {
	[[sqlite::key]] int64_t id;
	const char *text;
};
