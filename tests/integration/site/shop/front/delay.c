/* A model predicts the days that a parcel takes. Version 2 has one more feature. */
#include <cell/cell.h>

[[cell::service("front")]];

struct [[db::table(replicate = "raft"), ml::train(days, rounds = 5)]] delivery {
	[[db::key]] uint64_t id;
#if VERSION == 1
	[[ml::ignore]]
#endif
	uint32_t weight;
	bool is_abroad;
	uint32_t days;
};

struct [[cell::message]] delay {
	bool is_long;
};

[[cell::handler, db::atomic, http::post("/deliveries", public = true)]]
static int deliveries_add(struct cell_call *call)
{
	int err = 0;

	for (uint64_t id = 1; !err && id <= 120; id++) {
		const struct delivery row = { .id = id,
					      .is_abroad = id % 2,
					      .days = 1 + id % 2 * 8 };

		err = delivery_put(call, &row);
	}
	return err;
}

[[cell::handler, http::post("/delay", public = true)]]
static int delay_learn(struct cell_call *call)
{
	return delivery_train(call);
}

[[cell::handler, http::get("/delay", public = true)]]
static int delay_abroad(struct cell_call *call, struct delay *out)
{
	struct delivery_prediction days;
	const int err =
		delivery_predict(call, &(struct delivery){ .is_abroad = true }, &days);

	out->is_long = !err && days.value > 7;
	return err;
}
