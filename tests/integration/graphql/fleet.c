/* A schema as Relay wants it, with a union, IDs, required inputs and plain results. */
#include <cell/cell.h>
#include <string.h>

[[cell::service("fleet")]];

struct [[cell::message]] ship {
	[[graphql::id]] const char *id;
	const char *name;
	[[graphql::id]] int32_t dock;
};

struct [[cell::message]] pilot {
	[[graphql::id]] const char *id;
	const char *name;
	int32_t age;
};

struct [[cell::message, cell::oneof, graphql::interface(fields = [ "id", "partner" ])]] node
{
	enum { NODE_NONE, NODE_SHIP, NODE_PILOT } kind;
	union {
		struct ship ship;
		struct pilot pilot;
	};
};

struct [[cell::message, cell::oneof, graphql::union]] hit {
	enum { HIT_NONE, HIT_SHIP, HIT_PILOT } kind;
	union {
		struct ship ship;
		struct pilot pilot;
	};
};

struct [[cell::message]] hits {
	size_t n_all;
	const struct hit *all;
};
struct [[cell::message]] ships {
	size_t n_all;
	const struct ship *all;
};
struct [[cell::message]] key {
	[[graphql::id, graphql::required]] const char *id;
};
struct [[cell::message]] limit {
	[[graphql::required]] int32_t n;
};
struct [[cell::message]] number {
	int32_t n;
};
struct [[cell::message]] numbers {
	size_t n_all;
	const struct number *all;
};
struct [[cell::message]] text {
	const char *text;
};
struct [[cell::message]] deletion {
	[[graphql::id]] const char *deleted_id;
};

struct [[cell::message]] change {
	[[graphql::id, graphql::required]] uint64_t pilot;
	const char *ship;
};

struct [[cell::message]] order {
	[[graphql::required]] struct change input;
	[[http::sent("input.ship")]] bool ship_sent;
	[[http::sent_null("input.ship")]] bool ship_is_null;
};

static const struct ship falcon = { .id = "7", .name = "Falcon", .dock = 94 };
static const struct pilot han = { .id = "p1", .name = "Han", .age = 32 };

[[cell::handler, graphql::query(public = true)]]
static int node(struct cell_call *, const struct key *in, struct node *out)
{
	if (strcmp(in->id, falcon.id) == 0)
		*out = (struct node){ .kind = NODE_SHIP, .ship = falcon };
	if (strcmp(in->id, han.id) == 0)
		*out = (struct node){ .kind = NODE_PILOT, .pilot = han };
	return 0;
}

/* The fourth hit is none. */
[[cell::handler, graphql::query(public = true)]]
static int search(struct cell_call *call, const struct limit *in, struct hits *out)
{
	const struct hit all[4] = { { .kind = HIT_SHIP, .ship = falcon },
				    { .kind = HIT_PILOT, .pilot = han },
				    { .kind = HIT_SHIP, .ship.name = "X" } };
	int err = 0;

	for (int32_t i = 0; !err && i < in->n && i < 4; i++)
		err = cell_append(call, out->n_all, out->all, all[i]);
	return err;
}

[[cell::handler, graphql::query(public = true, unwrap = true)]]
static int twice(struct cell_call *, const struct limit *in, struct number *out)
{
	out->n = 2 * in->n;
	return 0;
}

[[cell::handler, graphql::field(of = "ship", public = true, unwrap = true)]]
static int letters(struct cell_call *call, const struct ships *in, struct numbers *out)
{
	int err = 0;

	for (size_t i = 0; !err && i < in->n_all; i++)
		err = cell_append(call, out->n_all, out->all,
				  (struct number){ (int32_t)strlen(in->all[i].name) });
	return err;
}

[[cell::handler, graphql::field(of = "ship", name = "partner", public = true)]]
static int ship_partner(struct cell_call *, const struct ship *, struct node *out)
{
	*out = (struct node){ .kind = NODE_PILOT, .pilot = han };
	return 0;
}

[[cell::handler, graphql::field(of = "pilot", name = "partner", public = true)]]
static int pilot_partner(struct cell_call *, const struct pilot *, struct node *out)
{
	*out = (struct node){ .kind = NODE_SHIP, .ship = falcon };
	return 0;
}

[[cell::handler, graphql::mutation(public = true)]]
static int delete_ship(struct cell_call *, const struct key *in, struct deletion *out)
{
	out->deleted_id = in->id;
	return 0;
}

/* Says what the order asks for. */
[[cell::handler, graphql::mutation(public = true, unwrap = true)]]
static int assign(struct cell_call *call, const struct order *in, struct text *out)
{
	const char *verb = in->ship_sent ? "set" : "keep";

	out->text =
		cell_arena_printf(cell_arena(call), "%s %d",
				  in->ship_is_null ? "clear" : verb, (int)in->input.pilot);
	return 0;
}

struct [[cell::message]] draft {
	struct change input;
	[[http::sent("input.ship")]] bool ship_sent;
	[[http::sent_null("input.ship")]] bool ship_is_null;
};

/* Says which bools are set. */
[[cell::handler, graphql::mutation(public = true, unwrap = true)]]
static int sketch(struct cell_call *call, const struct draft *in, struct text *out)
{
	out->text =
		cell_arena_printf(cell_arena(call), "%d %d", in->ship_sent, in->ship_is_null);
	return 0;
}
