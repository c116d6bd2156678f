/* The mesh has the accounts, and the servers share the right to reach their hosts. */
#include "cmd.h"

#include <cell/cell.h>
#include <cell/internal/command_arena.h>
#include <cell/internal/command_warning.h>
#include <cell/internal/host_rule.h>
#include <cell/internal/override.h>
#include <cell/internal/path.h>
#include <cell/internal/text.h>

int cmd_check_url(struct command *command, const char *url)
{
	const char *host = text_after(url, "http://") ?: text_after(url, "https://");

	if (host && !strpbrk(host, "/@?#* \n") &&
	    !host_rule_parse(&(struct host_rule){ 0 }, url))
		return 0;
	return command_fail(
		command, CELL_INVALID_ARGUMENT,
		"write the URL as https://rpc.example.org; a path goes into the secret of --url-secret");
}

int cmd_allow(struct command *command, const char *url)
{
	struct cell_call *call = command_call(command);
	const char *path, *text, *hosts = url;
	struct chain_accounts known;
	int err = chain_admin_list_accounts(call, &known)
			  ?: override_find(call, "chain.cell.d/servers.conf", &path);

	for (size_t i = 0; !err && i < known.n_accounts; i++) {
		err = cmd_check_url(command, known.accounts[i].url);
		hosts = command_text(command, "%s %s", hosts, known.accounts[i].url);
	}
	if (err)
		return err;
	if (!*hosts)
		return path_remove(path, &command->error);
	text = command_text(
		command,
		"; Written by `cell chain`.\n[sandbox]\nhosts = %s\n" OVERRIDE_PRIVATE_HOSTS,
		hosts);
	return path_write(path, text, strlen(text), &command->error);
}

int cmd_set(struct command *command, const struct chain_account *account)
{
	struct cell_call *call = cell_within_ms(command_call(command), WAIT_MS);
	const char *plain = text_after(account->url, "http://");
	int err = cmd_allow(command, account->url);

	if (err)
		return err;
	if (chain_admin_set_account(call, account) < 0) {
		const struct cell_error why = *cell_error(call);

		return cmd_allow(command, "")
			       ?: command_fail(command, why.code, "%s", why.text);
	}
	err = cmd_allow(command, "");
	if (err)
		return err;
	override_share(command, "chain", *account->url);
	err = cmd_accounts(command);
	if (plain && !server_is_local(plain))
		command_warn_always(
			command,
			"with http://, anybody on the network can forge the server's answers");
	return err;
}
