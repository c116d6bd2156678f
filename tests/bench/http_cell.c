/* The cell behind `make bench-http`: Echo of bench.proto as JSON and gRPC, and files. */
#include <cell/cell.h>
#include <string.h>

[[cell::service("bench"), http::files("/", dir = "web")]];

struct [[cell::message]] request {
	const char *text;
	uint64_t number;
};

struct [[cell::message]] reply {
	const char *text;
};

[[cell::handler, http::get("/echo/{number}", public = true),
  http::post("/echo", public = true), http::rpc(public = true)]] static int
echo(struct cell_call *call, const struct request *in, struct reply *out)
{
	size_t len = strlen(in->text);
	char *text = cell_arena_alloc(cell_arena(call), len + 9);

	if (!text)
		return cell_refuse(call, CELL_RESOURCE_EXHAUSTED, "no memory for the reply");
	memcpy(text, in->text, len);
	for (unsigned i = 0; i < 8; i++)
		text[len + i] = (char)('a' + (in->number >> 4 * i & 15));
	text[len + 8] = '\0';
	out->text = text;
	return 0;
}
