#include "listen.h"

#include "nat/nat.h"
#include "nearby.h"
#include "resolve.h"
#include "trunk.h"

#include <cell/internal/address.h>
#include <cell/internal/clock.h>
#include <cell/internal/dns_name.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* So soon it listens at an address that has come, or a port that is free again. */
#define AGAIN_S 1.0
/* The start waits so long for a name server. */
#define FIRST_LOOKUP_MS 2000

/* ---- one address --------------------------------------------------------------------- */

/* The first free port of those that gateways take by themselves. */
static int listen_default(struct gateway *gateway, struct link_listener **ret_listener,
			  struct cell_error *err)
{
	char address[ROSTER_ADDRESS_SIZE];
	int r = -EADDRINUSE;

	for (int i = 0; r == -EADDRINUSE && i < GATEWAY_PORTS; i++) {
		(void)snprintf(address, sizeof address, "%s:%d", GATEWAY_ADDRESS,
			       GATEWAY_PORT + i);
		r = link_listen(ret_listener, gateway->loop, address, &gateway->identity,
				trunk_accept, gateway, err);
	}
	return r;
}

/* One of those that listen_default() finds: it is as good as the next one. */
static bool is_default(const char *address)
{
	size_t len = sizeof GATEWAY_ADDRESS;

	return strncmp(address, GATEWAY_ADDRESS ":", len) == 0 &&
	       strtoul(address + len, NULL, 10) - GATEWAY_PORT < GATEWAY_PORTS;
}

static bool is_listening_at(const struct gateway *gateway, const char *address)
{
	const char *now;

	if (!gateway->listener)
		return false;
	now = link_listener_address(gateway->listener);
	return *address ? strcmp(now, address) == 0 : is_default(now);
}

/* The DNS name that says where to listen, or NULL. */
static const char *followed_name(const struct gateway *gateway)
{
	const struct store_settings *settings = &gateway->settings;

	if (!*settings->dns_name || settings->is_listen_overridden)
		return NULL;
	return settings->dns_name;
}

/* A DNS name follows the numbers. Gateways of release 0.1.0 pass it on, and dial only those. */
static void reached_find(const struct gateway *gateway, struct roster_addresses *ret)
{
	const size_t room = ROSTER_ADDRESSES_MAX - gateway->settings.nat.n_rendezvous;
	const char *address = gateway->settings.listen, *name = followed_name(gateway);

	if (gateway->reached && dns_name_is_valid(gateway->reached))
		name = gateway->reached;
	else if (gateway->reached)
		address = gateway->reached;
	reach_addresses(ret, address);
	if (!name)
		return;
	if (ret->n >= room)
		ret->n = room - 1;
	(void)snprintf(ret->at[ret->n++], ROSTER_ADDRESS_SIZE, "%s", name);
}

int listen_advertise(struct gateway *gateway, struct cell_error *err)
{
	struct roster_addresses reached;
	int r = 0;

	reached_find(gateway, &reached);
	nat_settings_advertise(&gateway->settings.nat, &reached);
	/* A node that does not listen yet tells them when it does. */
	if (gateway->listener)
		r = roster_move(gateway->roster, &reached, clock_ms(CLOCK_REALTIME), err);
	nat_update(gateway->nat);
	gateway_roster_changed(gateway);
	nearby_changed(gateway->nearby);
	return r;
}

static int listen_at(struct gateway *gateway, const char *address,
		     struct link_listener **ret_listener, struct cell_error *err)
{
	if (!*address)
		return listen_default(gateway, ret_listener, err);
	return link_listen(ret_listener, gateway->loop, address, &gateway->identity,
			   trunk_accept, gateway, err);
}

/*
 * 0.0.0.0:7411 after 127.0.0.1:7411: what listens now is in the way, and has to go first. If
 * it was not that, it comes back.
 */
static int listen_instead(struct gateway *gateway, const char *address,
			  struct link_listener **ret_listener, struct cell_error *err)
{
	struct cell_error ignored = { 0 };
	int r;

	link_listener_close(gateway->listener);
	gateway->listener = NULL;
	r = listen_at(gateway, address, ret_listener, err);
	if (r < 0) {
		(void)listen_at(gateway, gateway->settings.listen, &gateway->listener,
				&ignored);
		nat_update(gateway->nat);
	}
	return r;
}

int listen_bind(struct gateway *gateway, const char *address, struct cell_error *err)
{
	struct link_listener *listener;
	int r;

	if (is_listening_at(gateway, address))
		return 0;
	r = listen_at(gateway, address, &listener, err);
	if (r == -EADDRINUSE && gateway->listener)
		r = listen_instead(gateway, address, &listener, err);
	if (r < 0)
		return r;
	link_listener_close(gateway->listener);
	gateway->listener = listener;
	(void)snprintf(gateway->settings.listen, sizeof gateway->settings.listen, "%s",
		       link_listener_address(listener));
	cell_log(CELL_LOG_INFO, "listen", "listening", "address=%s",
		 gateway->settings.listen);
	if (gateway->deaf.code) {
		gateway->deaf = (struct cell_error){ 0 };
		ev_timer_stop(gateway->loop, &gateway->listen_again);
		gateway_tell_health(gateway);
	}
	return listen_advertise(gateway, err);
}

/* Listen at the first of the ADDRESSES of NAME that this machine has. */
static int listen_at_any(struct gateway *gateway, const char *name,
			 const struct roster_addresses *addresses, struct cell_error *err)
{
	int r = cell_fail(err, -EADDRNOTAVAIL, "it has no address");

	for (size_t i = 0; r == -EADDRNOTAVAIL && i < addresses->n; i++)
		r = listen_bind(gateway, addresses->at[i], err);
	return r < 0 ? cell_wrap(err, r, "%s", name) : 0;
}

static int listen_at_name(struct gateway *gateway, struct cell_call *call, const char *name)
{
	struct roster_addresses addresses;
	int r = resolve_name(call, name, &addresses);

	return r < 0 ? r : listen_at_any(gateway, name, &addresses, cell_error_slot(call));
}

int listen_change(struct gateway *gateway, struct cell_call *call, const char *address)
{
	struct store_settings *settings = &gateway->settings;
	bool is_name = dns_name_is_valid(address);
	int r = is_name ? listen_at_name(gateway, call, address)
			: listen_bind(gateway, address, cell_error_slot(call));

	if (r < 0)
		return r;
	settings->is_listen_overridden = false;
	(void)snprintf(settings->dns_name, sizeof settings->dns_name, "%s",
		       is_name ? address : "");
	return listen_advertise(gateway, cell_error_slot(call));
}

static void settings_task(struct cell_call *call, void *userdata)
{
	struct gateway *gateway = userdata;
	struct cell_error err = { 0 };

	if (store_write_settings(gateway->store, call, &gateway->settings, &err) < 0)
		cell_log(CELL_LOG_ERR, "listen", "not_stored", "reason=\"%s\"", err.text);
}

/* ---- an address that is not there yet ------------------------------------------------- */

/* That of a VPN, or of DHCP, may come long after this node. A port may be free again. */
static bool may_come(int r)
{
	return r == -EADDRNOTAVAIL || r == -EADDRINUSE;
}

static void find_self_task(struct cell_call *call, void *userdata)
{
	struct gateway *gateway = userdata;
	const char *name = gateway->settings.dns_name;
	struct roster_addresses addresses;
	struct cell_error ignored;
	int r = CELL_NOT_FOUND;

	cell_idle_begin(call);
	if (*name)
		r = resolve_name(call, name, &addresses);
	cell_idle_end(call);
	gateway->is_finding_self = false;
	/* The owner may have chosen another address meanwhile. */
	if (r < 0 || cell_call_is_cancelled(call) || gateway->listener)
		return;
	if (listen_at_any(gateway, name, &addresses, &ignored) == 0)
		settings_task(call, gateway);
}

static void on_again(struct ev_loop *, ev_timer *timer, int)
{
	struct gateway *gateway = timer->data;
	struct cell_error err;

	if (*gateway->awaited || !followed_name(gateway))
		(void)listen_bind(gateway, gateway->awaited, &err);
	if (gateway->listener || !followed_name(gateway) || gateway->is_finding_self)
		return;
	gateway->is_finding_self = true;
	if (cell_spawn_task(gateway->call, find_self_task, gateway) < 0)
		gateway->is_finding_self = false;
}

static void await(struct gateway *gateway, const char *address, const struct cell_error *why)
{
	char quoted[2 * CELL_ERROR_TEXT_MAX];

	(void)snprintf(gateway->awaited, sizeof gateway->awaited, "%s", address);
	(void)cell_fail(&gateway->deaf, why->code, "%s; tried again every second", why->text);
	cell_log(CELL_LOG_WARN, "listen", "waiting", "address=%s reason=\"%s\"", address,
		 cell_log_quote(quoted, sizeof quoted, why->text));
	gateway_tell_health(gateway);
	ev_timer_again(gateway->loop, &gateway->listen_again);
}

static bool is_lost(const char *text)
{
	union address address;
	bool is_gone;
	int fd;

	if (address_parse(&address, text, NULL) < 0)
		return false;
	fd = socket(address.any.sa_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return false;
	address_set_port(&address, 0);
	is_gone = bind(fd, &address.any, address_size(&address)) < 0 && errno == EADDRNOTAVAIL;
	(void)close(fd);
	return is_gone;
}

static void on_addresses_change(void *userdata)
{
	struct gateway *gateway = userdata;
	const char *address = gateway->settings.listen;
	struct cell_error why;

	if (!gateway->listener)
		return;
	if (!followed_name(gateway) || !is_lost(address)) {
		(void)listen_advertise(gateway, NULL);
		return;
	}
	link_listener_close(cell_steal(&gateway->listener));
	nat_update(gateway->nat);
	(void)cell_fail(&why, -EADDRNOTAVAIL, "%s: this machine has lost the address %s",
			followed_name(gateway), address);
	await(gateway, address, &why);
}

/* ---- from start to end ----------------------------------------------------- */

/* The stored ADDRESS comes first, since it needs no name server. It may be "". */
static void listen_first_by_name(struct gateway *gateway, const char *address,
				 struct cell_error *err)
{
	struct cell_call *call = gateway->call;

	if (*address && listen_bind(gateway, address, err) == 0)
		return;
	if (listen_at_name(gateway, cell_within_ms(call, FIRST_LOOKUP_MS),
			   followed_name(gateway)) < 0)
		await(gateway, address, cell_error(call));
}

/* What the environment says counts; else the port that others know this node by, if it is
 * free. */
static int listen_first(struct gateway *gateway, struct cell_error *err)
{
	const char *set = getenv("CELL_GATEWAY_LISTEN");
	char address[ROSTER_ADDRESS_SIZE];
	int r;

	gateway->settings.is_listen_overridden = set && *set;
	memcpy(gateway->settings.kept_listen, gateway->settings.listen, ROSTER_ADDRESS_SIZE);
	(void)snprintf(address, sizeof address, "%s",
		       set && *set ? set : gateway->settings.listen);
	if (followed_name(gateway)) {
		listen_first_by_name(gateway, address, err);
		return 0;
	}
	r = listen_bind(gateway, address, err);
	if (r == -EADDRINUSE && is_default(address) && !(set && *set)) {
		cell_log(CELL_LOG_WARN, "listen", "in_use", "address=%s", address);
		return listen_bind(gateway, "", err);
	}
	if (!may_come(r))
		return r;
	await(gateway, address, err);
	return 0;
}

int listen_start(struct gateway *gateway, struct cell_error *err)
{
	gateway->from = getenv("CELL_GATEWAY_FROM");
	gateway->reached = getenv("CELL_GATEWAY_REACHED");
	gateway->nat = nat_new(gateway);
	if (!gateway->nat)
		return cell_fail(err, -ENOMEM, "NAT traversal");
	nat_update(gateway->nat);
	ev_timer_init(&gateway->listen_again, on_again, 0., AGAIN_S);
	gateway->listen_again.data = gateway;
	/* Without it they are looked up when this node is told to listen elsewhere. */
	(void)reach_watch_start(&gateway->watch, gateway->loop, on_addresses_change, gateway);
	return listen_first(gateway, err);
}

int listen_remember(struct gateway *gateway)
{
	if (getenv("CELL_GATEWAY_LISTEN"))
		return 0;
	return cell_spawn_task(gateway->call, settings_task, gateway);
}

void listen_stop(struct gateway *gateway)
{
	reach_watch_stop(&gateway->watch);
	nat_free(cell_steal(&gateway->nat));
	if (gateway->loop)
		ev_timer_stop(gateway->loop, &gateway->listen_again);
	link_listener_close(gateway->listener);
	gateway->listener = NULL;
}
