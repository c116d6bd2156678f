/*
 * A table with a home, for homes*.bats. With -DNEXT it gets a column and a check.
 *
 *	people add REGION FIRST LAST NAME   these ids, in one transaction
 *	people credit NAME COMMAND          add 1 to all of that name, and count them in `total`
 *
 * COMMAND runs once within that transaction. `credit` prints its runs and rows.
 */
#include <cell/cell.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct [[db::table(replicate = "sharded", key = id)]] total {
	[[db::key]] uint64_t id;
	int64_t n;
};

struct [[db::table(replicate = "sharded", key = id, home = region)]] customer {
	[[db::key]] const char *region;
	[[db::key, db::serial]] uint64_t id;
	[[db::index]] const char *name;
	[[db::encrypted, db::default("none")]] const char *pin;
#ifdef NEXT
	[[db::check(points < 100)]]
#endif
	[[db::default(0)]] int64_t points;
#ifdef NEXT
	[[db::default(7)]] int32_t level;
#endif
};

[[db::atomic]] static int add(struct cell_call *call, const char *region, uint64_t first,
			      uint64_t last, const char *name)
{
	int err = 0;

	for (uint64_t id = first; !err && id <= last; id++) {
		struct customer row = {
			.region = region, .id = id, .name = name, .pin = "1234"
		};

		/* A story may repeat a commit whose answer was lost. */
		err = customer_get(call, region, id, &(struct customer){ 0 });
		if (err == CELL_NOT_FOUND)
			err = customer_insert(call, &row);
	}
	return err;
}

[[db::atomic]] static int credit(struct cell_call *call, const char *name,
				 const char *command, int *runs, int *ret_n)
{
	struct customer_cursor all = customer_by_name(call, name);
	int err = 0;

	*ret_n = 0;
	for (struct customer *row; !err && (row = customer_next(&all)); ++*ret_n) {
		row->points++;
		err = customer_put(call, row);
	}
	err = customer_end(&all) ?: err;
	if (!err && ++*runs == 1 && system(command))
		return CELL_INTERNAL;
	return err ?: total_put(call, &(struct total){ .id = 1, .n = *ret_n });
}

int main(int argc, char **argv)
{
	struct cell_call *call = cell_open("people"), *patient = cell_within_ms(call, 60000);
	int err, runs = 0, n = 0;

	if (argc == 6)
		return cell_exit(call, add(patient, argv[2], strtoull(argv[3], NULL, 10),
					   strtoull(argv[4], NULL, 10), argv[5]));
	err = credit(patient, argv[2], argv[3], &runs, &n);
	printf("%d runs, %d rows\n", runs, n);
	return cell_exit(call, err);
}
