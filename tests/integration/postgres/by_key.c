/* An UPDATE by key, while another connection changes the row before the commit. */
#include <cell/cell.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct [[postgres::table]] stock {
	[[postgres::key]] const char *shop;
	[[postgres::key]] int32_t id;
	bool has_n;
	int32_t n;
	[[postgres::check(sold + kept == 0)]] int64_t sold;
	int64_t kept;
	const char *note;
};

[[postgres::exec(
	"UPDATE stock AS s SET n = s.n - $1, sold = sold + 1, kept = kept - 1, note = $2 WHERE id = 7 AND s.shop = $3")]] int
sell(struct cell_call *call, int32_t by, const char *note, const char *shop, uint64_t *ret_n);
[[postgres::query("SELECT coalesce(n, 0) FROM stock", atomic = true)]] int left(
	struct cell_call *call, int32_t *ret);

static const char *what;      /* the transaction does after its statement */
static const char *statement; /* psql runs it then, once */
static int n_runs;
static uint64_t n_rows;
static int32_t seen;

static int meddle(void)
{
	if (n_runs > 1)
		return 0;
	if (setenv("STATEMENT", statement, 1) || system("\"$PSQL\" -Xqc \"$STATEMENT\""))
		return CELL_INTERNAL;
	return 0;
}

[[postgres::atomic]] static int sell_undone(struct cell_call *call)
{
	return sell(call, 3, "sold", "Rome", &n_rows) ?: CELL_OUT_OF_RANGE;
}

[[postgres::atomic]] static int transact(struct cell_call *call)
{
	struct stock stock = { 0 };
	int r;

	n_runs++;
	if (strcmp(what, "undo") == 0) {
		(void)sell_undone(call);
		return meddle()
			       ?: stock_put(call,
					    &(struct stock){ .shop = "Oslo", .note = "" });
	}
	r = sell(call, 3, "sold", "Rome", &n_rows) ?: meddle();
	if (r || !n_rows)
		return r;
	if (strcmp(what, "again") == 0)
		return sell(call, 3, "again", "Rome", &n_rows);
	if (strcmp(what, "reorder") == 0)
		return stock_put(call, &(struct stock){ .shop = "Oslo", .note = "" })
			       ?: stock_delete(call, "Oslo", 0);
	if (strcmp(what, "query") == 0)
		return left(call, &seen);
	if (strcmp(what, "refuse") == 0)
		return CELL_PERMISSION_DENIED;
	if (strcmp(what, "get") == 0)
		r = stock_get(call, "Rome", 7, &stock);
	seen = stock.n;
	return r;
}

int main(int, char **argv)
{
	struct cell_call *call = cell_open("shop");
	int r;

	what = argv[1];
	statement = argv[2];
	r = transact(call);
	printf("%s runs=%d rows=%d seen=%d\n", cell_status_name(r), n_runs, (int)n_rows,
	       seen);
	return cell_exit(call, 0);
}
