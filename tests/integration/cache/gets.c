/* gets: a plain and a cached get of the same row, each many times. For instructions.bats. */
#include <cell/cell.h>
#include <string.h>

#define GETS 2000

struct [[db::table]] plain {
	[[db::key]] uint64_t id;
	const char *owner, *city;
	int64_t balance;
	bool is_open;
};

struct [[db::table, cache::table("1h")]] cached {
	[[db::key]] uint64_t id;
	const char *owner, *city;
	int64_t balance;
	bool is_open;
};

static int plain_one(struct cell_call *call, uint64_t id)
{
	struct plain row;

	return plain_get(call, id, &row) ?: row.id != id;
}

static int cached_one(struct cell_call *call, uint64_t id)
{
	struct cached row;

	return cached_get(call, id, &row) ?: row.id != id;
}

/* Callgrind counts each call of this. */
int counted(struct cell_call *call, int (*get)(struct cell_call *, uint64_t));
__attribute__((noipa)) int counted(struct cell_call *call,
				   int (*get)(struct cell_call *, uint64_t))
{
	int err = 0;

	for (uint64_t i = 0; !err && i < GETS; i++)
		err = get(call, i % 8);
	return err;
}

int main(void)
{
	struct cell_call *call = cell_open("gets");
	uint64_t n;
	int err = 0;

	for (uint64_t id = 0; !err && id < 8; id++)
		err = plain_put(call, &(struct plain){ id, "Ada Lovelace", "London", 4500, true })
			?: cached_put(call, &(struct cached){ id, "Ada Lovelace", "London", 4500, true });
	/* The first round warms up. A count of rows ends a part of celldb's count. */
	for (int round = 0; !err && round < 2; round++)
		err = plain_count(call, &n) ?: counted(call, plain_one) ?: plain_count(call, &n)
			?: counted(call, cached_one);
	return cell_exit(call, err);
}
