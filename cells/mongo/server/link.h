/*
 * A session on the server. libmongoc blocks, so each link has a thread that runs one command
 * at a time. Its user waits for that, also past the deadline, and the loop goes on.
 *
 * The functions return 0 or the status of fault_judge(), with its text in the link's call.
 */
#pragma once

#include "../document/path.h"
#include "fault.h"

#include <cell/internal/thread.h>

struct elections {
	atomic_uint n;        /* libmongoc's monitor threads count them */
	unsigned n_caught_up; /* those before the last link_catch_up() */
};

struct link {
	struct cell_call *call; /* of its user */
	struct fault fault;     /* of the last command */
	bool in_transaction;
	bool reads_latest; /* that transaction */
	bool has_failed;   /* the server was out of reach, or refused the login */

	/* server.c's */
	struct link *next;
	bool is_long;
	struct elections *elections;

	/* link.c's */
	mongoc_client_pool_t *pool;
	const mongoc_uri_t *uri;
	mongoc_client_t *client;
	mongoc_client_session_t *session;
	struct worker worker;
	struct link_job *job; /* under the worker's lock */
	int done_fd;
};

int link_new(struct link **ret, mongoc_client_pool_t *pool, const mongoc_uri_t *uri,
	     struct cell_error *err);
void link_free(struct link *link);

/* Outside of a transaction, a read sees a snapshot, and a write waits for a majority. */
enum link_mode { LINK_READ, LINK_WRITE, LINK_PLAIN, LINK_ADMIN };

/* Run COMMAND, and free it. *ret_reply is for bson_destroy(); RET_REPLY may be NULL. */
int link_run(struct link *link, enum link_mode mode, bson_t *command, bson_t **ret_reply);

/* A new primary's snapshots can lack confirmed writes. After this they cannot. */
int link_catch_up(struct link *link);

/* The next command starts a transaction. */
void link_begin(struct link *link);
/* The same for one that only reads. It also sees the writes that are not yet durable. */
void link_begin_latest(struct link *link);
int link_commit(struct link *link);
/* Does nothing without a transaction. Keeps the call's error and the fault. */
void link_abort(struct link *link);

/* The path of a reply's first document. */
#define FIRST_DOC "cursor.firstBatch.0"

/* Gets N documents, which live until it returns. A result other than 0 ends the cursor. */
typedef int link_batch_fn(void *userdata, const bson_t *docs, size_t n);

/* Run COMMAND, which makes a cursor, and free it. TAKE gets each batch, at least one. */
int link_each(struct link *link, enum link_mode mode, bson_t *command, link_batch_fn *take,
	      void *userdata);
