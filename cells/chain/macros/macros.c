#include "macros.h"

#include "binding.h"

#include <cell/internal/manifest.h>
#include <cell/kit.h>
#include <errno.h>
#include <string.h>

#define USAGE        "write a name and the file of its ABI: token = \"erc20.json\""
#define NAME_LEN_MAX 63

static bool is_contract_name(const char *name)
{
	const size_t len = strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789_");

	return *name != '_' && !name[len] && len <= NAME_LEN_MAX;
}

/* The text of the contract that VALUE names. */
static int contract_text(struct cell_macro_work *work, const struct macro_attribute *mine,
			 const struct macro_value *value, const char **ret_text)
{
	struct binding binding = { .name = value->name,
				   .account = cell_macro_text(work, mine, "account", "") };
	struct cell_file_argument file;
	struct cell_error why;
	int r;

	if (!*value->name || value->kind != MACRO_VALUE_KIND_FILE)
		return cell_macro_refuse(work, mine, value, USAGE);
	if (!is_contract_name(value->name))
		return cell_macro_refuse(
			work, mine, value,
			"a contract's name begins with a letter, and has up to %d of a-z, 0-9 and '_'",
			NAME_LEN_MAX);
	for (const struct macro_value *other = mine->values; other < value; other++)
		if (strcmp(other->name, value->name) == 0)
			return cell_macro_refuse(work, mine, value, "'%s' is given twice",
						 value->name);
	r = cell_macro_read(work, mine, value, &file);
	if (r < 0)
		return r;
	binding.file = (struct cell_bytes){ .len = file.n_bytes, .at = file.bytes };
	if (binding_generate(cell_arena(cell_macro_call(work)), &binding, ret_text, &why) < 0)
		return cell_macro_refuse(work, mine, value, "%s: %s", file.path, why.text);
	return 0;
}

/* The text of all contracts of MINE. */
static int text_make(struct cell_macro_work *work, const struct macro_attribute *mine,
		     const char **ret_text)
{
	const struct macro_value *account = cell_macro_argument(work, mine, "account");
	const char *all = "";

	if (account && !cell_name_is_valid(account->text))
		return cell_macro_refuse(
			work, mine, account,
			"'account' is the name of a key's secret, such as \"treasury\"");
	for (const struct macro_value *value = NULL;
	     (value = cell_macro_next(mine, NULL, value));) {
		const char *text = "";
		int r;

		if (value == account)
			continue;
		r = contract_text(work, mine, value, &text);
		if (r < 0)
			return r;
		all = cell_macro_printf(work, "%s%s", all, text);
		if (!all)
			return -ENOMEM;
	}
	if (!*all)
		return cell_macro_refuse(work, mine, NULL, USAGE);
	*ret_text = all;
	return 0;
}

static int plan(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	const char *text = "";
	const int r = text_make(work, mine, &text);

	if (r < 0)
		return r;
	return cell_plan_use(work, mine, "chain", "app")
		       ?: cell_plan_text(work, mine, MACRO_PIECE_KIND_INLINE, text);
}

static int expand(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	const char *text = "";
	const int r = text_make(work, mine, &text);

	if (r < 0)
		return r;
	cell_piece_put(cell_piece(work, mine, MACRO_ANCHOR_AFTER, MACRO_PIECE_KIND_INLINE),
		       "%s", text);
	return 0;
}

static const struct cell_macro_argument arguments[] = {
	{ .name = "NAME",
	  .kind = MACRO_VALUE_KIND_FILE,
	  .doc = "the ABI of the contract NAME, or an artifact of Hardhat or Foundry" },
	{ .name = "account",
	  .kind = MACRO_VALUE_KIND_STRING,
	  .doc = "the account that signs; default: the only one that has the contract" },
	{ 0 },
};

static const struct cell_macro macros[] = {
	{ .name = "contract",
	  .doc = "Makes typed functions, events and errors of a contract on Ethereum.\n"
		 "token = \"erc20.json\" gives token_balance_of(), token_transfer() and so on.\n"
		 "`cell chain contract` sets its address. The build sends nothing.",
	  .places = CELL_MACRO_BIT(MACRO_PLACE_FILE),
	  .may = CELL_MACRO_BIT(MACRO_ADDITION_DECLARATIONS),
	  .is_repeatable = true,
	  .takes_any_argument = true,
	  .arguments = arguments,
	  .headers = (const char *const[]){ "<cell/chain.h>", NULL },
	  .link = (const char *const[]){ "-lcell-chain", NULL },
	  .plan = plan,
	  .expand = expand },
	{ 0 },
};

const struct cell_macro_provider chain_provider = {
	.namespaces = (const char *const[]){ "chain", NULL },
	.macros = macros,
};
