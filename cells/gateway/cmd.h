/* What the files of `cell gateway` and `cell join` share. */
#pragma once

#include "gateway.cell.h"

#include <cell/internal/show.h>

/* In place of a time or a size, for which people may type 0. */
#define CMD_NOT_GIVEN UINT64_MAX

struct options {
	uint64_t valid_ns;
	bool is_discoverable;
	bool shows_removed;
	bool is_forced;
	bool is_server;
	bool is_copy;
	uint64_t keep_alive_ns;
	const char *introduce, *relay;
	uint64_t relay_rate, relay_circuits;
};

int cmd_trust(struct command *command, const struct options *options);
int cmd_listen(struct command *command, const struct options *options);
int cmd_discover(struct command *command);
int cmd_invite(struct command *command, const struct options *options);
int cmd_join(struct command *command, const struct options *options);
int cmd_leave(struct command *command, const struct options *options);
int cmd_nat(struct command *command, const struct options *options);
int cmd_rotate_key(struct command *command);
int cmd_rendezvous(struct command *command);

/*
 * NODE (NULL: this one) is about to be cut off. Refuses if the consensus cluster would lose
 * its majority, and tells people if it loses a member.
 */
int cmd_check_voters(struct command *command, const struct options *options,
		     const char *node);

/* 0 if all voters of the consensus cluster answer their leader, or if there is no cluster. */
int cmd_check_cluster(struct command *command);

/* Parts of `cell gateway`. NAT is NULL if the gateway has no NAT traversal. */
void cmd_nat_summary(struct command *command, const struct gateway_nat_status *nat);
json_t *cmd_nat_json(const struct gateway_nat_status *nat);
json_t *cmd_observed_json(const struct gateway_nat_status *nat);

#define CMD_ADDRESS_SIZE 128
/* The first address that HOST[:PORT] stands for, in numbers. May block. */
int cmd_resolve(struct command *command, const char *text,
		char ret_address[CMD_ADDRESS_SIZE]);

/* "10.0.0.1:7411, [::1]:7411", cut to SIZE; "-" if there is none. */
char *cmd_addresses(char *out, size_t size, const char *const *addresses, size_t n);
/* "ed25519:…", or "" if it is no key. */
char *cmd_key(char out[static 52], const uint8_t *key, size_t n_key);
/* Whether there are addresses, and all are on loopback. */
bool cmd_are_local(const char *const *addresses, size_t n);
/* Tells people if nobody but this machine gets through to ADDRESSES. */
void cmd_note_reach(const struct command *command, const char *const *addresses, size_t n);
