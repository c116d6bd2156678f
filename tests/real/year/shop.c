#include <cell/blob.h>
#include <cell/jobs.h>
#include <stdio.h>

/* books */

[[blob::bucket("photos", database = "raft")]];

struct [[db::table(replicate = "raft"), search::index]] item {
	[[db::key]] int64_t id;
	[[search::text]] const char *title;
	[[db::index]] const char *maker;
	const char *code;
	int32_t weight;
	int32_t shelf;
	[[db::computed(id * 19)]] int64_t tax;
	/* columns */
};

struct [[db::table(replicate = "raft")]] review {
	[[db::key]] int64_t id;
	[[db::ref("buyer")]] int64_t author;
};

struct [[db::table(replicate = "raft"), security::subject(id)]] buyer {
	[[db::key]] int64_t id;
	const char *email;
	/* personal */
};

struct [[db::table(replicate = "raft")]] post {
	[[db::key]] int64_t id;
	const char *text;
};

struct [[cell::message]] key {
	int64_t id;
};

struct [[cell::message]] query {
	int64_t count;
};

struct [[cell::message]] line {
	const char *text;
};

struct [[cell::message]] order {
	int64_t id;
	int64_t cents;
};

struct [[cell::message]] envelope {
	int64_t id;
	int64_t cents;
	/* members */
};

struct [[cell::message, stream::topic("orders", key = id)]] placed {
	int64_t id;
	int64_t total;
};

/* subscriber */

[[jobs::task(unique = "{id}"), db::atomic]]
static int mail(struct cell_call *call, const struct envelope *in)
{
	return note(call, "mail", in->id, in->cents);
}

[[jobs::task(unique = "{id}"), db::atomic]]
static int remind(struct cell_call *call, const struct key *in)
{
	return note(call, "remind", in->id, in->id * 10);
}

[[jobs::step, db::atomic]]
static int charge(struct cell_call *call, const struct order *in)
{
	return note(call, "charge", in->id, in->cents);
}

[[jobs::step, db::atomic]]
static int ship(struct cell_call *call, const struct order *in)
{
	return note(call, "ship", in->id, in->cents);
}

[[jobs::step, db::atomic]]
static int finish(struct cell_call *call, const struct order *in)
{
	return note(call, "finish", in->id, in->cents);
}

/* steps */

[[jobs::workflow(unique = "{id}")]]
static int fulfil(struct cell_call *call, const struct order *in)
{
	int err = charge(call, in);

	if (!err)
		err = jobs_await(call, "paid", "3d", NULL);
	if (!err)
		err = ship(call, in);
	/* new step */
	if (!err)
		err = jobs_await(call, "arrived", "3d", NULL);
	if (err)
		return err;
	return finish(call, in);
}

static const char *run_of(struct cell_call *call, const struct key *in)
{
	return cell_arena_printf(cell_arena(call), "%lld", (long long)in->id);
}

[[cell::handler, http::post("/buy/{id}", public = true), db::atomic]]
static int buy(struct cell_call *call, const struct key *in)
{
	const int64_t cents = in->id * 10;
	const char *delay = is_held(call, in->id) ? "1h" : NULL;
	int err = placed_publish(call, &(struct placed){ in->id, cents });

	if (!err)
		err = mail_later(call, &(struct envelope){ .id = in->id, .cents = cents }, delay);
	if (!err)
		err = post_insert(call, &(struct post){ .id = in->id, .text = "sold" });
	if (err)
		return err;
	return fulfil_start(call, &(struct order){ in->id, cents }, NULL);
}

[[cell::handler, http::post("/pay/{id}", public = true)]]
static int pay(struct cell_call *call, const struct key *in)
{
	return fulfil_signal(call, run_of(call, in), "paid", "");
}

[[cell::handler, http::post("/arrive/{id}", public = true)]]
static int arrive(struct cell_call *call, const struct key *in)
{
	return fulfil_signal(call, run_of(call, in), "arrived", "");
}

[[cell::handler, http::post("/stock", public = true)]]
static int stock(struct cell_call *call)
{
	struct item good = { .id = 9, .title = "lamp", .maker = "cy", .code = "c", .weight = 9 };
	struct buyer person = { .id = 9 };
	int err;

	good.shelf = 9;
	person.email = "cy@example.org";
	/* values */
	err = item_put(call, &good);
	if (err)
		return err;
	return buyer_put(call, &person);
}

[[cell::handler, http::get("/show", public = true)]]
static int show(struct cell_call *call, const struct query *in, struct line *out)
{
	struct cell_blob photo;
	struct item good;
	struct post first;
	int err = item_get(call, 1, &good);

	if (!err)
		err = post_get(call, 0, &first);
	if (!err)
		err = photos_get(call, "front", &photo);
	if (err)
		return err;
	out->text = cell_arena_printf(cell_arena(call), "%s %d %s %s", good.title,
				      (int)good.weight, first.text, photo.data);
	return in->count < 0 ? CELL_OUT_OF_RANGE : 0;
}
