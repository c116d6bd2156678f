/* A program that is no cell, with an enum and a number as targets. */
#include <assert.h>
#include <cell/cell.h>

enum size { SIZE_NONE, SIZE_SMALL = 5, SIZE_LARGE = -3, SIZE_UNSEEN = 8 };

struct [[db::table, security::subject(id), ml::train(size, rounds = 10)]] person {
	[[db::key]] uint64_t id;
	[[security::pii]] const char *born;
	[[db::unique]] uint64_t badge;
	size_t n_tags;
	const char *const *tags;
	const char *never_set;
	const char *nickname;
	float height;
	enum size size;
};

struct [[db::table(prefix = "home"), ml::train(price, rounds = 30)]] flat {
	[[db::key]] const char *address;
	uint32_t rooms;
	bool has_price;
	int64_t price;
};

[[db::atomic]] static int fill(struct cell_call *call)
{
	static const enum size sizes[] = { SIZE_NONE, SIZE_SMALL, SIZE_LARGE };
	int err = 0;

	for (uint32_t i = 1; !err && i <= 140; i++) {
		struct person person = { .id = i,
					 .born = "1990",
					 .badge = i,
					 .nickname = i % 2 ? "Al" : cell_arena_printf(cell_arena(call), "%u", i),
					 .height = (float)(i % 3),
					 .size = sizes[i % 3] };
		const struct flat flat = { .address = cell_arena_printf(cell_arena(call),
									"%u", i),
					   .rooms = i % 4,
					   .has_price = i % 7,
					   .price = 500000 + 1000 * (i % 4) };

		err = person_insert(call, &person) ?: home_put(call, &flat);
	}
	return err;
}

static int check(struct cell_call *call)
{
	struct person_prediction size;
	struct home_prediction price;
	const int err = person_predict(call, &(struct person){ .height = 2 }, &size)
				?: home_predict(call, &(struct flat){ .rooms = 3 }, &price);

	if (err)
		return err;
	assert(size.value == SIZE_LARGE && size.probability > 0.8);
	assert(price.value > 502990 && price.value < 503010);
	return 0;
}

int main(void)
{
	struct cell_call *call = cell_open("targets");

	return cell_exit(call, fill(call) ?: person_train(call) ?: home_train(call) ?: check(call));
}
