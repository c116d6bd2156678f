#include "cmd_signup.h"

#include "signup/template.h"

#include "http.cell.h"
#include "signup.cell.h"

#include <cell/internal/memory.h>
#include <cell/internal/show.h>
#include <cell/internal/text.h>

#define LOOPBACK_URL "http://127.0.0.1:"

static enum signup_state state_of(const char *word)
{
	if (!word)
		return SIGNUP_STATE_UNSPECIFIED;
	if (strcmp(word, "on") == 0)
		return SIGNUP_STATE_ON;
	return strcmp(word, "closed") == 0 ? SIGNUP_STATE_CLOSED : SIGNUP_STATE_OFF;
}

/* The front door's only site, or the loopback address of a developer's node. */
static int url_find(struct command *command, bool is_shared, const char **ret_url)
{
	struct cell_call *call = command_call(command);
	struct http_addresses door;
	struct http_site_list list;
	int err = http_sites(call, &list) ?: http_address(call, &door);

	if (err)
		return err;
	if (list.n_sites == 1 && *list.sites[0].directory) {
		*ret_url =
			cell_arena_printf(cell_arena(call), "https://%s", list.sites[0].host);
		return *ret_url ? 0 : no_memory(&command->error, "a URL");
	}
	if (list.n_sites || is_shared || door.n_urls != 1 ||
	    !starts_with(door.urls[0], LOOPBACK_URL))
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "links need the site's address; add --url https://HOST");
	*ret_url = door.urls[0];
	return 0;
}

static void advice_print(struct command *command, const struct signup_settings *settings)
{
	const struct http_cell_name auth = { .cell = "auth" };
	struct http_route_list routes;

	/* Not a note, as -q must not hide it. */
	if (settings->state == SIGNUP_STATE_ON)
		out_print(
			&command->err, OUT_WARN,
			"warning: anybody can now get an account, so auth::protected admits anybody;\n"
			"  guard private handlers with a role. `cell http routes` shows each guard.\n");
	command_note(command, "the pages begin at %s/auth/pages/login", settings->url);
	if (starts_with(settings->url, LOOPBACK_URL))
		command_note(command, "links work only on this machine; --url changes that");
	if (http_routes(command_call(command), &auth, &routes) < 0 || !routes.n_routes)
		command_note(command, "the front door serves them once a route has a guard, "
				      "or after `cell http add auth`");
}

int signup_run(struct command *command, const struct signup_options *options)
{
	static const struct show how = { 0 };
	struct cell_call *call = command_call(command);
	struct signup_settings change = { .state = state_of(command_arg(command, 0)),
					  .url = options->url,
					  .link_path = options->link_path,
					  .removal = state_of(options->removal) };
	const bool turns_on = change.state && change.state != SIGNUP_STATE_OFF;
	struct signup_settings settings;
	int err;

	if (!options->mails_per_hour)
		return command_fail(
			command, CELL_INVALID_ARGUMENT,
			"--mails-per-hour is 0; `cell auth signup off` stops all mails");
	if (options->mails_per_hour != NOT_GIVEN)
		change.mails_per_hour = options->mails_per_hour;
	err = signup_get_settings(call, &settings);
	if (!err && turns_on && !change.url &&
	    (!*settings.url || starts_with(settings.url, LOOPBACK_URL)))
		err = url_find(command, settings.shared, &change.url);
	if (!err && (change.state || change.url || change.link_path ||
		     change.mails_per_hour || change.removal))
		err = signup_set_settings(call, &change, &settings);
	if (err)
		return err;
	if (turns_on)
		advice_print(command, &settings);
	return show_reply(command, &signup_settings_type, &settings, &how);
}

int templates_run(struct command *command)
{
	static const struct show how = {
		.rows = "templates", .columns = { { .key = "name" }, { .key = "replaced" } }
	};
	const struct signup_template in = { .name = command_arg(command, 0) ?: "" };
	struct signup_templates list;
	int err = signup_list_templates(command_call(command), &in, &list);

	if (err)
		return err;
	if (!*in.name || command->is_json)
		return show_reply(command, &signup_templates_type, &list, &how);
	(void)fputs(list.templates[0].text, stdout);
	return 0;
}

static int template_send(struct command *command, const char *text)
{
	const struct signup_template in = { .name = command_arg(command, 0), .text = text };
	int err = signup_set_template(command_call(command), &in);

	if (err)
		return err;
	if (command->is_json)
		return templates_run(command);
	command_note(command, "%s: %s", in.name, *text ? "replaced" : "has its default text");
	return 0;
}

int template_set_run(struct command *command)
{
	static char text[TEMPLATE_MAX_BYTES + 1];
	FILE *input = command_input(false);
	size_t len;

	if (!input)
		return no_memory(&command->error, "a template");
	len = fread(text, 1, sizeof text, input);
	if (ferror(input) || !len || len > TEMPLATE_MAX_BYTES)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "standard input must have a text of 1 to %d bytes",
				    TEMPLATE_MAX_BYTES);
	for (size_t i = 0, n; i < len; i += n) {
		n = utf8_read(text + i, len - i, NULL);
		if (!n || !text[i])
			return command_fail(command, CELL_INVALID_ARGUMENT,
					    "byte %zu is not text; save the file as UTF-8",
					    i + 1);
	}
	return template_send(command, text);
}

int template_remove_run(struct command *command)
{
	return template_send(command, "");
}
