/*
 * An account is the subject "auth/user:NAME" of cell-security(1). After `cell auth seal on`,
 * its personal values are stored under its key. Rows from before that are in the clear, so
 * each reader takes both forms.
 *
 * To store a new personal value or secret of an account:
 *
 *  1. Write what account_seal() gives, in the same transaction. Read it with account_open().
 *     Bytes need a text form, such as hexadecimal.
 *  2. To find a row by a mail address, store and search what address_index() gives.
 *  3. Seal the older rows in user_reseal() of reseal.c.
 *  4. Delete the rows in account_rows_delete() of accounts.c. Each removal and forget runs
 * it. The key is gone by then, so it may open no value.
 *  5. Unless it is a secret, add it to the export in account_send() of holder.c.
 *
 * Give each mail the `about` of account_about(). Use user_get(), user_put(), profile_get(),
 * profile_put(), link_find() and link_put() of inside.h, and not their tables.
 *
 * Only the last function never waits. Results live in the call.
 */
#pragma once

#include <cell/cell.h>

#define ACCOUNT_KIND "auth/user"

/* Stored. */
enum sealing { SEALING_OFF, SEALING_BEGUN, SEALING_DONE };

/* CELL_DATA_LOSS: sealing is on, and this node lacks its keys. */
int sealing_get(struct cell_call *call, enum sealing *ret_sealing);
int sealing_set(struct cell_call *call, enum sealing sealing);

/* USER's subject, or "" while sealing is off. */
int account_about(struct cell_call *call, const char *user, const char **ret_about);

/* Before the first value of a new USER. A forgotten name then gets a new key. */
int account_renew(struct cell_call *call, const char *user);

/*
 * TEXT as USER's row must have it: an envelope, or while sealing is off, TEXT itself.
 * CELL_NOT_FOUND: USER is forgotten. CELL_INVALID_ARGUMENT: TEXT looks like an envelope.
 */
int account_seal(struct cell_call *call, const char *user, const char *text,
		 const char **ret_stored);

/* The text of such a value. CELL_NOT_FOUND: its account is forgotten. */
int account_open(struct cell_call *call, const char *stored, const char **ret_text);

/* The folded EMAIL as an index has it: a keyed hash without '@', or EMAIL while it is off. */
int address_index(struct cell_call *call, const char *email, const char **ret_index);

/* Whether STORED is an envelope. */
bool is_sealed(const char *stored);
