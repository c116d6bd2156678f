/*
 * The rules for a message. The program checks them before its commit, and the cell again.
 * Each function returns 0 or CELL_INVALID_ARGUMENT, and takes NULL as an empty text. Pure.
 */
#pragma once

#include "mail.h"

/* Every server must take so many: RFC 5321, 4.5.3.1.8. */
#define MAIL_RECIPIENTS_MAX 100
#define MAIL_ADDRESS_MAX    254
/* Of all texts and attachments. As base64, they still fit into one call. */
#define MAIL_BYTES_MAX (10 << 20)

int cell_mail_check(const struct mail_message *message, struct cell_error *err);

/* FIELD names ADDRESS in the error. */
int cell_mail_address_check(const char *field, const struct mail_address *address,
			    struct cell_error *err);

/* Read "ada@example.org" or "Ada <ada@example.org>" into ARENA. It may also give -ENOMEM. */
int cell_mail_address_parse(const char *field, const char *text, struct cell_arena *arena,
			    struct mail_address *ret_address, struct cell_error *err);
