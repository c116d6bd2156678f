/*
 * A table of each mode.
 *
 *	shop fill     put a row into each
 *	shop stale    print a balance, the users by cursor and by count, and the rows of the
 *cache shop fresh    read as usual shop atomic   raise a balance in a transaction whose call
 *allows stale reads
 */
#include <cell/cell.h>
#include <stdio.h>
#include <string.h>

#define HOUR_MS 3600000

struct [[db::table]] cache {
	[[db::key]] uint64_t id;
};

struct [[db::table(replicate = "raft")]] user
{
	[[db::key]] uint64_t id;
	int64_t balance;
	/* more */
};

struct [[db::table(replicate = "gossip")]] page
{
	[[db::key]] uint64_t id;
	[[db::merge(sum)]] int64_t views;
};

struct [[db::table(replicate = "sharded", key = id)]] post
{
	[[db::key]] uint64_t id;
};

static int fill(struct cell_call *call)
{
	int err = cache_put(call, &(struct cache){ 1 });

	err = err ? err : user_put(call, &(struct user){ .id = 1, .balance = 10 });
	err = err ? err : page_put(call, &(struct page){ 1, 5 });
	return err ? err : post_put(call, &(struct post){ 1 });
}

static int look(struct cell_call *call)
{
	struct user_cursor all = user_each(call);
	uint64_t n_seen = 0, n_users = 0, n_cached = 0;
	struct user user;
	int err;

	while (user_next(&all))
		n_seen++;
	err = user_end(&all);
	err = err ? err : user_get(call, 1, &user);
	err = err ? err : user_count(call, &n_users);
	err = err ? err : cache_count(call, &n_cached);
	if (!err)
		printf("%" PRId64 " %" PRIu64 " %" PRIu64 " %" PRIu64 "\n", user.balance,
		       n_seen, n_users, n_cached);
	return err;
}

[[db::atomic]] static int pay(struct cell_call *call)
{
	struct user user;
	int err = user_get(call, 1, &user);

	if (err)
		return err;
	puts("read");
	user.balance++;
	return user_put(call, &user);
}

int main(int argc, char **argv)
{
	struct cell_call *call = cell_open("shop"), *stale = cell_stale_ms(call, HOUR_MS);
	const char *verb = argc > 1 ? argv[1] : "";

	return cell_exit(call, strcmp(verb, "fill") == 0     ? fill(call)
			       : strcmp(verb, "stale") == 0  ? look(stale)
			       : strcmp(verb, "atomic") == 0 ? pay(stale)
							     : look(cell_stale_ms(stale, 0)));
}
