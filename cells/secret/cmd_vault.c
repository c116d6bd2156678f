/* cell secret vault: let the cell reach a Vault, and give it the token. */
#include "cmd.h"

#include <cell/cell.h>
#include <cell/internal/host_rule.h>
#include <cell/internal/override.h>
#include <cell/internal/path.h>
#include <cell/internal/text.h>
#include <ctype.h>

#define OVERRIDE                                                                             \
	"; Written by `cell secret vault`.\n[sandbox]\nhosts = %s\n" OVERRIDE_PRIVATE_HOSTS

/* The messages do not show the URL: it may be a misplaced token. */
static int address_check(struct command *command, const char *address)
{
	const char *plain = text_after(address, "http://");
	const char *server = plain ?: text_after(address, "https://");

	if (!server || strpbrk(server, "/*") ||
	    host_rule_parse(&(struct host_rule){ 0 }, address))
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "write Vault's address as https://HOST:PORT");
	if (plain && !server_is_local(plain))
		return command_fail(
			command, CELL_INVALID_ARGUMENT,
			"use https://, or the token would cross the network in the clear");
	return 0;
}

/* ADDRESS "" removes the override. */
static int override_put(struct cell_call *call, const char *path, const char *address,
			struct cell_error *err)
{
	const char *text = cell_arena_printf(cell_arena(call), OVERRIDE, address);

	if (!*address)
		return path_remove(path, err);
	return text ? path_write(path, text, strlen(text), err)
		    : cell_fail(err, -ENOMEM, "no memory for %s", path);
}

static int token_read(struct command *command, const char **ret_token)
{
	struct cell_bytes token = { 0 };
	int err = input_read(command, "Vault's token", false, &token);

	for (size_t i = 0; !err && i < token.len; i++)
		if (!isgraph(token.at[i]))
			err = command_fail(command, CELL_INVALID_ARGUMENT,
					   "standard input must have only the token, as from "
					   "`vault token create -field=token`");
	*ret_token = (const char *)token.at;
	return err;
}

int vault_choose(struct command *command, const struct options *options)
{
	struct cell_call *call = command_call(command);
	const char *url = command_arg(command, 0) ?: "", *path = NULL;
	struct secret_vault vault = {
		.address = cell_arena_strndup(cell_arena(call), url,
					      len_before(url, "/") ?: strlen(url))
				   ?: "",
		.space = options->space,
		.every_ms = (options->every_ns + 999999) / 1000000,
	};
	struct secret_listing before;
	int err = 0;

	if (options->is_off == (*url != '\0'))
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "give Vault's URL, or --off");
	if (*url)
		err = address_check(command, vault.address)
			      ?: token_read(command, &vault.token);
	err = err ?: secret_list(call, &before) ?: override_find(call, "secret.cell.d/vault.conf", &path);
	err = err ?: override_put(call, path, vault.address, cell_error_slot(call));
	if (err)
		return err;
	err = secret_set_vault(call, &vault);
	if (err) {
		(void)override_put(call, path, before.vault, NULL);
		return err;
	}
	if (command->is_json)
		return command_json(command, json_pack("{s:s}", "vault", vault.address));
	command_note(command,
		     *url ? "this node uses the Vault at %s" : "this node uses no Vault%s",
		     vault.address);
	return 0;
}
