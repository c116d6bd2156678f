/* bft: runs CometBFT, and is its application. */
#include "comet/socket.h"
#include "grants.h"
#include "health.h"
#include "keys.h"
#include "ledger/armor.h"

#include <cell/internal/path.h>
#include <cell/internal/state.h>
#include <core.cell.h>
#include <errno.h>
#include <sodium.h>
#include <unistd.h>

static int load(struct bft *bft, struct cell_error *err)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct bft_charter charter;
	size_t len;
	char *text;
	int r;

	if (!path_exists(CHARTER_FILE))
		return 0;
	r = path_read(CHARTER_FILE, ARMOR_BYTES_MAX, &arena, &text, &len, err)
		    ?: armor_decode(&charter_armor, text, &arena, &charter, err);
	if (r < 0)
		return cell_wrap(err, r, "%s/" CHARTER_FILE, cell_state_folder());
	return keys_load(&bft->keys, err)
		       ?: ledger_open(&bft->ledger, &charter, bft->keys.member.key, err);
}

static int serve(struct bft *bft, struct cell_call *call)
{
	int r = writer_start(bft, call) ?: abci_listen(bft, call) ?: comet_supervise(bft, call);

	if (r < 0)
		return r;
	r = cell_serve(call, &bft_service, &program_handlers, bft)
		    ?: cell_serve(call, &bft_admin_service, &admin_handlers, bft);
	if (r < 0)
		return r;
	return cell_serve(call, &ops_eraser_service, &grants_eraser, NULL)
		       ?: health_serve(bft, call);
}

static int start(struct bft *bft, struct cell_call *call)
{
	const char *folder = cell_state_folder();
	struct core_node_status status;
	const int r = core_status(call, &status);

	if (r < 0)
		return r;
	if (sodium_init() < 0)
		return cell_refuse(call, CELL_INTERNAL, "libsodium cannot start");
	if (!folder)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "bft needs a state folder");
	/* The path of a socket must be short, so all paths are relative. */
	if (chdir(folder) < 0)
		return path_fail(cell_error_slot(call), -errno, "enter", folder);
	(void)umask(077);
	bft->node = status.node;
	return load(bft, cell_error_slot(call)) ?: serve(bft, call);
}

int main(void)
{
	static struct bft bft;
	struct cell_call *call = cell_open(BFT_CELL);
	const int code = cell_exit(call, start(&bft, call) ?: cell_loop_run(call));

	ledger_close(bft.ledger);
	return code;
}
