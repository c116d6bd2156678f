/* cell alert list: the receivers, and the faults that the servers know. */
#include "cmd.h"

#include <cell/internal/show.h>
#include <cell/internal/text.h>

struct listing {
	json_t *receivers, *faults;
	const char *trouble;
};

static size_t waiting_count(const struct alert_ledger *ledger, const char *receiver)
{
	size_t n = 0;

	for (size_t i = 0; ledger && i < ledger->n_notices; i++)
		n += strings_have(ledger->notices[i].waiting, ledger->notices[i].n_waiting,
				  receiver);
	return n;
}

static void receiver_add(struct command *command, struct listing *listing,
			 const struct keepers *keepers, const struct alert_receiver *receiver)
{
	size_t n = waiting_count(&keepers->latest, receiver->id);

	for (size_t i = 0; i < keepers->n; i++)
		if (keepers->all[i].has_answered)
			n += waiting_count(keepers->all[i].state.own, receiver->id);
	(void)json_array_append_new(listing->receivers,
				    json_pack("{s:s, s:s, s:I}", "id", receiver->id, "url",
					      url_text(command, receiver->url), "waiting",
					      (json_int_t)n));
}

static const char *state_name(const struct alert_fault *fault)
{
	if (!fault->is_firing)
		return "pending";
	return fault->rounds ? "ending" : "firing";
}

static void ledger_add(struct listing *listing, const struct alert_ledger *ledger)
{
	for (size_t i = 0; i < ledger->n_faults; i++) {
		const struct alert_fault *it = &ledger->faults[i];

		(void)json_array_append_new(listing->faults,
					    json_pack("{s:s, s:s, s:s, s:s, s:s}", "name",
						      it->name, "state", state_name(it),
						      "node", it->node, "reason", it->reason,
						      "remedy", it->remedy));
	}
	if (!*listing->trouble)
		listing->trouble = ledger->trouble;
}

static void listing_print(struct command *command, const struct listing *listing,
			  const struct stored_settings *stored, const struct keepers *keepers)
{
	static const struct show_column receivers[] = {
		{ "id", .as = SHOW_TEXT },
		{ .key = "url" },
		{ "waiting", .style_if_set = OUT_BAD },
		{ 0 },
	};
	static const struct show_column faults[] = {
		{ "name", .title = "FAULT" }, { .key = "state" }, { .key = "reason" }, { 0 }
	};
	const struct alert_settings *settings = &stored->settings;

	if (settings->n_receivers)
		show_table(&command->out, listing->receivers, receivers);
	if (json_array_size(listing->faults)) {
		(void)fputc('\n', command->out.file);
		show_table(&command->out, listing->faults, faults);
	}
	(void)fflush(command->out.file);
	if (*settings->heartbeat)
		command_note(command, "the heartbeat goes to %s",
			     url_text(command, settings->heartbeat));
	if (*listing->trouble)
		command_note(command, "%s", listing->trouble);
	if (stored->is_paused)
		command_note(command, "a restore has paused these; if the original mesh is "
				      "gone, run: cell nucleus resume " ALERT_SETTING);
	else if (!settings->n_receivers)
		command_note(command,
			     "nobody gets alerts; run: cell alert add mailto:ADDRESS");
	else if (!keepers_are_majority(keepers))
		command_note(command, "most servers do not answer, so the faults may be old");
}

int cmd_list(struct command *command)
{
	json_auto_t *receivers = json_array();
	json_auto_t *faults = json_array();
	struct listing listing = { .receivers = receivers, .faults = faults, .trouble = "" };
	struct stored_settings stored;
	const struct alert_settings *settings = &stored.settings;
	struct keepers keepers;
	const int err = keepers_ask(command, &keepers) ?: settings_read(command, &stored);

	if (err)
		return err;
	for (size_t i = 0; i < settings->n_receivers; i++)
		receiver_add(command, &listing, &keepers, &settings->receivers[i]);
	if (!stored.is_paused && (settings->n_receivers || *settings->heartbeat)) {
		ledger_add(&listing, &keepers.latest);
		for (size_t i = 0; i < keepers.n; i++)
			if (keepers.all[i].has_answered && keepers.all[i].state.own)
				ledger_add(&listing, keepers.all[i].state.own);
	}
	if (!command->is_json) {
		listing_print(command, &listing, &stored, &keepers);
		return 0;
	}
	return command_json(
		command,
		json_pack("{s:O, s:s, s:I, s:b, s:s, s:I, s:O, s:s}", "receivers", receivers,
			  "heartbeat", url_text(command, settings->heartbeat), "after_ms",
			  (json_int_t)(settings->after_ms ?: ALERT_AFTER_DEFAULT_MS),
			  "paused", stored.is_paused, "sender", keepers.latest.sender,
			  "round", (json_int_t)keepers.latest.round, "faults", faults,
			  "trouble", listing.trouble));
}
