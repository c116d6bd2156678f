/* Listings: the keys of one name make one entry, but each window of a limit has its own. */
#include "coord.h"
#include "store.h"

#include <cell/cell.h>
#include <stdio.h>
#include <string.h>

#define TEXT_SIZE (CELL_COORD_NAME_MAX + 1)

/* The entry being made has its own copies: a queue may span several reads. */
struct listing {
	enum coord_kind kind;
	struct coord_entry_sink *out;
	uint32_t n_keys;
	uint64_t oldest;
	struct coord_holder holder;
	struct coord_window window;
	char name[TEXT_SIZE], node[TEXT_SIZE], program[TEXT_SIZE];
};

static int flush(struct listing *listing)
{
	struct coord_entry entry = { .name = listing->name, .waiting = listing->n_keys - 1 };

	if (!listing->n_keys)
		return 0;
	listing->n_keys = 0;
	if (listing->kind == COORD_KIND_LIMIT)
		entry.window = &listing->window;
	else
		entry.holder = &listing->holder;
	return coord_entry_send(listing->out, &entry);
}

static const char *copy(char to[static TEXT_SIZE], const char *text)
{
	(void)snprintf(to, TEXT_SIZE, "%s", text);
	return to;
}

static int take_value(struct cell_call *call, struct listing *listing,
		      const struct kv_pair *pair)
{
	struct coord_holder holder = { .node = "", .program = "" };
	struct coord_mark mark = { 0 };
	int r;

	if (listing->kind == COORD_KIND_LIMIT)
		return store_decode(call, pair, &coord_window_type, &listing->window);
	r = listing->kind == COORD_KIND_MARK
		    ? store_decode(call, pair, &coord_mark_type, &mark)
		    : store_decode(call, pair, &coord_holder_type, &holder);
	if (r < 0)
		return r;
	listing->holder = mark.by ? *mark.by : holder;
	listing->holder.node = copy(listing->node, listing->holder.node);
	listing->holder.program = copy(listing->program, listing->holder.program);
	return 0;
}

static int visit(struct cell_call *call, const struct kv_pair *pair, void *userdata)
{
	struct listing *listing = userdata;
	const char *name = key_name(listing->kind, pair->key, pair->n_key);
	bool is_limit = listing->kind == COORD_KIND_LIMIT;
	int r = 0;

	if (!name || (is_limit && key_is_carry(pair->key, pair->n_key)))
		return 0;
	if (is_limit || strcmp(name, listing->name) != 0)
		r = flush(listing);
	if (r < 0)
		return r;
	if (listing->n_keys++ && pair->created > listing->oldest)
		return 0;
	listing->oldest = pair->created;
	(void)copy(listing->name, name);
	return take_value(call, listing, pair);
}

int list_serve(struct cell_call *call, const struct coord_list_request *in,
	       struct coord_entry_sink *out)
{
	const struct key prefix =
		*in->name ? key_of_name(in->kind, in->name) : key_of_kind(in->kind);
	struct listing listing = { .kind = in->kind, .out = out };
	int r = store_each(call, &prefix, false, visit, &listing);

	return r ? r : flush(&listing);
}
