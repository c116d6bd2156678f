/*
 * Lends the rings of busy callers to the program, so that their calls do not pass the host.
 *
 * The program serves only plain calls there, which need nothing from the host but counting.
 * At any other frame it returns the ring, with its counts and its calls in flight. The host
 * then joins those calls: it serves each as a new request, whose handler already runs.
 */
#pragma once

#include "../../runtime/libcell/call/runtime.h"

struct host;

/* The request of Ops.Join. */
struct join {
	uint64_t loan, id;
};

struct loans {
	int listener;
	ev_io socket;  /* active if the program borrows */
	bool is_eager; /* CELL_RINGS=eager */
	struct list all;
	uint64_t last_number;
	unsigned n_bars; /* see loans_bar() */
	struct condition returned;
	struct loan *joining; /* set until the handler of its next call begins */
};

void loans_init(struct loans *loans);
/* Listen for the program. Returns 0 or -errno. */
int loans_listen(struct host *host, struct cell_error *err);
/* Once the program has connected to the host stream. If it borrows, it came here before. */
void loans_accept(struct host *host);

/* SERVED is about to end. IS_SIMPLE: its request is small and has no values. May start a
 * loan. */
void loans_note(struct host *host, const struct served *served, bool is_simple);

/* Whether SERVED, whose handler begins, joins a call that the program has already. */
bool loans_take_join(struct loans *loans, struct served *served, struct join *ret_join);

/* Ask for all rings. */
void loans_recall(struct loans *loans);
/* The same, and wait up to WITHIN_MS for them. Nothing is lent until loans_unbar(). */
void loans_bar(struct loans *loans, struct cell_call *call, uint64_t within_ms);
void loans_unbar(struct loans *loans);

/* The program was ended. Fail the calls in its rings with WHY. */
void loans_close(struct host *host, const char *why);
