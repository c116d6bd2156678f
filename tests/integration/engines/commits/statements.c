/* ON CONFLICT, RETURNING and the names of enums. With an argument: count so many hits. */
#include <cell/cell.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MUST(claim)                                                                          \
	do {                                                                                 \
		if (!(claim)) {                                                              \
			printf("line %d: %s\n", __LINE__, cell_error(call)->text);           \
			exit(1);                                                             \
		}                                                                            \
	} while (0)

enum status { NEW, PAID, X = -1000 };

struct [[db::table]] bill {
	[[db::key, db::serial]] uint64_t id;
	[[db::unique]] const char *name;
	[[db::default(3), db::check(cents < 100)]] int32_t cents;
	[[db::computed(cents * 2)]] int32_t twice;
	[[db::default(NEW)]] enum status status;
	bool has_note;
	const char *note;
};
struct [[db::table]] hit {
	[[db::key]] const char *page;
	[[db::key]] int32_t day;
	int64_t n;
};
struct [[db::table]] tag {
	[[db::key]] char name[8];
};
struct seen {
	int32_t day;
	int64_t more;
};

[[db::exec("INSERT INTO bill (name) VALUES ($1) RETURNING *")]]
int bill_open(struct cell_call *call, const char *name, struct bill *ret);
[[db::exec("INSERT INTO bill (name, status) VALUES ($1, 'PAID'), ($2, 'X'), ($1, 'NEW') "
	   "ON CONFLICT DO NOTHING")]]
int bills_offer(struct cell_call *call, const char *one, const char *other, uint64_t *ret_n);
[[db::exec(
	"INSERT INTO bill AS b (name, cents, status) VALUES ($1, $2, 'PAID') ON CONFLICT (name) "
	"DO UPDATE SET cents = b.cents + excluded.cents, note = $3, status = excluded.status "
	"WHERE b.status <> 'X' AND excluded.status = 'PAID' RETURNING twice")]]
int bill_charge(struct cell_call *call, const char *name, int32_t cents, bool has_note,
		const char *note, int32_t *ret);
[[db::exec(
	"INSERT INTO bill (name) VALUES ($1) ON CONFLICT (name) DO UPDATE SET cents = NULL")]]
int bill_spoil(struct cell_call *call, const char *name);
[[db::exec("UPDATE bill SET status = CASE status WHEN 'NEW' THEN 'PAID' ELSE 'NEW' END "
	   "WHERE status IN ('NEW', 'PAID') RETURNING *",
	   full_scan = true)]]
int bills_flip(struct cell_call *call, size_t *ret_n, struct bill **ret_rows);
[[db::exec("UPDATE bill SET status = 'X' RETURNING name")]]
int bill_void_only(struct cell_call *call, const char **ret);
[[db::exec("DELETE FROM bill WHERE 'X' = status RETURNING name", full_scan = true)]]
int bill_purge(struct cell_call *call, const char **ret);
[[db::query("SELECT count(*) FROM bill b WHERE b.status = 'PAID'", atomic = true,
	    full_scan = true)]]
int bills_paid(struct cell_call *call, int64_t *ret);

[[db::exec(
	"INSERT INTO hit VALUES ($1, $2, 1) ON CONFLICT (day, page) DO UPDATE SET n = n + 1 "
	"RETURNING n")]]
int hit_add(struct cell_call *call, const char *page, int32_t day, int64_t *ret);
[[db::exec(
	"INSERT INTO hit VALUES ('a', $1, 1), ('a', $2, 1) ON CONFLICT DO UPDATE SET n = 9")]]
int hits_set(struct cell_call *call, int32_t one, int32_t other, uint64_t *ret_n);
[[db::exec("DELETE FROM hit WHERE page = 'a' RETURNING day, n + 1 AS more")]]
int hits_take(struct cell_call *call, size_t *ret_n, struct seen **ret_rows);
[[db::exec(
	"INSERT INTO tag SELECT name FROM bill ON CONFLICT (name) DO NOTHING RETURNING name")]]
int tags_add(struct cell_call *call, size_t *ret_n, struct tag **ret_rows);

static void bills_try(struct cell_call *call)
{
	struct bill ada, *rows;
	const char *name;
	int32_t twice;
	int64_t paid;
	uint64_t n;
	size_t n_rows;

	MUST(bill_open(call, "ada", &ada) == 0 && ada.id && ada.twice == 6 && !ada.has_note);
	MUST(bill_open(call, "ada", &ada) == CELL_ALREADY_EXISTS);
	MUST(bills_offer(call, "bob", "ada", &n) == 0 && n == 1);
	MUST(bills_offer(call, "bob", "eve", &n) == 0 && n == 1);
	MUST(bills_paid(call, &paid) == 0 && paid == 1);

	MUST(bill_charge(call, "ada", 4, true, "late", &twice) == 0 && twice == 14);
	MUST(bill_get(call, ada.id, &ada) == 0 && ada.cents == 7 && ada.status == PAID &&
	     strcmp(ada.note, "late") == 0);
	MUST(bill_charge(call, "ada", 1, false, "", &twice) == 0 && twice == 16);
	MUST(bill_charge(call, "ada", 99, false, "", &twice) == CELL_FAILED_PRECONDITION);
	MUST(bill_spoil(call, "ada") == CELL_FAILED_PRECONDITION);
	MUST(bill_get(call, ada.id, &ada) == 0 && ada.cents == 8 && !ada.has_note);
	MUST(bill_charge(call, "eve", 4, false, "", &twice) == CELL_NOT_FOUND);
	MUST(bill_charge(call, "kim", 5, true, "unused", &twice) == 0 && twice == 10);

	MUST(bill_void_only(call, &name) == CELL_FAILED_PRECONDITION);
	MUST(bills_flip(call, &n_rows, &rows) == 0 && n_rows == 3);
	MUST(rows[0].id == ada.id && rows[0].status == NEW && !rows[2].has_note);
	MUST(bill_purge(call, &name) == 0 && strcmp(name, "eve") == 0);
	MUST(bill_purge(call, &name) == CELL_NOT_FOUND);
	MUST(bill_count(call, &n) == 0 && n == 3);
}

static void keys_try(struct cell_call *call)
{
	struct seen *seen;
	struct tag *tags;
	int64_t hits;
	uint64_t n;
	size_t n_rows;

	MUST(tag_put(call, &(struct tag){ "bob" }) == 0);
	MUST(tags_add(call, &n_rows, &tags) == 0 && n_rows == 2 &&
	     strcmp(tags[1].name, "kim") == 0);
	MUST(tags_add(call, &n_rows, &tags) == 0 && n_rows == 0);

	/* Each statement sees the one before it. A failed one leaves the others. */
	MUST(cell_txn_begin(call) == 0);
	MUST(hit_add(call, "a", 1, &hits) == 0 && hits == 1);
	MUST(hit_add(call, "a", 1, &hits) == 0 && hits == 2);
	MUST(hits_set(call, 2, 2, &n) == CELL_INVALID_ARGUMENT);
	MUST(hits_set(call, 1, 2, &n) == 0 && n == 2);
	MUST(cell_txn_end(call, 0) == 0);

	MUST(hits_take(call, &n_rows, &seen) == 0 && n_rows == 2);
	MUST(seen[0].more * seen[0].day + seen[1].more * seen[1].day == 10 * 1 + 2 * 2);
	MUST(hit_count(call, &n) == 0 && n == 0);
}

int main(int argc, char **argv)
{
	struct cell_call *call = cell_open("statements");

	for (int i = 0; argc == 2 && i < atoi(argv[1]); i++) {
		int64_t hits;

		MUST(hit_add(call, "b", i, &hits) == 0);
		printf("%d %d\n", i, (int)hits);
	}
	if (argc == 1) {
		bills_try(call);
		keys_try(call);
	}
	return 0;
}
