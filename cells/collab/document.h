/*
 * A document that this node owns. One task does its jobs in order: it applies a change,
 * stores it, and only then lets anybody see it.
 */
#pragma once

#include "state.h"
#include "yjs/presence.h"
#include "yjs/wire.h"

#include <cell/personal.h>

/* A message of a client, or a request. */
struct job {
	struct list node;
	enum collab_action action;
	struct cell_bytes input;
	/* A message is on the heap. */
	struct session *session; /* NULL once that has ended */
	bool is_difference;
	/* A request is on the stack of its handler. */
	struct cell_call *call;
	const struct collab_request *request;
	struct collab_reply *reply;
	int status;
	struct cell_event done;

	bool is_started;
	bool is_suspect; /* it has failed, perhaps by another's fault; it now runs alone */
};

struct document {
	struct hash_link link;
	struct collab *collab;
	unsigned n_refs;
	struct head head; /* as it is stored */
	bool is_claimed;
	bool was_idle;            /* when it was closed; its task gives the claim up */
	struct cell_error end;    /* why it was closed; no code while it is open */
	struct condition changed; /* claim, content, presence or end */

	struct list jobs, sessions;
	size_t queued_bytes, n_urgent;
	struct cell_event wake;
	bool is_pausing;              /* its task waits for the next round */
	uint64_t round_ms, upkeep_ms; /* when the next ones are due */
	uint64_t used_ms, checked_ms;
	struct presence presence;

	/* content.c: */
	int worker; /* its socket, or -1 */
	bool is_busy;
	struct list in_loaded;
	struct cell_error damage; /* why it cannot be loaded */
	uint64_t snapshot_bytes, replay_ms;
	uint8_t *edit_ids;
	size_t edit_ids_len;
	char subject[CELL_PERSONAL_SUBJECT_MAX + 1]; /* whose key seals it, or "" */
	uint64_t subject_ms;                         /* when that was looked up */
	bool has_unsealed;                           /* among its records */

	char name[];
};

/* Whether this node owns the document, or is about to. */
bool document_is_here(const struct collab *collab, const char *name);

/*
 * A reference to the document NAME, or NULL if it is not here. With HEAD, this node first
 * tries to take it from the owner that HEAD names. Waits.
 */
int document_get(struct collab *collab, struct cell_call *call, const char *name,
		 const struct head *head, struct document **ret_document);
void document_unref(struct document *document);

/* Close it, and end its sessions and requests with this error. */
void document_close(struct document *document, int code, const char *text);
/* Tell its task of new jobs or presence. */
void document_wake(struct document *document);
/* Confirm that this node is still the owner. If not, it is closed. */
int document_check(struct document *document, struct cell_call *call);
/* Store COMMIT. If that fails, it is closed. */
int document_commit(struct document *document, struct cell_call *call,
		    const struct commit *commit);
