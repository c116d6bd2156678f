/* `attic put SECONDS` stores its input, and prints the lease. `attic get LEASE` reads it. */
#include <cell/cell.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

[[market::storage("attic", budget = 100, timeout = "1m")]];

static int put(struct cell_call *call, uint64_t seconds)
{
	static char bytes[9 << 20];
	const size_t len = fread(bytes, 1, sizeof bytes, stdin);
	const char *lease;
	const int err = attic_put(call, bytes, len, seconds, &lease);

	if (!err)
		puts(lease);
	return err;
}

static int get(struct cell_call *call, const char *lease)
{
	struct cell_bytes bytes;
	const int err = attic_get(call, lease, &bytes);

	if (!err && bytes.len)
		fwrite(bytes.at, 1, bytes.len, stdout);
	return err;
}

int main(int, char **argv)
{
	struct cell_call *call = cell_open("attic");

	if (strcmp(argv[1], "put") == 0)
		return cell_exit(call, put(call, strtoull(argv[2], NULL, 10)));
	return cell_exit(call, get(call, argv[2]));
}
