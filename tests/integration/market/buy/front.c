/* A cell that buys for a user, with a client of cell::remote. */
#include <cell/auth.h>
#include <cell/cell.h>
#include <cell/context.h>
#include <cell/table.h>

[[cell::service("front")]];
[[cell::remote(math = "math"), market::buy(budget = 100, latency = "10s"), resilience::timeout("1m")]];

[[cell::handler, auth::protected]]
static int ask(struct cell_call *call, struct math_text *out)
{
	struct math_look_future future =
		math_look_start(cell_with_value(call, "tenant", "acme"), &(struct math_text){ 0 });
	const int err = math_look_wait(&future, out);

	if (!err)
		out->text = cell_arena_printf(cell_arena(call), "%s; the seller sees %s",
					      auth_user(call), out->text);
	return err;
}

[[cell::handler]]
static int book(struct cell_call *call, struct math_text *out)
{
	return cell_txn_begin(call) ?: cell_txn_end(call, math_look(call, &(struct math_text){ 0 }, out));
}
