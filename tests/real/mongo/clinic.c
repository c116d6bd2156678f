/* The tables of tests/real/mongo*.bats. Usage: clinic ACTION [NUMBER [COMMAND]] */
#include <cell/cell.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct address {
	const char *city;
	int32_t floor;
};

struct [[mongo::collection]] doctor {
	[[mongo::key]] uint64_t id;
	[[mongo::unique]] const char *name;
	[[mongo::check(visits >= 0)]] int64_t visits;
	struct address address;
	size_t n_tags;
	const char *const *tags;
};

struct [[mongo::table]] shift {
	[[mongo::key]] uint64_t day;
	[[mongo::key]] uint64_t doctor;
	bool is_on;
};

struct [[mongo::collection]] booking {
	[[mongo::key]] uint64_t id;
	[[mongo::index]] uint64_t day;
};

enum { DOCTORS = 3, DAYS = 60 };

static const char *meanwhile;

/* The first run lets another program write between the read and the commit. */
[[mongo::atomic]] static int copy_visits(struct cell_call *call, uint64_t from)
{
	struct doctor doctor;
	int err = doctor_get(call, from, &doctor);

	if (err)
		return err;
	printf("read %" PRId64 "\n", doctor.visits);
	if (meanwhile && system(meanwhile) != 0)
		return cell_refuse(call, CELL_INTERNAL, "the command has failed");
	meanwhile = NULL;
	return doctor_put(call, &(struct doctor){
					.id = 99, .name = "copy", .visits = doctor.visits });
}

[[mongo::atomic]] static int visit(struct cell_call *call, uint64_t id)
{
	struct doctor doctor;
	int err = doctor_get(call, id, &doctor);

	if (err)
		return err;
	doctor.visits++;
	doctor.address.floor++;
	printf("%s %s %zu %" PRId64 "\n", doctor.name, doctor.address.city, doctor.n_tags,
	       doctor.visits);
	return doctor_update(call, &doctor);
}

/* Write skew would let the last two doctors leave together. */
[[mongo::atomic]] static int leave(struct cell_call *call, uint64_t day, uint64_t me)
{
	unsigned n_on = 0;

	for (uint64_t doctor = 1; doctor <= DOCTORS; doctor++) {
		struct shift shift;
		int err = shift_get(call, day, doctor, &shift);

		if (err)
			return err;
		n_on += shift.is_on;
	}
	return n_on > 1 ? shift_put(call, &(struct shift){ .day = day, .doctor = me }) : 0;
}

/* A phantom would give one day two bookings. */
[[mongo::atomic]] static int book(struct cell_call *call, uint64_t day, uint64_t me)
{
	struct booking_cursor all = booking_by_day(call, day);
	bool is_taken = booking_next(&all) != NULL;
	int err = booking_end(&all);

	if (err || is_taken)
		return err;
	return booking_insert(call, &(struct booking){ .id = day * 10 + me, .day = day });
}

/* All racers begin a day at the same moment, each on its own node. */
static int race(struct cell_call *call, uint64_t me)
{
	int err = 0;

	for (uint64_t day = 0; !err && day < DAYS && getchar() != EOF; day++) {
		err = day % 2 ? leave(call, day, me) : book(call, day, me);
		puts("done");
		fflush(stdout);
	}
	return err;
}

/* Each third write has a name that is taken, and each third one fails the check. */
static int hire(struct cell_call *call, uint64_t me)
{
	static const int expected[] = { 0, CELL_ALREADY_EXISTS, CELL_FAILED_PRECONDITION };

	for (uint64_t i = 0; i < 30; i++) {
		char name[48];
		struct doctor doctor = { .id = me * 100 + i,
					 .name = name,
					 .visits = -(i % 3 == 2) };
		int err;

		snprintf(name, sizeof name, "%" PRIu64 "-%" PRIu64, me, i / 3);
		err = doctor_insert(call, &doctor);
		if (err != expected[i % 3])
			return err
				       ?: cell_refuse(call, CELL_INTERNAL,
						      "a bad row was stored");
	}
	return 0;
}

static int put(struct cell_call *call, uint64_t id)
{
	const struct doctor doctor = { .id = id,
				       .name = "Ada",
				       .address.city = "Rome",
				       .n_tags = 2,
				       .tags = (const char *const[]){ "eyes", "ears" } };

	return doctor_put(call, &doctor);
}

int main(int argc, char **argv)
{
	static const struct {
		const char *name;
		int (*run)(struct cell_call *call, uint64_t number);
	} actions[] = { { "put", put },
			{ "visit", visit },
			{ "copy", copy_visits },
			{ "race", race },
			{ "hire", hire } };
	struct cell_call *call = cell_open("clinic");
	int err = CELL_INVALID_ARGUMENT;

	meanwhile = argc > 3 ? argv[3] : NULL;
	for (size_t i = 0; argc > 2 && i < sizeof actions / sizeof *actions; i++)
		if (strcmp(argv[1], actions[i].name) == 0)
			err = actions[i].run(call, strtoull(argv[2], NULL, 10));
	return cell_exit(call, err);
}
