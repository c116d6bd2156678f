/*
 * counters STEP...: make the steps in one transaction. A step is a letter and an id.
 * The command $AFTERWARDS then runs, and gives the exit status.
 * With the command $BETWEEN, the steps are made before it and again behind it.
 */
#include <cell/cell.h>

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

struct [[db::table]] tally {
	[[db::key]] int64_t id;
	[[db::counter]] int64_t n;
	[[db::counter]] int64_t other;
};

struct [[db::table]] line {
	[[db::key]] int64_t id;
	[[db::ref("tally", on_delete = cascade)]] int64_t tally;
	[[db::counter]] int64_t n; /* of a line; one story makes it unique */
};

struct [[db::table]] post {
	[[db::key]] int64_t id;
};

struct [[db::table]] reply {
	[[db::key]] int64_t id;
	[[db::ref("post", on_delete = cascade)]] int64_t post;
};

[[db::exec("UPDATE tally SET n = n + 1 WHERE id = $1")]]
int tally_add(struct cell_call *call, int64_t id);
[[db::exec("UPDATE line SET n = n + 1 WHERE id = $1")]]
int line_add(struct cell_call *call, int64_t id);

[[db::exec("UPDATE line SET n = n + 1 WHERE id >= $1")]]
int lines_add(struct cell_call *call, int64_t first);

[[db::exec("DELETE FROM post WHERE id >= $1")]]
int posts_delete(struct cell_call *call, int64_t first);

struct number {
	int64_t n;
};

[[db::exec("UPDATE tally SET n = n + 1 WHERE id = $1 RETURNING n")]]
int tally_raise(struct cell_call *call, int64_t id, size_t *ret_n, struct number **ret_rows);
[[db::exec("UPDATE tally SET n = n + 1 WHERE id >= $1 RETURNING n")]]
int tallies_raise(struct cell_call *call, int64_t id, size_t *ret_n,
		  struct number **ret_rows);
[[db::exec("INSERT INTO tally (id, n, other) VALUES ($1, 5, 0) "
	   "ON CONFLICT (id) DO UPDATE SET n = tally.n + excluded.n RETURNING n")]]
int tally_merge(struct cell_call *call, int64_t id, size_t *ret_n, struct number **ret_rows);

static int numbers_print(struct cell_call *call, typeof(tally_raise) *statement, int64_t id)
{
	struct number *rows;
	size_t n;
	const int err = statement(call, id, &n, &rows);

	for (size_t i = 0; !err && i < n; i++)
		printf("%" PRId64 "\n", rows[i].n);
	return err;
}

static int get_and_update(struct cell_call *call, int64_t id)
{
	struct tally row;
	const int err = tally_get(call, id, &row);

	if (err)
		return err;
	row.n++;
	return tally_update(call, &row);
}

static int step_make(struct cell_call *call, char verb, int64_t id)
{
	switch (verb) {
	case 'i': return tally_increment_n(call, id, 1);
	case 'm': return tally_increment_other(call, id, 1);
	case 'e': return tally_add(call, id);
	case 'r': return numbers_print(call, tally_raise, id);
	case 'R': return numbers_print(call, tallies_raise, id);
	case 'U': return numbers_print(call, tally_merge, id);
	case 'u': return get_and_update(call, id);
	case 'p': return tally_put(call, &(struct tally){ .id = id });
	case 'd': return tally_delete(call, id);
	case 'I': return line_increment_n(call, id, 1);
	case 'E': return line_add(call, id);
	case 'A': return lines_add(call, id);
	case 'P': return line_insert(call, &(struct line){ .id = id, .tally = 2 });
	case 'D': return line_delete(call, id);
	case 'x': return post_delete(call, id);
	case 'Y': return reply_put(call, &(struct reply){ .id = id, .post = 1 });
	case 'N': return post_insert(call, &(struct post){ .id = id });
	case 'X': return posts_delete(call, id);
	default: return cell_refuse(call, CELL_INVALID_ARGUMENT, "no step '%c'", verb);
	}
}

[[db::atomic]] static int steps_make(struct cell_call *call, char **steps)
{
	int err = 0;

	for (; !err && *steps; steps++)
		err = step_make(call, **steps, atoi(*steps + 1));
	return err;
}

int main(int, char **argv)
{
	struct cell_call *call = cell_open("shop");
	int err = steps_make(call, argv + 1);

	if (!err && getenv("BETWEEN") && system(getenv("BETWEEN")) == 0)
		err = steps_make(call, argv + 1);
	if (getenv("AFTERWARDS"))
		return system(getenv("AFTERWARDS")) != 0;
	return cell_exit(call, err);
}
