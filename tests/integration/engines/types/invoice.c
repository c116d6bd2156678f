/* Decimals and dates in a table: as values, in keys and indexes, in rules and in statements. */
#include <cell/cell.h>
#include <cell/date.h>
#include <cell/decimal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct [[db::table]] invoice {
	[[db::key]] int64_t id;
	[[db::index, db::check(total > -1000.5)]] cell_decimal total;
	[[db::index, db::check(due >= "2000-01-01")]] cell_date due;
	[[db::default(0.190)]] cell_decimal rate;
	[[db::computed(total * rate)]] cell_decimal tax;
	bool has_paid;
	cell_decimal paid;
};

struct [[db::table]] tier {
	[[db::key]] cell_decimal price;
	int64_t n;
};

static struct cell_call *call;

#define MUST(condition)                                                                      \
	do {                                                                                 \
		if (!(condition)) {                                                          \
			fprintf(stderr, "line %d: %s\n", __LINE__, cell_error(call)->text);  \
			exit(1);                                                             \
		}                                                                            \
	} while (0)
#define IS(number, text)                                                                     \
	(strcmp(cell_decimal_format(number, (char[CELL_DECIMAL_TEXT_SIZE]){ 0 }), text) == 0)

static cell_decimal number(const char *text)
{
	cell_decimal parsed;

	MUST(cell_decimal_parse(text, &parsed) == 0);
	return parsed;
}

static cell_date day(const char *text)
{
	cell_date parsed;

	MUST(cell_date_parse(text, &parsed) == 0);
	return parsed;
}

static int64_t ids_of(struct invoice_cursor cursor)
{
	int64_t ids = 0;

	for (struct invoice *row; (row = invoice_next(&cursor));)
		ids = ids * 10 + row->id;
	MUST(invoice_end(&cursor) == 0);
	return ids;
}

static void rows_check(void)
{
	static const char *const totals[] = { "10.00", "9.5", "-20", "12345678901234567890.12",
					      "-3.25", "0.1" };
	struct invoice row;

	for (int i = 0; i < 6; i++) {
		row = (struct invoice){ .id = i + 1,
					.total = number(totals[i]),
					.due = day("2031-05-06") - i };
		MUST(invoice_insert(call, &row) == 0);
	}
	MUST(invoice_get(call, 4, &row) == 0 && IS(row.total, totals[3]) && !row.has_paid);
	MUST(invoice_get(call, 1, &row) == 0 && IS(row.total, "10.00") && IS(row.tax, "1.90000"));
	row.total = number("10.000");
	MUST(invoice_update(call, &row) == 0);
	MUST(invoice_get(call, 1, &row) == 0 && IS(row.total, "10.000"));
	MUST(ids_of(invoice_by_total_from(call, number("-1e3"))) == 356214);
	MUST(ids_of(invoice_by_total(call, number("9.500"))) == 2);
	MUST(ids_of(invoice_by_due_between(call, day("2031-05-02"), day("2031-05-04"))) == 543);
	row.total = number("-1000.50");
	MUST(invoice_update(call, &row) == CELL_FAILED_PRECONDITION);
	row = (struct invoice){ .id = 9, .due = day("1999-12-31") };
	MUST(invoice_put(call, &row) == CELL_FAILED_PRECONDITION);
	row.due = CELL_DATE_MAX + 1;
	MUST(invoice_put(call, &row) == CELL_OUT_OF_RANGE);
}

/* A transaction finds its own row by another spelling of the key, and sorts it by value. */
[[db::atomic]] static int tiers_add(struct cell_call *inner)
{
	struct tier_cursor cursor;
	struct tier row, *first;

	MUST(tier_put(inner, &(struct tier){ number("9.0"), 2 }) == 0);
	MUST(tier_get(inner, number("9.00"), &row) == 0 && row.n == 2);
	cursor = tier_each(inner);
	MUST((first = tier_next(&cursor)) && first->n == 2);
	return tier_end(&cursor);
}

static void keys_check(void)
{
	struct tier row;

	MUST(tier_insert(call, &(struct tier){ number("100.50"), 1 }) == 0);
	MUST(tier_insert(call, &(struct tier){ number("100.5"), 1 }) == CELL_ALREADY_EXISTS);
	MUST(tier_get(call, number("1005e-1"), &row) == 0 && IS(row.price, "100.50"));
	MUST(tiers_add(call) == 0);
	MUST(tier_get(call, number("9"), &row) == 0 && IS(row.price, "9.0"));
	MUST(tier_put(call, &(struct tier){ number("9.000"), 3 }) == 0);
	MUST(tier_get(call, number("9"), &row) == 0 && row.n == 3);
	MUST(tier_delete(call, number("9")) == 0);
}

#ifdef QUERIES
[[db::query("SELECT id FROM invoice WHERE total > $1 AND due <= $2 ORDER BY total LIMIT 1")]]
int next_above(struct cell_call *call, cell_decimal total, cell_date due, int64_t *ret);
[[db::query("SELECT decimal_sum(total) FROM invoice WHERE total > 0 AND due > '2031-01-01'")]]
int sum_of(struct cell_call *call, cell_decimal *ret);
[[db::query("SELECT min(due) FROM invoice WHERE total IN ('9.50', '-20.0')")]]
int first_due(struct cell_call *call, cell_date *ret);
[[db::exec("UPDATE tier SET n = n + 1 WHERE price = $1")]]
int tier_count_up(struct cell_call *call, cell_decimal price);
[[db::exec("UPDATE invoice SET paid = decimal_sub(total, $1), due = $2 WHERE id = 6")]]
int pay(struct cell_call *call, cell_decimal discount, cell_date due);

[[db::atomic]] static int tier_change(struct cell_call *inner)
{
	struct tier row;

	MUST(tier_count_up(inner, number("100.500")) == 0);
	MUST(tier_get(inner, number("100.5"), &row) == 0 && row.n == 2);
	return 0;
}

static void statements_check(void)
{
	struct invoice row;
	cell_decimal sum;
	cell_date due;
	int64_t id;

	MUST(next_above(call, number("9.50"), day("2031-05-06"), &id) == 0 && id == 1);
	MUST(next_above(call, number("-20"), day("2031-05-05"), &id) == 0 && id == 5);
	MUST(sum_of(call, &sum) == 0 && IS(sum, "12345678901234567909.720"));
	MUST(first_due(call, &due) == 0 && due == day("2031-05-04"));
	MUST(pay(call, number("0.03"), due) == 0);
	MUST(invoice_get(call, 6, &row) == 0 && IS(row.paid, "0.07") && row.due == due);
	MUST(tier_change(call) == 0);
}
#endif

int main(void)
{
	call = cell_open("shop");
	rows_check();
	keys_check();
#ifdef QUERIES
	statements_check();
#endif
	return cell_exit(call, 0);
}
