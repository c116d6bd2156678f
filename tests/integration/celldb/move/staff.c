/* Tables with every kind of column, for `cell db copy`. */
#include <cell/cell.h>
#include <stdio.h>

enum rank { CLERK, CHIEF = 7 };

struct [[db::table]] person {
	[[db::key, db::serial]] int64_t id;
	[[db::unique]] const char *name;
	bool has_boss;
	[[db::ref("person")]] int64_t boss;
	bool has_pay;
	[[db::default(1.5)]] double pay;
	float share;
	uint64_t big;
	enum rank rank;
	uint8_t mark[4];
	size_t n_tags;
	const char *const *tags;
	[[db::computed(id * 2)]] int64_t twice;
	[[db::encrypted]] const char *word;
};

struct [[db::table]] shift {
	[[db::key]] const char *day;
	[[db::key, db::ref("person")]] int64_t person;
	[[db::check(hours > 0)]] int32_t hours;
};

/* Hires somebody, and prints the new id. */
int main(int argc, char **argv)
{
	struct cell_call *call = cell_open("staff");
	struct person person = { .name = argc > 1 ? argv[1] : "new", .word = "" };
	int err = person_insert(call, &person);

	if (!err)
		printf("%" PRId64 "\n", person.id);
	return cell_exit(call, err);
}
