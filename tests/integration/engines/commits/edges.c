/* Many rows, sealed and computed columns, and an adopted table in the same transaction. */
#include <cell/cell.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ROWS 300

#define MUST(claim)                                                                          \
	do {                                                                                 \
		if (!(claim)) {                                                              \
			printf("line %d: %s\n", __LINE__, cell_error(call)->text);           \
			exit(1);                                                             \
		}                                                                            \
	} while (0)

struct [[db::table]] owner {
	[[db::key]] int64_t id;
	[[db::unique]] int64_t badge;
};
struct [[db::table]] shelf {
	[[db::key]] int64_t id;
	[[db::ref("owner", on_delete = cascade)]] int64_t owner;
	int32_t place;
	[[db::unique, db::computed(place * 2)]] int32_t offset_cm;
	[[db::encrypted]] const char *code;
};
struct [[db::table]] book {
	[[db::key]] int64_t id;
	[[db::ref("shelf", on_delete = cascade)]] int64_t shelf;
};
struct [[db::table]] side {
	[[db::key]] int64_t id;
	[[db::unique]] bool is_left;
};

[[db::exec("UPDATE shelf SET place = $1 - place")]]
int shelves_turn(struct cell_call *call, int32_t end, uint64_t *ret_n);
[[db::exec("UPDATE side SET is_left = NOT is_left")]] int sides_turn(struct cell_call *call);
[[db::query("SELECT count(*) FROM book", atomic = true)]]
int books(struct cell_call *call, int64_t *ret);

[[db::atomic]] static int fill(struct cell_call *call)
{
	int r = 0;

	for (int i = 1; !r && i <= ROWS; i++)
		r = book_put(call, &(struct book){ i, i })
			    ?: shelf_put(call, &(struct shelf){ i, 1, i, 0, "old" });
	return r ?: owner_put(call, &(struct owner){ 1, 1 });
}

[[db::atomic]] static int replace(struct cell_call *call, int64_t *ret_books)
{
	return shelf_delete(call, 1) ?: books(call, ret_books) ?: owner_insert(call, &(struct owner){ 2, 2 }) ?: shelf_insert(call, &(struct shelf){ 1, 2, 0, 0, "new" });
}

[[db::atomic]] static int badges_swap(struct cell_call *call)
{
	return owner_put(call, &(struct owner){ 1, 2 })
		       ?: owner_put(call, &(struct owner){ 2, 1 });
}

[[db::atomic]] static int owner_replace(struct cell_call *call)
{
	return book_put(call, &(struct book){ ROWS + 1, 1 }) ?: owner_delete(call, 2) ?: owner_insert(call, &(struct owner){ 2, 2 });
}

int main(void)
{
	struct cell_call *call = cell_open("edges");
	struct shelf shelf;
	int64_t seen;
	uint64_t n;

	MUST(fill(call) == 0);
	MUST(shelves_turn(call, ROWS + 1, &n) == 0 && n == ROWS);
	MUST(shelf_by_offset_cm(call, 2, &shelf) == 0 && shelf.id == ROWS);
	MUST(strcmp(shelf.code, "old") == 0);
	MUST(replace(call, &seen) == 0 && seen == ROWS);
	MUST(book_count(call, &n) == 0 && n == ROWS);

	/* The adopted table gets each write in its turn. */
	MUST(badges_swap(call) == CELL_ALREADY_EXISTS);
	MUST(owner_replace(call) == 0);
	MUST(book_count(call, &n) == 0 && n == ROWS - 1);

	MUST(side_put(call, &(struct side){ 1, true }) == 0);
	MUST(side_put(call, &(struct side){ 2, false }) == 0);
	MUST(sides_turn(call) == CELL_FAILED_PRECONDITION);
	puts(cell_error(call)->text);
	return 0;
}
