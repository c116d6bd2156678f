/* The receivers are a setting of the mesh. Their URLs are its hidden part. */
#include "cmd.h"

#include <cell/internal/encode.h>
#include <cell/internal/units.h>
#include <sodium.h>

#define READ_MS       5000
#define CHANGE_MS     60000
#define RECEIVERS_MAX 16
#define AFTER_MIN_MS  1000
#define AFTER_MAX_MS  3600000

const char *id_make(struct command *command)
{
	uint8_t bytes[ID_SIZE / 2];

	randombytes_buf(bytes, sizeof bytes);
	return sodium_bin2hex(command_alloc(command, ID_SIZE), ID_SIZE, bytes, sizeof bytes);
}

int settings_read(struct command *command, struct stored_settings *ret)
{
	struct cell_call *call = command_call(command);
	struct config_setting setting;
	const int err =
		config_get(cell_within_ms(call, READ_MS),
			   &(struct config_setting){ .cell = ALERT_SETTING }, &setting);

	if (err)
		return cell_wrap(cell_error_slot(call), err,
				 "asking the nucleus for the alerts");
	*ret = (struct stored_settings){ .serial = setting.serial,
					 .is_paused = setting.is_paused,
					 .settings.heartbeat = "" };
	if (!setting.n_hidden)
		return 0;
	return message_decode(cell_arena(call), &alert_settings_type,
			      (struct cell_bytes){ .at = setting.hidden,
						   .len = setting.n_hidden },
			      &ret->settings, cell_error_slot(call));
}

/* A server with an earlier release would count as lost. */
static int servers_check(struct command *command)
{
	struct keepers keepers;
	const int err = keepers_ask(command, &keepers);

	for (size_t i = 0; !err && i < keepers.n; i++)
		if (keepers.all[i].failure.code == CELL_UNIMPLEMENTED)
			return command_fail(
				command, CELL_FAILED_PRECONDITION,
				"%s has a release without alerts; upgrade it, or run there: cell retire backup",
				keepers.all[i].node);
	return err;
}

/* Paused receivers are those of another mesh. A change must not wake them. */
static int change_begin(struct command *command, struct stored_settings *ret)
{
	struct cell_call *call = command_call(command);
	int err = servers_check(command);

	if (!err)
		err = config_sync(cell_within_ms(call, 2 * READ_MS))
			      ?: settings_read(command, ret);
	if (err || !ret->is_paused)
		return err;
	ret->settings = (struct alert_settings){ .heartbeat = "" };
	return 0;
}

static int change_end(struct command *command, const struct stored_settings *stored)
{
	const struct alert_settings *settings = &stored->settings;
	struct cell_call *call = command_call(command);
	const struct cell_bytes bytes =
		message_encode(cell_arena(call), &alert_settings_type, settings);
	struct config_setting next = { .cell = ALERT_SETTING,
				       .serial = stored->serial,
				       .value = "",
				       .hidden = bytes.at,
				       .n_hidden = bytes.len };
	int err;

	if (!bytes.at)
		return no_memory(cell_error_slot(call), "the receivers");
	if (settings->n_receivers || *settings->heartbeat)
		next.value = command_text(command, "%zu receiver%s%s", settings->n_receivers,
					  settings->n_receivers == 1 ? "" : "s",
					  *settings->heartbeat ? " and a heartbeat" : "");
	err = config_put(cell_within_ms(call, CHANGE_MS), &next);
	if (!err && stored->is_paused)
		command_note(command, "the receivers that a restore had paused are gone");
	return err;
}

static const struct alert_receiver *receiver_find(const struct alert_settings *settings,
						  const char *url_or_id)
{
	for (size_t i = 0; i < settings->n_receivers; i++) {
		const struct alert_receiver *it = &settings->receivers[i];

		if (strcmp(it->url, url_or_id) == 0 || strcmp(it->id, url_or_id) == 0)
			return it;
	}
	return NULL;
}

int cmd_add(struct command *command, const char *url)
{
	const struct alert_receiver receiver = { .id = id_make(command), .url = url };
	struct stored_settings stored;
	struct alert_settings *settings = &stored.settings;
	int err = change_begin(command, &stored) ?: receiver_check(command, url);

	if (err)
		return err;
	if (receiver_find(settings, url)) {
		command_note(command, "%s gets the alerts already", url_text(command, url));
		return 0;
	}
	if (settings->n_receivers == RECEIVERS_MAX)
		return command_fail(command, CELL_RESOURCE_EXHAUSTED,
				    "a mesh has at most %d receivers; use a mailing list",
				    RECEIVERS_MAX);
	err = cell_append(command_call(command), settings->n_receivers, settings->receivers,
			  receiver)
		      ?: change_end(command, &stored);
	if (!err)
		command_note(command, "alerts go to %s; to try it: cell alert test",
			     url_text(command, url));
	return err;
}

int cmd_remove(struct command *command, const char *url_or_id)
{
	const struct alert_receiver *removed;
	struct stored_settings stored;
	struct alert_settings old, *settings = &stored.settings;
	int err = change_begin(command, &stored);

	if (err)
		return err;
	old = *settings;
	removed = receiver_find(&old, url_or_id);
	if (!removed)
		return command_fail(command, CELL_NOT_FOUND,
				    "that receiver gets no alerts; `cell alert` lists all");
	settings->receivers = NULL;
	settings->n_receivers = 0;
	for (size_t i = 0; !err && i < old.n_receivers; i++)
		if (&old.receivers[i] != removed)
			err = cell_append(command_call(command), settings->n_receivers,
					  settings->receivers, old.receivers[i]);
	if (!err)
		err = change_end(command, &stored);
	if (!err)
		command_note(command, "%s gets no more alerts",
			     url_text(command, removed->url));
	return err;
}

int cmd_heartbeat(struct command *command, const char *url)
{
	struct stored_settings stored;
	int err = change_begin(command, &stored);

	if (!err && *url)
		err = web_url_check(command, url);
	if (err)
		return err;
	stored.settings.heartbeat = url;
	err = change_end(command, &stored);
	if (!err && *url)
		command_note(command, "each round fetches %s; to try it: cell alert test",
			     url_text(command, url));
	return err;
}

int cmd_after(struct command *command, const char *duration)
{
	struct stored_settings stored;
	uint64_t ns;
	int err;

	if (cell_duration_parse(duration, &ns) || ns / 1000000 < AFTER_MIN_MS ||
	    ns / 1000000 > AFTER_MAX_MS)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "give a time from 1s to 1h, such as 5m");
	err = change_begin(command, &stored);
	if (err)
		return err;
	stored.settings.after_ms = ns / 1000000;
	return change_end(command, &stored);
}
