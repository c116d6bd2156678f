#include "check.h"

#include <cell/extend.h>
#include <cell/outbox.h>

int mail_submit(struct cell_call *call, const struct mail_message *message)
{
	struct mail_receipt receipt;
	struct cell_error why;

	/* A visitor has often typed what is wrong, and may read the reason. */
	if (cell_mail_check(message, &why) < 0)
		return cell_refuse(call, why.code, "%s", why.text);
	call = cell_to_default(call);
	if (cell_txn_depth(call))
		call = cell_after_commit(call);
	return mail_send(call, message, &receipt);
}
