/*
 * gateway.conf as people edit it. Settings that are accepted survive being written and read
 * again, and give a valid address list.
 */
#include "gateway/store_text.h"

#include <cell/cell.h>
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check(const struct store_settings *settings)
{
	struct roster_addresses addresses = { 0 };
	struct store_settings again;
	char *first = store_print_settings(settings), *second;

	cell_assert(first && store_parse_settings(&again, "gateway.conf", first, NULL) == 0);
	second = store_print_settings(&again);
	cell_assert(second && strcmp(first, second) == 0);
	nat_settings_advertise(&settings->nat, &addresses);
	cell_assert(roster_addresses_are_valid(&addresses));
	free(first);
	free(second);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char *text = strndup(size ? (const char *)data : "", size);
	struct store_settings settings;
	struct cell_error err;
	int r;

	cell_assert(text);
	r = store_parse_settings(&settings, "gateway.conf", text, &err);
	cell_assert(r == 0 || r == CELL_INVALID_ARGUMENT);
	if (r == 0)
		check(&settings);
	free(text);
	return 0;
}
