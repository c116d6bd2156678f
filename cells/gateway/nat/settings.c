#include "settings.h"

#include <cell/internal/address.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

const char *const nat_audience_names[] = {
	[NAT_NOBODY] = "nobody",
	[NAT_MEMBERS] = "members",
	[NAT_ANYONE] = "anyone",
	NULL,
};

/* ---- options ----------------------------------------------------------------------- */

static void options_merge(struct nat_options *options, const struct nat_options *changes)
{
	if (changes->keep_alive_ms)
		options->keep_alive_ms = changes->keep_alive_ms;
	if (changes->introduce)
		options->introduce = changes->introduce;
	if (changes->relay)
		options->relay = changes->relay;
	if (changes->relay_rate)
		options->relay_rate = changes->relay_rate;
	if (changes->relay_circuits)
		options->relay_circuits = changes->relay_circuits;
}

struct nat_options nat_options_effective(const struct nat_options *options)
{
	struct nat_options effective = {
		.keep_alive_ms = NAT_KEEP_ALIVE_MS,
		.introduce = NAT_MEMBERS,
		.relay = NAT_NOBODY,
		.relay_rate = NAT_RELAY_RATE,
		.relay_circuits = NAT_RELAY_CIRCUITS,
	};

	options_merge(&effective, options);
	return effective;
}

/* The first mistake in OPTIONS, or NULL. */
static const char *options_fault(const struct nat_options *options)
{
	struct nat_options all = nat_options_effective(options);

	if (all.keep_alive_ms < NAT_KEEP_ALIVE_MIN_MS ||
	    all.keep_alive_ms > NAT_KEEP_ALIVE_MAX_MS)
		return "keep-alive must be a time from 100ms to 25s";
	if (all.introduce > NAT_ANYONE)
		return "introduce must be nobody, members or anyone";
	if (all.relay > NAT_ANYONE)
		return "relay must be nobody, members or anyone";
	if (all.relay_rate < NAT_RELAY_RATE_MIN || all.relay_rate > NAT_RELAY_RATE_MAX)
		return "relay-rate must be a size from 64K to 1G";
	if (all.relay_circuits > NAT_RELAY_CIRCUITS_MAX)
		return "relay-circuits must be a number from 1 to 1024";
	return NULL;
}

int nat_options_change(struct nat_options *options, const struct nat_options *changes,
		       struct cell_error *err)
{
	const char *fault = options_fault(changes);

	if (fault)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "%s", fault);
	options_merge(options, changes);
	return 0;
}

/* ---- rendezvous -------------------------------------------------------------------- */

/* Its place; n_rendezvous if KEY has none. */
static size_t place_of(const struct nat_settings *settings,
		       const uint8_t key[IDENTITY_KEY_SIZE])
{
	size_t i = 0;

	while (i < settings->n_rendezvous &&
	       memcmp(settings->rendezvous[i].key, key, IDENTITY_KEY_SIZE) != 0)
		i++;
	return i;
}

int nat_settings_add(struct nat_settings *settings, const uint8_t key[IDENTITY_KEY_SIZE],
		     const char *address, struct cell_error *err)
{
	size_t i = place_of(settings, key);
	union address parsed;
	int r;

	/* Other nodes are told of it, and do not know our interfaces. */
	if (strchr(address, '%') ||
	    strlen(ADDRESS_VIA) + strlen(address) >= ROSTER_ADDRESS_SIZE)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "'%.80s' is not an address that other nodes can use",
				 address);
	r = address_parse(&parsed, address, err);
	if (r < 0)
		return r;
	if (address_is_any(&parsed) || address_port(&parsed) == 0)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "'%s' is not an address that other nodes can use", address);
	if (i == NAT_RENDEZVOUS_MAX)
		return cell_fail(err, CELL_RESOURCE_EXHAUSTED,
				 "a node has at most %d rendezvous: remove one first",
				 NAT_RENDEZVOUS_MAX);
	settings->n_rendezvous += i == settings->n_rendezvous;
	memcpy(settings->rendezvous[i].key, key, IDENTITY_KEY_SIZE);
	(void)snprintf(settings->rendezvous[i].address, ROSTER_ADDRESS_SIZE, "%s", address);
	return 0;
}

bool nat_settings_remove(struct nat_settings *settings, const uint8_t key[IDENTITY_KEY_SIZE])
{
	size_t i = place_of(settings, key);

	if (i == settings->n_rendezvous)
		return false;
	settings->n_rendezvous--;
	memmove(settings->rendezvous + i, settings->rendezvous + i + 1,
		(settings->n_rendezvous - i) * sizeof *settings->rendezvous);
	return true;
}

void nat_settings_advertise(const struct nat_settings *settings,
			    struct roster_addresses *addresses)
{
	if (addresses->n > ROSTER_ADDRESSES_MAX - settings->n_rendezvous)
		addresses->n = ROSTER_ADDRESSES_MAX - settings->n_rendezvous;
	for (size_t i = 0; i < settings->n_rendezvous; i++)
		(void)snprintf(addresses->at[addresses->n++], ROSTER_ADDRESS_SIZE,
			       ADDRESS_VIA "%.*s",
			       (int)(ROSTER_ADDRESS_SIZE - sizeof ADDRESS_VIA),
			       settings->rendezvous[i].address);
}

/* ---- gateway.conf ------------------------------------------------------------------ */

#define APPEND(out, ...)                                                                     \
	(void)snprintf((out) + strlen(out), NAT_SETTINGS_TEXT_SIZE - strlen(out), __VA_ARGS__)

void nat_settings_print(char out[NAT_SETTINGS_TEXT_SIZE], const struct nat_settings *settings)
{
	const struct nat_options *options = &settings->options;
	char key[IDENTITY_TEXT_SIZE];

	out[0] = '\0';
	for (size_t i = 0; i < settings->n_rendezvous; i++) {
		identity_print(key, settings->rendezvous[i].key);
		APPEND(out, "rendezvous = %s %s\n", key, settings->rendezvous[i].address);
	}
	if (options->keep_alive_ms)
		APPEND(out, "keep-alive = %" PRIu64 "ms\n", options->keep_alive_ms);
	if (options->introduce)
		APPEND(out, "introduce = %s\n", nat_audience_names[options->introduce]);
	if (options->relay)
		APPEND(out, "relay = %s\n", nat_audience_names[options->relay]);
	if (options->relay_rate)
		APPEND(out, "relay-rate = %" PRIu64 "\n", options->relay_rate);
	if (options->relay_circuits)
		APPEND(out, "relay-circuits = %" PRIu64 "\n", options->relay_circuits);
}

int nat_rendezvous_parse(struct nat_settings *settings, const char *value,
			 struct cell_error *err)
{
	size_t len = strcspn(value, " \t");
	const char *address = value + len + strspn(value + len, " \t");
	char text[IDENTITY_TEXT_SIZE + 1];
	uint8_t key[IDENTITY_KEY_SIZE];
	int r;

	(void)snprintf(text, sizeof text, "%.*s", (int)len, value);
	r = identity_parse(key, text, err);
	return r < 0 ? r : nat_settings_add(settings, key, address, err);
}
