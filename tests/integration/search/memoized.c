/* Counts the hits of each new row twice, and prints how many searches that took. */
#include <cell/cell.h>
#include <cell/search.h>
#include <stdio.h>

#define ROWS 500

struct [[db::table, search::index]] room {
	[[db::key]] uint64_t id;
	[[search::text]] const char *name;
};

static unsigned n_searches;

[[cache::memoize(ttl = "1h", until = "room:*")]]
static int count(struct cell_call *call, const char *text, uint64_t *ret)
{
	struct room_hit_cursor hits = room_search(call, text, NULL);

	n_searches++;
	*ret = hits.found.total;
	return room_hit_end(&hits);
}

static int rooms_add(struct cell_call *call, uint64_t first)
{
	static struct room rooms[ROWS];

	for (size_t i = 0; i < ROWS; i++)
		rooms[i] = (struct room){ .id = first + i, .name = "wide" };
	return room_put_all(call, rooms, ROWS);
}

int main(void)
{
	struct cell_call *call = cell_open("shop");
	uint64_t n = 0;
	int err = 0;

	for (uint64_t i = 0; !err && i < 4; i++) {
		err = rooms_add(call, i * ROWS);
		for (int k = 0; !err && k < 2; k++)
			err = count(call, "wide", &n);
		printf("%" PRIu64 " ", n);
	}
	printf("in %u\n", n_searches);
	return cell_exit(call, err);
}
