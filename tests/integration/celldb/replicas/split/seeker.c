/*
 * One row moves between tables, and a transaction looks for it in two of them.
 *
 *	seeker move FROM TO   in one transaction
 *	seeker HOW TABLE TABLE
 *
 * HOW is get, count, refuse (gets, then an error) or update (a get, then a write).
 * It prints how many rows it saw, and in which run.
 *
 * Link it with --wrap=cell_invoke. During the first run, the row then leaves each table just
 * before a request for that table. celldb checks one database after the other. The wrapper
 * splits a commit in the same way, so that the row can move between the parts.
 */
#include <cell/cell.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <table.cell.h>

#define READS_MAX 2

struct [[db::table]] near {
	[[db::key]] int32_t id;
};

struct [[db::table(replicate = "raft")]] raft
{
	[[db::key]] int32_t id;
};

struct [[db::table(replicate = "sharded")]] shard
{
	[[db::key]] int32_t id;
};

struct [[postgres::table]] far {
	[[postgres::key]] int32_t id;
};

#define OPERATE(table)                                                                       \
	if (is(name, #table)) {                                                              \
		struct table row = { .id = 1 };                                              \
		if (is(how, "put"))                                                          \
			return table##_put(call, &row);                                      \
		if (is(how, "update"))                                                       \
			return table##_update(call, &row);                                   \
		if (is(how, "delete"))                                                       \
			return table##_get(call, 1, &row) ?: table##_delete(call, 1);        \
		if (!is(how, "count"))                                                       \
			return table##_get(call, 1, &row);                                   \
		err = table##_count(call, &n);                                               \
	}

static char **sought;
static int runs;

static bool is(const char *a, const char *b)
{
	return strcmp(a, b) == 0;
}

/* CELL_NOT_FOUND if the table lacks the row. */
static int operate(struct cell_call *call, const char *how, const char *name)
{
	uint64_t n = 0;
	int err = CELL_INVALID_ARGUMENT;

	OPERATE(near)
	OPERATE(raft)
	OPERATE(shard)
	OPERATE(far)
	return err || n ? err : CELL_NOT_FOUND;
}

[[db::atomic]] static int move(struct cell_call *call, const char *from, const char *to)
{
	int err = operate(call, "delete", from);

	if (err && err != CELL_NOT_FOUND)
		return err;
	err = operate(call, "get", to);
	return err == CELL_NOT_FOUND ? operate(call, "put", to) : err;
}

static void leave(const char *table)
{
	char command[64];

	snprintf(command, sizeof command, "./seeker move %s %s", table,
		 sought[is(table, sought[0])]);
	if (system(command) != 0)
		abort();
}

typeof(cell_invoke) __real_cell_invoke, __wrap_cell_invoke;

static int part_send(struct cell_call *call, struct cell_ref *ref,
		     const struct cell_method *method,
		     const struct table_commit_request *whole, uint32_t table, void *out)
{
	struct table_commit_request part = *whole;
	struct table_range_read ranges[READS_MAX];
	struct table_row_read reads[READS_MAX];

	part.reads = reads;
	part.ranges = ranges;
	part.n_reads = part.n_ranges = 0;
	for (size_t i = 0; i < whole->n_reads; i++)
		if (whole->reads[i].table == table)
			reads[part.n_reads++] = whole->reads[i];
	for (size_t i = 0; i < whole->n_ranges; i++)
		if (whole->ranges[i].table == table)
			ranges[part.n_ranges++] = whole->ranges[i];
	if (whole->n_writes && whole->writes->table != table)
		part.n_writes = 0;
	leave(whole->tables[table].name);
	return __real_cell_invoke(call, ref, method, &part, out);
}

/* The last table has the write. A failed check of the other outweighs its refusal. */
static int parts_send(struct cell_call *call, struct cell_ref *ref,
		      const struct cell_method *method,
		      const struct table_commit_request *whole, void *out)
{
	int err = 0;

	for (uint32_t table = whole->n_tables; table--;)
		err = part_send(call, ref, method, whole, table, out) ?: err;
	return err;
}

int __wrap_cell_invoke(struct cell_call *call, struct cell_ref *ref,
		       const struct cell_method *method, const void *in, void *out)
{
	if (runs == 1 && is(method->name, "Commit"))
		return parts_send(call, ref, method, in, out);
	/* A prepare that passes locks the row, so only one that fails can be dodged. */
	if (runs == 1 && is(method->name, "Prepare") && is(sought[0], "far") &&
	    is(ref->cell, "celldb"))
		leave(sought[1]);
	if (runs == 1 && is(method->name, "Count"))
		leave(((const struct table_scan_request *)in)->table->name);
	return __real_cell_invoke(call, ref, method, in, out);
}

[[db::atomic]] static int seek(struct cell_call *call, const char *how, int *ret_n)
{
	runs++;
	*ret_n = 0;
	for (int i = 0; i < 2 && !*ret_n; i++) {
		int err;

		if (runs == 1)
			leave(sought[i]);
		err = operate(call, i == 0 && is(how, "update") ? "get" : how, sought[i]);
		if (err && err != CELL_NOT_FOUND)
			return err;
		*ret_n += !err;
	}
	if (!*ret_n && is(how, "refuse"))
		return cell_refuse(call, CELL_NOT_FOUND, "it is nowhere");
	return 0;
}

int main(int, char **argv)
{
	struct cell_call *call = cell_open("seeker");
	int n, err;

	if (is(argv[1], "move"))
		return cell_exit(call, move(call, argv[2], argv[3]));
	sought = argv + 2;
	err = seek(call, argv[1], &n);
	if (!err)
		printf("%d in run %d\n", n, runs);
	return cell_exit(call, err);
}
