#include "nat.h"

#include "traversal.h"

#include <cell/internal/clock.h>
#include <cell/internal/timer.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

/* ---- registrations ----------------------------------------------------------------- */

static bool can_reach(const struct nat *nat, size_t i)
{
	union address address;

	return nat->bridge.port &&
	       address_parse(&address, nat->gateway->settings.nat.rendezvous[i].address,
			     NULL) == 0 &&
	       quic_port_can_send(nat->bridge.port, &address);
}

const char *nat_problem(const struct nat *nat, size_t i)
{
	const struct registration *registration = &nat->registrations[i];

	if (!can_reach(nat, i))
		return "cannot be reached from where this node listens";
	switch (registration->state) {
	case REGISTRATION_DONE: return "";
	case REGISTRATION_REFUSED: return datagram_refusal_text(registration->refusal);
	case REGISTRATION_SILENT: return "does not answer";
	default: return "has not answered yet";
	}
}

/* A registration, as the log shows it. */
struct standing {
	enum registration_state state;
	struct endpoint observed;
};

static struct standing standing_of(const struct registration *registration)
{
	return (struct standing){ registration->state, registration->observed };
}

static void change_log(const struct nat *nat, size_t i, struct standing before)
{
	const struct registration *now = &nat->registrations[i];
	const char *address = nat->gateway->settings.nat.rendezvous[i].address;
	char observed[ADDRESS_TEXT_SIZE];

	if (now->state == before.state && endpoint_is_equal(&now->observed, &before.observed))
		return;
	endpoint_print(observed, &now->observed);
	if (now->state == REGISTRATION_DONE)
		cell_log(CELL_LOG_INFO, "nat", "registered", "rendezvous=%s observed=%s",
			 address, observed);
	else
		cell_log(CELL_LOG_WARN, "nat", "not_registered",
			 "rendezvous=%s reason=\"it %s\"", address, nat_problem(nat, i));
}

static void timer_set(struct nat *nat)
{
	uint64_t due_ns = UINT64_MAX;

	for (size_t i = 0; i < nat->n_registrations; i++)
		if (nat->registrations[i].due_ns < due_ns)
			due_ns = nat->registrations[i].due_ns;
	timer_start_at(nat->gateway->loop, &nat->timer, due_ns);
}

static void on_timer(struct ev_loop *, ev_timer *timer, int)
{
	struct nat *nat = timer->data;

	for (size_t i = 0; i < nat->n_registrations; i++) {
		struct standing before = standing_of(&nat->registrations[i]);

		registration_tick(&nat->registrations[i], clock_ns(CLOCK_MONOTONIC));
		change_log(nat, i, before);
	}
	timer_set(nat);
}

static bool registrations_take(struct nat *nat, const struct endpoint_pair *pair,
			       const struct datagram *datagram, uint64_t now_ns)
{
	for (size_t i = 0; i < nat->n_registrations; i++) {
		struct standing before = standing_of(&nat->registrations[i]);

		if (!registration_take(&nat->registrations[i], pair, datagram, now_ns))
			continue;
		change_log(nat, i, before);
		timer_set(nat);
		return true;
	}
	return false;
}

/* ---- the socket's events ----------------------------------------------------------- */

static bool on_datagram(void *userdata, const struct quic_path *path,
			const struct datagram *datagram)
{
	struct nat *nat = userdata;
	const struct endpoint_pair pair = bridge_pair(path);
	uint64_t now_ns = clock_ns(CLOCK_MONOTONIC);

	return rendezvous_take(nat->rendezvous, &pair, datagram, now_ns) ||
	       registrations_take(nat, &pair, datagram, now_ns) ||
	       traversals_take(&nat->traversals, &pair, datagram);
}

static bool is_relay(void *userdata, const union address *remote)
{
	const struct nat *nat = userdata;
	const struct endpoint endpoint = endpoint_of_address(remote);

	for (size_t i = 0; i < nat->n_registrations; i++)
		if (endpoint_is_equal(&nat->registrations[i].rendezvous, &endpoint))
			return true;
	return false;
}

static bool is_punched(void *userdata, const union address *remote)
{
	const struct nat *nat = userdata;
	const struct endpoint endpoint = endpoint_of_address(remote);

	for (size_t i = 0; i < nat->n_registrations; i++)
		if (registration_is_punched(&nat->registrations[i], &endpoint,
					    clock_ns(CLOCK_MONOTONIC)))
			return true;
	return false;
}

static const struct quic_port_events port_events = { on_datagram, is_relay, is_punched };

/* ---- from start to end ------------------------------------------------------------- */

static bool is_member(void *userdata, const uint8_t key[IDENTITY_KEY_SIZE])
{
	const struct gateway *gateway = userdata;

	return roster_trusts(gateway->roster, key);
}

struct nat *nat_new(struct gateway *gateway)
{
	struct nat *nat = calloc(1, sizeof *nat);
	uint8_t secret[RENDEZVOUS_SECRET_SIZE];

	if (!nat)
		return NULL;
	nat->gateway = gateway;
	nat->options = nat_options_effective(&gateway->settings.nat.options);
	list_init(&nat->traversals);
	ev_init(&nat->timer, on_timer);
	nat->timer.data = nat;
	randombytes_buf(secret, sizeof secret);
	nat->rendezvous = rendezvous_new(&gateway->identity, &nat->options, secret,
					 (struct membership){ is_member, gateway },
					 bridge_sender(&nat->bridge));
	sodium_memzero(secret, sizeof secret);
	if (nat->rendezvous)
		return nat;
	free(nat);
	return NULL;
}

static void port_set(struct nat *nat, struct quic_port *port)
{
	struct quic_port *before = nat->bridge.port;

	if (before)
		quic_port_watch(before, NULL, NULL);
	bridge_init(&nat->bridge, port ? quic_port_ref(port) : NULL, nat->gateway->from);
	if (port)
		quic_port_watch(port, &port_events, nat);
	quic_port_unref(before);
}

void nat_free(struct nat *nat)
{
	if (!nat)
		return;
	while (!list_is_empty(&nat->traversals))
		list_unlink(nat->traversals.next);
	ev_timer_stop(nat->gateway->loop, &nat->timer);
	port_set(nat, NULL);
	rendezvous_free(nat->rendezvous);
	free(nat);
}

/* The plain addresses that this node tells others. */
static struct endpoint_list locals_of(const struct gateway *gateway)
{
	const struct roster_addresses *own = &roster_self(gateway->roster)->card.addresses;
	struct endpoint_list locals = { 0 };
	union address address;

	for (size_t i = 0; i < own->n && locals.n < ENDPOINT_LIST_MAX; i++)
		if (address_parse(&address, own->at[i], NULL) == 0)
			locals.at[locals.n++] = endpoint_of_address(&address);
	return locals;
}

/* A registration at the same rendezvous goes on; it is renewed at once. */
static void registration_update(struct nat *nat, size_t i)
{
	const struct nat_rendezvous *wanted = &nat->gateway->settings.nat.rendezvous[i];
	struct registration *registration = &nat->registrations[i];
	union address address = {};
	struct endpoint endpoint;

	(void)address_parse(&address, wanted->address,
			    NULL); /* nat_settings_add() has checked it */
	endpoint = endpoint_of_address(&address);
	if (i >= nat->n_registrations ||
	    !endpoint_is_equal(&registration->rendezvous, &endpoint) ||
	    memcmp(registration->key, wanted->key, sizeof wanted->key) != 0) {
		*registration = (struct registration){
			.identity = &nat->gateway->identity,
			.sender = bridge_sender(&nat->bridge),
			.rendezvous = endpoint,
			.id = bridge_new_id(),
		};
		memcpy(registration->key, wanted->key, sizeof wanted->key);
	}
	registration->keep_alive_ns = nat->options.keep_alive_ms * NAT_MS;
	registration->locals = locals_of(nat->gateway);
	registration->n_unanswered = 0;
	registration->due_ns = can_reach(nat, i) ? 0 : UINT64_MAX;
}

void nat_update(struct nat *nat)
{
	const struct nat_settings *settings = &nat->gateway->settings.nat;

	port_set(nat, link_listener_port(nat->gateway->listener));
	nat->options = nat_options_effective(&settings->options);
	(void)rendezvous_sweep(nat->rendezvous, clock_ns(CLOCK_MONOTONIC));
	for (size_t i = 0; i < settings->n_rendezvous; i++)
		registration_update(nat, i);
	nat->n_registrations = settings->n_rendezvous;
	timer_set(nat);
}
