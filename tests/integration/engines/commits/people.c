/* ON CONFLICT and RETURNING beside personal data. */
#include <cell/cell.h>
#include <stdio.h>

struct [[db::table, security::subject(id)]] person {
	[[db::key, db::serial]] uint64_t id;
	[[db::unique]] int32_t badge;
	[[security::pii]] const char *name;
	[[db::default(1)]] int32_t visits;
};

[[db::exec("INSERT INTO person (badge, name) VALUES ($1, $2) ON CONFLICT (badge) "
	   "DO UPDATE SET visits = person.visits + 1 RETURNING id")]]
int visit(struct cell_call *call, int32_t badge, const char *name, uint64_t *ret);

int main(void)
{
	struct cell_call *call = cell_open("people");
	struct person it;
	uint64_t id;
	int r = visit(call, 7, "Ada", &id) ?: visit(call, 7, "Bob", &id) ?: person_get(call, id, &it);

	if (r == 0)
		printf("%s %d\n", it.name, it.visits);
	return cell_exit(call, r);
}
