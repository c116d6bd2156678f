/* A method of each kind for gRPC, gRPC-Web and Connect, and one that is not marked. */
/* clang-format off */
#include <cell/cell.h>
#include <stdio.h>
#include <string.h>

[[cell::service("echo")]];

struct [[cell::message]] note {
	const char *text;
};

struct [[cell::message]] hidden_plan {
	const char *text;
};

/* Gives its values back as headers. Three texts make it wait or fail. */
[[cell::handler, http::rpc(public = true)]]
static int say(struct cell_call *call, const struct note *in, struct note *out)
{
	int r = cell_set_headers(call, cell_call_values(call));

	r = r ? r : cell_set_trailer(call, "cost", "7");
	out->text = in->text;
	if (strcmp(in->text, "sleep") == 0)
		return cell_sleep_ms(call, 100000);
	if (strcmp(in->text, "pass") == 0)
		return cell_fail(cell_error_slot(call), CELL_INTERNAL, "table users is broken");
	if (strcmp(in->text, "fail") == 0) {
		r = cell_refuse(call, CELL_NOT_FOUND, "100%% \"gone\"");
		(void)cell_error_add_detail_bytes(call, "shop.Hint", "\x08\x01", 2);
	}
	return r;
}

[[cell::handler, http::rpc(public = true)]]
static int spell(struct cell_call *, const struct note *in, struct note_sink *out)
{
	int r = 0;

	for (const char *c = in->text; r == 0 && *c; c++)
		r = note_send(out, &(struct note){ (char[]){ *c, '\0' } });
	return r;
}

[[cell::handler, http::rpc(public = true)]]
static int join(struct cell_call *call, struct note_source *in, struct note *out)
{
	out->text = "";
	for (const struct note *item; (item = note_recv(in));)
		out->text =
			cell_arena_printf(cell_arena(call), "%s%s", out->text, item->text);
	fprintf(stderr, "join of '%s' is %s\n", out->text,
		cell_call_is_cancelled(call) ? "cancelled" : "whole");
	return 0;
}

[[cell::handler, http::rpc(public = true)]]
static int chat(struct cell_call *, struct note_source *in, struct note_sink *out)
{
	int r = 0;

	for (const struct note *item; r == 0 && (item = note_recv(in));)
		r = note_send(out, item);
	return r;
}

[[cell::handler]]
static int conspire(struct cell_call *, const struct hidden_plan *in, struct note *out)
{
	out->text = in->text;
	return 0;
}
