/*
 * The text of the gateway's files, as people may read it. Pure.
 *
 * `members` has a line for each node, as ssh's known_hosts has for hosts:
 *	node2 member ed25519:… 10.0.0.2:7411 1 1735689600000 ed25519:… SIGNATURE …
 * Signatures for its removal follow it, in lines of the same form. The servers come last:
 *	node2 server ed25519:… 1 ed25519:… SIGNATURE
 * `gateway.conf` has lines `key = value`: listen, discoverable, transport, and those of
 * nat/settings.h.
 */
#pragma once

#include "roster/roster.h"
#include "store.h"

#include <cell/error.h>
#include <stddef.h>

/* Bytes of the longest file. */
#define STORE_TEXT_MAX ((ROSTER_MAX + ROSTER_VOTES_MAX / 2 + 1) * 1024)

/* The text, the caller's to free, or NULL: no memory. */
char *store_print_roster(const struct roster *roster);
char *store_print_settings(const struct store_settings *settings);

/*
 * Take TEXT, which is terminated. Returns 0 or an error that begins with the line: "3: …".
 * What stands before that line has been taken.
 */
int store_parse_roster(struct roster *roster, const char *text, struct cell_error *err);
/* The value of `transport`: auto, quic, tls. False if it is none of them. */
bool store_parse_transport(enum link_transport *ret_transport, const char *text);
/* Returns 0, or CELL_INVALID_ARGUMENT with "PATH:line:column: …". */
int store_parse_settings(struct store_settings *ret_settings, const char *path,
			 const char *text, struct cell_error *err);
