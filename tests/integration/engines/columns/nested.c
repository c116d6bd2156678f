/* Structs, lists and maps come back as they were written. */
#include "check.h"

#include <math.h>

enum side { BUY, SELL = 5 };

struct place {
	const char *city;
	char country[2];
	float at[2];
};

struct trade {
	enum side side;
	int64_t price;
	uint64_t serial;
	double rate;
	cell_time when;
	bool has_fee;
	int32_t fee;
	size_t n_proof;
	const uint8_t *proof;
	size_t n_tags;
	const char *const *tags;
	const struct place *where;
};

struct position {
	const char *key;
	struct {
		uint32_t n;
	} value;
};

struct [[db::table]] folio {
	[[db::key]] int64_t id;
	struct place home;
	const struct place *office;
	size_t n_history;
	const struct trade *history;
	size_t n_positions;
	[[cell::map]] const struct position *positions;
	[[db::encrypted]] struct place vault;
};

#ifdef QUERIES
struct found {
	struct place home;
	const struct place *office;
	size_t n_history;
	const struct trade *history;
};

[[db::query("SELECT home, office, history FROM folio WHERE home ->> 'city' = $1 AND id > 0")]]
int found_in(struct cell_call *call, const char *city, struct found *ret);
#endif

static const struct place rome = { .city = "R\"o\\m\n\1😀",
				   .country = { 'I', 'T' },
				   .at = { 0.1f, -3e38f } };
static const struct trade trades[] = {
	{
		.side = SELL,
		.price = INT64_MIN,
		.serial = UINT64_MAX,
		.rate = 0.1 + 0.2,
		.when = -1,
		.has_fee = true,
		.n_proof = 2,
		.proof = (const uint8_t *)"\0\xff",
		.n_tags = 2,
		.tags = (const char *const[]){ "", "b" },
		.where = &rome,
	},
	{ .rate = INFINITY },
	{ .rate = 1e300 },
};
static struct position positions[] = { { "z", { 1 } }, { "$a.b", { 2 } } };

static void place_check(const struct place *place)
{
	CHECK(strcmp(place->city, rome.city) == 0 && memcmp(place->country, "IT", 2) == 0);
	CHECK(place->at[0] == rome.at[0] && place->at[1] == rome.at[1]);
}

static void history_check(const struct trade *t, size_t n)
{
	CHECK(n == 3 && t->side == SELL && t->price == INT64_MIN && t->serial == UINT64_MAX);
	CHECK(t->rate == trades->rate && t->when == -1 && t->has_fee && t->fee == 0);
	CHECK(t->n_proof == 2 && t->proof[1] == 0xff && t->n_tags == 2 && *t->tags[1] == 'b');
	CHECK(isinf(t[1].rate) && !t[1].has_fee && !t[1].where && t[2].rate == 1e300);
	place_check(t->where);
}

static void folio_check(const struct folio *folio)
{
	place_check(&folio->home);
	place_check(&folio->vault);
	history_check(folio->history, folio->n_history);
	CHECK(!folio->office && folio->n_positions == 2);
	CHECK(strcmp(folio->positions->key, "$a.b") == 0 && folio->positions->value.n == 2);
}

int main(void)
{
	struct folio back, folio = { .id = 1,
				     .home = rome,
				     .vault = rome,
				     .n_history = 3,
				     .history = trades,
				     .n_positions = 2,
				     .positions = positions };
	const struct folio_change *change;
	struct folio_change_cursor changes;

	call = cell_open("columns");
	changes = folio_watch(call, UINT64_MAX);
	CHECK(cell_txn_begin(call) == 0 && folio_put(call, &folio) == 0);
	CHECK(folio_get(call, 1, &back) == 0);
	folio_check(&back);
	CHECK(cell_txn_end(call, 0) == 0 && folio_get(call, 1, &back) == 0);
	folio_check(&back);
	CHECK((change = folio_change_next(&changes)));
	folio_check(change->row);
	CHECK(folio_change_end(&changes) == 0);
	/* The second write expects the version that the first one left. */
	CHECK(folio_put(call, &back) == 0 && folio_put(call, &back) == 0);

	CHECK(folio_insert(call, &(struct folio){ .id = 2, .office = &rome }) == 0);
	CHECK(folio_get(call, 2, &back) == 0 && !*back.home.city && !back.n_history);
	place_check(back.office);
#ifdef QUERIES
	struct found found;

	CHECK(found_in(call, rome.city, &found) == 0 && !found.office);
	place_check(&found.home);
	history_check(found.history, found.n_history);
#endif
	positions[1].key = "z";
	CHECK(folio_put(call, &folio) == CELL_INVALID_ARGUMENT);
	cell_close(call);
	return 0;
}
