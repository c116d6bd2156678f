/* security: the keys of personal data. See cell-security(8). */
#include "keys/ids.h"
#include "keys/keys.h"
#include "macros.h"
#include "subject/subjects.h"

#include <cell/cell.h>
#include <cell/internal/health.h>

static void health_update(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	const struct subjects *subjects = userdata;
	const struct cell_error unfinished = subjects_trouble(call, subjects);
	const char *trouble = keys_trouble(call, subjects->keys);

	if (unfinished.code && trouble)
		trouble = cell_arena_printf(cell_arena(call), "%s; %s", trouble,
					    unfinished.text);
	if (unfinished.code && !trouble)
		trouble = unfinished.text;
	cell_set_health(call, trouble);
	cell_rewind(call, mark);
}

static int serve(struct cell_call *call, struct keys *keys, struct subjects *subjects)
{
	int err = ids_serve(call, keys) ?: subjects_start(call, subjects, keys);

	if (err)
		return err;
	health_on_ask(call, health_update, subjects);
	return cell_provide_kit(call, &security_kit, NULL) ?: cell_loop_run(call);
}

int main(void)
{
	struct cell_call *call = cell_open("security");
	struct subjects subjects = { 0 };
	struct keys *keys;
	int err = keys_open(call, &keys) ?: serve(call, keys, &subjects);
	int exit_code = cell_exit(call, err);

	subjects_stop(&subjects);
	keys_close(keys);
	return exit_code;
}
