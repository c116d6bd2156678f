/* The rows of factors, and the use of a code. The row decides for all nodes. */
#include "factor.h"

#include "../restored.h"
#include "../review.h"
#include "../walk.h"
#include "judge.h"

#include <cell/faults.h>

int factor_get(struct cell_call *call, const char *user, struct factor_row *ret_factor)
{
	struct factor_row factor = {
		.user = user, .key = "", .recovery = "", .pending_session = ""
	};
	int err = cell_table_get(call, &factor_table, 0, &factor, &factor);

	if (err && err != CELL_NOT_FOUND)
		return err;
	err = account_open(call, factor.key, &factor.key);
	if (!err)
		*ret_factor = factor;
	return err;
}

int factor_put(struct cell_call *call, struct factor_row factor)
{
	return account_seal(call, factor.user, factor.key, &factor.key)
		       ?: cell_table_put(call, &factor_table, &factor);
}

int factor_reseal(struct cell_call *call, const char *user)
{
	struct factor_row factor;
	int err = factor_get(call, user, &factor);

	if (err || !*factor.key)
		return err;
	return factor_put(call, factor);
}

int factor_delete(struct cell_call *call, const char *user)
{
	struct factor_row factor = { .user = user };
	int err = cell_table_get(call, &factor_table, 0, &factor, &factor);

	if (err)
		return err == CELL_NOT_FOUND ? 0 : err;
	return cell_table_delete(call, &factor_table, &factor);
}

static int recovery_void(struct cell_call *call, void *user)
{
	struct factor_row factor = { .user = user };
	int err = cell_table_get(call, &factor_table, 0, &factor, &factor);

	if (err || !*factor.recovery)
		return err;
	factor.recovery = "";
	return cell_table_put(call, &factor_table, &factor);
}

int recovery_void_all(struct cell_call *call)
{
	return table_walk(call, &factor_table, recovery_void);
}

struct code_use {
	const char *user, *code;
	enum verdict verdict;
	unsigned wait_s;
};

/* A wrong code must commit, too. So the verdict is no error here. */
static int code_use(struct cell_call *call, void *userdata)
{
	struct code_use *use = userdata;
	const cell_time now = cell_time_now();
	struct factor_row factor;
	cell_time restored;
	int err = factor_get(call, use->user, &factor) ?: restored_lately(call, &restored);

	if (err)
		return err;
	if (!*factor.key || *factor.pending_session)
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"the second factor of this account is gone; the site's owner can reset it");
	if (code_is_recovery(use->code))
		err = review_must_be_done(call);
	if (err)
		return err;
	factor_note_restore(&factor, restored);
	use->verdict = factor_judge(&factor, use->code, now, cell_arena(call));
	use->wait_s = factor_wait_s(&factor, now);
	if (use->verdict == VERDICT_NO_MEMORY)
		return out_of_memory(call);
	if (use->verdict == VERDICT_USED || use->verdict == VERDICT_WAIT)
		return 0;
	return factor_put(call, factor);
}

int factor_prove(struct auth *auth, struct cell_call *call, const struct user_row *user,
		 const char *code)
{
	struct code_use use = { .user = user->name, .code = code };
	int err;

	if (!user->has_factor)
		return 0;
	if (!*code)
		return cell_refuse_field(
			call, CELL_INVALID_ARGUMENT, "code",
			"this account needs the code of its authenticator app, or a recovery code");
	err = restored_apply(auth, call) ?: cell_atomically(call, code_use, &use);
	if (err)
		return store_blame(auth, err);
	if (use.verdict == VERDICT_RIGHT)
		return 0;
	if (use.verdict == VERDICT_USED)
		return cell_refuse_field(call, CELL_PERMISSION_DENIED, "code",
					 "it was used; wait for the next one");
	if (use.verdict == VERDICT_WAIT) {
		err = cell_refuse(call, CELL_RESOURCE_EXHAUSTED,
				  "the app's codes are blocked; try again in %u min",
				  (use.wait_s + 59) / 60);
		return retry_after(call, err, use.wait_s);
	}
	if (use.wait_s)
		change_log("codes_slowed", user->name, (struct grants){ 0 });
	return cell_refuse_field(call, CELL_PERMISSION_DENIED, "code",
				 "it is wrong, or no longer good");
}
