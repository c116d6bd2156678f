#include "dht.h"

#include "membership.h"
#include "store.h"
#include "udp.h"
#include "warning.h"

#include "core.cell.h"

#include <cell/internal/clock.h>
#include <cell/internal/identity.h>
#include <cell/internal/memory.h>
#include <cell/internal/node.h>
#include <cell/internal/state.h>
#include <limits.h>
#include <sodium.h>
#include <stdio.h>

/* ---- the node and the loop ---- */

struct kad_node *dht_enter(struct dht *dht)
{
	kad_node_set_time(&dht->kad, clock_us(CLOCK_MONOTONIC), clock_ms(CLOCK_REALTIME));
	return &dht->kad;
}

static void on_send(struct kad_io *io, const struct endpoint *to, const uint8_t *bytes,
		    size_t len)
{
	struct dht *dht = cell_container_of(io, struct dht, io);

	if (dht->udp)
		udp_send(dht->udp, to, bytes, len);
}

static enum kad_agreement on_agree(struct kad_io *io, const uint8_t peer[KAD_KEY_SIZE],
				   uint8_t ret_secret[KAD_SESSION_SIZE])
{
	return kad_sessions_get(&cell_container_of(io, struct dht, io)->sessions, peer,
				ret_secret);
}

/* While the first pings are under way, it is too early to say. */
static bool is_cut_off(const struct dht *dht)
{
	const struct kad_node *kad = &dht->kad;

	return dht->udp && kad->routing.n_good == 0 &&
	       (kad->routing.n_lost ||
		(!kad->refresh.n_seeds && !names_are_new(&dht->names) &&
		 names_failure(&dht->names, 0)) ||
		(kad->refresh.n_seeds && kad->refresh.retry_us > kad->now_us &&
		 (*dht->trouble || !kad->requests.n_probes)));
}

static const char *cut_off_text(char out[WARNING_SIZE], const struct dht *dht)
{
	const char *failure = names_failure(&dht->names, 0);

	(void)snprintf(out, WARNING_SIZE,
		       "no peer of the DHT answers%s%.140s (see: cell dht peers)",
		       failure ? "; " : "", failure ? failure : "");
	return out;
}

static void health_tell(struct dht *dht)
{
	const char *trouble = store_trouble(dht->store)->text;
	char text[WARNING_SIZE];

	if (!*trouble)
		trouble = dht->deaf.text;
	if (!*trouble && is_cut_off(dht))
		trouble = cut_off_text(text, dht);
	if (!*trouble && dht->kad.skew.is_wrong)
		trouble = warning_of_clock(text, &dht->kad);
	if (strcmp(trouble, dht->trouble) == 0)
		return;
	(void)snprintf(dht->trouble, sizeof dht->trouble, "%s", trouble);
	cell_set_health(dht->call, trouble);
}

static void on_timer(struct ev_loop *, ev_timer *timer, int)
{
	cell_container_of(timer, struct dht, timer)->due_us = KAD_NEVER;
}

static void run(struct dht *dht)
{
	uint64_t due_us = kad_node_run(dht_enter(dht));

	if (dht->udp)
		udp_flush(dht->udp);
	due_us = kad_sooner(due_us, membership_look_up(dht));
	health_tell(dht);
	membership_tend(dht);
	/* A timer that comes too early costs one empty turn; moving it would cost more. */
	if (due_us >= dht->due_us)
		return;
	dht->due_us = due_us;
	ev_timer_stop(dht->loop, &dht->timer);
	ev_timer_set(&dht->timer,
		     due_us > dht->kad.now_us ? (double)(due_us - dht->kad.now_us) / 1e6 : 0,
		     0);
	ev_timer_start(dht->loop, &dht->timer);
}

static bool on_batch(void *userdata)
{
	struct dht *dht = userdata;

	/* After a stall, answers wait in the socket. They must count before any time-out. */
	if (dht->udp && dht_enter(dht)->now_us >= dht->kad.requests.due_us)
		udp_drain(dht->udp);
	if (dht->is_running)
		run(dht);
	return false;
}

enum endpoint_scope dht_scope(const struct dht *dht)
{
	enum endpoint_scope widest = ENDPOINT_LOOPBACK;

	for (struct kad_peer *peer = NULL;
	     (peer = kad_routing_each(&dht->kad.routing, peer));)
		if (!peer->is_lost && endpoint_scope(&peer->at) < widest)
			widest = endpoint_scope(&peer->at);
	return widest;
}

/* ---- waiting for the node ---- */

static void on_searched(struct kad_search *, void *event)
{
	cell_event_set(event);
}

int dht_search_run(struct dht *dht, struct cell_call *call, const struct kad_id *key,
		   enum kad_search_mode mode, struct kad_search **ret_search)
{
	cell_cleanup(kad_search_freep) struct kad_search *search = NULL;
	struct cell_event done = { 0 };
	int err = membership_await(dht, call);

	if (err)
		return err;
	search = kad_search_start(dht_enter(dht), key, mode, on_searched, &done);
	if (!search)
		return no_memory(cell_error_slot(call), "a search");
	err = cell_event_wait(call, &done);
	if (!err)
		*ret_search = cell_steal(&search);
	return err;
}

static void on_put(struct kad_put *, void *event)
{
	cell_event_set(event);
}

int dht_put_run(struct dht *dht, struct cell_call *call,
		const struct kad_put_options *options, struct kad_put **ret_put)
{
	cell_cleanup(kad_put_freep) struct kad_put *put = NULL;
	uint64_t mark = store_mark(dht->store);
	struct cell_event done = { 0 };
	int err = membership_await(dht, call);

	if (err)
		return err;
	put = kad_put_start(dht_enter(dht), options, on_put, &done);
	if (!put)
		return no_memory(cell_error_slot(call), "a put");
	err = cell_event_wait(call, &done);
	/*
	 * Copies on other nodes outlive a crash of this one. A single copy must be on the
	 * disk.
	 */
	if (!err && put->copies == 1 && put->is_kept_here)
		err = store_sync(dht->store, call, mark);
	if (!err)
		*ret_put = cell_steal(&put);
	return err;
}

struct pings {
	struct kad_asker asker;
	struct kad_contact *contacts;
	unsigned n_waiting;
	struct cell_event done;
};

static void on_pong(struct kad_asker *asker, unsigned tag, enum kad_outcome outcome,
		    const struct kad_contact *from, const struct kad_packet *)
{
	struct pings *pings = cell_container_of(asker, struct pings, asker);

	if (from)
		pings->contacts[tag] = *from;
	if (outcome != KAD_IS_SLOW && --pings->n_waiting == 0)
		cell_event_set(&pings->done);
}

int dht_ping_all(struct dht *dht, struct cell_call *call, struct kad_contact *contacts,
		 unsigned n)
{
	struct pings pings = { .contacts = contacts };
	struct kad_packet ping;
	int err;

	kad_asker_init(&pings.asker, on_pong);
	kad_packet_init(&ping, KAD_PING, 0);
	for (unsigned i = 0; i < n; i++)
		pings.n_waiting += kad_request_send(dht_enter(dht), &pings.asker, i,
						    &contacts[i], &ping);
	err = pings.n_waiting ? cell_event_wait(call, &pings.done) : 0;
	kad_asker_stop(&pings.asker);
	return err;
}

/* ---- start and end ---- */

static int node_start(struct dht *dht, struct cell_error *err)
{
	struct kad_config config = dht->conf.kad;
	struct identity identity;
	char path[PATH_MAX];
	int r;

	(void)snprintf(path, sizeof path, "%s/key", dht->dir);
	r = identity_load(&identity, path, err);
	if (r < 0)
		return r;
	(void)crypto_sign_seed_keypair(config.key, dht->secret, identity.seed);
	identity_wipe(&identity);
	randombytes_buf(config.seed, sizeof config.seed);
	kad_sessions_init(&dht->sessions, dht->secret);
	r = store_open(&dht->store, dht->call, dht->dir, dht->conf.max_bytes);
	if (r < 0)
		return r;
	dht->io = (struct kad_io){ on_send, on_agree };
	r = kad_node_init(&dht->kad, &config, &dht->io, store_map(dht->store));
	return r < 0 ? no_memory(err, "the node") : 0;
}

int dht_open(struct dht *dht, struct cell_call *call)
{
	struct core_node_status status;
	int r = core_status(call, &status);

	if (r < 0)
		return r;
	dht->call = call;
	dht->loop = cell_loop_ev(call);
	dht->dir = cell_state_folder();
	dht->dir = dht->dir ? dht->dir : ".";
	dht->has_gateway = *status.gateway;
	dht->due_us = KAD_NEVER;
	(void)snprintf(dht->node, sizeof dht->node, "%s", status.node);
	list_init(&dht->announcements);
	ev_init(&dht->timer, on_timer);
	r = membership_load(dht, cell_error_slot(call));
	r = r ? r : node_start(dht, cell_error_slot(call));
	if (r < 0)
		return r;
	membership_resume(dht);
	health_tell(dht);
	dht->is_running = true;
	cell_on_batch(call, on_batch, dht);
	return 0;
}

void dht_stop(struct dht *dht)
{
	if (!dht->is_running)
		return;
	dht->is_running = false;
	ev_timer_stop(dht->loop, &dht->timer);
	membership_stop(dht);
}

void dht_close(struct dht *dht)
{
	if (dht->kad.io)
		kad_node_deinit(&dht->kad);
	store_close(dht->store);
	sodium_memzero(dht->secret, sizeof dht->secret);
}
