/*
 * Carts in a custom table. The arguments are steps of one call, which has one struct.
 *
 *	get ID, peek ID   read a cart into the struct, or into another one
 *	new ID            make the struct an empty cart
 *	add N, remove N   change its items
 *	put, insert, update, delete, show, each, begin, end
 *	watch N           print N changes
 *	shop FIRST N      add N items to the carts, and print each that is acknowledged
 *	sh COMMAND        let something happen meanwhile
 *	try STEP          print how a step without a word ends, and go on
 */
#include <cell/cell.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CARTS 4
/* The merge fails for these items. */
#define POISON  (-1)
#define NEW_KEY (-2)

#if defined(GOSSIP)
struct [[db::table(replicate = "gossip")]] cart {
#elif defined(LOCAL)
struct [[db::table]] cart {
#else
struct [[db::table(replicate = "custom", merge = cart_merge)]] cart {
#endif
	[[db::key]] int64_t id;
	size_t n_items;
	const int64_t *items;
#ifdef NEWER
	[[db::encrypted, db::default("")]] const char *note;
#endif
};

static int item_add(struct cell_call *call, struct cart *cart, int64_t item)
{
	int64_t *items =
		cell_arena_alloc(cell_arena(call), (cart->n_items + 1) * sizeof *items);
	size_t n = 0;

	if (!items)
		return CELL_RESOURCE_EXHAUSTED;
	for (size_t i = 0; i < cart->n_items; i++)
		if (cart->items[i] < item)
			items[n++] = cart->items[i];
	items[n++] = item;
	for (size_t i = 0; i < cart->n_items; i++)
		if (cart->items[i] > item)
			items[n++] = cart->items[i];
	cart->items = items;
	cart->n_items = n;
	return 0;
}

static bool has_item(const struct cart *cart, int64_t item)
{
	for (size_t i = 0; i < cart->n_items; i++)
		if (cart->items[i] == item)
			return true;
	return false;
}

[[maybe_unused]] static int cart_merge(struct cell_call *call, struct cart *into,
				       const struct cart *other)
{
	int err = 0;

	if (has_item(other, POISON))
		return cell_refuse(call, CELL_FAILED_PRECONDITION, "poison");
	into->id += has_item(other, NEW_KEY);
	for (size_t i = 0; !err && i < other->n_items; i++)
		if (!has_item(into, other->items[i]))
			err = item_add(call, into, other->items[i]);
#ifdef NEWER
	if (strcmp(other->note, into->note) > 0)
		into->note = other->note;
#endif
	return err;
}

static int item_remove(struct cart *cart, int64_t item)
{
	size_t n = 0;

	for (size_t i = 0; i < cart->n_items; i++)
		if (cart->items[i] != item)
			((int64_t *)cart->items)[n++] = cart->items[i];
	cart->n_items = n;
	return 0;
}

static int show(const struct cart *cart)
{
	printf("%" PRId64 ":", cart->id);
	for (size_t i = 0; i < cart->n_items; i++)
		printf(" %" PRId64, cart->items[i]);
#ifdef NEWER
	printf(" '%s'", cart->note);
#endif
	printf("\n");
	return 0;
}

static int get(struct cell_call *call, int64_t id, struct cart *cart)
{
	int err;

	*cart = (struct cart){ .id = id };
	err = cart_get(call, id, cart);
	return err == CELL_NOT_FOUND ? 0 : err;
}

[[db::atomic]] static int buy(struct cell_call *call, int64_t item)
{
	struct cart cart;

	return get(call, item % CARTS, &cart) ?: item_add(call, &cart, item) ?: cart_put(call, &cart);
}

static int shop(struct cell_call *call, int64_t first, int64_t n)
{
	for (int64_t item = first; item < first + n; item++) {
		const int err = buy(cell_within_ms(call, 5000), item);

		if (err)
			return err;
		printf("%" PRId64 "\n", item);
	}
	return 0;
}

static int each(struct cell_call *call)
{
	struct cart_cursor cursor = cart_each(call);

	for (const struct cart *cart; (cart = cart_next(&cursor));)
		show(cart);
	return cart_end(&cursor);
}

static int watch(struct cell_call *call, int64_t n)
{
	struct cart_change_cursor cursor = cart_watch(cell_within_ms(call, 30000), 0);
	const struct cart_change *change;

	while (n-- && (change = cart_change_next(&cursor)))
		if (change->row)
			show(change->row);
	return cart_change_end(&cursor);
}

static char **words;

static bool is(const char *step)
{
	return strcmp(*words, step) == 0 && words++;
}

static int64_t number(void)
{
	return strtoll(*words++, NULL, 10);
}

static int step(struct cell_call *call, struct cart *cart)
{
	static struct cart other;

	if (is("get"))
		return get(call, number(), cart);
	if (is("peek"))
		return get(call, number(), &other);
	if (is("new")) {
		*cart = (struct cart){ .id = number() };
		return 0;
	}
	if (is("add"))
		return item_add(call, cart, number());
	if (is("remove"))
		return item_remove(cart, number());
	if (is("put"))
		return cart_put(call, cart);
	if (is("insert"))
		return cart_insert(call, cart);
	if (is("update"))
		return cart_update(call, cart);
	if (is("delete"))
		return cart_delete(call, cart->id);
	if (is("show"))
		return show(cart);
	if (is("each"))
		return each(call);
	if (is("watch"))
		return watch(call, number());
	if (is("begin"))
		return cell_txn_begin(call);
	if (is("end"))
		return cell_txn_end(call, 0);
	if (is("shop")) {
		const int64_t first = number();

		return shop(call, first, number());
	}
	if (is("sh")) // NOLINTNEXTLINE(cert-env33-c): the story's own command
		return system(*words++) ? cell_refuse(call, CELL_INTERNAL, "sh failed") : 0;
	if (is("try"))
		return puts(cell_status_name(step(call, cart))) < 0;
	return cell_refuse(call, CELL_INVALID_ARGUMENT, "no step '%s'", *words);
}

int main(int, char **argv)
{
	struct cell_call *call = cell_open("cart");
	struct cart cart = { 0 };
	int err = 0;

	(void)setvbuf(stdout, NULL, _IOLBF, 0);
	for (words = argv + 1; !err && *words;)
		err = step(call, &cart);
	if (err)
		(void)fprintf(stderr, "%s: %s\n", cell_status_name(err),
			      cell_error(call)->text);
	cell_close(call);
	return err != 0;
}
