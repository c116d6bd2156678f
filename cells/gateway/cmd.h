/* What the files of `cell gateway` and `cell join` share. */
#pragma once

#include "gateway.cell.h"

#include <cell/internal/command.h>

/* Who does not say a port means this one. */
#define CMD_PORT "7411"

struct options {
	uint64_t valid_ns;
	bool is_discoverable;
	bool shows_removed;
};

int cmd_trust(struct command *command, const struct options *options);
int cmd_listen(struct command *command, const struct options *options);
int cmd_discover(struct command *command);
int cmd_invite(struct command *command, const struct options *options);
int cmd_join(struct command *command);
int cmd_leave(struct command *command);

/* "10.0.0.1:7411, [::1]:7411", cut to SIZE; "-" if there is none. */
char *cmd_addresses(char *out, size_t size, const char *const *addresses, size_t n);
json_t *cmd_strings_json(const char *const *strings, size_t n);
/* "ed25519:…", or "" if it is no key. */
char *cmd_key(char out[static 52], const uint8_t *key, size_t n_key);
/* Tells people if nobody but this machine gets through to ADDRESSES. */
void cmd_note_reach(const struct command *command, const char *const *addresses, size_t n);
