/* Three kinds of live document, and a route for each typed function. */
#include <cell/auth.h>
#include <cell/cell.h>
#include <cell/collab.h>
#include <cell/context.h>
#include <string.h>

[[cell::service("talks")]];
[[auth::role("presenter", may = ["decks:edit"])]];
[[auth::role("attendee")]];

struct [[collab::live("deck", write = "decks:edit", read = "attendee")]] deck {
	[[collab::text]] const char *title;
	[[collab::presence]] uint32_t slide;
};

enum mood { CALM, BUSY };

struct [[cell::message, collab::live("board", public = true, path = "/live/boards")]] board {
	[[collab::text]] const char *body;
	const char *label;
	bool has_votes;
	uint32_t votes;
	int64_t big;
	double ratio;
	bool done;
	enum mood mood;
	size_t n_tags;
	const char *const *tags;
};

struct [[collab::live("diary", access = diary_access, recheck = "100ms")]] diary {
	[[collab::text]] const char *body;
};

/* A diary has its owner's name. The label of the board with that name is a guest. */
static int diary_access(struct cell_call *call, const char *id, enum collab_access *ret_access)
{
	struct board board;
	const int err = board_read(call, id, &board);

	if (err)
		return err;
	/* A table may fail in these ways. */
	if (strcmp(id, "busy") == 0)
		return CELL_ABORTED;
	if (strcmp(id, "gone") == 0)
		return CELL_NOT_FOUND;
	if (strcmp(auth_user(call), id) == 0)
		*ret_access = COLLAB_WRITE;
	else if (strcmp(auth_user(call), board.label) == 0)
		*ret_access = COLLAB_READ;
	return 0;
}

struct [[cell::message]] order {
	const char *id, *verb, *text, *old, *key;
	uint64_t at, len;
};

static int numbers_set(struct cell_call *call, const char *id)
{
	int err = board_votes_set(call, id, UINT32_MAX) ?: board_big_set(call, id, (1LL << 60) + 1);

	if (err)
		return err;
	err = board_ratio_set(call, id, 0.1) ?: board_done_set(call, id, true);
	return err ?: board_mood_set(call, id, BUSY);
}

#define ON(name, edit) if (strcmp(in->verb, name) == 0) return edit

[[cell::handler, http::post("/edit", public = true)]]
static int edit(struct cell_call *call, const struct order *in)
{
	if (*in->key)
		call = cell_with_key(call, in->key, strlen(in->key));
	ON("title", deck_title_append(call, in->id, in->text));
	ON("set", board_body_set(call, in->id, in->text));
	ON("insert", board_body_insert(call, in->id, in->at, in->text));
	ON("append", board_body_append(call, in->id, in->text));
	ON("delete", board_body_delete(call, in->id, in->at, in->len));
	ON("replace", board_body_replace(call, in->id, in->old, in->text));
	ON("latin", board_body_append(call, in->id, "caf\xe9"));
	ON("label", board_label_set(call, in->id, in->text));
	ON("numbers", numbers_set(call, in->id));
	ON("tag", board_tags_insert(call, in->id, in->at, in->text));
	ON("untag", board_tags_delete(call, in->id, in->at, in->len));
	ON("clear", board_body_clear(call, in->id) ?: board_tags_clear(call, in->id) ?: board_votes_clear(call, in->id));
	return cell_refuse(call, CELL_UNIMPLEMENTED, "no such verb");
}

[[cell::handler, http::get("/boards/{id}", public = true)]]
static int show(struct cell_call *call, const struct order *in, struct board *out)
{
	return board_read(call, in->id, out);
}

[[cell::handler]]
static int follow(struct cell_call *call, const struct order *in, struct board_sink *out)
{
	uint64_t seen = 0;
	struct board board;
	int err = 0;

	while (!err)
		err = board_wait(call, in->id, &seen, &board) ?: board_send(out, &board);
	return err;
}

[[cell::handler, http::get("/decks/{id}", public = true)]]
static int title(struct cell_call *call, const struct order *in, struct order *out)
{
	struct deck deck;
	const int err = deck_read(call, in->id, &deck);

	if (!err)
		out->text = deck.title;
	return err;
}

/* Wait until a user is at this slide, and name that user. */
[[cell::handler, http::get("/decks/{id}/slides/{at}", public = true)]]
static int viewer(struct cell_call *call, const struct order *in, struct order *out)
{
	const struct deck_peer *peers;
	uint64_t seen = 0;
	size_t n;

	while (!out->text || !*out->text) {
		const int err = deck_wait_peers(call, in->id, &seen, &peers, &n);

		if (err)
			return err;
		for (size_t i = 0; i < n; i++)
			if (peers[i].state->slide == in->at)
				out->text = peers[i].user;
	}
	return 0;
}
