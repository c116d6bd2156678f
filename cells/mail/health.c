#include "mailer.h"

#include "core.cell.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>

static int on_newest(struct cell_call *call, const struct entry *entry, void *summary)
{
	return message_copy(cell_arena(call), &mail_summary_type, &entry->summary, summary,
			    cell_error_slot(call));
}

/* NEWEST has the newest mail of each state, or zeros. Returns as cell_fail(), or 0. */
static int trouble_find(const struct mail_summary *newest, const struct mail_server *server,
			bool is_server, struct cell_error *trouble)
{
	const struct mail_summary *stuck = &newest[MAIL_STATE_STUCK];
	const struct mail_summary *failed = &newest[MAIL_STATE_FAILED];
	const struct mail_summary *refused = &newest[MAIL_STATE_REFUSED];

	if (stuck->id)
		return cell_fail(trouble, CELL_UNAVAILABLE,
				 "mail is stuck: %s; see `cell mail list --state stuck`",
				 stuck->error);
	if (failed->id)
		return cell_fail(
			trouble, CELL_UNAVAILABLE,
			"mail has failed: %.120s; run `cell mail retry --state failed`, "
			"or `cell mail drop --state failed`",
			failed->error);
	/* Users mistype their addresses. A later mail shows that the server is not to blame.
	 */
	if (refused->created_us > newest[MAIL_STATE_SENT].created_us)
		return cell_fail(
			trouble, CELL_UNAVAILABLE,
			"a recipient of the last mail was refused: %.100s; run `cell mail "
			"retry --state refused`, or `cell mail drop --state refused`",
			refused->error);
	if (newest[MAIL_STATE_MAILBOX].id && is_server && !*server->url &&
	    !server->wants_mailbox)
		return cell_fail(
			trouble, CELL_UNAVAILABLE,
			"mail stays in the local mailbox; to send it, run `cell mail server "
			"smtp://HOST:587 --from ADDRESS`; to keep it there, `cell mail "
			"server --mailbox`");
	return 0;
}

int health_update(struct mailer *mailer, struct cell_call *call)
{
	struct mail_summary newest[MAIL_STATE_FAILED + 1] = { 0 };
	struct cell_error trouble = { 0 };
	struct core_servers servers;
	struct mail_server server;
	const char *password;
	int err = core_get_servers(call, &servers);

	if (err)
		return err;
	err = store_get_server(&mailer->store, call, &server);
	if (err)
		return err;
	err = delivery_password(call, &server, &password);
	if (err)
		return err;
	for (enum mail_state state = MAIL_STATE_STUCK; state <= MAIL_STATE_FAILED; state++) {
		err = store_walk(&mailer->store, call, state, 1, on_newest, &newest[state]);
		if (err)
			return err;
	}
	if (mailer->claim_trouble.code && !list_is_empty(&mailer->deliveries))
		(void)cell_fail(&trouble, CELL_UNAVAILABLE, "an attempt cannot begin: %s",
				mailer->claim_trouble.text);
	else
		(void)trouble_find(newest, &server, servers.n_nodes > 0, &trouble);
	cell_set_health(call, trouble.text);
	return 0;
}
