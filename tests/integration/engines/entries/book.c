/* A service with a persistent map. It also tells what its last commit wrote. */
#include <cell/cell.h>
#include <cell/memo.h>
#include <string.h>
#include <table.cell.h>

/* clang-format off */
struct position { const char *key; int64_t value; };

struct [[cell::service("book"), db::persist]] book {
	size_t n_positions;
	[[cell::map, db::entries]] struct position *positions;
};

struct [[db::table]] plain { [[db::key]] const char *key; int64_t value; };

struct [[cell::message]] change { const char *key; int64_t value; bool fails; };
struct [[cell::message]] range { int64_t from, to; };
struct [[cell::message]] summary { uint64_t n; int64_t sum; const char *first; };
struct [[cell::message]] cost { uint64_t writes, bytes; };
/* clang-format on */

static struct cost last;

static void on_commit(struct cell_call *, const char *,
		      const struct table_commit_request *request, uint64_t)
{
	last = (struct cost){ .writes = request->n_writes };
	for (size_t i = 0; i < request->n_writes; i++)
		last.bytes += request->writes[i].n_row;
}

[[cell::start]]
static int begin(struct cell_call *call, struct book *book)
{
	(void)book;
	return cell_on_commit(call, on_commit);
}

static struct position *position_find(struct book *book, const char *key)
{
	for (size_t i = 0; i < book->n_positions; i++)
		if (strcmp(book->positions[i].key, key) == 0)
			return &book->positions[i];
	return NULL;
}

static int position_add(struct cell_call *call, struct book *book, const char *key,
			int64_t by)
{
	struct position *position = position_find(book, key);

	if (!position)
		return cell_append(call, book->n_positions, book->positions,
				   (struct position){ key, by });
	position->value += by;
	return 0;
}

[[cell::handler]]
static int add(struct cell_call *call, struct book *book, const struct change *in)
{
	const int err = position_add(call, book, in->key, in->value);

	return in->fails ? cell_refuse(call, CELL_FAILED_PRECONDITION, "on purpose") : err;
}

/* From the entry "bank" to another. */
[[cell::handler]]
static int pay(struct cell_call *call, struct book *book, const struct change *in)
{
	return position_add(call, book, "bank", -in->value)
		       ?: position_add(call, book, in->key, in->value);
}

[[cell::handler]]
static int drop(struct cell_call *call, struct book *book, const struct change *in)
{
	struct position *position = position_find(book, in->key);

	if (!position)
		return cell_refuse(call, CELL_NOT_FOUND, "no such entry");
	*position = book->positions[--book->n_positions];
	return 0;
}

/* It does not look whether the keys are new. */
[[cell::handler]]
static int fill(struct cell_call *call, struct book *book, const struct range *in)
{
	int err = 0;

	for (int64_t i = in->from; !err && i < in->to; i++) {
		const char *key = cell_arena_printf(cell_arena(call), "k%" PRId64, i);

		err = cell_append(call, book->n_positions, book->positions,
				  (struct position){ key, 1 });
	}
	return err;
}

[[cell::handler]]
static int show(struct cell_call *call, struct book *book, struct summary *out)
{
	out->n = book->n_positions;
	out->first = "";
	for (size_t i = 0; i < book->n_positions; i++) {
		out->sum += book->positions[i].value;
		if (i < 9)
			out->first = cell_arena_printf(cell_arena(call), "%s%s=%" PRId64 ";",
						       out->first, book->positions[i].key,
						       book->positions[i].value);
	}
	return 0;
}

[[cell::handler]]
static int put(struct cell_call *call, struct book *, const struct change *in)
{
	return plain_put(call, &(struct plain){ in->key, in->value });
}

[[cell::handler]]
static int cost(struct cell_call *, struct book *, struct cost *out)
{
	*out = last;
	last = (struct cost){ 0 };
	return 0;
}
