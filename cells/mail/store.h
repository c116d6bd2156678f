/*
 * The mails and the settings, in raft tables. Each function waits, joins the call's
 * transaction, and returns as those of cell/table.h do. Results live in the call.
 */
#pragma once

#include "mail.cell.h"

#include <cell/internal/due.h>
#include <cell/internal/due_queue.h>
#include <cell/table.h>
#include <cell/time.h>

#define MAIL_CELL   "mail"
#define MAIL_NEVER  CELL_TIME_MAX
#define MAIL_ID_LEN 24

struct store {
	const struct cell_table *mails, *contents, *settings;
};

/* It has the server and the hold. */
extern const struct cell_own_table store_settings;

/* A mail without its content. */
struct entry {
	struct mail_summary summary;
	struct mail_recipient *recipients; /* those of the summary, to change them */
	cell_time due;                     /* of its next attempt, or the end of its lease */
	uint64_t token;                    /* of the attempt that has claimed it; or 0 */
	struct cell_bytes sealed;          /* the stored summary, until entry_open() */
};

/* Create the tables, unless they exist. */
int store_open(struct store *store, struct cell_call *call);
/* 0 if they exist, or CELL_NOT_FOUND. */
int store_probe(struct cell_call *call);

/* The mailbox is the default, and all that a test's node has. */
int store_get_server(const struct store *store, struct cell_call *call,
		     struct mail_server *ret_server);
int store_put_server(const struct store *store, struct cell_call *call,
		     const struct mail_server *server);

int store_get(const struct store *store, struct cell_call *call, const char *id,
	      struct entry *ret_entry);

/* The message of SUMMARY. Where it lacks a sender, or SUMMARY a Message-ID, they get one. */
int store_get_message(const struct store *store, struct cell_call *call,
		      const struct mail_server *server, struct mail_summary *summary,
		      struct mail_message *ret_message);

/* These three write two rows, so they need a transaction. MESSAGE is encoded. */
int store_add(const struct store *store, struct cell_call *call, const struct entry *entry,
	      struct cell_bytes message);
/*
 * A mail that leaves the queue expires after a week, unless it has failed. A sent one loses
 * its content at once.
 */
int store_put(const struct store *store, struct cell_call *call, const struct entry *entry);
int store_delete(const struct store *store, struct cell_call *call, const char *id);

/* Returns 0 to go on, STORE_STOP or an error. ENTRY lives until it returns, and is not open.
 */
typedef int store_visit_fn(struct cell_call *call, const struct entry *entry, void *userdata);
#define STORE_STOP 1

/* Visit the mails in STATE, the newest first; at most LIMIT, unless that is 0. */
int store_walk(const struct store *store, struct cell_call *call, enum mail_state state,
	       uint64_t limit, store_visit_fn *visit, void *userdata);
/* Visit the mails in STATE that follow the mail ID in that order. */
int store_walk_after(const struct store *store, struct cell_call *call, enum mail_state state,
		     const char *id, store_visit_fn *visit, void *userdata);
/* Visit the queue in the order of its due times, FROM that time on. LIMIT is as above. */
int store_walk_queue(const struct store *store, struct cell_call *call, cell_time from,
		     uint64_t limit, store_visit_fn *visit, void *userdata);
int store_count(const struct store *store, struct cell_call *call, enum mail_state state,
		uint64_t *ret_n);

/* Fill in the personal members of ENTRY. store_get() has done that. */
int entry_open(struct cell_call *call, struct entry *entry);
/* ENTRY is open. */
static inline bool entry_is_forgotten(const struct entry *entry)
{
	return *entry->summary.about && !*entry->summary.to;
}

/* Give ENTRY, and each recipient that lacks the mail, this STATE. It is due at once. */
void entry_reset(struct entry *entry, enum mail_state state);
/* Returns the next step for ENTRY. A mail that has left the queue gets DUE_WAIT. */
enum due_step entry_step(const struct entry *entry);
/* Case does not matter. */
bool entry_has_recipient(const struct entry *entry, const char *address);
