#include "federation.h"

#include "foreign_link.h"
#include "grant.h"
#include "partner.h"
#include "policy_file.h"
#include "state.h"

#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
#include <stdlib.h>

/* Certificates are renewed so often in their life. The holder may be down for the rest. */
#define RENEWALS 8
/* A disk that was full may have room again. */
#define STORE_AGAIN_MS 1000

/* ---- the file -------------------------------------------------------------- */

static void store_task(struct cell_call *call, void *userdata)
{
	struct federation *federation = userdata;

	while (federation->stored_revision != federation->revision) {
		uint64_t revision = federation->revision;
		struct cell_error err = { 0 };
		int r = policy_store(&federation->policy, federation->folder, call, &err);

		if (r < 0 && !federation->unsafe.code)
			cell_log(CELL_LOG_ERR, "federation", "not_stored", "reason=\"%s\"",
				 err.text);
		if (r == 0)
			federation->stored_revision = revision;
		federation->unsafe = err;
		federation_wake(federation);
		if (r < 0 && cell_sleep_ms(call, STORE_AGAIN_MS) < 0)
			break;
	}
	federation->is_storing = false;
}

static void store_soon(struct federation *federation)
{
	int r;

	federation->revision++;
	if (federation->is_storing)
		return;
	r = cell_spawn_task(federation->gateway->call, store_task, federation);
	federation->is_storing = r == 0;
	if (r < 0)
		(void)cell_fail(&federation->unsafe, r, "the gateway has no room for a task");
}

int federation_await_stored(struct federation *federation, struct cell_call *call)
{
	uint64_t revision = federation->revision;
	struct federation_waiter waiter = { 0 };
	int r = 0;

	list_append(&federation->waiters, &waiter.link);
	while (r == 0 && federation->stored_revision < revision) {
		if (federation->is_storing)
			r = cell_event_wait(call, &waiter.event);
		if (r == 0 && federation->unsafe.code)
			r = cell_refuse(call, federation->unsafe.code, "%s",
					federation->unsafe.text);
	}
	list_unlink(&waiter.link);
	return r < 0 ? cell_wrap(cell_error_slot(call), r,
				 "the change was made, but could not be stored")
		     : 0;
}

/* ---- following the policy -------------------------------------------------- */

static void renew(struct federation *federation)
{
	policy_renew(&federation->policy, federation->gateway->identity.key,
		     clock_ms(CLOCK_REALTIME));
}

static void spread(struct federation *federation)
{
	partners_follow(federation);
	foreign_links_renew(federation);
	if (federation->policy.role == POLICY_HOLDER)
		grants_send(federation);
	publisher_wake(federation);
	federation_wake(federation);
}

/* libev also asks after the clock was set. A certificate that no longer fits is due NOW. */
static ev_tstamp renewal_time(ev_periodic *renewal, ev_tstamp now)
{
	const struct policy *policy = &((struct federation *)renewal->data)->policy;
	const double valid = (double)policy->valid_ms / 1000;
	const double issued = (double)policy->certificate.expires_ms / 1000 - valid;
	const double due = issued + valid / RENEWALS;

	if (due < now || issued > now + valid / RENEWALS)
		return now;
	return due;
}

static void on_renewal(struct ev_loop *loop, ev_periodic *renewal, int)
{
	renew(renewal->data);
	ev_periodic_again(loop, renewal);
	spread(renewal->data);
}

/* The timer follows the wall clock, as certificates do: a machine may have been suspended. */
static void follow(struct federation *federation)
{
	struct ev_loop *loop = federation->gateway->loop;

	if (federation->policy.role != POLICY_HOLDER) {
		ev_periodic_stop(loop, &federation->renewal);
	} else if (!ev_is_active(&federation->renewal)) {
		renew(federation);
		ev_periodic_set(&federation->renewal, 0., 0., renewal_time);
		ev_periodic_start(loop, &federation->renewal);
	}
	spread(federation);
}

void federation_changed(struct federation *federation)
{
	store_soon(federation);
	if (!federation->is_stopping)
		follow(federation);
}

/* A grant ends when its holder or this node leaves the mesh. */
static bool has_lost_holder(const struct federation *federation)
{
	const struct roster *roster = federation->gateway->roster;

	return federation->policy.role == POLICY_MEMBER &&
	       (!roster_trusts(roster, federation->policy.holder) ||
		roster_self(roster)->statement.is_removed);
}

void federation_roster_changed(struct federation *federation)
{
	if (!federation || federation->is_stopping)
		return;
	if (has_lost_holder(federation)) {
		cell_log(CELL_LOG_INFO, "federation", "grant_ended", "reason=\"%s\"",
			 "the key's holder is no longer a trusted member");
		policy_wipe(&federation->policy);
		federation_changed(federation);
	}
	publisher_wake(federation);
}

void federation_key_follow(struct federation *federation,
			   const uint8_t former[IDENTITY_KEY_SIZE],
			   const uint8_t key[IDENTITY_KEY_SIZE])
{
	if (federation && policy_follow(&federation->policy, former, key))
		federation_changed(federation);
}

/* ---- start and end --------------------------------------------------------- */

int federation_start(struct gateway *gateway, const char *folder, struct cell_error *err)
{
	struct federation *federation = calloc(1, sizeof *federation);
	int r;

	if (!federation)
		return no_memory(err, "federation");
	gateway->federation = federation;
	federation->gateway = gateway;
	federation->folder = folder;
	list_init(&federation->waiters);
	list_init(&federation->searches);
	ev_init(&federation->renewal, on_renewal);
	federation->renewal.data = federation;
	grants_init(federation);
	r = policy_load(&federation->policy, folder, gateway->identity.key, err);
	/* The certificate is for the node's former key. The holder sends a new one. */
	if (r < 0 && gateway->has_proof &&
	    policy_load(&federation->policy, folder, gateway->proof.former, NULL) == 0) {
		policy_wipe(&federation->policy);
		store_soon(federation);
		r = 0;
	}
	if (r < 0)
		return r;
	if (gateway->has_proof)
		federation_key_follow(federation, gateway->proof.former,
				      gateway->identity.key);
	follow(federation);
	federation_roster_changed(federation);
	return 0;
}

void federation_stop(struct federation *federation)
{
	if (!federation)
		return;
	federation->is_stopping = true;
	ev_periodic_stop(federation->gateway->loop, &federation->renewal);
	ev_timer_stop(federation->gateway->loop, &federation->grant_again);
	partners_stop(federation);
	federation_wake(federation);
}

void federation_free(struct federation *federation)
{
	if (!federation)
		return;
	partners_free(federation);
	policy_wipe(&federation->policy);
	free(federation);
}
