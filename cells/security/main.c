/* security: the keys of personal data. See cell-security(8). */
#include "keys/keys.h"
#include "macros.h"

#include <cell/cell.h>
#include <cell/internal/health.h>

static void health_update(struct cell_call *call, void *keys)
{
	const struct cell_arena_mark mark = cell_mark(call);

	cell_set_health(call, keys_trouble(call, keys));
	cell_rewind(call, mark);
}

static int serve(struct cell_call *call, struct keys *keys)
{
	health_on_ask(call, health_update, keys);
	return cell_provide_kit(call, &security_kit, NULL) ?: cell_loop_run(call);
}

int main(void)
{
	struct cell_call *call = cell_open("security");
	struct keys *keys;
	int err = keys_open(call, &keys) ?: serve(call, keys);
	int exit_code = cell_exit(call, err);

	keys_close(keys);
	return exit_code;
}
