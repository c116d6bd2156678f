/* The mesh has the accounts, and the servers share the right to reach their hosts. */
#include "cmd.h"

#include <cell/cell.h>
#include <cell/internal/command_arena.h>
#include <cell/internal/host_rule.h>
#include <cell/internal/override.h>
#include <cell/internal/path.h>
#include <cell/internal/text.h>

static const struct show listing = {
	.rows = "accounts",
	.columns = { { "name", .title = "ACCOUNT" },
		     { "url", "PROVIDER", .none = "(test ledger)" },
		     { .key = "cells" },
		     { .key = "webhook_secret" },
		     { "no_search", "SEARCH", .words = "no|yes" } },
	.none = "no account is set up; servers refuse charges, and a lone node uses the test ledger",
};

int cmd_accounts(struct command *command)
{
	return show_method(command, &payment_admin_ref, &payment_admin_service,
			   "ListAccounts", NULL, &listing);
}

static int url_check(struct command *command, const char *url)
{
	const char *plain = text_after(url, "http://");
	const char *host = plain ?: text_after(url, "https://");

	if (!host || strpbrk(host, "/@?#* \n") ||
	    host_rule_parse(&(struct host_rule){ 0 }, url))
		return command_fail(
			command, CELL_INVALID_ARGUMENT,
			"write the URL as https://api.stripe.com, without a path");
	if (plain && !server_is_local(plain))
		return command_fail(
			command, CELL_INVALID_ARGUMENT,
			"with http://, the key would cross the network in the clear");
	return 0;
}

/* Allow the hosts of all accounts, and HOSTS, which may be "". */
static int hosts_allow(struct command *command, const char *hosts)
{
	struct cell_call *call = command_call(command);
	struct payment_accounts known;
	const char *path, *text;
	int err = payment_admin_list_accounts(call, &known)
			  ?: override_find(call, PAYMENT_CELL ".cell.d/stripe.conf", &path);

	if (err)
		return err;
	for (size_t i = 0; i < known.n_accounts; i++) {
		if (!*known.accounts[i].url)
			continue;
		err = url_check(command, known.accounts[i].url);
		if (err)
			return err;
		hosts = command_text(command, "%s %s", hosts, known.accounts[i].url);
	}
	if (!*hosts)
		return path_remove(path, &command->error);
	text = command_text(
		command,
		"; Written by `cell payment`.\n[sandbox]\nhosts = %s\n" OVERRIDE_PRIVATE_HOSTS,
		hosts);
	return path_write(path, text, strlen(text), &command->error);
}

static void next_steps_note(struct command *command, const struct payment_account *account)
{
	if (!*account->url) {
		command_note(command, "%s uses the test ledger: no money moves",
			     account->name);
		return;
	}
	command_note(command, "%s uses %s", account->name, account->url);
	if (!*account->webhook_secret)
		command_note(
			command,
			"it has no --webhook-secret, so payment::on may wait ten minutes");
}

static int change_finish(struct command *command, const struct payment_account *account)
{
	if (command->is_json)
		return cmd_accounts(command);
	next_steps_note(command, account);
	return 0;
}

int cmd_set(struct command *command, struct payment_account account)
{
	struct cell_call *call = cell_within_ms(command_call(command), WAIT_MS);
	int err = 0;

	if (len_before(account.url, "/"))
		account.url = command_text(command, "%.*s", (int)len_before(account.url, "/"),
					   account.url);
	if (*account.url)
		err = url_check(command, account.url) ?: hosts_allow(command, account.url);
	if (err)
		return err;
	if (payment_admin_set_account(call, &account) < 0) {
		const struct cell_error why = *cell_error(call);

		return hosts_allow(command, "")
			       ?: command_fail(command, why.code, "%s", why.text);
	}
	err = hosts_allow(command, "");
	if (err)
		return err;
	override_share(command, PAYMENT_CELL, *account.url);
	return change_finish(command, &account);
}

int cmd_grant(struct command *command, const char *name, const char *cell)
{
	const struct payment_account change = { .name = name, .cells = &cell, .n_cells = 1 };
	struct payment_account account;
	const int err = payment_admin_grant(cell_within_ms(command_call(command), WAIT_MS),
					    &change, &account);

	if (err == CELL_UNIMPLEMENTED)
		return command_fail(
			command, CELL_FAILED_PRECONDITION,
			"the cell payment is of an earlier release; first run: cell retire payment");
	return err ?: hosts_allow(command, "") ?: change_finish(command, &account);
}

int cmd_allow(struct command *command)
{
	return hosts_allow(command, "") ?: override_resume(command, PAYMENT_CELL) ?: cmd_accounts(command);
}
