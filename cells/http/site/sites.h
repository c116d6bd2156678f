/* The hosts for which this door serves HTTPS: their ports, and their certificates. */
#pragma once

#include "order.h"

#include <cell/internal/condition.h>

struct door;

/* A host that has a CA. */
struct site {
	struct site_spec spec;
	uint64_t since_ms;           /* monotonic: when this door learned of it */
	struct issued issued;        /* its chain is NULL if there is none */
	bool is_due;                 /* ISSUED is missing or old, or it is of another CA */
	struct http_attempt attempt; /* only if it is due */
	const char *trouble;         /* why the secrets cannot be read; or NULL */
};

/* A zeroed one is ready for use. */
struct sites {
	/* Each look replaces these, so hold no pointer into them across a wait. */
	struct site *items;
	size_t n;
	struct cell_arena arena;

	bool is_plain_member; /* of a mesh: it leaves HTTPS to the servers */
	bool has_others;      /* there are other servers */
	bool is_ordering;
	uint64_t next_order_ms;       /* monotonic */
	uint64_t in_use;              /* a hash of the certificates that the server has */
	struct cell_error trouble;    /* of the last look */
	struct cell_error unrecorded; /* why the last order has left no record */
	struct task_lock looking;
	struct cell_event wake; /* the routes have changed, or an order has ended */
};

/* Open the ports and load the certificates, and go on doing so in a task. Waits. */
int sites_start(struct door *door, struct cell_call *call);

/* Before the server closes: wait for the look that may use it, and allow no other. */
void sites_stop(struct sites *sites, struct cell_call *call);
void sites_deinit(struct sites *sites);

/* Bring the sites up to date now. Waits. */
void sites_look(struct door *door, struct cell_call *call);

const struct site *sites_find(const struct sites *sites, const char *host);

/* Why SITE has no certificate, or is not renewed, in ARENA; or NULL. */
const char *site_trouble(const struct sites *sites, const struct site *site,
			 struct cell_arena *arena);

/* 0, or the first trouble of all. */
int sites_check(const struct sites *sites, struct cell_error *err);

/* Order the certificate of HOST now. Waits. */
int sites_renew(struct door *door, struct cell_call *call, const char *host);
