/* The parts of `cell dht`. See cell-dht(1). */
#pragma once

#include "dht.cell.h"

#include <cell/cell.h>
#include <cell/internal/blob.h>
#include <cell/internal/identity.h>
#include <cell/internal/show.h>

/* The limits that proto/dht.proto states. */
#define VALUE_MAX 1000
#define HASH_SIZE 20

#define NOT_GIVEN UINT64_MAX

struct options {
	uint64_t ttl_ns, interval_ns;
	uint64_t expected; /* or NOT_GIVEN */
	uint64_t limit;
	const char *file, *owner, *listen;
	bool mine, immutable, fresh;
};

/* A command returns 0, or an error for command_end(). */
typedef int cmd_fn(struct command *command, const struct options *options);

cmd_fn cmd_put, cmd_get, cmd_delete, cmd_watch, cmd_announce, cmd_find;
cmd_fn cmd_stats, cmd_peers, cmd_bootstrap, cmd_leave, cmd_ping;

/* Print the cell's warnings to stderr: about its clock, and WITH_NAMES about host names. */
void cmd_warn(struct command *command, bool with_names);

/*
 * An id or a hash in hex, a key as "ed25519:…". Both return OUT: "" if the length is
 * wrong.
 */
char *id_text(char out[2 * HASH_SIZE + 1], const uint8_t *id, size_t len);
char *key_text(char out[IDENTITY_TEXT_SIZE], const uint8_t *key, size_t len);
