/*
 * The owner's settings for NAT traversal, and their lines in gateway.conf. Pure.
 */
#pragma once

#include "../roster/roster.h"

#define NAT_MS UINT64_C(1000000) /* in ns */
#define NAT_S  (1000 * NAT_MS)

/* Each takes one of the four places in the node's address list. */
#define NAT_RENDEZVOUS_MAX 2

/* Linux forgets an unanswered UDP mapping after 30 s, some routers after 20 s. */
#define NAT_KEEP_ALIVE_MS     15000
#define NAT_KEEP_ALIVE_MIN_MS 100
/* A registration lasts for 60 s, and so outlives one lost keep-alive. */
#define NAT_KEEP_ALIVE_MAX_MS 25000

/* Bytes a second of one circuit, in each direction. */
#define NAT_RELAY_RATE     (UINT64_C(1) << 20)
#define NAT_RELAY_RATE_MIN (UINT64_C(64) << 10)
#define NAT_RELAY_RATE_MAX (UINT64_C(1) << 30)

#define NAT_RELAY_CIRCUITS     64
#define NAT_RELAY_CIRCUITS_MAX 1024

/* The nodes that are served. The numbers are those of gateway.proto. */
enum nat_audience { NAT_UNSET, NAT_NOBODY, NAT_MEMBERS, NAT_ANYONE };

struct nat_rendezvous {
	uint8_t key[IDENTITY_KEY_SIZE];
	char address[ROSTER_ADDRESS_SIZE];
};

/* A number that is 0 is not set: its default holds. */
struct nat_options {
	uint64_t keep_alive_ms;
	enum nat_audience introduce; /* who may register here */
	enum nat_audience relay;
	uint64_t relay_rate;
	uint64_t relay_circuits;
};

/* All zeros is a node that has set nothing. */
struct nat_settings {
	size_t n_rendezvous;
	struct nat_rendezvous rendezvous[NAT_RENDEZVOUS_MAX];
	struct nat_options options;
};

/* OPTIONS with the default for each one that is not set. */
struct nat_options nat_options_effective(const struct nat_options *options);
/* Take those that are set in CHANGES: all, or none and CELL_INVALID_ARGUMENT. */
int nat_options_change(struct nat_options *options, const struct nat_options *changes,
		       struct cell_error *err);

/*
 * Add a rendezvous, or give it another address. 0, CELL_INVALID_ARGUMENT or
 * CELL_RESOURCE_EXHAUSTED.
 */
int nat_settings_add(struct nat_settings *settings, const uint8_t key[IDENTITY_KEY_SIZE],
		     const char *address, struct cell_error *err);
/* False if KEY is no rendezvous. */
bool nat_settings_remove(struct nat_settings *settings, const uint8_t key[IDENTITY_KEY_SIZE]);

/* Append "via:ADDRESS" for each rendezvous. The last ADDRESSES make room if they must. */
void nat_settings_advertise(const struct nat_settings *settings,
			    struct roster_addresses *addresses);

/* ---- gateway.conf ---- */

#define NAT_SETTINGS_TEXT_SIZE 512

/* By enum nat_audience, from NAT_NOBODY on. NULL ends them. */
extern const char *const nat_audience_names[];

/* One line for each thing that is set. */
void nat_settings_print(char out[NAT_SETTINGS_TEXT_SIZE],
			const struct nat_settings *settings);
/* As nat_settings_add(), for the VALUE "KEY ADDRESS". */
int nat_rendezvous_parse(struct nat_settings *settings, const char *value,
			 struct cell_error *err);
