/* borrows CASE: cache::borrow, for borrow.bats. */
#include <assert.h>
#include <cell/cell.h>
#include <cell/hook.h>
#include <string.h>

#define BORROWS 2000
#define LARGE   (64 << 10)

struct [[db::table, cache::table("1h"), cache::borrow]] page {
	[[db::key]] uint64_t id;
	const char *text;
};

struct [[db::table(prefix = "tile"), cache::table("1h"), cache::borrow]] map_tile {
	[[db::key]] char layer[8];
	[[db::key]] const char *name;
	[[db::key]] uint8_t hash[4];
	size_t n_heights;
	const int64_t *heights;
};

struct [[cell::oneof]] pay {
	enum { PAY_NONE, PAY_CENTS, PAY_IBAN } kind;
	union {
		int64_t cents;
		const char *iban;
	};
};

struct [[db::table, db::find, cache::table("1h"), cache::borrow]] sale {
	[[db::key]] uint64_t id;
	struct pay pay;
};

static const char *text_of(char letter, size_t len)
{
	static char text[LARGE + 1];

	text[len] = '\0';
	return memset(text, letter, len);
}

static void put(struct cell_call *call, uint64_t id, char letter, size_t len)
{
	assert(page_put(call, &(struct page){ .id = id, .text = text_of(letter, len) }) == 0);
}

/* The first borrows are misses, until the cell cache has answered. */
static const struct page *lent(struct cell_call *call, uint64_t id)
{
	const struct page *before = NULL, *page = NULL;

	for (int i = 0; !page || page != before; i++) {
		before = page;
		assert(i < 1000 && page_borrow(call, id, &page) == 0);
	}
	return page;
}

static int borrow_first(struct cell_call *call, void *ret_page)
{
	return page_borrow(call, 1, ret_page);
}

[[db::atomic]] static int borrow_own_write(struct cell_call *call)
{
	const struct page *page;

	put(call, 1, 't', 3);
	assert(page_borrow(call, 1, &page) == 0 && strcmp(page->text, "ttt") == 0);
	return CELL_CANCELLED;
}

static int outlive(struct cell_call *call, void *userdata)
{
	const size_t len = *(size_t *)userdata;
	const struct page *old, *new;

	put(call, 1, 'a', len);
	old = lent(call, 1);
	assert(borrow_own_write(call) == CELL_CANCELLED);
	put(call, 1, 'b', len);
	new = lent(call, 1);
	assert(page_delete(call, 1) == 0);
	assert(page_borrow(call, 1, &new) == CELL_NOT_FOUND);
	assert(strcmp(old->text, text_of('a', len)) == 0);
	assert(strcmp(new->text, text_of('b', len)) == 0);
	return 0;
}

static int warm(struct cell_call *call, void *)
{
	(void)lent(call, 1);
	return 0;
}

static void outlive_branch(struct cell_call *call)
{
	const struct page *page;

	put(call, 1, 'c', LARGE);
	assert(cell_call_apart(call, warm, NULL) == 0);
	assert(cell_branch_join(call, cell_branch_start(call, borrow_first, &page)) == 0);
	put(call, 1, 'd', LARGE);
	assert(strcmp(page->text, text_of('c', LARGE)) == 0);
}

/* They are more than the process's memory for entries, and than a call may hold. */
static int outlive_evictions(struct cell_call *call, void *)
{
	const struct page *pages[300];

	for (uint64_t id = 0; id < 300; id++) {
		put(call, 100 + id, (char)('a' + id % 26), 1000);
		assert(page_borrow(call, 100 + id, &pages[id]) == 0);
		assert(page_borrow(call, 100 + id, &pages[id]) == 0);
	}
	for (uint64_t id = 0; id < 300; id++)
		assert(strcmp(pages[id]->text, text_of((char)('a' + id % 26), 1000)) == 0);
	return 0;
}

static void borrow_by_columns(struct cell_call *call)
{
	static const int64_t heights[500] = { [499] = 7 };
	const struct map_tile row = { .layer = "sea",
				      .name = "north",
				      .hash = { 1, 2, 3, 4 },
				      .n_heights = 500,
				      .heights = heights };
	const struct map_tile *tiles[3];

	assert(tile_put(call, &row) == 0);
	for (int i = 0; i < 3; i++)
		assert(tile_borrow(call, "sea", "north", row.hash, &tiles[i]) == 0);
	assert(tiles[1] == tiles[2] && tiles[2]->heights[499] == 7);
	assert(tile_borrow(call, "se", "north", row.hash, tiles) == CELL_NOT_FOUND);
	assert(tile_borrow(call, "a long layer", "", row.hash, tiles) ==
	       CELL_INVALID_ARGUMENT);
}

static void borrow_union(struct cell_call *call)
{
	const struct sale by_iban = {
		.id = 1, .pay = { .kind = PAY_IBAN, .iban = text_of('i', 4000) }
	};
	const struct sale in_cash = { .id = 1, .pay = { .kind = PAY_CENTS, .cents = 7 } };
	const struct sale *sales[3], *found;
	struct sale_cursor cursor;

	assert(sale_put(call, &by_iban) == 0);
	for (int i = 0; i < 3; i++)
		assert(sale_borrow(call, 1, &sales[i]) == 0);
	assert(sales[1] == sales[2]);
	assert(sale_put(call, &in_cash) == 0);
	cursor = sale_find(call, &(struct sale_where){ .id = DB_EQ(1) });
	found = sale_next(&cursor);
	assert(found && found->pay.kind == PAY_CENTS && found->pay.cents == 7);
	assert(sale_end(&cursor) == 0);
	assert(sales[2]->pay.kind == PAY_IBAN);
	assert(strcmp(sales[2]->pay.iban, text_of('i', 4000)) == 0);
}

/* Callgrind counts each call of this. */
void counted(struct cell_call *call, uint64_t id);
__attribute__((noipa)) void counted(struct cell_call *call, uint64_t id)
{
	const struct page *page;

	for (int i = 0; i < BORROWS; i++)
		assert(page_borrow(call, id, &page) == 0 && page->text[63] == 'x');
}

int main(int, char **argv)
{
	struct cell_call *call = cell_open("borrows");

	if (strcmp(argv[1], "count") == 0) {
		put(call, 2, 'x', 64);
		put(call, 3, 'x', LARGE);
		for (uint64_t id = 2; id <= 3; id++)
			counted(call, lent(call, id)->id);
		return cell_exit(call, 0);
	}
	assert(cell_call_apart(call, outlive, &(size_t){ 64 }) == 0);
	assert(cell_call_apart(call, outlive, &(size_t){ LARGE }) == 0);
	outlive_branch(call);
	assert(cell_call_apart(call, outlive_evictions, NULL) == 0);
	borrow_by_columns(call);
	borrow_union(call);
	return cell_exit(call, 0);
}
