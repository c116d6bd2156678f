/* A mail with `about` is stored sealed. Each function may wait for keys. */
#pragma once

#include "mail.cell.h"

#include <cell/codec.h>

/* Encode, and seal the personal members. The bytes live in CALL. */
int privacy_seal_message(struct cell_call *call, const struct mail_message *message,
			 struct cell_bytes *ret_bytes);
int privacy_seal_summary(struct cell_call *call, const struct mail_summary *summary,
			 struct cell_bytes *ret_bytes);

/* Replace *MESSAGE by the one that it has as `sealed`, if any. */
int privacy_receive(struct cell_call *call, struct mail_message *message,
		    bool *ret_is_forgotten);
