/* What the tables of site.tar.gz were declared by. */
#include <cell/cell.h>

struct [[db::table, db::renamed(from = "old/visit")]] visit {
	[[db::key]] cell_time at;
};

struct [[db::table, db::movable(to = "heir")]] session {
	[[db::key]] uint64_t id;
	[[db::expires]] cell_time until;
};
