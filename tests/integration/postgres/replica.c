/* A table with a replica. Each argument is a step, or else a shell command. */
#include <cell/cell.h>

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define HOUR_MS 3600000

struct [[postgres::table(replica = "read_only(east)")]] item {
	[[postgres::key]] int64_t id;
	int64_t value;
	const char *text;
};

struct [[postgres::table]] visit {
	[[postgres::key]] int64_t id;
};

[[postgres::query("UPDATE item SET value = value + 1 WHERE id = 1")]]
int item_raise(struct cell_call *call);

static int get(struct cell_call *call)
{
	struct item item;
	int err = item_get(call, 1, &item);

	if (!err)
		printf("%d\n", (int)item.value);
	return err;
}

[[postgres::atomic]] static int add(struct cell_call *call)
{
	struct item item;
	int err = item_get(cell_stale_ms(call, HOUR_MS), 1, &item);

	if (err)
		return err;
	item.value++;
	return item_put(call, &item);
}

static void *add_thread(void *ret_status)
{
	struct cell_call *call = cell_open("shop");

	*(int *)ret_status = cell_exit(call, add(call));
	return NULL;
}

/* Each thread has its own connection to a node. */
static int add_at_node(struct cell_call *call, const char *rundir)
{
	pthread_t thread;
	int status = 1;

	setenv("CELL_RUNDIR", rundir, 1);
	if (pthread_create(&thread, NULL, add_thread, &status) == 0)
		pthread_join(thread, NULL);
	return status ? cell_refuse(call, CELL_INTERNAL, "no write at %s", rundir) : 0;
}

static int count(struct cell_call *call)
{
	uint64_t n = 0;
	int err = item_count(call, &n);

	printf("%d\n", (int)n);
	return err;
}

static int shell(struct cell_call *call, const char *command)
{
	if (system(command) != 0)
		return cell_refuse(call, CELL_INTERNAL, "'%s' has failed", command);
	return 0;
}

/* Print the sum of all values. The command $MEANWHILE runs after the first row. */
static int sum(struct cell_call *call)
{
	struct item_cursor all = item_each(call);
	int64_t total = 0;
	int err = 0;

	for (const struct item *item; !err && (item = item_next(&all));) {
		if (item->id == 1 && getenv("MEANWHILE"))
			err = shell(call, getenv("MEANWHILE"));
		total += item->value;
	}
	printf("%d\n", (int)total);
	return item_end(&all) ?: err;
}

static int step(struct cell_call *call, const char *name)
{
	if (strcmp(name, "fresh") == 0)
		return get(call);
	if (strcmp(name, "recent") == 0)
		return get(cell_stale_ms(call, 1));
	if (strcmp(name, "get") == 0)
		return get(cell_stale_ms(call, HOUR_MS));
	if (strcmp(name, "count") == 0)
		return count(cell_stale_ms(call, HOUR_MS));
	if (strcmp(name, "sum") == 0)
		return sum(cell_stale_ms(call, HOUR_MS));
	if (strcmp(name, "add") == 0)
		return add(call);
	if (strncmp(name, "add@", 4) == 0)
		return add_at_node(call, name + 4);
	if (strcmp(name, "raise") == 0)
		return item_raise(call);
	if (strcmp(name, "visit") == 0)
		return visit_put(call, &(struct visit){ .id = 1 });
	return shell(call, name);
}

int main(int argc, char **argv)
{
	struct cell_call *call = cell_open("shop");
	int err = 0;

	for (int i = 1; !err && i < argc; i++)
		err = step(call, argv[i]);
	return cell_exit(call, err);
}
