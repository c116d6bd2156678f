#include "limit.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <cell/internal/text.h>
#include <stdio.h>

#define HOUR_US      (3600 * CELL_TIME_SECOND)
#define WINDOW_HOURS 24
#define WORD_DIGITS  64

/* The functions of ERC-20 that give tokens away. The last argument is the amount. */
static const struct {
	const char *selector;
	size_t n_arguments;
} token_functions[] = {
	{ .selector = "0xa9059cbb", .n_arguments = 2 }, /* transfer */
	{ .selector = "0x095ea7b3", .n_arguments = 2 }, /* approve */
	{ .selector = "0x23b872dd", .n_arguments = 3 }, /* transferFrom */
};

const struct chain_contract *contract_find(const struct chain_account *account,
					   const char *word)
{
	for (size_t i = 0; i < account->n_contracts; i++) {
		const struct chain_contract *it = &account->contracts[i];

		if (strcmp(it->name, word) == 0 || strcmp(it->address, word) == 0)
			return it;
	}
	return NULL;
}

bool tokens_read(const char *data, struct cell_uint256 *ret_amount)
{
	for (size_t i = 0; i < sizeof token_functions / sizeof *token_functions; i++) {
		const char *words = text_after(data, token_functions[i].selector);
		char last[WORD_DIGITS + 3];

		if (!words || strlen(words) != token_functions[i].n_arguments * WORD_DIGITS)
			continue;
		(void)snprintf(last, sizeof last, "0x%s",
			       words + strlen(words) - WORD_DIGITS);
		return amount_read(last, ret_amount);
	}
	return false;
}

struct cell_uint256 limit_cost(const struct chain_record *record)
{
	struct cell_uint256 fee;
	const int err = cell_uint256_mul(cell_uint256_of(record->gas),
					 cell_uint256_of(record->max_fee), &fee);

	cell_assert(!err);
	if (record->is_cancelling)
		return fee;
	return amount_add(fee, amount_of(record->value));
}

static bool is_in_window(const struct chain_spending *spending, cell_time now)
{
	return spending->hour >= now / HOUR_US - WINDOW_HOURS;
}

struct cell_uint256 limit_spent(const struct chain_account *account, const char *token,
				cell_time now)
{
	struct cell_uint256 sum = { 0 };

	for (size_t i = 0; i < account->n_spendings; i++) {
		const struct chain_spending *it = &account->spendings[i];

		if (is_in_window(it, now) && strcmp(it->token, token) == 0)
			sum = amount_add(sum, amount_of(it->amount));
	}
	return sum;
}

int limit_permit(const struct chain_account *account, const struct chain_record *record,
		 struct cell_error *err)
{
	const struct chain_contract *contract = contract_find(account, record->to);

	if (!contract && strcmp(record->data, "0x") == 0)
		return 0;
	if (!contract)
		return cell_fail(err, CELL_PERMISSION_DENIED,
				 "the account %s has no contract at %s", account->name,
				 record->to);
	if (!*contract->token_limit)
		return cell_fail(
			err, CELL_PERMISSION_DENIED,
			"%s may only be read; run: cell chain contract %s %s --token-limit AMOUNT",
			contract->name, account->name, contract->name);
	if (strcmp(contract->token_limit, LIMIT_NONE) == 0 ||
	    tokens_read(record->data, &(struct cell_uint256){ 0 }))
		return 0;
	return cell_fail(
		err, CELL_PERMISSION_DENIED,
		"a token limit allows only transfer, transferFrom and approve; to lift it, run: "
		"cell chain contract %s %s --token-limit none",
		account->name, contract->name);
}

static bool has_new_wei(const struct chain_record *record, struct cell_uint256 *ret_wei)
{
	return cell_uint256_sub(limit_cost(record), amount_of(record->counted), ret_wei) == 0;
}

static bool has_new_tokens(const struct chain_record *record, struct cell_uint256 *ret_tokens)
{
	return !*record->counted && !record->is_cancelling &&
	       tokens_read(record->data, ret_tokens);
}

static bool fits(struct cell_uint256 spent, struct cell_uint256 more, const char *limit)
{
	return cell_uint256_is_zero(more) ||
	       cell_uint256_compare(amount_add(spent, more), amount_of(limit)) <= 0;
}

int limit_check(const struct chain_account *account, const struct chain_record *record,
		cell_time now, struct cell_error *err)
{
	const struct chain_contract *contract = contract_find(account, record->to);
	struct cell_uint256 more;

	if (has_new_wei(record, &more) &&
	    !fits(limit_spent(account, "", now), more, account->limit))
		return cell_fail(
			err, CELL_RESOURCE_EXHAUSTED,
			"over the spending limit; wait, or run: cell chain account %s --limit AMOUNT",
			account->name);
	if (!contract || strcmp(contract->token_limit, LIMIT_NONE) == 0 ||
	    !has_new_tokens(record, &more) ||
	    fits(limit_spent(account, record->to, now), more, contract->token_limit))
		return 0;
	return cell_fail(
		err, CELL_RESOURCE_EXHAUSTED,
		"over the token limit; wait, or run: cell chain contract %s %s --token-limit AMOUNT",
		account->name, contract->name);
}

/* It also drops the hours that count no longer. False without memory. */
static bool spending_add(struct chain_account *account, const char *token,
			 struct cell_uint256 amount, cell_time at, struct cell_arena *arena)
{
	struct chain_spending *kept =
		cell_arena_calloc(arena, account->n_spendings + 1, sizeof *kept);
	size_t n = 0;

	if (!kept)
		return false;
	for (size_t i = 0; i < account->n_spendings; i++) {
		const struct chain_spending *it = &account->spendings[i];

		if (it->hour == at / HOUR_US && strcmp(it->token, token) == 0)
			amount = amount_add(amount, amount_of(it->amount));
		else if (is_in_window(it, at))
			kept[n++] = *it;
	}
	kept[n] = (struct chain_spending){ .hour = at / HOUR_US,
					   .token = token,
					   .amount = amount_text(amount, arena) };
	if (!kept[n].amount)
		return false;
	account->spendings = kept;
	account->n_spendings = n + 1;
	return true;
}

int limit_count(struct chain_account *account, struct chain_record *record, cell_time at,
		struct cell_arena *arena, struct cell_error *err)
{
	struct cell_uint256 more;

	if (has_new_tokens(record, &more) &&
	    !spending_add(account, record->to, more, at, arena))
		return no_memory(err, "a spending");
	if (!has_new_wei(record, &more))
		return 0;
	record->counted = amount_text(limit_cost(record), arena);
	if (!record->counted || !spending_add(account, "", more, at, arena))
		return no_memory(err, "a spending");
	return 0;
}

bool limit_mend(struct chain_account *account, uint64_t now_s)
{
	struct chain_spending *spendings =
		(struct chain_spending *)(uintptr_t)account->spendings;
	const int64_t hour = (int64_t)(now_s / 3600);
	bool has_changed = false;

	for (size_t i = 0; i < account->n_spendings; i++) {
		/* Another node may have reached the next hour. */
		if (spendings[i].hour <= hour + 1)
			continue;
		spendings[i].hour = hour;
		has_changed = true;
	}
	return has_changed;
}
