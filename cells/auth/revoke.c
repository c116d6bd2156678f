/*
 * Tokens have no rows. A user's row in `revoked` has the time of the last revocation, and
 * each token has the time that the row had at its signing. So the clocks of two nodes need
 * not agree.
 */
#include "revoke.h"

#include "restored.h"
#include "signer.h"
#include "spread.h"
#include "store.h"

#include "signer.cell.h"

#include <cell/cell.h>

/* It covers a token's rounding, and clocks that differ. */
#define KEPT_US ((cell_time)TOKEN_LIFE_MAX_MS * 1000 + 86400 * CELL_TIME_SECOND)

struct change {
	const char *user;
	cell_time at; /* 0: a new revocation, which gets its time here */
	cell_time written;
};

int revoke_time(struct cell_call *call, const char *user, cell_time *ret_at)
{
	struct revoked_row row = { .user = user };
	int err = cell_table_get(call, &revoked_table, 0, &row, &row);

	if (err && err != CELL_NOT_FOUND)
		return err;
	*ret_at = row.at;
	return 0;
}

static int row_advance(struct cell_call *call, void *userdata)
{
	struct change *change = userdata;
	const cell_time now = cell_time_now();
	cell_time before;
	int err = revoke_time(call, change->user, &before);

	change->written = 0;
	if (err || (change->at && change->at <= before))
		return err;
	change->written = change->at ?: now > before ? now : before + 1;
	return cell_table_put(call, &revoked_table,
			      &(struct revoked_row){ change->user, change->written,
						     now + KEPT_US });
}

void revoke_session(struct auth *auth, struct cell_call *call, const char *user,
		    const char *session)
{
	signer_revoke(auth, user, session, 0);
	signer_flush(call);
	spread_tell(auth, call, user, session, 0);
}

int revoke_tokens(struct auth *auth, struct cell_call *call, const char *user)
{
	struct change change = { .user = user };
	int err = cell_atomically(call, row_advance, &change);
	const struct cell_error why = *cell_error(call);

	/* After an error the commit may have happened, too. */
	signer_revoke(auth, user, "", 0);
	signer_flush(call);
	spread_tell(auth, call, user, "", err ? 0 : change.written);
	return err ? cell_refuse(call, store_blame(auth, err), "%s", why.text) : 0;
}

static int take(struct cell_call *call, void *self, const struct signer_revocations *in)
{
	struct auth *auth = self;
	int err = caller_must_be_peer(call);

	if (err)
		return err;
	/*
	 * Tickets end first, because the tables may be slow. But a local table needs its row
	 * first: else the door would trade the same token again.
	 */
	for (size_t i = 0; i < in->n_revocations; i++) {
		const struct signer_revocation *it = &in->revocations[i];

		if (!it->tokens_at || store_is_shared())
			signer_revoke(auth, it->user, it->session, it->age_ms);
	}
	for (size_t i = 0; i < in->n_revocations; i++) {
		const struct signer_revocation *it = &in->revocations[i];
		struct change change = { .user = it->user, .at = it->tokens_at };

		if (!change.at)
			continue;
		err = err ?: cell_atomically(call, row_advance, &change);
		signer_revoke(auth, it->user, "", change.written ? 0 : it->age_ms);
	}
	signer_flush(call);
	return err;
}

static int check_feature(struct cell_call *call, void *)
{
	return caller_must_be_peer(call);
}

static int get_uptime(struct cell_call *call, void *auth, struct signer_uptime *out)
{
	out->since_us = restored_up_since(auth);
	return caller_must_be_peer(call);
}

int revoke_serve(struct auth *auth, struct cell_call *call)
{
	static const struct signer_peers_handlers handlers = {
		.revoke = take,
		.check_sealing = check_feature,
		.check_factors = check_feature,
		.check_withheld = check_feature,
		.get_uptime = get_uptime,
	};

	return cell_serve(call, &signer_peers_service, &handlers, auth);
}
