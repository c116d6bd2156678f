/* cell influx server and allow. The servers share the right to reach the host. */
#include "cmd.h"

#include <cell/internal/command_arena.h>
#include <cell/internal/command_warning.h>
#include <cell/internal/host_rule.h>
#include <cell/internal/override.h>
#include <cell/internal/path.h>
#include <cell/internal/text.h>

#define OVERRIDE                                                                             \
	"; Written by `cell influx`.\n[sandbox]\nhosts = %s %s\n" OVERRIDE_PRIVATE_HOSTS

static const struct show settings = {
	.columns = { { "url", "SERVER", .none = "(table)" },
		     { .key = "database" },
		     { .key = "user" },
		     { "password_secret", .title = "SECRET" } },
};

/* URL without its path. The error does not show it, since it may have a password. */
static int origin_of(struct command *command, const char *url, const char **ret_origin)
{
	const char *host = text_after(url, "https://") ?: text_after(url, "http://");
	struct host_rule rule;

	*ret_origin = "";
	if (!*url)
		return 0;
	if (host)
		*ret_origin =
			command_text(command, "%.*s", (int)(strchrnul(host, '/') - url), url);
	if (!host || strpbrk(url, "@?#*") || host_rule_parse(&rule, *ret_origin))
		return command_fail(
			command, CELL_INVALID_ARGUMENT,
			"write the URL as https://HOST:8086, without a user or a query");
	return 0;
}

/* Each URL may be "". */
static int hosts_allow(struct command *command, const char *url, const char *other_url)
{
	const char *one, *other, *path, *text;
	int err = origin_of(command, url, &one) ?: origin_of(command, other_url, &other);

	if (!err)
		err = override_find(command_call(command), INFLUX_CELL ".cell.d/server.conf",
				    &path);
	if (err)
		return err;
	if (!*one && !*other)
		return path_remove(path, &command->error);
	text = command_text(command, OVERRIDE, one, other);
	return path_write(path, text, strlen(text), &command->error);
}

static void next_steps_note(struct command *command, const char *url)
{
	const char *plain = text_after(url, "http://");

	command_note(command, "points go to %s; those that are stored elsewhere do not move",
		     *url ? url : "the table");
	if (plain && !server_is_local(plain))
		command_warn_always(
			command,
			"with http://, points and the password cross the network in the clear");
}

/* Points go to the old server while the cell tries the new one. */
static int server_set(struct command *command, const struct influx_server *server)
{
	struct cell_call *call = cell_within_ms(command_call(command), WAIT_MS);
	struct influx_server old;
	int err = influx_admin_get_server(call, &old)
			  ?: hosts_allow(command, server->url, old.url);

	if (err)
		return err;
	err = influx_admin_set_server(call, server);
	if (err) {
		const struct cell_error why = *cell_error(call);

		return hosts_allow(command, old.url, "")
			       ?: command_fail(command, err, "%s", why.text);
	}
	err = hosts_allow(command, server->url, "");
	if (err)
		return err;
	override_share(command, INFLUX_CELL, *server->url);
	if (command->is_json)
		return show_reply(command, &influx_server_type, server, &settings);
	next_steps_note(command, server->url);
	return 0;
}

int cmd_server(struct command *command, const struct options *options)
{
	const char *url = command_arg(command, 0);
	const bool has_settings =
		url || options->database || options->user || options->password_secret;
	struct influx_server server = { .url = url ?: "",
					.database = options->database,
					.user = options->user,
					.password_secret = options->password_secret };

	if (!has_settings && !options->wants_table)
		return show_method(command, &influx_admin_ref, &influx_admin_service,
				   "GetServer", NULL, &settings);
	if (has_settings && options->wants_table)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "--table takes no other setting");
	if (has_settings && !*server.url)
		return command_fail(
			command, CELL_INVALID_ARGUMENT,
			"give the server's URL, too: each change replaces all settings");
	if (len_before(server.url, "/"))
		server.url = command_text(command, "%.*s", (int)len_before(server.url, "/"),
					  server.url);
	return server_set(command, &server);
}

int cmd_allow(struct command *command)
{
	struct cell_call *call = command_call(command);
	struct influx_server server;
	const int err = influx_admin_get_server(call, &server)
				?: hosts_allow(command, server.url, "") ?: override_resume(command, INFLUX_CELL);

	if (!err)
		command_note(command, "this node may reach %s",
			     *server.url ? server.url : "no server, since none is set");
	return err;
}
