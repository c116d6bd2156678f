#include "check.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/outbox.h>
#include <cell/personal.h>

/* For a forgotten subject, *RET_SEALED has only `about`. The cell keeps a record of it. */
static int message_seal(struct cell_call *call, struct mail_message message,
			struct mail_message *ret_sealed)
{
	struct cell_bytes plain, sealed = { 0 };
	uint8_t *bytes;
	int err;

	if (message.about[strcspn(message.about, "/:")] == ':')
		message.about = cell_arena_printf(cell_arena(call), "%s/%s",
						  cell_own_name(call), message.about);
	bytes = cell_arena_alloc(cell_arena(call), mail_message_type.bound(&message));
	if (!message.about || !bytes)
		return cell_refuse(call, -ENOMEM, "no memory for a mail");
	plain.at = bytes;
	plain.len = (size_t)(mail_message_type.encode(&message, bytes) - bytes);
	err = cell_personal_seal(call, message.about, 0, plain, &sealed);
	if (err && err != CELL_FAILED_PRECONDITION)
		return err;
	*ret_sealed = (struct mail_message){ .about = message.about,
					     .n_sealed = sealed.len,
					     .sealed = sealed.at };
	return 0;
}

int mail_submit(struct cell_call *call, const struct mail_message *message)
{
	const bool is_personal = message->about && *message->about;
	struct mail_message sealed = { 0 };
	struct mail_receipt receipt;
	struct cell_error why;

	call = cell_to_default(call);
	if (is_personal && message_seal(call, *message, &sealed) < 0)
		return cell_error(call)->code;
	/*
	 * A visitor has often typed what is wrong, and may read the reason. But the address
	 * of a forgotten subject is absent, which is no mistake.
	 */
	if ((!is_personal || sealed.n_sealed) && cell_mail_check(message, &why) < 0)
		return cell_refuse(call, why.code, "%s", why.text);
	if (is_personal)
		message = &sealed;
	if (cell_txn_depth(call))
		call = cell_after_commit(call);
	return mail_send(call, message, &receipt);
}
