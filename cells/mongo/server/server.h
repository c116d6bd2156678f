/* The replica set of mongo.conf, and the pool of links to it. */
#pragma once

#include "conf.h"
#include "link.h"

#include <cell/internal/condition.h>

struct server {
	struct conf conf;
	mongoc_client_pool_t *pool; /* NULL while the settings are not read */
	bool has_settings;          /* the file exists */
	struct cell_error trouble;  /* why the last probe has failed */
	char primary[192];          /* for people; "" if none was reached yet */
	bool is_ready, is_probing;
	struct condition probed;

	struct link *idle;
	unsigned n_busy, n_long;
	struct condition returned;

	/* libmongoc's monitor threads write these. */
	struct elections elections;
	pthread_mutex_t lock;
	bson_oid_t election;
	struct cell_error unfit; /* why a server that answers cannot keep tables */
};

void server_init(struct server *server);
void server_deinit(struct server *server);

/*
 * Wait for a link, which CALL uses until server_give(). IS_LONG: a slow client may hold it.
 * After a failure, this reads the settings again. Its errors have advice.
 */
int server_take(struct cell_call *call, struct server *server, bool is_long,
		struct link **ret);
/* One more than the pool allows, at once: all others may wait for the caller's transaction.
 */
int server_take_extra(struct cell_call *call, struct server *server, struct link **ret);
/* It aborts an open transaction. LINK may be NULL. */
void server_give(struct server *server, struct link *link);
