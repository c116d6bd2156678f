#include "review.h"

#include "factor/factor.h"
#include "restored.h"
#include "retry.h"

#include "core.cell.h"
#include "signer.cell.h"

#include <cell/internal/ticket.h>
#include <inttypes.h>
#include <string.h>

#define ASK_MS       1500
#define WATCH_MIN_MS 1000
#define WATCH_MAX_MS 3000

/* The row's `state` is 1 while the review is open. Its `url` is the time of the backup. */
static int row_get(struct cell_call *call, struct signup_row *ret_row)
{
	struct signup_row row = { .name = "restore", .url = "", .link_path = "" };
	int err = cell_table_get(call, &signup_table, 0, &row, &row);

	if (err && err != CELL_NOT_FOUND)
		return err;
	*ret_row = row;
	return 0;
}

static int factors_exist(struct cell_call *call, bool *ret_exist)
{
	struct cell_cursor rows =
		cell_table_scan(call, &factor_table, &(struct cell_scan){ 0 });
	const struct factor_row *factor;

	*ret_exist = false;
	while (!*ret_exist && (factor = cell_cursor_next(&rows)))
		*ret_exist = !*factor->pending_session;
	return cell_cursor_end(&rows);
}

int review_must_be_done(struct cell_call *call)
{
	struct signup_row row;
	int err = row_get(call, &row);

	if (err || !row.state)
		return err;
	return cell_refuse(
		call, CELL_PERMISSION_DENIED,
		"recovery codes are blocked after a restore, until the site's owner runs `cell auth accept`");
}

/* The owner may accept on any node. So this fails, and is repeated, while it is open. */
static int review_read(struct auth *auth, struct cell_call *call)
{
	struct signup_row row;
	int err = row_get(call, &row);

	if (err)
		return err;
	auth->awaits_review = row.state;
	return row.state ? -EAGAIN : 0;
}

static void review_watch(struct auth *auth)
{
	static struct retry watching = { .attempt = review_read,
					 .min_ms = WATCH_MIN_MS,
					 .max_ms = WATCH_MAX_MS };

	retry_start(&watching, auth);
}

void review_load(struct auth *auth, struct cell_call *call)
{
	if (review_read(auth, call) < 0)
		review_watch(auth);
}

static bool has_run_since(struct cell_call *call, const char *node, cell_time at)
{
	const char *peer = cell_arena_printf(cell_arena(call), AUTH_CELL "@%s", node);
	struct signer_uptime uptime;

	if (!peer)
		return false;
	call = cell_within_ms(cell_to(call, peer, 0), ASK_MS);
	return signer_peers_get_uptime(call, &uptime) == 0 && uptime.since_us < at;
}

/* Most servers have run since before the backup, so the shared tables did not go back. */
static bool mesh_has_lived(const struct auth *auth, struct cell_call *call, cell_time at)
{
	struct core_replicas servers;
	size_t n = 0;

	if (!at || !store_is_shared() || core_get_replicas(call, &servers) < 0)
		return false;
	for (size_t i = 0; i < servers.n_nodes; i++)
		if (strcmp(servers.nodes[i], auth->node) != 0 &&
		    has_run_since(call, servers.nodes[i], at))
			n++;
	return 2 * n > servers.n_nodes;
}

static int review_open(struct cell_call *call, const char *time, bool is_needed)
{
	struct signup_row row;
	const int err = row_get(call, &row);

	if (err)
		return err;
	row.state |= is_needed;
	row.url = time;
	return cell_table_put(call, &signup_table, &row);
}

int review_begin(struct auth *auth, struct cell_call *call, cell_time at)
{
	const char *time = cell_arena_printf(cell_arena(call), "%" PRId64, at);
	struct signup_row row;
	bool has_factors;
	int err;

	if (!time)
		return out_of_memory(call);
	err = factors_exist(call, &has_factors);
	if (err || !has_factors)
		return err;
	err = row_get(call, &row);
	if (err)
		return err;
	/* Unless another node has told of this restore. The owner may have accepted it since.
	 */
	if (!at || strcmp(row.url, time) != 0)
		err = review_open(call, time, !mesh_has_lived(auth, call, at));
	if (!err)
		review_load(auth, call);
	return err;
}

const char *review_trouble(struct auth *auth)
{
	review_watch(auth);
	if (!auth->awaits_review)
		return NULL;
	return "a restore may have brought back used recovery codes and removed factors; "
	       "see After a restore in cell-auth(8), and then run `cell auth accept`";
}

int on_accept_restore(struct cell_call *call, void *self, const struct auth_acceptance *in,
		      struct auth_outcome *out)
{
	struct auth *auth = self;
	struct signup_row row;
	int err = caller_must_be_owner(auth, call);

	if (err)
		return err;
	err = restored_apply(auth, call);
	if (err)
		return err;
	err = row_get(call, &row);
	if (err || !row.state)
		return err;
	if (!in->keeps_recovery_codes)
		err = recovery_void_all(call);
	if (err)
		return err;
	row.state = 0;
	err = cell_table_put(call, &signup_table, &row);
	if (err)
		return err;
	auth->awaits_review = false;
	out->changed = true;
	return 0;
}
