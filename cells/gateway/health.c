#include "health.h"

#include "gateway_alarms.cell.h"
#include "peer.h"

#include <cell/internal/address.h>
#include <cell/internal/clock.h>
#include <cell/internal/file.h>
#include <cell/internal/state.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

/* The members of an earlier mesh dial within this time. Later callers are strangers. */
#define DIALLED_WITHIN_NS (UINT64_C(10) * 60 * 1000000000)
/* When the owner last accepted an older state, in seconds since 1970. */
#define ACCEPTED_FILE "history-accepted"

/* Whether only programs of its own machine reach MEMBER. */
static bool is_on_loopback(const struct roster_member *member)
{
	const struct roster_addresses *addresses = &member->card.addresses;
	union address address;
	struct cell_error ignored;

	for (size_t i = 0; i < addresses->n; i++)
		if (address_parse(&address, addresses->at[i], &ignored) < 0 ||
		    !address_is_loopback(&address))
			return false;
	return addresses->n > 0;
}

/* In a mesh of several machines, two members on loopback cannot link. */
static int check_loopback(const struct gateway *gateway, struct cell_error *err)
{
	const struct roster *roster = gateway->roster;
	const struct roster_member *self = roster_self(roster), *unlinked = NULL;
	bool has_other_machine = false;

	if (!is_on_loopback(self))
		return 0;
	for (size_t i = 0; i < roster_count(roster); i++) {
		const struct roster_member *member = roster_at(roster, i);
		const struct peer *peer = peer_find(gateway, member->key);

		if (!roster_trusts(roster, member->key))
			continue;
		if (!is_on_loopback(member))
			has_other_machine = true;
		else if (peer && !peer->best && peer->why.code)
			unlinked = member;
	}
	if (!has_other_machine || !unlinked)
		return 0;
	return cell_fail(err, CELL_UNAVAILABLE,
			 "%s and %s have no link, since both listen on loopback only; run: "
			 "cell gateway listen 0.0.0.0",
			 self->name, unlinked->name);
}

static int check_server_key(const struct gateway *gateway, struct cell_error *err)
{
	if (!gateway->server.is_wanted || gateway_is_server(gateway) ||
	    roster_appointment(gateway->roster, gateway->identity.key) ||
	    !roster_any_server(gateway->roster))
		return 0;
	return cell_wrap(err, roster_may_be_first(gateway->roster, err),
			 "node.conf says \"server =\", but this node is none");
}

/* Whether this node has never met another, and is no server or has founded its mesh. */
static bool may_be_emptied(const struct gateway *gateway)
{
	return roster_count(gateway->roster) == 1 &&
	       (gateway->history.founded_ns || !gateway_is_server(gateway));
}

/* Nodes that join a second mesh do not make it the right one. */
static bool has_wrong_key(const struct gateway *gateway)
{
	return gateway->history.dialled_ns && !gateway->history.dismissed_ns &&
	       (roster_count(gateway->roster) == 1 || gateway_is_server(gateway));
}

/*
 * The members of an earlier mesh still dial this address, and refuse the new key before they
 * show theirs. A stranger can do the same, so nothing but the health depends on it.
 */
static int check_second_mesh(const struct gateway *gateway, struct cell_error *err)
{
	if (!has_wrong_key(gateway))
		return 0;
	return cell_fail(err, CELL_FAILED_PRECONDITION,
			 "callers expect another key. If this node lost its state, run "
			 "`cell gateway trust remove %s` on the others, %sand invite it. "
			 "Else run: cell gateway dismiss other-key",
			 gateway->node, gateway_is_server(gateway) ? "empty it, " : "");
}

void gateway_tell_health(struct gateway *gateway)
{
	static const struct cell_error given_up = {
		.code = CELL_FAILED_PRECONDITION,
		.text = "`cell recover` has given this server up. Stop it, move its state "
			"directory away, start it, and invite it again",
	};
	const struct cell_error *fault = &gateway->cloned;
	struct cell_error older = { 0 }, jump;

	if (roster_is_given_up(roster_self(gateway->roster)))
		fault = &given_up;
	if (!fault->code && gateway->history.lost_mark) {
		/* Other nodes show 159 bytes of it. */
		(void)cell_fail(
			&older, CELL_DATA_LOSS,
			"its state directory is older than last seen; see Older state in "
			"cell-gateway(8), then run on %s: cell gateway dismiss older-state",
			gateway->node);
		fault = &older;
	}
	if (!fault->code)
		fault = &gateway->unsafe;
	if (!fault->code)
		fault = &gateway->deaf;
	if (!fault->code)
		fault = &gateway->clocks.fault;
	if (!fault->code)
		fault = &gateway->server.fault;
	if (!fault->code)
		fault = &gateway->misplaced;
	if (!fault->code && clock_jump_check(&gateway->clocks.jump, gateway->node, &jump) < 0)
		fault = &jump;
	cell_set_health(gateway->call, fault->text);
}

void health_review(struct gateway *gateway)
{
	gateway->misplaced = (struct cell_error){ 0 };
	if (check_second_mesh(gateway, &gateway->misplaced) == 0 &&
	    check_server_key(gateway, &gateway->misplaced) == 0)
		(void)check_loopback(gateway, &gateway->misplaced);
	gateway_tell_health(gateway);
}

void health_start(struct gateway *gateway)
{
	if (gateway->history.lost_mark || has_wrong_key(gateway) ||
	    roster_is_given_up(roster_self(gateway->roster)))
		health_review(gateway);
}

static void store_task(struct cell_call *call, void *userdata)
{
	struct gateway *gateway = userdata;
	struct cell_error err = { 0 };

	if (cell_call_is_cancelled(call))
		return;
	if (store_write_history(gateway->store, call, &gateway->history, &err) < 0)
		cell_log(CELL_LOG_WARN, "health", "not_stored", "reason=\"%s\"", err.text);
}

static void history_store(struct gateway *gateway)
{
	gateway->marks.has_news = true;
	if (gateway->marks.is_on)
		(void)cell_spawn_task(gateway->call, store_task, gateway);
}

void health_note_refusal(struct gateway *gateway, const struct cell_error *why)
{
	struct history *history = &gateway->history;
	const uint64_t now_ns = clock_ns(CLOCK_REALTIME);

	if (history->dialled_ns || !may_be_emptied(gateway))
		return;
	if (now_ns > (history->founded_ns ?: gateway->started_ns) + DIALLED_WITHIN_NS)
		return;
	history->dialled_ns = now_ns;
	history_store(gateway);
	cell_log(CELL_LOG_ERR, "health", "other_key_expected", "reason=\"%s\"", why->text);
	health_review(gateway);
}

void health_note_founding(struct gateway *gateway)
{
	gateway->history.founded_ns = clock_ns(CLOCK_REALTIME);
	history_store(gateway);
}

void health_note_join(struct gateway *gateway)
{
	gateway->history.dialled_ns = gateway->history.dismissed_ns = 0;
	history_store(gateway);
}

static int older_accept(struct gateway *gateway, struct cell_call *call)
{
	char now[32];
	int err;

	(void)snprintf(now, sizeof now, "%lld\n", (long long)time(NULL));
	err = file_replace(cell_state_folder(), ACCEPTED_FILE, now, cell_error_slot(call));
	if (!err)
		marks_accept(gateway);
	return err;
}

static int dismiss(struct cell_call *call, void *self, const struct gateway_alarms_alarm *in)
{
	struct gateway *gateway = self;
	const bool is_older = strcmp(in->name, "older-state") == 0;
	const bool is_other = strcmp(in->name, "other-key") == 0;
	const bool is_jump = strcmp(in->name, "clock-jump") == 0;
	int err = 0;

	if (!cell_call_peer(call)->is_owner)
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "dismissing an alarm is for the node's owner");
	if (!is_older && !is_other && !is_jump)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "there is no alarm '%.40s'",
				   in->name);
	if (is_jump && gateway->clocks.jump.step_us)
		err = clock_jump_dismiss(&gateway->clocks.jump, cell_error_slot(call));
	else if (is_older && gateway->history.lost_mark)
		err = older_accept(gateway, call);
	else if (is_other && has_wrong_key(gateway))
		gateway->history.dismissed_ns = clock_ns(CLOCK_REALTIME);
	else
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"%s has no alarm %s; run `cell health` on each node to see its alarms",
			gateway->node, in->name);
	if (err)
		return err;
	health_review(gateway);
	err = store_write_history(gateway->store, call, &gateway->history,
				  cell_error_slot(call));
	if (err)
		return cell_wrap(cell_error_slot(call), err,
				 "a restart raises the alarm again");
	return 0;
}

static int list(struct cell_call *, void *self, struct gateway_alarms_raised *out)
{
	const struct gateway *gateway = self;
	char path[PATH_MAX], accepted[32];

	(void)snprintf(path, sizeof path, "%s/" ACCEPTED_FILE, cell_state_folder());
	if (file_read(path, accepted, sizeof accepted) > 0)
		out->accepted_s = strtoull(accepted, NULL, 10);
	out->older_state = gateway->history.lost_mark != 0;
	out->other_key = has_wrong_key(gateway);
	return 0;
}

static int mark(struct cell_call *call, void *self)
{
	struct gateway *gateway = self;

	if (!cell_call_peer(call)->is_owner)
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "a mark is for the node's owner");
	return gateway->marks.is_on ? marks_renew(gateway, call) : 0;
}

const struct gateway_alarms_handlers health_alarms_handlers = { .dismiss = dismiss,
								.list = list,
								.mark = mark };
