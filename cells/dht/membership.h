/* Whether this node is in a DHT: its socket, its seeds, and the files that remember them. */
#pragma once

#include "dht.h"

/* Read dht.conf and `joined`. */
int membership_load(struct dht *dht, struct cell_error *err);
/* Listen and join, if they say so. It keeps trying an address that it cannot have yet. */
void membership_resume(struct dht *dht);
/* Write the peers down, and close the socket. */
void membership_stop(struct dht *dht);

/* As Bootstrap and Leave of proto/dht.proto. LISTEN may be NULL. */
int membership_join(struct dht *dht, struct cell_call *call, const struct endpoint *listen,
		    const struct conf_seeds *bootstrap);
int membership_leave(struct dht *dht, struct cell_call *call);

/* Wait while the node is joining. Until then it would answer as if it were alone. */
int membership_await(struct dht *dht, struct cell_call *call);

/* Look names up if that is due, and use their new addresses. Returns when to call it again.
 */
uint64_t membership_look_up(struct dht *dht);

/*
 * After each turn of the node: wakes those who wait, and writes the peers down now and
 * then.
 */
void membership_tend(struct dht *dht);
