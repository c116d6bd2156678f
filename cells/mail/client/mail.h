/* Sending mail. See mail-macros(7). proto/mail.proto describes struct mail_message. */
#pragma once

#include <cell/call.h>

/* It is installed beside this header, so that it hides no mail.cell.h of a user. */
#include "mail.cell.h"

#ifdef __cplusplus
extern "C" {
#endif

/*
 * Hand MESSAGE to the cell `mail`. In a transaction, that commits with the rows. It waits,
 * but never for the mail server. CELL_INVALID_ARGUMENT names the member that is wrong.
 */
int mail_submit(struct cell_call *call,
		const struct mail_message *message) __asm__("cell_mail_submit");

/* Whether ADDRESS has the form "ada@example.org". It may be NULL. */
bool mail_address_is_valid(const char *address) __asm__("cell_mail_address_is_valid");

/*
 * On a test's node: take the oldest mail for the address TO (NULL: any) out of the mailbox.
 * *RET_MESSAGE lives in CALL. It waits for this program's outbox, and up to WAIT_MS more for
 * those of other cells. CELL_NOT_FOUND if no mail has come.
 */
int mail_take(struct cell_call *call, const char *to, uint64_t wait_ms,
	      struct mail_message *ret_message) __asm__("cell_mail_take");

#ifdef __cplusplus
}
#endif
