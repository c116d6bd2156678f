/* The running cell: one node of kad/, tied to the loop, the socket and the disk. */
#pragma once

#include "conf.h"
#include "kad/node.h"
#include "kad/put.h"
#include "names.h"

#include <cell/cell.h>
#include <cell/internal/condition.h>
#include <cell/kit.h>
#include <ev.h>

struct dht_doctor_handlers;
struct dht_handlers;
struct store;
struct udp;

extern const struct dht_handlers dht_handlers;
extern const struct dht_doctor_handlers dht_doctor_handlers;
extern const struct cell_kit dht_kit;

struct dht {
	struct cell_call *call; /* the root */
	struct ev_loop *loop;
	const char *dir; /* its state */
	char node[64];   /* the name of the node that it runs on */
	bool has_gateway;
	struct conf conf;   /* by the owner */
	struct conf joined; /* by `cell dht bootstrap`, and the peers of the last run */
	struct names names; /* of both, and of a bootstrap that is under way */
	uint8_t secret[KAD_SECRET_SIZE];
	struct store *store;
	struct udp *udp;        /* NULL: it has joined no DHT */
	struct cell_error deaf; /* why it cannot listen; code 0: it does, or need not */
	ev_timer listen_again;
	struct kad_sessions sessions;
	struct kad_io io;
	struct kad_node kad;
	bool is_running;
	ev_timer timer;
	uint64_t due_us;                   /* of the timer */
	char trouble[CELL_ERROR_TEXT_MAX]; /* as last told; "" = healthy */
	bool is_changing;                  /* the membership, or its file */
	struct condition changed;          /* that change has ended */
	struct condition settled;          /* the node has joined, or has given up */
	uint64_t save_us;                  /* when to write the peers down */
	struct list announcements;
	uint64_t announced; /* the last sequence number of one */
};

/* Read the settings, the key and the store, and listen if the settings say so. */
int dht_open(struct dht *dht, struct cell_call *call);
/* After the root call was closed. Accepts what dht_open() has left half done. */
void dht_close(struct dht *dht);
/* Leave the loop; before the root call is closed. */
void dht_stop(struct dht *dht);

/* The node, with the clocks read. Whatever is started on it runs before the loop sleeps. */
struct kad_node *dht_enter(struct dht *dht);

/* The widest scope of its good peers. */
enum endpoint_scope dht_scope(const struct dht *dht);

/* Run a search or a put to its end. The result is the caller's to free. */
int dht_search_run(struct dht *dht, struct cell_call *call, const struct kad_id *key,
		   enum kad_search_mode mode, struct kad_search **ret_search);
int dht_put_run(struct dht *dht, struct cell_call *call,
		const struct kad_put_options *options, struct kad_put **ret_put);

/* Ping N addresses at once, and wait for all. The id of one that is silent stays zeros. */
int dht_ping_all(struct dht *dht, struct cell_call *call, struct kad_contact *contacts,
		 unsigned n);

static inline void kad_search_freep(struct kad_search **search)
{
	kad_search_free(*search);
}

static inline void kad_put_freep(struct kad_put **put)
{
	kad_put_free(*put);
}
