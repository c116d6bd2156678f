/*
 * One round on one server. Only the *sender* checks the mesh. It gives each notice to a
 * majority before it sends it, and each delivery after that. Another server takes over when
 * its rounds stay away. A server without a majority tells only that, from a ledger of its
 * own.
 */
#include "cmd.h"

#include <cell/internal/memory.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/unheard.h>
#include <sys/param.h>

/* The sender keeps its job for so many pauses; while it is in a round, for so long. */
#define SENDER_PAUSES 3
#define SENDER_MAX_MS 600000
/* It may lack a network, a cell or a password that another server has. */
#define MUTE_ROUNDS_MAX 3

struct round {
	struct command *command;
	struct cell_call *call;
	struct alert_settings settings;
	struct keepers keepers;
	struct sender sender;
	bool is_own; /* LEDGER is this server's, and not that of the mesh */
	struct alert_ledger ledger;
};

static int no_room(const struct round *round)
{
	return no_memory(cell_error_slot(round->call), "the alerts");
}

static int ledger_store(struct round *round)
{
	round->ledger.round++;
	if (round->is_own)
		return alert_keeper_put_own(keeper_call(round->command), &round->ledger);
	return keepers_put(round->command, &round->keepers, &round->ledger);
}

/* ---- sending ---- */

/* The attempt for URL has just failed. Health shows the first such failure. */
static void trouble_note(struct round *round, const char **trouble, const char *what,
			 const char *url)
{
	const char *text =
		command_text(round->command,
			     "%s does not reach %s: %s; mend that, and run: cell alert test",
			     what, url_text(round->command, url),
			     cell_error(round->call)->text);

	if (!**trouble)
		*trouble = line_make(text, cell_arena(round->call)) ?: "an alert is not sent";
}

/* In their order, until one fails. */
static int receiver_serve(struct round *round, const struct alert_receiver *receiver,
			  const char **trouble)
{
	const struct alert_notice *notice;

	while ((notice = ledger_next_notice(&round->ledger, receiver->id))) {
		int err;

		if (notice_send(round->command, &round->sender, receiver->url, notice) < 0) {
			trouble_note(round, trouble, "an alert", receiver->url);
			return 0;
		}
		if (ledger_note_delivery(&round->ledger, receiver->id,
					 cell_arena(round->call)) < 0)
			return no_room(round);
		err = ledger_store(round);
		if (err)
			return err;
	}
	return 0;
}

/* Then only a missing heartbeat can tell anybody. */
static bool is_mute(const struct round *round)
{
	for (size_t i = 0; i < round->settings.n_receivers; i++)
		if (!ledger_next_notice(&round->ledger, round->settings.receivers[i].id))
			return false;
	return round->settings.n_receivers;
}

static int notices_send(struct round *round, bool beats)
{
	const char *heartbeat = round->settings.heartbeat, *trouble = "";

	for (size_t i = 0; i < round->settings.n_receivers; i++) {
		const int err =
			receiver_serve(round, &round->settings.receivers[i], &trouble);

		if (err)
			return err;
	}
	if (beats && *heartbeat && !is_mute(round) &&
	    heartbeat_send(round->command, heartbeat) < 0)
		trouble_note(round, &trouble, "the heartbeat", heartbeat);
	if (!is_mute(round) && !round->ledger.mute_rounds &&
	    strcmp(trouble, round->ledger.trouble) == 0)
		return 0;
	round->ledger.mute_rounds = is_mute(round) ? round->ledger.mute_rounds + 1 : 0;
	round->ledger.trouble = trouble;
	return ledger_store(round);
}

static int round_finish(struct round *round, const struct observation *seen, bool beats)
{
	const struct step step = { .settings = &round->settings,
				   .seen = seen,
				   .id = id_make(round->command),
				   .now_us = cell_time_now(),
				   .arena = cell_arena(round->call) };

	if (ledger_step(&round->ledger, &step) < 0)
		return no_room(round);
	return ledger_store(round) ?: notices_send(round, beats);
}

/* ---- with a majority ---- */

static bool is_sender_in_round(const struct keepers *keepers)
{
	for (const struct keeper *it = keepers->all; it < keepers->all + keepers->n; it++)
		if (it->has_answered && strcmp(it->node, keepers->latest.sender) == 0)
			return it->state.is_in_round;
	return false;
}

static uint64_t ledger_age_ms(const struct keepers *keepers)
{
	uint64_t age_ms = UINT64_MAX;

	for (const struct keeper *it = keepers->all; it < keepers->all + keepers->n; it++)
		if (it->has_answered && it->state.mesh &&
		    !alert_ledger_is_later(&keepers->latest, it->state.mesh))
			age_ms = MIN(age_ms, it->state.age_ms);
	return age_ms;
}

static bool may_take_over(const struct round *round)
{
	const struct keepers *keepers = &round->keepers;

	if (is_sender_in_round(keepers))
		return ledger_age_ms(keepers) > SENDER_MAX_MS;
	return keepers->latest.mute_rounds >= MUTE_ROUNDS_MAX ||
	       ledger_age_ms(keepers) >
		       SENDER_PAUSES * alert_pause_ms(round->settings.after_ms);
}

/* That nothing can be checked is a fault, too. */
static int blindness_note(const struct round *round, struct observation *ret_seen)
{
	const char *node = round->keepers.own->node;
	const struct alert_fault fault = {
		.name = command_text(round->command, "health/%s", node),
		.reason = cell_error(round->call)->text,
		.remedy = command_text(round->command, "on %s, run: cell health", node),
	};

	*ret_seen = (struct observation){ .is_partial = true };
	return observation_add(ret_seen, fault, cell_arena(round->call));
}

static int reports_read(const struct round *round, const json_t *mesh,
			const json_t *redundancy, struct observation *ret_seen)
{
	struct health_reports reports = { .mesh = mesh,
					  .redundancy = redundancy,
					  .servers = round->keepers.servers,
					  .n_servers = round->keepers.n,
					  .is_saving = round->keepers.is_saving };

	reports.n_unheard = unheard_servers(round->call, &reports.unheard);
	return observation_make(ret_seen, &reports, cell_arena(round->call));
}

static int crashes_note(struct round *round, const json_t *mesh, struct observation *seen)
{
	const struct restarts *restarts;
	size_t n;
	const int err = restarts_read(round->command, mesh, &restarts, &n);

	return err
		       ?: crashes_step(&round->ledger, restarts, n, seen,
				       cell_arena(round->call));
}

static int mesh_check(struct round *round)
{
	json_auto_t *mesh = NULL;
	json_auto_t *redundancy = NULL;
	struct observation seen = { 0 };
	int err;

	/* A heartbeat alone needs no checks. */
	if (!round->settings.n_receivers)
		return round_finish(round, &seen, true);
	if (health_run(round->command, false, &mesh) < 0 ||
	    health_run(round->command, true, &redundancy) < 0)
		err = blindness_note(round, &seen);
	else
		err = reports_read(round, mesh, redundancy, &seen);
	if (!err && mesh)
		err = crashes_note(round, mesh, &seen);
	return err ? no_room(round) : round_finish(round, &seen, true);
}

static void smtp_note(struct round *round)
{
	const struct cell_bytes smtp = round->sender.smtp;
	struct alert_ledger *ledger = &round->ledger;

	if (smtp.len == ledger->n_smtp &&
	    (!smtp.len || !memcmp(smtp.at, ledger->smtp, smtp.len)))
		return;
	ledger->smtp = smtp.at;
	ledger->n_smtp = smtp.len;
	ledger->version++;
}

static int mesh_round(struct round *round)
{
	const char *node = round->keepers.own->node;

	round->is_own = false;
	round->ledger = round->keepers.latest;
	if (strcmp(round->ledger.sender, node) != 0) {
		if (!may_take_over(round))
			return 0;
		if (ledger_take_over(&round->ledger, node, cell_arena(round->call)) < 0)
			return no_room(round);
		/* Another server was first. */
		if (ledger_store(round) < 0)
			return 0;
	}
	round->sender = sender_make(round->command, &round->settings, &round->keepers);
	smtp_note(round);
	return mesh_check(round);
}

/* ---- without one ---- */

/* Of the servers that are cut off together, the first by name tells it. */
static bool is_first(const struct keepers *keepers)
{
	for (size_t i = 0; i < keepers->n; i++)
		if (keepers->all[i].has_answered &&
		    strcmp(keepers->all[i].node, keepers->own->node) < 0)
			return false;
	return true;
}

static int minority_note(const struct round *round, struct observation *seen)
{
	const struct keepers *keepers = &round->keepers;
	struct strbuf reason = strbuf_new(cell_arena(round->call));
	struct alert_fault fault = {
		.name = command_text(round->command, "majority/%s", keepers->own->node),
		.node = keepers->own->node,
		.remedy =
			"start those servers, or mend the network; if they are lost, see cell-servers(7)",
	};

	strbuf_put(&reason, "it reaches only %zu of %zu servers", keepers->n_answered,
		   keepers->n);
	for (const struct keeper *it = keepers->all; it < keepers->all + keepers->n; it++)
		if (!it->has_answered)
			strbuf_put(&reason, "; %s: %.100s", it->node, it->failure.text);
	fault.reason = strbuf_text(&reason);
	return observation_add(seen, fault, cell_arena(round->call));
}

static int own_round(struct round *round)
{
	const bool is_cut_off = !keepers_are_majority(&round->keepers);
	const bool tells = is_cut_off && is_first(&round->keepers);
	struct observation seen = { .is_partial = is_cut_off };

	round->is_own = true;
	round->ledger = ledger_or_empty(round->keepers.own->state.own);
	if (!tells && !round->ledger.n_faults && !round->ledger.n_notices &&
	    !*round->ledger.trouble)
		return 0;
	if (tells && minority_note(round, &seen) < 0)
		return no_room(round);
	round->sender = sender_make(round->command, &round->settings, &round->keepers);
	return round_finish(round, &seen, tells);
}

int cmd_round(struct command *command)
{
	struct round round = { .command = command, .call = command_call(command) };
	struct stored_settings stored;
	int err = settings_read(command, &stored);

	if (err || stored.is_paused)
		return err;
	round.settings = stored.settings;
	err = keepers_ask(command, &round.keepers) ?: own_round(&round);
	if (err || !keepers_are_majority(&round.keepers))
		return err;
	return mesh_round(&round);
}
