/* The listings of `cell chain`. */
#include "amount.h"
#include "cmd.h"

#include <cell/cell.h>

static void reference_put(struct out_table *out, const json_t *row)
{
	const char *reference = show_text(row, "reference");

	if (json_is_true(json_object_get(row, "is_foreign")))
		reference = "(another wallet)";
	out_cell(out, OUT_PLAIN, "%s", *reference ? reference : "(found on the chain)");
}

static void nonce_put(struct out_table *out, const json_t *row)
{
	if (*show_text(row, "hash"))
		out_cell(out, OUT_PLAIN, "%" PRIu64, show_number(row, "nonce"));
	else
		out_cell(out, OUT_PLAIN, "-");
}

int cmd_list(struct command *command, const struct chain_query *query)
{
	static const struct show how = {
		.rows = "transactions",
		.keys = "transactions(account reference program state to value nonce gas max_fee tip hash "
			"hashes block gas_used created_us is_foreign reason revert has_alert) more",
		.columns = { { .key = "account" },
			     { "reference", .put = reference_put },
			     { "created_us", "AGE", .as = SHOW_AGE },
			     { .key = "state" },
			     { "nonce", .put = nonce_put },
			     { "block", .none = "-" },
			     { "hash", .may_shrink = true },
			     { "reason", .may_shrink = true } },
		.none = "there is no such transaction",
	};
	struct chain_listing listing;
	const int err = chain_admin_list(command_call(command), query, &listing)
				?: show_reply(command, &chain_listing_type, &listing, &how);

	if (!err && listing.more && !command->is_json)
		command_note(command, "there are more; raise --limit");
	return err;
}

static void spent_put(struct out_table *out, const json_t *row)
{
	char spent[CELL_UINT256_TEXT_SIZE], limit[CELL_UINT256_TEXT_SIZE];

	out_cell(out, OUT_PLAIN, "%s of %s ether",
		 cell_uint256_format(amount_of(show_text(row, "spent")), CELL_ETHER, spent),
		 cell_uint256_format(amount_of(show_text(row, "limit")), CELL_ETHER, limit));
}

int cmd_accounts(struct command *command)
{
	static const struct show how = {
		.rows = "accounts",
		.keys = "accounts(name address chain_id url url_secret limit spent max_fee confirmations "
			"raise_after_ms poll_ms cells node=holder next_nonce settled_nonce)",
		.columns = { { "name", .title = "ACCOUNT" },
			     { .key = "address" },
			     { "chain_id", "CHAIN", .as = SHOW_TEXT },
			     { "spent", .put = spent_put },
			     { .key = "cells" },
			     { "url", "SERVER", .may_shrink = true } },
		.none = "no account is set up; see: cell chain account --help",
	};

	return show_method(command, &chain_admin_ref, &chain_admin_service, "ListAccounts",
			   NULL, &how);
}

int cmd_contracts(struct command *command)
{
	static const struct show how = {
		.rows = "contracts",
		.columns = { { .key = "account" },
			     { "name", .title = "CONTRACT" },
			     { .key = "address" },
			     { .key = "spent" },
			     { "token_limit", .none = "(read only)" },
			     { .key = "topic" },
			     { "next_block", .none = "-" } },
		.none = "no contract is set up; see: cell chain contract --help",
	};
	struct chain_accounts known;
	const int err = chain_admin_list_accounts(command_call(command), &known);
	json_t *rows;

	if (err)
		return err;
	rows = json_array();
	for (size_t i = 0; i < known.n_accounts; i++) {
		const struct chain_account *account = &known.accounts[i];

		for (size_t k = 0; k < account->n_contracts; k++) {
			json_t *row = show_value(&chain_contract_type, &account->contracts[k],
						 NULL);

			(void)json_object_set_new(row, "account", json_string(account->name));
			(void)json_array_append_new(rows, row);
		}
	}
	return show_json(command, json_pack("{so}", "contracts", rows), &how);
}
