/* The state of the cell payment, and its parts. A function with a call may wait. */
#pragma once

#include "store.h"

#include <cell/cell.h>
#include <cell/internal/condition.h>
#include <cell/internal/due_queue.h>
#include <cell/internal/due_worker.h>
#include <cell/internal/manifest.h>
#include <jansson.h>
#include <ops_erase.cell.h>
#include <ops_metrics.cell.h>

/* Health tells of a refusal for so long, unless its cause ends. */
#define REFUSAL_NS UINT64_C(3600000000000)

struct stripe;

struct payments {
	struct cell_call *root;
	struct store store;
	char node[CELL_NAME_MAX + 1]; /* its name, from the first attempt on */
	bool is_started;              /* the tasks of sweep.c run */
	struct cell_event wake;       /* they need to look */
	uint64_t clock_check_at_ns;   /* of their next search for times that are too late */
	struct due_queue queue;
	struct list batches; /* of batch.c */
	uint64_t scan_at_ns; /* of its next search for due payments */
	struct list busy;    /* the payments for which this instance is asking Stripe */
	struct condition released;
	struct { /* the last caller that had no account */
		char account[CELL_NAME_MAX + 1], cell[CELL_NAME_MAX + 1];
		uint64_t at_ns; /* 0: none */
	} refusal;
	struct { /* the last charges, whose cards Stripe did not know */
		char account[CELL_NAME_MAX + 1];
		unsigned n;
		uint64_t at_ns;
	} unknown_cards;
	uint64_t upgraded_until_ns; /* no other node is asked for its release until then */
	bool awaits_upgrade;        /* a charge was refused for an older node */
	struct list followers;      /* of follow.c */
	struct list endpoints;      /* of endpoint.c */
	uint64_t n_webhooks, n_webhooks_refused;
};

extern const struct payment_api_handlers payments_api;
extern const struct payment_admin_handlers payments_admin;
extern const struct ops_eraser_handlers payments_eraser;
extern const struct ops_metrics_handlers payments_metrics;

/* ---- account.c ---- */

/* On a server, and on a plain member that runs the programs of other nodes. */
int node_is_shared(struct cell_call *call, bool *ret_is_shared);
/* The account NAME for CELL; "" is the node's owner. CELL_PERMISSION_DENIED has the remedy.
 */
int account_find(struct payments *all, struct cell_call *call, const char *name,
		 const char *cell, struct payment_account *ret_account);
/* The same for the caller of a handler. It opens the store. */
int account_of_caller(struct payments *all, struct cell_call *call, const char *name,
		      struct payment_account *ret_account);
/* Check ACCOUNT, try its server, and store it. */
int account_set(struct payments *all, struct cell_call *call,
		const struct payment_account *account);
/* Admin.Grant, in one transaction. */
int account_grant(struct payments *all, struct cell_call *call,
		  const struct payment_account *change, struct payment_account *ret_account);

/* Note whether the account NAME has known the card of a charge. Never waits. */
void cards_note(struct payments *all, const char *name, bool is_known);
/* An error with the remedy, if Stripe has lately known none of them. */
int cards_check(const struct payments *all, struct cell_call *call);
/* CELL_UNAVAILABLE if an older node could finish a charge without its `off_session`. */
int off_session_check(struct payments *all, struct cell_call *call);

/* ---- endpoint.c ---- */

/* Check the caller's account and the signature, and note the result for health. */
int endpoint_verify(struct payments *all, struct cell_call *call,
		    const struct payment_webhook *in);
/* An error with the remedy, if the webhooks of an account are refused. */
int endpoints_check(struct payments *all, struct cell_call *call);

/* ---- settle.c ---- */

struct change {
	const char *id;
	const struct payment_record
		*fresh; /* is added if there is no such payment; or NULL */
	int (*edit)(struct cell_call *call, struct payment_record *record,
		    const void *userdata); /* or NULL */
	const void *userdata;
	enum payment_when when;
	bool tells_program; /* the payment's program gets the result */
};

/*
 * Store CHANGE, and have the provider do what the payment needs. If Stripe fails, this still
 * returns 0: *RET_RECORD has the error, and sweep.c goes on.
 */
int settle(struct payments *all, struct cell_call *call, const struct change *change,
	   struct payment_record *ret_record);
/* The payment ID, with the state that Stripe tells. Stripe is asked to do nothing. */
int settle_read(struct payments *all, struct cell_call *call, const char *id,
		struct payment_record *ret_record);
/* Read the payment ID from Stripe, whatever its state. CELL_UNAVAILABLE if that fails. */
int settle_verify(struct payments *all, struct cell_call *call, const char *id);
/* As settle_mark_stale(), and no program gets the payment before that. */
int settle_mark_doubted(struct cell_call *call, struct payment_record *record,
			const void *userdata);
/* An edit after which Stripe is asked. */
int settle_mark_stale(struct cell_call *call, struct payment_record *record,
		      const void *userdata);

/* The text of ERROR as UTF-8, which a cut may have broken. It lives in the call. */
const char *error_text_copy(struct cell_call *call, const struct cell_error *error);

/* ---- compare.c ---- */

/* Cause a look at the payment of EVENT, if that may have changed. EVENT gets its reference.
 */
int compare_event(struct payments *all, struct cell_call *call, struct payment_event *event);
/* Bring the table in line with one ITEM of the list at POSITION, and count it there. */
int compare_item(struct payments *all, struct cell_call *call, const json_t *item,
		 struct payment_position *position);
/* Ask Stripe whether it has RECORD, which its list has not shown, and count it if not. */
int compare_unlisted(struct payments *all, struct stripe *stripe,
		     const struct payment_record *record, struct payment_position *position);

/* ---- follow.c ---- */

/* For health. Zeroed at first. */
struct follow_report {
	struct cell_error restored, twin, stalled, gap;
};

/* Begin a task for each account whose lists are due. May lower *NEXT. */
int follow_look(struct payments *all, struct cell_call *call, struct follow_report *report,
		cell_time *next);
/* Ask for a reconciliation of each account at Stripe. */
int follow_reconcile(struct payments *all, struct cell_call *call, bool recovers,
		     bool is_restored);
/* Begin or end the report that PROGRAM has missed events. CELL_NOT_FOUND if none ends. */
int follow_add_gap(struct payments *all, struct cell_call *call, const char *account,
		   const char *program);
int follow_dismiss_gap(struct payments *all, struct cell_call *call, const char *program);
/* Whether a restore's payments of ACCOUNT are not compared yet. */
int follow_is_behind(struct payments *all, struct cell_call *call, const char *account,
		     bool *ret_is_behind);
int follow_list(struct payments *all, struct cell_call *call,
		struct payment_positions *ret_positions);
/* Whether a restore has left its file, and no look has seen it yet. */
bool follow_is_restored(void);
/* After the tasks have ended. */
void follow_free(struct payments *all);

/* ---- twin.c ---- */

/* Stripe has a payment of the table. CELL_UNAVAILABLE in a copy, whose comparison then stops.
 */
int twin_check_known(struct cell_call *call, const struct payment_position *position);
/* CELL_UNAVAILABLE in a copy, until that comparison has ended for ACCOUNT. */
int twin_check_sending(struct payments *all, struct cell_call *call, const char *account);
/* Note in POSITION if another mesh has made the OBJECT of an event. */
int twin_note(struct payments *all, struct cell_call *call, const json_t *object,
	      struct payment_position *position);
/* Before a new intent. CELL_UNAVAILABLE if a restored mesh may charge an order again. */
int twin_check_creating(struct payments *all, struct stripe *stripe);
/* The owner accepts the ACCOUNT as it is. CELL_NOT_FOUND if nothing doubts it. */
int twin_dismiss(struct payments *all, struct cell_call *call, const char *account);

/* ---- feed.c ---- */

/* Api.Follow. SELF is the struct payments. */
int feed_follow(struct cell_call *call, void *self, const struct payment_follow_call *in,
		struct payment_feed *out);

/* ---- batch.c ---- */

/* Begin a task for each account that has due payments, and no task. May lower *NEXT. */
int batches_start(struct payments *all, struct cell_call *call, cell_time *next);
/* Why this node could not even store an attempt; or NULL. */
const struct cell_error *batches_trouble(const struct payments *all);
/* After the tasks have ended. */
void batches_free(struct payments *all);

/* ---- sweep.c ---- */

/* Serve the hold of the queue. Never waits. */
int sweep_serve(struct payments *all);
/* Look after unfinished payments if this node has done so before. Never waits. */
int sweep_resume(struct payments *all);
/* Open the store, and look after them from now on, also after a restart of the node. */
int sweep_open(struct payments *all, struct cell_call *call);
/* The same, but CELL_NOT_FOUND if the mesh has never had a payment or an account. */
int sweep_open_existing(struct payments *all, struct cell_call *call);
