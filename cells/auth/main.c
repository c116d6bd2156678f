/* auth: knows users, and signs the tickets that say for whom a call is made. */
#include "auth.h"
#include "factor/factor.h"
#include "issue.h"
#include "oidc/oidc.h"
#include "restored.h"
#include "review.h"
#include "revoke.h"
#include "signer.h"
#include "signup/signup.h"
#include "spread.h"
#include "store.h"
#include "token.h"
#include "users/users.h"

#include "core.cell.h"

#include <cell/cell.h>
#include <cell/internal/file.h>
#include <cell/internal/health.h>
#include <cell/internal/mesh_setting.h>
#include <cell/internal/state.h>
#include <sodium.h>
#include <string.h>
#include <unistd.h>

static int conf_load(struct conf *conf, struct cell_call *call)
{
	struct cell_arena *arena = cell_arena(call);
	const char *path =
		cell_arena_printf(arena, "%s/" CONF_FILE, cell_state_folder() ?: ".");
	char *text = cell_arena_alloc(arena, CONF_TEXT_MAX);
	ssize_t len = path && text ? file_read_text(path, text, CONF_TEXT_MAX) : -ENOMEM;

	/* A link that leads out of the sandbox must not count as "no settings". */
	if (len == -ENOENT && readlink(path, text, CONF_TEXT_MAX) < 0)
		len = 0;
	if (len == CONF_TEXT_MAX - 1)
		len = -EFBIG;
	if (len < 0)
		return cell_refuse(call, CELL_FAILED_PRECONDITION, "%s: %s",
				   path ?: CONF_FILE, strerror((int)-len));
	text[len] = '\0';
	return conf_parse(conf, arena, path, text, (size_t)len, cell_error_slot(call));
}

static const char *trouble_find(struct auth *auth)
{
	const char *trouble = store_trouble(auth);

	if (!trouble)
		trouble = spread_trouble(auth);
	if (!trouble)
		trouble = oidc_trouble(auth);
	if (!trouble)
		trouble = demands_trouble(auth);
	if (!trouble)
		trouble = users_trouble(auth);
	if (!trouble)
		trouble = signup_trouble(auth);
	return trouble ?: review_trouble(auth);
}

static void on_health(struct cell_call *call, void *auth)
{
	restored_start(auth);
	demands_watch(auth);
	cell_set_health(call, trouble_find(auth));
}

static int auth_open(struct auth *auth, struct cell_call *call)
{
	struct core_node_status status;
	int err =
		sodium_init() < 0 ? cell_refuse(call, CELL_INTERNAL, "no random numbers") : 0;

	mesh_files_await(call, "auth");
	err = err ?: conf_load(&auth->conf, call);
	err = err ?: core_status(call, &status);
	if (err)
		return err;
	auth->up_since = cell_time_now();
	auth->node = status.node;
	auth->resolver = status.resolver;
	hashers_init(&auth->hashers, auth->conf.hashers, auth->conf.hash_queue);
	err = store_open(auth, call);
	if (!err)
		(void)store_trouble(auth);
	err = err ?: signer_open(auth, call);
	err = err ?: spread_open(auth, call);
	err = err ?: tokens_open(auth, call);
	err = err ?: revoke_serve(auth, call);
	err = err ?: users_open(auth, call);
	err = err ?: factor_serve(auth, call);
	err = err ?: signup_open(auth, call);
	err = err ?: issue_serve(auth, call);
	err = err ?: oidc_open(auth, call);
	if (err)
		return err;
	health_on_ask(call, on_health, auth);
	restored_open(auth, call);
	demands_watch(auth);
	users_reseal_resume(auth);
	return 0;
}

int main(void)
{
	struct cell_call *call = cell_open("auth");
	struct auth auth = { .root = call };
	int err = auth_open(&auth, call);
	int exit_code = cell_exit(call, err ?: cell_loop_run(call));

	oidc_close(&auth);
	signup_close(&auth);
	users_close(&auth);
	tokens_close(&auth);
	spread_close(&auth);
	signer_close(&auth);
	return exit_code;
}
