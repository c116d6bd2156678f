/* A cell whose tables have cache::table. shelf.bash makes its variants. */
#include <cell/cell.h>
#include <string.h>

[[cell::service("shelf")]];

struct [[cell::message, db::table, cache::table("1h")]] book {
	[[db::key]] uint64_t id;
	const char *title;
	int64_t cents;
#ifdef MIGRATED
	[[db::computed(cents * 3)]] int64_t gross;
#else
	[[db::computed(cents * 2)]] int64_t gross;
#endif
};

struct [[cell::message]] which { uint64_t id; const char *word; };

[[cell::handler]]
static int get(struct cell_call *call, const struct which *in, struct book *out)
{
	return book_get(call, in->id, out);
}

[[cell::handler]]
static int put(struct cell_call *call, const struct book *in)
{
	return book_put(call, in);
}

[[cell::handler, db::atomic]]
static int get_atomically(struct cell_call *call, const struct which *in, struct book *out)
{
	return book_get(call, in->id, out);
}

/* Adds 100 cents, one at a time, without a transaction. */
[[cell::handler]]
static int add(struct cell_call *call, const struct which *in)
{
	for (int n = 0; n < 100;) {
		struct book book;
		int err = book_get(call, in->id, &book);

		if (err)
			return err;
		book.cents++;
		err = book_put(call, &book);
		if (err && err != CELL_ABORTED)
			return err;
		n += !err;
	}
	return 0;
}

/* Twice, so that the row is in the cache afterwards. CENTS of -1: there is no row. */
static int expect(struct cell_call *call, uint64_t id, int64_t cents, const char *after)
{
	for (int i = 0; i < 2; i++) {
		struct book book = { .cents = -1 };
		int err = book_get(call, id, &book);

		if (err && err != CELL_NOT_FOUND)
			return err;
		if (book.cents != cents)
			return cell_refuse(call, CELL_DATA_LOSS, "%" PRId64 " after %s", book.cents,
					   after);
	}
	return 0;
}

[[db::atomic]]
static int put_atomically(struct cell_call *call, const struct book *book)
{
	return book_put(call, book) ?: expect(call, book->id, book->cents, "a transaction's put");
}

/* Each read must show the write before it. */
[[cell::handler]]
static int own(struct cell_call *call, const struct which *in)
{
	const uint64_t id = in->id;
	int err = 0;

	for (int round = 0; !err && round < 5; round++)
		err = expect(call, id, -1, "nothing")
			?: book_insert(call, &(struct book){ .id = id, .cents = 1 })
			?: expect(call, id, 1, "an insert")
			?: book_update(call, &(struct book){ .id = id, .cents = 2 })
			?: expect(call, id, 2, "an update")
			?: put_atomically(call, &(struct book){ .id = id, .cents = 3 })
			?: expect(call, id, 3, "a transaction")
			?: book_delete(call, id)
			?: expect(call, id, -1, "a delete");
	return err;
}

#ifdef IN_POSTGRES
[[postgres::query("UPDATE book SET cents = cents + 1 WHERE id = $1 RETURNING cents")]]
int book_raise(struct cell_call *call, int64_t id, int64_t *ret_cents);

[[cell::handler]]
static int own_sql(struct cell_call *call, const struct which *in)
{
	int64_t cents;
	int err = 0;

	for (int round = 0; !err && round < 5; round++)
		err = book_raise(call, (int64_t)in->id, &cents) ?: expect(call, in->id, cents, "SQL");
	return err;
}
#endif

#ifndef ONLY_BOOKS
struct [[cell::message, db::table, cache::table("1h")]] note {
	[[db::key, db::ref("book", on_delete = cascade)]] uint64_t book;
	[[db::key]] const char *reader;
#ifndef IN_POSTGRES
	[[db::encrypted]]
#endif
	const char *text;
	[[db::expires]] cell_time until;
};

struct [[cell::message]] said { const char *text; };

[[cell::handler]]
static int read_note(struct cell_call *call, const struct which *in, struct said *out)
{
	struct note note;
	int err = note_get(call, in->id, in->word, &note);

	out->text = err ? "" : note.text;
	return err;
}

/* The result names no row itself. */
[[cell::handler, cache::memoize("1h")]]
static int label(struct cell_call *call, const struct which *in, struct said *out)
{
	struct book book;
	int err = book_get(call, in->id, &book);

	if (!err)
		out->text = cell_arena_printf(cell_arena(call), "%s!", book.title);
	return err;
}

[[db::atomic]] static int title_read(struct cell_call *call, uint64_t id, struct said *out)
{
	struct book book;
	int err = book_get(call, id, &book);

	if (!err)
		out->text = book.title;
	return err;
}

[[cell::handler, cache::memoize("1h")]]
static int fresh_label(struct cell_call *call, const struct which *in, struct said *out)
{
	return title_read(call, in->id, out);
}
#endif
