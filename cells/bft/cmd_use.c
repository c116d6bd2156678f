/* The verbs that read and write a ledger. */
#include "cmd.h"
#include "ledger/charter.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/path.h>
#include <cell/internal/show.h>
#include <inttypes.h>
#include <stdlib.h>

int cmd_status(struct command *command, const struct options *options)
{
	static const char *const lines[] = {
		"ledger", "id", "member", "node", "state", "hash"
	};
	static const struct show listing = {
		.rows = "members",
		.columns = { { .key = "name" },
			     { .key = "credits" },
			     { .key = "address" },
			     { .key = "is_voting", .title = "VOTING" },
			     { .key = "double_signed", .none = "-" } },
	};
	struct bft_overview overview;
	int r = bft_status(command_call(command), &overview);
	json_t *value;

	(void)options;
	if (r < 0)
		return r;
	value = show_value(&bft_overview_type, &overview, NULL);
	if (!command->is_json) {
		for (size_t i = 0; i < sizeof lines / sizeof *lines; i++)
			printf("%-8s%s\n", lines[i], show_text(value, lines[i]));
		printf("height  %" PRIu64 "\n", overview.height);
		for (size_t i = 0; i < overview.n_may_put; i++)
			printf("grant   put %s\n", overview.may_put[i]);
		for (size_t i = 0; i < overview.n_may_transfer; i++)
			printf("grant   transfer %s\n", overview.may_transfer[i]);
		(void)putchar('\n');
	}
	r = show_json(command, value, &listing);
	if (r < 0 || !*overview.problem)
		return r;
	command->exit_on_error = EXIT_UNHEALTHY;
	return command_fail(command, CELL_UNAVAILABLE, "%s", overview.problem);
}

static int receipt_show(struct command *command, const struct bft_receipt *receipt)
{
	if (command->is_json)
		return command_json(command, show_value(&bft_receipt_type, receipt, NULL));
	if (receipt->version)
		command_note(command, "wrote version %" PRIu64 " at height %" PRIu64,
			     receipt->version, receipt->height);
	else
		command_note(command, "%s at height %" PRIu64,
			     receipt->is_repeat ? "already paid" : "paid", receipt->height);
	return 0;
}

int cmd_put(struct command *command, const struct options *options)
{
	static uint8_t input[VALUE_MAX + 1];
	const char *text = command_arg(command, 1);
	struct bft_put_request put = { .key = command_arg(command, 0),
				       .value = (const uint8_t *)text,
				       .n_value = strlen(text) };
	struct bft_swap_request swap = { .key = put.key, .version = options->version };
	struct cell_call *call = command_call(command);
	struct bft_receipt receipt;

	if (strcmp(text, "-") == 0) {
		const ssize_t n = fd_read_all(STDIN_FILENO, input, sizeof input);

		if (n < 0)
			return path_fail(&command->error, (int)n, "read", text);
		put.value = input;
		put.n_value = (size_t)n;
	}
	if (options->version == UINT64_MAX)
		return bft_put(call, &put, &receipt) ?: receipt_show(command, &receipt);
	swap.value = put.value;
	swap.n_value = put.n_value;
	return bft_compare_and_set(call, &swap, &receipt) ?: receipt_show(command, &receipt);
}

/* Another mesh wrote the value, and must not steer the terminal. */
static void value_print_escaped(const struct bft_row *row)
{
	for (size_t i = 0; i < row->n_value; i++) {
		const uint8_t byte = row->value[i];

		if (byte == '\n' || (byte >= ' ' && byte <= '~'))
			(void)putchar(byte);
		else
			printf("\\x%02x", byte);
	}
	(void)putchar('\n');
}

int cmd_get(struct command *command, const struct options *options)
{
	const struct bft_get_request request = { .key = command_arg(command, 0),
						 .stale = options->stale };
	struct bft_row row;
	const int r = bft_get(command_call(command), &request, &row);

	if (r < 0)
		return r;
	if (command->is_json)
		return command_json(command, show_value(&bft_row_type, &row, NULL));
	if (isatty(STDOUT_FILENO))
		value_print_escaped(&row);
	else if (row.n_value)
		(void)fwrite(row.value, 1, row.n_value, stdout);
	return 0;
}

int cmd_list(struct command *command, const struct options *options)
{
	static const struct show listing = { .rows = "rows",
					     .keys = "rows",
					     .none = "there is no such row" };
	struct bft_list_request request = { .prefix = command_arg(command, 0),
					    .stale = options->stale };
	struct cell_call *call = command_call(command);
	struct bft_listing all = { 0 }, page;

	do {
		int r = bft_list(call, &request, &page);

		for (size_t i = 0; r == 0 && i < page.n_rows; i++)
			r = cell_append(call, all.n_rows, all.rows, page.rows[i]);
		if (r < 0)
			return r;
		request.start = page.next;
	} while (*request.start);
	return show_reply(command, &bft_listing_type, &all, &listing);
}

int cmd_transfer(struct command *command, const struct options *options)
{
	const char *amount = command_arg(command, 1);
	const struct bft_transfer_request request = {
		.to = command_arg(command, 0),
		.amount = strtoull(amount, NULL, 10),
		.reference = command_arg(command, 2),
	};
	struct bft_receipt receipt;

	(void)options;
	if (amount[strspn(amount, "0123456789")] || request.amount > INT64_MAX)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "the amount '%s' is no whole number below 2^63", amount);
	return bft_transfer(command_call(command), &request, &receipt)
		       ?: receipt_show(command, &receipt);
}

int cmd_payment(struct command *command, const struct options *options)
{
	const struct bft_payment_request request = {
		.payer = command_arg(command, 0),
		.reference = command_arg(command, 1),
		.stale = options->stale,
	};

	return show_method(command, &bft_ref, &bft_service, "GetPayment", &request,
			   &(struct show){ 0 });
}

int cmd_grant(struct command *command, const struct options *options)
{
	const struct bft_grant grant = { .right = command_arg(command, 0),
					 .cell = command_arg(command, 1) };

	(void)options;
	return bft_admin_add_grant(command_call(command), &grant);
}

int cmd_revoke(struct command *command, const struct options *options)
{
	const struct bft_grant grant = { .right = command_arg(command, 0),
					 .cell = command_arg(command, 1) };

	(void)options;
	return bft_admin_remove_grant(command_call(command), &grant);
}
