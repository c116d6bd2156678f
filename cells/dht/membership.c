#include "membership.h"

#include "udp.h"

#include <cell/internal/address.h>
#include <cell/internal/file.h>
#include <cell/internal/node.h>
#include <cell/internal/thread.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#define CONF_FILE   "dht.conf"
#define JOINED_FILE "joined"
/* Without a setting it takes the first of so many ports that is free. */
#define PORT_FIRST CONF_PORT
#define PORTS      64

#define LISTEN_AGAIN_S 1.0
/* A bootstrap waits so long for all names. Then it tries the addresses that it has. */
#define NAMES_WAIT_MS 1000

/* ---- the files ---- */

static const char *path_of(char out[PATH_MAX], const struct dht *dht, const char *name)
{
	(void)snprintf(out, PATH_MAX, "%s/%s", dht->dir, name);
	return out;
}

static int conf_load(struct conf *ret_conf, const struct dht *dht, const char *name,
		     struct cell_error *err)
{
	char path[PATH_MAX], text[CONF_TEXT_MAX];
	ssize_t len = file_read_text(path_of(path, dht, name), text, sizeof text);

	/* A link that leads out of the sandbox must not count as "no settings". */
	if (len == -ENOENT && readlink(path, text, sizeof text) < 0)
		len = 0;
	if (len < 0)
		return cell_fail(err, (int)len, "%s: %s", name, strerror((int)-len));
	if (len == sizeof text - 1)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "%s is longer than %d bytes",
				 name, CONF_TEXT_MAX - 2);
	return conf_parse(ret_conf, name, text, (size_t)len, err);
}

int membership_load(struct dht *dht, struct cell_error *err)
{
	int r = conf_load(&dht->conf, dht, CONF_FILE, err);

	if (r == 0 && dht->conf.peers.n)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 CONF_FILE
				 ": list other nodes under `bootstrap`, not `peers`");
	return r < 0 ? r : conf_load(&dht->joined, dht, JOINED_FILE, err);
}

struct saving {
	const char *dir;
	bool deploys;
	char text[CONF_TEXT_MAX];
	struct cell_error err;
};

static int saving_write(void *userdata)
{
	struct saving *saving = userdata;
	int r = saving->deploys
			? file_replace(saving->dir, CELL_DEPLOYED_FILE, "", &saving->err)
			: 0;

	return r < 0 ? r : file_replace(saving->dir, JOINED_FILE, saving->text, &saving->err);
}

/* The closest peers: they are the quickest way back to our place. */
static void peers_note(struct dht *dht)
{
	struct kad_contact peers[CONF_PEERS_MAX];
	unsigned n =
		kad_node_closest(&dht->kad, &dht->kad.routing.self, peers, CONF_PEERS_MAX);

	if (n)
		dht->joined.peers.n = n;
	for (unsigned i = 0; i < n; i++)
		dht->joined.peers.items[i] = peers[i].at;
}

/*
 * With DEPLOYS, the cell starts with the node from now on. CALL may be NULL: then it
 * blocks.
 */
static int save(struct dht *dht, struct cell_call *call, bool deploys, struct cell_error *err)
{
	struct saving saving = { .dir = dht->dir, .deploys = deploys };
	int r;

	peers_note(dht);
	conf_print(saving.text, &dht->joined);
	dht->save_us = dht->kad.now_us + dht->kad.config.refresh_us;
	r = call ? thread_run(call, saving_write, &saving) : saving_write(&saving);
	if (r < 0 && err)
		*err = saving.err;
	else if (r < 0)
		cell_log(CELL_LOG_WARN, "peers", "not_saved", "status=%s",
			 cell_status_name(r));
	return r;
}

/* ---- seeds ---- */

/* Addresses to join through. They leave room for the peers of the last run. */
struct seeds {
	struct endpoint items[KAD_SEEDS_MAX];
	unsigned n;
};

static void seed_add(struct seeds *seeds, const struct endpoint *at)
{
	for (unsigned i = 0; i < seeds->n; i++)
		if (endpoint_is_equal(&seeds->items[i], at))
			return;
	if (seeds->n < KAD_SEEDS_MAX - CONF_PEERS_MAX)
		seeds->items[seeds->n++] = *at;
}

/* The addresses of GIVEN, with those that its names have now. The names take turns. */
static void seeds_add(struct seeds *seeds, const struct dht *dht,
		      const struct conf_seeds *given)
{
	for (unsigned i = 0; i < given->addresses.n; i++)
		seed_add(seeds, &given->addresses.items[i]);
	for (unsigned turn = 0; turn < NAME_ADDRESSES_MAX; turn++)
		for (unsigned i = 0; i < given->n_names; i++) {
			const struct name *name = names_find(&dht->names, &given->names[i]);

			if (name && turn < name->n_found)
				seed_add(seeds, &name->found[turn]);
		}
}

static void seeds_give(struct dht *dht)
{
	struct seeds seeds = { 0 };
	unsigned n_lasting;

	seeds_add(&seeds, dht, &dht->conf.bootstrap);
	seeds_add(&seeds, dht, &dht->joined.bootstrap);
	n_lasting = seeds.n;
	for (unsigned i = 0; i < dht->joined.peers.n; i++)
		seeds.items[seeds.n++] = dht->joined.peers.items[i];
	kad_refresh_seed(dht_enter(dht), seeds.items, seeds.n, n_lasting);
	dht->names.has_changed = false;
}

/* Keep looking up the names of both files, and those of MORE unless that is NULL. */
static void names_choose(struct dht *dht, const struct conf_seeds *more)
{
	names_set(&dht->names,
		  (const struct conf_seeds *[]){ &dht->conf.bootstrap, &dht->joined.bootstrap,
						 more },
		  more ? 3 : 2);
}

/* ---- the socket ---- */

static void on_datagram(void *userdata, const struct endpoint *from, const uint8_t *bytes,
			size_t len)
{
	kad_node_receive(dht_enter(userdata), from, bytes, len);
}

/* Loopback, unless a bootstrap address needs more. */
static struct endpoint listen_default(const struct seeds *bootstrap)
{
	struct endpoint at = { .port = PORT_FIRST };
	bool is_local = true, has_v6 = false;

	for (unsigned i = 0; i < bootstrap->n; i++) {
		is_local &= endpoint_scope(&bootstrap->items[i]) == ENDPOINT_LOOPBACK;
		has_v6 |= endpoint_family(&bootstrap->items[i]) == ENDPOINT_IPV6;
	}
	if (!has_v6)
		return endpoint_v4(is_local ? (const uint8_t[]){ 127, 0, 0, 1 } : at.ip,
				   at.port);
	at.ip[15] = is_local;
	return at;
}

/* At AT, or if that is NULL at the default for BOOTSTRAP. */
static int listen_at(struct dht *dht, const struct endpoint *at,
		     const struct seeds *bootstrap, struct cell_error *err)
{
	struct endpoint tried = at ? *at : listen_default(bootstrap);
	char text[ADDRESS_TEXT_SIZE];
	int r;

	while ((r = udp_open(&dht->udp, dht->loop, &tried, on_datagram, dht)) ==
		       -EADDRINUSE &&
	       !at && tried.port + 1 < PORT_FIRST + PORTS)
		tried.port++;
	if (r < 0)
		return cell_fail(err, CELL_UNAVAILABLE, "cannot listen at %s: %s",
				 endpoint_print(text, &tried), strerror(-r));
	dht->kad.config.families = udp_families(dht->udp);
	cell_log(CELL_LOG_INFO, "udp", "listening", "address=%s",
		 endpoint_print(text, udp_address(dht->udp)));
	return 0;
}

static void listen_end(struct dht *dht)
{
	udp_close(dht->udp);
	dht->udp = NULL;
}

static bool is_configured(const struct dht *dht)
{
	return dht->conf.listen.n || !conf_seeds_are_empty(&dht->conf.bootstrap);
}

static void retry_stop(struct dht *dht)
{
	ev_timer_stop(dht->loop, &dht->listen_again);
	dht->deaf = (struct cell_error){ 0 };
}

/* The address may come later than the node starts, and another program may free the port. */
static void on_listen_again(struct ev_loop *loop, ev_timer *timer, int)
{
	struct dht *dht = cell_container_of(timer, struct dht, listen_again);
	const struct conf_endpoints *listen =
		dht->conf.listen.n ? &dht->conf.listen : &dht->joined.listen;
	struct seeds seeds = { 0 };

	ev_timer_again(loop, timer);
	seeds_add(&seeds, dht, &dht->conf.bootstrap);
	if (dht->is_changing ||
	    listen_at(dht, listen->n ? listen->items : NULL, &seeds, &dht->deaf) < 0)
		return;
	retry_stop(dht);
	seeds_give(dht);
}

void membership_resume(struct dht *dht)
{
	ev_timer_init(&dht->listen_again, on_listen_again, 0, LISTEN_AGAIN_S);
	if (dht->joined.listen.n || is_configured(dht))
		on_listen_again(dht->loop, &dht->listen_again, 0);
	else
		dht->joined = conf_default();
	names_choose(dht, NULL);
	(void)membership_look_up(dht);
}

/* Without a setting, the addresses of the names decide where to listen. */
static bool is_misplaced(const struct dht *dht)
{
	struct seeds seeds = { 0 };
	struct endpoint wanted;

	if (dht->conf.listen.n || dht->joined.listen.n)
		return false;
	seeds_add(&seeds, dht, &dht->conf.bootstrap);
	wanted = listen_default(&seeds);
	return !endpoint_is_same_ip(&wanted, udp_address(dht->udp));
}

uint64_t membership_look_up(struct dht *dht)
{
	const struct kad_node *kad = &dht->kad;
	uint64_t due_us = names_run(&dht->names, dht->call, kad->now_us,
				    kad->routing.n_good ? kad->config.refresh_us : 0);

	if (!dht->names.has_changed || !dht->udp || dht->is_changing)
		return due_us;
	if (is_misplaced(dht)) {
		listen_end(dht);
		on_listen_again(dht->loop, &dht->listen_again, 0);
	} else {
		seeds_give(dht);
	}
	return kad->now_us;
}

void membership_stop(struct dht *dht)
{
	if (dht->udp && dht->kad.routing.n_good && !dht->is_changing)
		(void)save(dht, NULL, false, NULL);
	retry_stop(dht);
	listen_end(dht);
}

/* ---- waiting ---- */

static bool is_joining(const struct dht *dht)
{
	const struct kad_node *kad = &dht->kad;

	if (!dht->udp || kad->refresh.has_joined)
		return false;
	if (kad->routing.n_good)
		return true;
	return (kad->refresh.n_seeds || names_are_new(&dht->names)) && !*dht->trouble &&
	       !kad->routing.n_lost;
}

int membership_await(struct dht *dht, struct cell_call *call)
{
	int err = 0;

	while (!err && is_joining(dht))
		err = condition_wait(&dht->settled, call);
	return err;
}

static void change_end(struct dht *dht)
{
	dht->is_changing = false;
	condition_wake(&dht->changed);
}

static int change_begin(struct dht *dht, struct cell_call *call)
{
	int err = 0;

	while (!err && dht->is_changing)
		err = condition_wait(&dht->changed, call);
	dht->is_changing |= !err;
	return err;
}

static void peers_save(struct cell_call *call, void *userdata)
{
	struct dht *dht = userdata;

	if (change_begin(dht, call) < 0)
		return;
	if (dht->udp)
		(void)save(dht, call, false, NULL);
	change_end(dht);
}

void membership_tend(struct dht *dht)
{
	if (!is_joining(dht))
		condition_wake(&dht->settled);
	if (!dht->kad.refresh.has_joined || dht->kad.now_us < dht->save_us)
		return;
	dht->save_us = dht->kad.now_us + dht->kad.config.refresh_us;
	(void)cell_spawn_task(dht->call, peers_save, dht);
}

/* ---- joining and leaving ---- */

static int bootstrap_check(struct dht *dht, struct cell_call *call,
			   const struct seeds *bootstrap)
{
	char here[ADDRESS_TEXT_SIZE], there[ADDRESS_TEXT_SIZE];
	struct kad_contact contacts[KAD_SEEDS_MAX] = { 0 };
	bool is_self = false;
	int err;

	for (unsigned i = 0; i < bootstrap->n; i++)
		contacts[i].at = bootstrap->items[i];
	err = dht_ping_all(dht, call, contacts, bootstrap->n);
	for (unsigned i = 0; i < bootstrap->n; i++) {
		if (kad_id_equals(&contacts[i].id, &dht->kad.routing.self))
			is_self = true;
		else if (kad_id_prefix(&contacts[i].id))
			return err;
	}
	if (err || bootstrap->n == 0)
		return err;
	(void)endpoint_print(there, bootstrap->items);
	if (is_self && bootstrap->n == 1)
		return cell_refuse(
			call, CELL_INVALID_ARGUMENT,
			"%s is this node, or a copy with its key; name another one", there);
	return cell_refuse(call, CELL_UNAVAILABLE,
			   "no DHT node answers at %s%s (asked from %s)", there,
			   bootstrap->n > 1 ? " or at the other addresses" : "",
			   endpoint_print(here, udp_address(dht->udp)));
}

/* A socket on loopback cannot reach other machines. */
static bool must_move(const struct dht *dht, const struct endpoint *listen,
		      const struct seeds *bootstrap)
{
	struct endpoint wanted = listen_default(bootstrap);

	if (!dht->udp)
		return true;
	if (listen)
		return !endpoint_is_equal(listen, udp_address(dht->udp));
	return !dht->conf.listen.n &&
	       endpoint_scope(udp_address(dht->udp)) == ENDPOINT_LOOPBACK &&
	       endpoint_scope(&wanted) != ENDPOINT_LOOPBACK;
}

/* Listen, and find a node of BOOTSTRAP that answers. */
static int reach(struct dht *dht, struct cell_call *call, const struct endpoint *listen,
		 const struct conf_seeds *bootstrap)
{
	struct seeds seeds = { 0 };
	int err = 0;

	seeds_add(&seeds, dht, bootstrap);
	if (!seeds.n && bootstrap->n_names)
		return cell_refuse(call, CELL_NOT_FOUND, "%s%s",
				   names_find(&dht->names, bootstrap->names)->failure,
				   bootstrap->n_names > 1
					   ? "; the other names have no address either"
					   : "");
	if (must_move(dht, listen, &seeds)) {
		listen_end(dht);
		err = listen_at(dht, dht->conf.listen.n ? dht->conf.listen.items : listen,
				&seeds, cell_error_slot(call));
	}
	return err ? err : bootstrap_check(dht, call, &seeds);
}

static int join(struct dht *dht, struct cell_call *call, const struct endpoint *listen,
		const struct conf_seeds *bootstrap)
{
	bool is_last;
	int err;

	names_choose(dht, bootstrap);
	names_renew(&dht->names, bootstrap);
	(void)membership_look_up(dht);
	/* A name that takes long must not hold up the others. */
	do {
		err = names_wait(&dht->names, call, bootstrap, NAMES_WAIT_MS);
		is_last = err <= 0;
		err = err < 0 ? err : reach(dht, call, listen, bootstrap);
	} while (!is_last && (err == CELL_NOT_FOUND || err == CELL_UNAVAILABLE));
	if (err)
		return err;
	dht->joined.listen = (struct conf_endpoints){ { *udp_address(dht->udp) }, 1 };
	if (!conf_seeds_are_empty(bootstrap))
		dht->joined.bootstrap = *bootstrap;
	err = save(dht, call, true, cell_error_slot(call));
	if (err)
		return err;
	retry_stop(dht);
	seeds_give(dht);
	return 0;
}

int membership_join(struct dht *dht, struct cell_call *call, const struct endpoint *listen,
		    const struct conf_seeds *bootstrap)
{
	struct endpoint before = { 0 };
	struct conf joined;
	int err;

	if (listen && dht->conf.listen.n)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   CONF_FILE " sets the listen address; change it there");
	err = change_begin(dht, call);
	if (err)
		return err;
	joined = dht->joined;
	if (dht->udp)
		before = *udp_address(dht->udp);
	err = join(dht, call, listen, bootstrap);
	if (err) {
		dht->joined = joined;
		listen_end(dht);
		if (!before.port || listen_at(dht, &before, NULL, NULL) < 0)
			kad_node_leave(dht_enter(dht));
	}
	names_choose(dht, NULL);
	change_end(dht);
	return err ? err : membership_await(dht, call);
}

int membership_leave(struct dht *dht, struct cell_call *call)
{
	char path[PATH_MAX];
	int err;

	if (is_configured(dht))
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   CONF_FILE
				   " makes this node join; remove `listen` and `bootstrap` "
				   "there, then run: cell retire dht");
	err = change_begin(dht, call);
	if (err)
		return err;
	if (unlink(path_of(path, dht, JOINED_FILE)) < 0 && errno != ENOENT) {
		err = cell_refuse(call, -errno, JOINED_FILE ": %s", strerror(errno));
	} else {
		(void)unlink(path_of(path, dht, CELL_DEPLOYED_FILE));
		retry_stop(dht);
		listen_end(dht);
		kad_node_leave(dht_enter(dht));
		dht->joined = conf_default();
		names_choose(dht, NULL);
	}
	change_end(dht);
	return err;
}
