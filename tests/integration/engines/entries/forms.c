/* Maps of several forms in one state. */
#include <cell/cell.h>
#include <string.h>

/* clang-format off */
enum side { BUY, SELL };
struct [[cell::message]] note { const char *text; };
struct order { enum side side; size_t n_notes; const struct note *notes; };

struct flag { bool key; bool has_value; double value; };
struct blob { int32_t key; size_t n_value; const uint8_t *value; };
struct noted { char key[4]; struct note value; };
struct ordered { uint64_t key; const struct order *value; };

struct [[cell::service("book"), db::persist]] book {
	size_t n_flags;  [[cell::map, db::entries]] const struct flag *flags;
	size_t n_blobs;  [[cell::map, db::entries]] const struct blob *blobs;
	int64_t between;
	size_t n_notes;  [[cell::map, db::entries]] const struct noted *notes;
	size_t n_orders; [[cell::map, db::entries]] const struct ordered *orders;
	size_t n_spare;  [[cell::map, db::entries]] const struct ordered *spare;
};

static const struct order order = { SELL, 1, &(const struct note){ "soon" } };
static const struct flag flags[] = { { true, false, 0 }, { false, true, 0.5 } };
static const struct blob blobs[] = { { 1, 0, NULL }, { -1, 2, (const uint8_t *)"\0a" } };
static const struct noted notes[] = { { { 'f', 'u', 'l', 'l' }, { "x" } } };
static const struct ordered orders[] = { { UINT64_MAX, &order }, { 0, NULL } };

[[cell::handler]]
static int fill(struct cell_call *, struct book *book)
{
	*book = (struct book){ 2, flags, 2, blobs, 7, 1, notes, 2, orders, 0, NULL };
	return 0;
}
/* clang-format on */

[[cell::handler]]
static int check(struct cell_call *call, struct book *book)
{
	if (book->n_flags != 2 || book->flags[0].value != 0.5 || book->flags[1].has_value)
		return cell_refuse(call, CELL_INTERNAL, "flags");
	if (book->n_blobs != 2 || book->blobs[0].value[1] != 'a' || book->blobs[1].n_value)
		return cell_refuse(call, CELL_INTERNAL, "blobs");
	if (book->n_notes != 1 || memcmp(book->notes[0].key, "full", 4) != 0 ||
	    strcmp(book->notes[0].value.text, "x") != 0)
		return cell_refuse(call, CELL_INTERNAL, "notes");
	if (book->n_orders != 2 || book->orders[0].value ||
	    strcmp(book->orders[1].value->notes[0].text, "soon") != 0)
		return cell_refuse(call, CELL_INTERNAL, "orders");
	return book->between == 7 && !book->n_spare ? 0 : CELL_INTERNAL;
}
