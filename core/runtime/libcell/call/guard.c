#include "guard.h"

#include "payload.h"
#include "ticket.h"

#include <cell/auth.h>
#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/array.h>
#include <cell/internal/part.h>
#include <cell/internal/text.h>
#include <cell/trail.h>

/* The user of each guarded call on a development node, if the feature `auth` is off. */
static const char developer[] = "developer\0\0"; /* no name, and no address */

static bool has_grant(const struct cell_ticket *ticket, const char *name)
{
	for (const char *const *grant = ticket->grants; *grant; grant++)
		if (strcmp(*grant, name) == 0)
			return true;
	return false;
}

static bool is_withheld(const struct cell_ticket *ticket, const char *name)
{
	for (const char *const *grant = ticket->grants; *grant; grant++)
		if (**grant == TICKET_WITHHELD && strcmp(*grant + 1, name) == 0)
			return true;
	return false;
}

/* Whether TICKET has the role or permission NAME, itself or through a role of GUARDS. */
static bool may(const struct guards *guards, const struct cell_ticket *ticket,
		const char *name)
{
	for (size_t i = 0; i < guards->n_roles; i++) {
		const struct role *role = &guards->roles[i];

		if (strings_have(role->may.items, role->may.n, name) &&
		    has_grant(ticket, role->name))
			return !is_withheld(ticket, name);
	}
	return has_grant(ticket, name);
}

static int lack_refuse(struct call_root *root, const char *name)
{
	if (is_withheld(root->ticket, name))
		return cell_refuse(&root->call, CELL_PERMISSION_DENIED,
				   "'%s' needs a second factor", name);
	return cell_refuse(&root->call, CELL_PERMISSION_DENIED, "the user lacks '%s'", name);
}

static int check_grants(struct call_root *root, const struct guard *guard)
{
	struct cell_ticket *ticket = root->ticket;

	for (size_t i = 0; i < guard->require.n; i++)
		if (!may(root->rt->guards, ticket, guard->require.items[i]))
			return lack_refuse(root, guard->require.items[i]);
	if (guard->number < TICKET_GUARDS_KEPT)
		ticket->passed[guard->number / 64] |= UINT64_C(1) << guard->number % 64;
	return 0;
}

/* A cell that keeps its own users knows CELL:SUBJECT as SUBJECT. */
static bool names_user(const struct part *field, const char *user, const char *cell)
{
	const size_t len = strlen(cell);

	return part_is(field, user) || (strncmp(user, cell, len) == 0 && user[len] == ':' &&
					part_is(field, user + len + 1));
}

/* A field may repeat, and the decoder takes the last. So each must name the user. */
static bool is_owner(struct served *served, uint32_t number)
{
	const struct call_root *root = &served->root;
	size_t len = served->assembly.have;
	const uint8_t *at = served->payload ? payload_message(served->payload, &len)
					    : served->assembly.bytes;
	const uint8_t *end = at + len;
	bool is_named = false;
	struct part field;

	while (at < end) {
		if (!part_next(&at, end, &field))
			return false;
		if (field.field != number)
			continue;
		if (field.wire != 2 ||
		    !names_user(&field, root->ticket->user, root->rt->cell))
			return false;
		is_named = true;
	}
	return is_named;
}

static int check_owner(struct served *served, const struct owner_rule *rule)
{
	struct call_root *root = &served->root;

	if (!rule->number || is_owner(served, rule->number))
		return 0;
	for (size_t i = 0; i < rule->or.n; i++)
		if (may(root->rt->guards, root->ticket, rule->or.items[i]))
			return 0;
	return cell_refuse(&root->call, CELL_PERMISSION_DENIED, "'%s' does not name the user",
			   rule->member);
}

static int enter_without_auth(struct served *served)
{
	struct call_root *root = &served->root;

	/* A stand-in's caller is this program, which could call the function itself. */
	if (root->rt->is_development || served->conn->is_stand_in) {
		root->user = developer;
		return 0;
	}
	if (root->rt->guards->are_waived)
		return 0;
	return cell_refuse(&root->call, CELL_UNAVAILABLE,
			   "%s has a guard, but was built without the feature auth; "
			   "build it with auth, or say \"development = yes\" in node.conf",
			   served->entry->method->name);
}

static int check(struct served *served)
{
	const struct guard *guard = served->entry->guard;
	struct call_root *root = &served->root;
	int r;

	if (guard && guard->is_off)
		return enter_without_auth(served);
	if (!root->call.ticket)
		return guard->is_optional
			       ? 0
			       : cell_refuse(&root->call, CELL_UNAUTHENTICATED,
					     "%s needs a user", served->entry->method->name);
	/* Only the next cell needs this ticket, and it will end before a renewal. */
	if (!guard && !served->stream)
		return 0;
	r = ticket_verify(&root->call, root->sent_ticket, &root->ticket);
	if (r == 0 && guard)
		r = check_grants(root, guard) ?: check_owner(served, &guard->owners[0])
					      ?: check_owner(served, &guard->owners[1]);
	if (r == 0 && guard)
		root->user = root->ticket->user;
	return r == 0 && served->stream ? hold_begin(served) : r;
}

/* The trailer tells the front door that the handler has not run, so it may try again. */
static __attribute__((noinline)) int enter_slowly(struct served *served)
{
	const int r = check(served);

	if (r < 0 && served->channel == CELL_CHANNEL_HTTP)
		(void)cell_set_trailer(&served->root.call, GUARD_TRAILER, "refused");
	return r;
}

int guard_enter(struct served *served, uint64_t now_ns)
{
	const struct guard *guard = served->entry->guard;
	struct call_root *root = &served->root;
	struct cell_ticket *ticket;

	if (!guard || !root->call.ticket || guard->has_owner || served->stream ||
	    guard->number >= TICKET_GUARDS_KEPT)
		return enter_slowly(served);
	ticket = ticket_find(root->rt, root->sent_ticket);
	if (!ticket || !ticket_holds(ticket, now_ns) ||
	    !(ticket->passed[guard->number / 64] >> guard->number % 64 & 1))
		return enter_slowly(served);
	ticket->refs++;
	root->ticket = ticket;
	root->user = ticket->user;
	return 0;
}

static const struct cell_slot failure_slot = { .size = sizeof(cell_trail_failure_fn *),
					       .is_shared = true };

int cell_trail_on_failure(struct cell_call *call, cell_trail_failure_fn *on_failure)
{
	cell_trail_failure_fn **kept = cell_slot_get(call, &failure_slot);

	if (!kept)
		return -ENOMEM;
	*kept = on_failure;
	return 0;
}

void guard_tell_failure(struct served *served, int status)
{
	struct call_root *root = &served->root;
	cell_trail_failure_fn **kept = cell_slot_find(&root->call, &failure_slot);

	if (kept)
		(*kept)(&root->call, status, root->user || root->ticket);
}

void guard_leave(struct served *served)
{
	if (served->hold)
		hold_end(served);
	served->root.user = NULL;
	ticket_unref(cell_steal(&served->root.ticket));
}

const char *auth_user(const struct cell_call *call)
{
	return call->root->user;
}

const char *auth_name(const struct cell_call *call)
{
	const char *user = call->root->user;

	return user && *user_name(user) ? user_name(user) : NULL;
}

const char *auth_email(const struct cell_call *call)
{
	const char *user = call->root->user;

	return user && *user_email(user) ? user_email(user) : NULL;
}

struct cell_ticket *call_ticket(const struct cell_call *call)
{
	return call->root->user ? call->root->ticket : NULL;
}

bool auth_may(const struct cell_call *call, const char *grant)
{
	const struct cell_ticket *ticket = call_ticket(call);

	if (!ticket)
		return call->root->user == developer;
	return ticket_left_ms(ticket) > 0 && may(call->root->rt->guards, ticket, grant);
}

/* Without memory the list lacks NAME, which lets nobody in. */
static void grants_add(struct cell_call *call, struct names *grants, const char *name)
{
	if (!name || !strings_have(grants->items, grants->n, name))
		(void)cell_append_bytes(call, &grants->n, &grants->items, &name, sizeof name);
}

const char *const *call_grants(struct cell_call *call)
{
	static const char *const none[] = { NULL };
	const struct cell_ticket *ticket = call_ticket(call);
	const struct guards *guards = call->root->user ? call->root->rt->guards : NULL;
	struct names grants = { 0 };

	for (size_t i = 0; ticket && ticket->grants[i]; i++)
		if (*ticket->grants[i] != TICKET_WITHHELD)
			grants_add(call, &grants, ticket->grants[i]);
	for (size_t i = 0; guards && i < guards->n_roles; i++) {
		const struct role *role = &guards->roles[i];

		if (ticket && !has_grant(ticket, role->name))
			continue;
		grants_add(call, &grants, role->name);
		for (size_t j = 0; j < role->may.n; j++)
			if (!ticket || !is_withheld(ticket, role->may.items[j]))
				grants_add(call, &grants, role->may.items[j]);
	}
	grants_add(call, &grants, NULL);
	return grants.n && !grants.items[grants.n - 1] ? grants.items : none;
}
