/*
 * The state that federation's files share.
 */
#pragma once

#include "../gateway.h"
#include "policy.h"
#include "publish.h"

#include <cell/internal/list.h>

struct partner;

/* A handler or task that waits for any change here. It lives on that one's stack. */
struct federation_waiter {
	struct list link;
	struct cell_event event;
};

struct federation {
	struct gateway *gateway;
	const char *folder;
	struct policy policy;
	/* One for each accepted mesh, and unused ones. They are freed only at the end. */
	struct partner *partners[POLICY_ACCEPTED_MAX];
	struct publisher publisher;
	ev_periodic renewal;  /* of certificates, on the holder */
	ev_timer grant_again; /* a link had no room for a grant */
	struct list waiters;
	struct list searches;
	uint64_t last_serial;               /* of links and queries */
	uint64_t revision, stored_revision; /* of the policy */
	bool is_storing;
	struct cell_error unsafe; /* the last write failed */
	bool is_stopping;
};

/* The policy has changed: links, grants, the listing and the file follow it. */
void federation_changed(struct federation *federation);
/* Wait until the file has that change. 0, or why it does not. */
int federation_await_stored(struct federation *federation, struct cell_call *call);

/* Set the event of every waiter. */
static inline void federation_wake(struct federation *federation)
{
	struct federation_waiter *waiter;

	list_walk(waiter, &federation->waiters, struct federation_waiter, link)
		cell_event_set(&waiter->event);
}
