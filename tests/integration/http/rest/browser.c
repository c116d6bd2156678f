/* Routes for pages: updates, forms, large replies, events and WebSockets. */
#include <cell/cell.h>
#include <cell/context.h>
#include <cell/faults.h>
#include <stdio.h>

[[cell::service("browser"), http::style(zone = "Europe/Oslo")]];

struct [[cell::message]] visit {
	[[http::address]] const char *client;
	const char *text;
};

[[cell::handler, http::get("/who", public = true), http::post("/who", public = true),
  http::rpc(public = true), http::cache("1m")]]
static int who(struct cell_call *call, const struct visit *in, struct visit *out)
{
	if (strcmp(in->text, "taken") == 0)
		return cell_refuse_field(call, CELL_ALREADY_EXISTS, "text", "is taken");
	*out = *in;
	return 0;
}

struct [[cell::message]] change {
	size_t n_tags;
	const char *const *tags;
	bool done;
	[[http::sent("tags")]] bool tags_sent;
	[[http::sent_null("tags")]] bool tags_null;
	[[http::sent("done")]] bool done_sent;
};

[[cell::handler, http::patch("/task", public = true)]]
static int change(struct cell_call *, const struct change *in, struct change *out)
{
	*out = *in;
	return 0;
}

struct [[cell::message]] booking {
	bool has_email;
	const char *email;
	cell_time day;
	cell_time at;
	uint32_t seats;
	bool paid;
	size_t n_meals;
	const char *const *meals;
	size_t n_photo;
	const uint8_t *photo;
	[[http::button]] bool cancel;
};

[[cell::handler, http::post("/book", public = true), http::get("/book", public = true),
  http::post("/form", public = true, form = true)]]
static int book(struct cell_call *, const struct booking *in, struct booking *out)
{
	*out = *in;
	return 0;
}

/* The reply has the numbers from 1 to LINES, and maybe one more header. */
struct [[cell::message]] order {
	uint32_t lines;
	const char *header;
	const char *value;
	[[http::cookie("user")]] const char *user;
};

struct [[cell::message]] sheet {
	size_t n_bytes;
	[[http::raw]] const uint8_t *bytes;
};

static int sheet_make(struct cell_call *call, const struct order *in, struct sheet *out)
{
	char *text = cell_arena_alloc(cell_arena(call), 12 * (size_t)in->lines + 1);
	int err = cell_set_header(call, "content-type", "text/csv");

	if (!text)
		return -ENOMEM;
	out->bytes = (const uint8_t *)text;
	for (uint32_t i = 1; i <= in->lines; i++)
		out->n_bytes += (size_t)sprintf(text + out->n_bytes, "%u\n", i);
	if (err || !*in->header)
		return err;
	return cell_set_header(call, in->header, in->value);
}

[[cell::handler, http::get("/sheet", public = true), http::cache("1m")]]
static int sheet(struct cell_call *call, const struct order *in, struct sheet *out)
{
	return sheet_make(call, in, out);
}

[[cell::handler, http::get("/twice", public = true)]]
static int twice(struct cell_call *call, const struct order *in, struct sheet_sink *out)
{
	struct sheet piece = { 0 };

	return sheet_make(call, in, &piece) ?: sheet_send(out, &piece) ?: sheet_send(out, &piece);
}

struct [[cell::message]] key {
	[[cell::secret]] const char *text;
};

[[cell::handler, http::get("/key", public = true)]]
static int key(struct cell_call *, const struct visit *in, struct key *out)
{
	out->text = in->text;
	return 0;
}

struct [[cell::message]] position {
	[[http::event_id]] const char *id;
};

[[cell::handler, http::get("/news", public = true)]]
static int news(struct cell_call *call, const struct position *in, struct position_sink *out)
{
	const struct position next = { cell_arena_printf(cell_arena(call), "%s+", in->id) };

	return position_send(out, &next);
}

struct [[cell::message]] frame {
	[[http::protocol]] const char *protocol;
	[[http::text_frame]] bool is_text;
	size_t n_bytes;
	[[http::raw]] const uint8_t *bytes;
};

/* Say the subprotocol. Then echo text as binary, and binary as text, until an empty message. */
[[cell::handler, auth::optional, http::get("/flip", protocols = "chat.v2, chat.v1")]]
static int flip(struct cell_call *, struct frame_source *in, struct frame_sink *out)
{
	const struct frame *it = frame_recv(in);
	struct frame reply = { .is_text = true };

	if (!it)
		return 0;
	reply.n_bytes = strlen(it->protocol);
	reply.bytes = (const uint8_t *)it->protocol;
	while (frame_send(out, &reply) == 0 && (it = frame_recv(in)) && it->n_bytes) {
		reply = *it;
		reply.is_text = !it->is_text;
	}
	return 0;
}
