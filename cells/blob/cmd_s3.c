/* cell blob s3: let the cell reach an S3 server, and give it the setting. */
#include "cmd.h"

#include "state.h"

#include "blob_s3.cell.h"

#include <cell/internal/command_arena.h>
#include <cell/internal/command_warning.h>
#include <cell/internal/override.h>
#include <cell/internal/path.h>
#include <cell/internal/s3.h>
#include <cell/internal/text.h>

#define OVERRIDE                                                                             \
	"; Written by `cell blob s3`.\n[sandbox]\nhosts = %s %s\n" OVERRIDE_PRIVATE_HOSTS

static int server_of(struct command *command, const char *url, const char **ret_server)
{
	struct s3_location location = { .server = "" };
	int err = 0;

	if (*url)
		err = s3_location_parse(&location, url, cell_arena(command_call(command)),
					&command->error);
	*ret_server = location.server;
	return err;
}

/* Each server may be "". */
static int override_put(struct command *command, const char *path, const char *one,
			const char *other)
{
	const char *text = command_text(command, OVERRIDE, one, other);

	if (!*one && !*other)
		return path_remove(path, &command->error);
	return path_write(path, text, strlen(text), &command->error);
}

static int change_make(struct command *command, const char *old_url,
		       const struct blob_s3_change *change)
{
	struct cell_call *call = cell_within_ms(command_call(command), WALK_TIMEOUT_MS);
	const char *before, *after, *path, *plain;
	int err = server_of(command, old_url, &before);

	if (!err)
		err = server_of(command, change->setting->url, &after);
	if (err)
		return err;
	plain = text_after(after, "http://");
	if (plain && !server_is_local(plain))
		command_warn_always(command,
				    "with http://, objects cross the network in the clear");
	/* Reads go on at the old server while the cell tries the new one. */
	err = override_find(call, BLOB_CELL ".cell.d/s3.conf", &path);
	if (!err)
		err = override_put(command, path, after, before);
	if (err)
		return err;
	err = blob_s3_set(call, change);
	return override_put(command, path, err ? before : after, "") ?: err;
}

static int setting_change(struct command *command, const struct options *options,
			  struct blob_s3_setting *setting)
{
	const struct blob_s3_change change = { .setting = setting,
					       .forces = options->forces };
	const char *url = command_arg(command, 0), *old_url = setting->url;

	if (options->forgets && (url || options->secret || options->is_off))
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "--forget takes only --force");
	if (options->is_off && url)
		return command_fail(command, CELL_INVALID_ARGUMENT, "--off takes no URL");
	setting->url = url ?: setting->url;
	setting->secret = options->secret ?: setting->secret;
	if (url || options->is_off)
		setting->off = options->is_off;
	if (options->forgets)
		*setting = (struct blob_s3_setting){ .url = "", .secret = "" };
	else if (!*setting->url || !*setting->secret)
		return command_fail(
			command, CELL_INVALID_ARGUMENT,
			"S3 needs a key and a URL: cell blob s3 --secret NAME https://HOST/BUCKET/PATH");
	return change_make(command, old_url, &change);
}

static int setting_show(struct command *command, const struct blob_s3_setting *setting)
{
	if (command->is_json)
		return command_json(command, json_pack("{s:s, s:s, s:b}", "url", setting->url,
						       "secret", setting->secret, "off",
						       setting->off));
	if (!*setting->url)
		out_print(&command->out, OUT_PLAIN, "objects go to the disks\n");
	else if (setting->off)
		out_print(&command->out, OUT_PLAIN,
			  "new objects go to the disks; those at %s stay there\n",
			  setting->url);
	else
		out_print(&command->out, OUT_PLAIN,
			  "new objects go to %s; those on the disks stay there\n",
			  setting->url);
	return 0;
}

int verb_s3(struct command *command, const struct options *options)
{
	const bool changes = command_arg(command, 0) || options->secret || options->is_off ||
			     options->forgets;
	struct cell_call *call = cell_within_ms(command_call(command), WALK_TIMEOUT_MS);
	struct blob_s3_setting setting;
	int err = blob_s3_show(call, &setting);

	if (!err && changes)
		err = setting_change(command, options, &setting);
	if (err)
		return err;
	err = setting_show(command, &setting) ?: blob_s3_check(call);
	if (err && changes) {
		command_note(command, "warning: %s", cell_error(call)->text);
		return 0;
	}
	command->exit_on_error = EXIT_UNHEALTHY;
	return err;
}
