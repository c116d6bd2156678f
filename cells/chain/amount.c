#include "amount.h"

#include <cell/internal/text.h>
#include <stdio.h>

bool amount_read(const char *text, struct cell_uint256 *ret_amount)
{
	return cell_uint256_parse(text, 0, ret_amount, NULL) == 0;
}

/* -1 if it is no unit. */
static int decimals_of(const char *unit)
{
	const char *power = text_after(unit, "e") ?: "";

	if (!*unit || strcmp(unit, "wei") == 0)
		return 0;
	if (strcmp(unit, "gwei") == 0)
		return CELL_GWEI;
	if (strcmp(unit, "ether") == 0)
		return CELL_ETHER;
	if (!*power || strlen(power) > 2 || power[strspn(power, "0123456789")])
		return -1;
	return (int)strtol(power, NULL, 10);
}

bool amount_parse(const char *text, struct cell_uint256 *ret_amount)
{
	const size_t len = strspn(text, "0123456789.");
	const int decimals = decimals_of(text + len);
	char number[CELL_UINT256_TEXT_SIZE];

	if (decimals < 0 || len >= sizeof number)
		return false;
	(void)snprintf(number, sizeof number, "%.*s", (int)len, text);
	return cell_uint256_parse(number, (uint8_t)decimals, ret_amount, NULL) == 0;
}

struct cell_uint256 amount_of(const char *text)
{
	struct cell_uint256 amount;

	return amount_read(text, &amount) ? amount : cell_uint256_of(0);
}

struct cell_uint256 amount_add(struct cell_uint256 a, struct cell_uint256 b)
{
	struct cell_uint256 sum;

	if (cell_uint256_add(a, b, &sum) < 0)
		memset(&sum, 0xff, sizeof sum);
	return sum;
}

const char *amount_text(struct cell_uint256 amount, struct cell_arena *arena)
{
	char text[CELL_UINT256_TEXT_SIZE];

	return cell_arena_strdup(arena, cell_uint256_format(amount, 0, text));
}

const char *amount_quantity(struct cell_uint256 amount, struct cell_arena *arena)
{
	char text[CELL_CHAIN_HEX_SIZE(sizeof amount)];
	const char *digits = cell_chain_hex_format(amount.bytes, sizeof amount, text) + 2;

	while (digits[0] == '0' && digits[1])
		digits++;
	return cell_arena_printf(arena, "0x%s", digits);
}
