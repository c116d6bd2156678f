/* The mailbox, for tests. */
#include "mail.h"

#include <cell/extend.h>
#include <cell/test_node.h>

#define POLL_MS 20

static int oldest_take(struct cell_call *call, const char *to,
		       struct mail_message *ret_message)
{
	struct mail_query query = { .to = to,
				    .state = MAIL_STATE_MAILBOX,
				    .limit = UINT32_MAX };
	struct mail_listing listing;
	struct mail_details details;
	int err = mail_admin_list(call, &query, &listing);

	if (err)
		return err;
	if (!listing.n_mails)
		return cell_refuse(call, CELL_NOT_FOUND, "the mailbox has no mail for %s",
				   to ?: "anybody");
	query.id = listing.mails[listing.n_mails - 1].id;
	err = mail_admin_show(call, &query, &details);
	if (err)
		return err;
	err = mail_admin_drop(call, &query, &(struct mail_changed){ 0 });
	if (err)
		return err;
	if (!details.message)
		return cell_refuse(call, CELL_NOT_FOUND, "%s is forgotten",
				   details.summary->about);
	*ret_message = *details.message;
	return 0;
}

int mail_take(struct cell_call *call, const char *to, uint64_t wait_ms,
	      struct mail_message *ret_message)
{
	int err;

	call = cell_to_default(call);
	err = cell_node_need_test(call) ?: cell_outbox_wait(call, "mail");
	for (uint64_t waited_ms = 0; !err; waited_ms += POLL_MS) {
		err = oldest_take(call, to, ret_message);
		if (err != CELL_NOT_FOUND || waited_ms >= wait_ms)
			return err;
		err = cell_sleep_ms(call, POLL_MS);
	}
	return err;
}
