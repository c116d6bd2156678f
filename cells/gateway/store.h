/*
 * What the gateway keeps in its state folder, as text that people can read:
 *   members         the roster, a line for each node
 *   gateway.conf    what the owner has set
 *   history         see history.h
 * Each file is written whole or not at all. One that makes no sense is refused with its line,
 * and left as it is.
 */
#pragma once

#include "link/link.h"
#include "nat/settings.h"
#include "roster/roster.h"

#include <cell/error.h>
#include <stdbool.h>

struct cell_call;
struct history;
struct store;

struct store_settings {
	char listen[ROSTER_ADDRESS_SIZE];   /* "" = the default */
	char dns_name[ROSTER_ADDRESS_SIZE]; /* that LISTEN was given as; "" = none */
	bool is_discoverable;
	enum link_transport transport; /* that links are made over; 0 = what gets through */
	struct nat_settings nat;
	/* LISTEN is the environment's, which is not kept: the file keeps KEPT_LISTEN. */
	bool is_listen_overridden;
	char kept_listen[ROSTER_ADDRESS_SIZE];
};

/* FOLDER must exist. Blocks: for the start. 0 or -errno. */
int store_open(struct store **ret_store, const char *folder, struct cell_error *err);
void store_close(struct store *store);

/* Without a file: nothing happens, all defaults. Block. CELL_DATA_LOSS: "DIR/members:3: …".
 */
int store_read_roster(struct store *store, struct roster *roster, struct cell_error *err);
int store_read_settings(struct store *store, struct store_settings *ret_settings,
			struct cell_error *err);
int store_read_history(struct store *store, struct history *history, struct cell_error *err);

/*
 * Return when what the roster or SETTINGS says now is on the disk, which a thread sees to:
 * CALL (a handler's, a task's) waits, the loop does not. Changes that come together are
 * written together. 0 or -errno.
 */
int store_write_roster(struct store *store, struct cell_call *call,
		       const struct roster *roster, struct cell_error *err);
int store_write_settings(struct store *store, struct cell_call *call,
			 const struct store_settings *settings, struct cell_error *err);
int store_write_history(struct store *store, struct cell_call *call,
			const struct history *history, struct cell_error *err);
/* The same after the loop has ended. Blocks, and logs a failure. */
int store_write_history_now(struct store *store, const struct history *history);
