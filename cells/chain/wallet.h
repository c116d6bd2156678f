/* An account's key. It is read for each use, and wiped afterwards. Each function waits. */
#pragma once

#include <chain_admin.cell.h>

/* The secret NAME, without the blanks around it. It lives in CALL. */
int secret_read(struct cell_call *call, const char *name, const char **ret_text);

/* Set the address and salt of a new ACCOUNT. For an old one, check that the key is the same.
 */
int wallet_identify(struct cell_call *call, struct chain_account *account);

/* Sign a new version of RECORD: set `raw` and `hash`, and add to `hashes`. */
int wallet_sign(struct cell_call *call, const struct chain_account *account,
		struct chain_record *record);
