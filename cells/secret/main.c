/* secret: passwords and keys for this node's cells. See cell-secret(8). */
#include "checks.h"
#include "secret.h"

#include <cell/cell.h>
#include <cell/internal/health.h>

static int serve(struct secrets *secrets, struct cell_call *call)
{
	struct entry *entry;
	int err = cell_serve(call, &secret_service, &secret_handlers, secrets)
			  ?: cell_provide_macros(call, &secret_provider, secrets);

	if (!err)
		err = secret_checks_serve(call, secrets);
	if (!err)
		err = shared_refresh(secrets, call);
	if (err)
		return err;
	health_on_ask(call, health_update, secrets);
	/* We do not remember which nodes are up to date. */
	list_walk(entry, &secrets->entries, struct entry, node)
		copies_send(secrets, &entry->record);
	copies_ask(secrets);
	vault_start(secrets);
	return cell_loop_run(call);
}

int main(void)
{
	struct cell_call *call = cell_open("secret");
	struct secrets secrets = { .root = call };
	int err = store_open(&secrets, call) ?: serve(&secrets, call);
	int exit_code = cell_exit(call, err);

	store_close(&secrets);
	return exit_code;
}
