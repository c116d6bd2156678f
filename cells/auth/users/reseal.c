/*
 * `cell auth seal on`. Each write reads the setting in its transaction. So once the setting
 * has changed, one walk finds all rows that are in the clear.
 */
#include "inside.h"

#include "../factor/factor.h"
#include "../restored.h"
#include "../retry.h"
#include "../walk.h"

#include "signer.cell.h"

#include <cell/internal/holder.h>
#include <string.h>

#define RETRY_MIN_MS 1000
#define RETRY_MAX_MS 30000

/* ---- the rows. Each function is a transaction, and gets the row's key. ---- */

static int hash_reseal(struct cell_call *call, struct user_row user)
{
	int err = account_renew(call, user.name);

	if (err)
		return err;
	err = user_open(call, &user);
	if (err)
		return err;
	return user_put(call, user);
}

static int user_reseal(struct cell_call *call, void *name)
{
	struct user_row user = { .name = name };
	struct profile_row profile;
	int err = cell_table_get(call, &user_table, 0, &user, &user);

	if (err)
		return err;
	if (!is_sealed(user.hash))
		err = hash_reseal(call, user);
	if (err)
		return err;
	err = factor_reseal(call, name);
	if (err)
		return err;
	err = profile_get(call, name, &profile);
	if (err || !*profile.email)
		return err;
	return profile_put(call, profile);
}

static int session_reseal(struct cell_call *call, void *id)
{
	struct session_row session = { .id = id };
	struct profile profile;
	int err = cell_table_get(call, &session_table, 0, &session, &session);

	if (err || session.kind == SESSION_SPENT || is_sealed(session.label))
		return err;
	if (!strchr(session.user, ':'))
		return session_put(call, session);
	err = session_profile_get(call, &session, &profile);
	if (err)
		return err;
	err = session_profile_put(call, &session, profile);
	if (err)
		return err;
	return session_put(call, session);
}

/* The profile of an issuer's user outlasts a logout, and then names no account. */
static int session_profile_drop(struct cell_call *call, void *id)
{
	struct session_profile_row row = { .session = id };
	int err = cell_table_get(call, &session_profile_table, 0, &row, &row);

	if (err || is_sealed(row.display_name))
		return err;
	return cell_table_delete(call, &session_profile_table, &row);
}

static int link_drop(struct cell_call *call, void *id)
{
	struct link_row link = { .id = id };
	int err = cell_table_get(call, &link_table, 0, &link, &link);

	if (err || is_sealed(link.next))
		return err;
	return cell_table_delete(call, &link_table, &link);
}

/* ---- the walk ---- */

static int rows_reseal(struct auth *auth, struct cell_call *call)
{
	static const struct {
		const struct cell_table *table;
		int (*fn)(struct cell_call *, void *);
	} walks[] = {
		{ &user_table, user_reseal },
		{ &session_table, session_reseal },
		{ &session_profile_table, session_profile_drop },
		{ &link_table, link_drop },
	};
	/* A forgotten account that a restore has brought back must not get a new key. */
	int err = restored_apply(auth, call);

	for (size_t i = 0; !err && i < sizeof walks / sizeof *walks; i++)
		err = table_walk(call, walks[i].table, walks[i].fn);
	if (err)
		return err;
	return sealing_set(call, SEALING_DONE);
}

/* ---- after a failure or a crash ---- */

static int resume_try(struct auth *auth, struct cell_call *call)
{
	struct cell_error *trouble = &auth->users->reseal_trouble;
	enum sealing sealing = SEALING_OFF;
	int err = sealing_get(call, &sealing);

	if (!err && sealing == SEALING_BEGUN)
		err = rows_reseal(auth, call);
	trouble->code = 0;
	/* store.c reports the tables' own trouble. */
	if (err && sealing != SEALING_OFF)
		(void)cell_fail(trouble, err, "sealing accounts: %s", cell_error(call)->text);
	return err;
}

void users_reseal_resume(struct auth *auth)
{
	static struct retry resuming = { .attempt = resume_try,
					 .min_ms = RETRY_MIN_MS,
					 .max_ms = RETRY_MAX_MS };

	retry_start(&resuming, auth);
}

const char *users_trouble(const struct auth *auth)
{
	const struct cell_error *trouble = &auth->users->reseal_trouble;

	return trouble->code ? trouble->text : NULL;
}

/* ---- the handlers ---- */

int on_check_sealing(struct cell_call *call, void *self, struct ops_sealing_check *out)
{
	enum sealing sealing;
	int err = holder_check(call);

	if (err)
		return err;
	err = sealing_get(call, &sealing);
	if (err)
		return err;
	if (sealing == SEALING_OFF)
		out->trouble =
			"accounts were sealed, but sealing is off, as after the restore of an older backup; run `cell auth seal on`";
	else if (store_is_shared())
		return nodes_find_older(self, call, "sealed accounts",
					signer_peers_check_sealing, &out->trouble);
	return 0;
}

int on_get_sealing(struct cell_call *call, void *self, const struct auth_done *,
		   struct auth_sealing *out)
{
	static const char *const states[] = {
		[SEALING_OFF] = "off", [SEALING_BEGUN] = "begun", [SEALING_DONE] = "on"
	};
	enum sealing sealing;
	int err = caller_must_be_owner(self, call);

	if (err)
		return err;
	err = sealing_get(call, &sealing);
	if (err)
		return err;
	out->state = sealing <= SEALING_DONE ? states[sealing] : "on";
	return 0;
}

/* An earlier release would take an envelope for a name, and a known address for a new one. */
static int sealing_begin(const struct auth *auth, struct cell_call *call)
{
	int err = nodes_must_know(auth, call, "sealed accounts", signer_peers_check_sealing);

	if (err)
		return err;
	return sealing_set(call, SEALING_BEGUN);
}

int on_seal(struct cell_call *call, void *self, const struct auth_done *in,
	    struct auth_sealing *out)
{
	enum sealing sealing;
	int err = caller_must_be_owner(self, call);

	if (err)
		return err;
	err = sealing_get(call, &sealing);
	if (err)
		return err;
	if (sealing == SEALING_OFF)
		err = sealing_begin(self, call);
	if (!err && sealing != SEALING_DONE)
		err = rows_reseal(self, call);
	if (!err)
		return on_get_sealing(call, self, in, out);
	users_reseal_resume(self);
	return err;
}
