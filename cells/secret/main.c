/* secret: passwords and keys for this node's cells. See cell-secret(8). */
#include "checks.h"
#include "secret.h"

#include <cell/cell.h>
#include <cell/internal/health.h>

static int serve(struct secrets *secrets, struct cell_call *call)
{
	int err = copies_start(secrets, call)
			  ?: cell_serve(call, &secret_service, &secret_handlers, secrets);

	if (!err)
		err = cell_provide_macros(call, &secret_provider, secrets);
	if (!err)
		err = secret_checks_serve(call, secrets);
	if (err)
		return err;
	health_on_ask(call, health_update, secrets);
	vault_start(secrets);
	return cell_loop_run(call);
}

int main(void)
{
	struct cell_call *call = cell_open("secret");
	struct secrets secrets = { .root = call };
	int err = store_open(&secrets, call) ?: former_take(&secrets, call) ?: serve(&secrets, call);
	int exit_code = cell_exit(call, err);

	membership_stop(&secrets.membership);
	store_close(&secrets);
	return exit_code;
}
