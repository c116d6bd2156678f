/* Answers each line of cases.mjs with one line. */
#include "chain/eth/transaction.h"

#include <cell/cell.h>
#include <stdio.h>
#include <stdlib.h>

[[chain::contract(c = "random.json")]];

static struct cell_call *call;
static char *rest; /* of the line */

static void must(int err)
{
	if (err)
		exit(cell_exit(call, err));
}

static void *take(size_t size)
{
	return cell_arena_calloc(cell_arena(call), size + 1, 1);
}

static const char *read_word(void)
{
	return strsep(&rest, " \n");
}

static uint64_t read_integer(void)
{
	return strtoull(read_word(), NULL, 10);
}

static void read_block(uint8_t *bytes, size_t len)
{
	must(cell_chain_hex_parse(read_word(), bytes, len, cell_error_slot(call)));
}

static struct cell_bytes read_bytes(void)
{
	const size_t len = strcspn(rest, " \n") / 2 - 1;
	uint8_t *bytes = take(len);

	read_block(bytes, len);
	return (struct cell_bytes){ .len = len, .at = bytes };
}

static struct cell_uint256 read_uint256(void)
{
	struct cell_uint256 number;

	must(cell_uint256_parse(read_word(), 0, &number, cell_error_slot(call)));
	return number;
}

static struct cell_int256 read_int256(uint8_t decimals)
{
	struct cell_int256 number;

	must(cell_int256_parse(read_word(), decimals, &number, cell_error_slot(call)));
	return number;
}

static struct cell_chain_address read_address(void)
{
	struct cell_chain_address address;

	must(cell_chain_address_parse(read_word(), &address, cell_error_slot(call)));
	return address;
}

static struct cell_chain_log read_log(void)
{
	struct cell_chain_log log = { .contract = "c", .topics = read_bytes() };

	log.data = read_bytes();
	return log;
}

static void print_hex(const uint8_t *bytes, size_t len)
{
	printf(" %s", cell_chain_hex_format(bytes, len, take(CELL_CHAIN_HEX_SIZE(len))));
}

#define READ(place)                                                                          \
	(place = _Generic(place,                                                             \
		 struct cell_uint256: read_uint256(),                                        \
		 struct cell_int256: read_int256(0),                                         \
		 struct cell_chain_address: read_address(),                                  \
		 struct cell_bytes: read_bytes(),                                            \
		 const char *: (const char *)read_bytes().at,                                \
		 default: read_integer()))
#define READ_LIST(list)                                                                      \
	(list.n = read_integer(), list.items = take(list.n * sizeof *list.items))
/* The comma drops the const. */
#define ITEM(list, i) ((typeof((void)0, *list.items) *)list.items)[i]
#define EACH(i, n)    for (size_t i = 0; i < (n); i++)
#define PRINT_CALL(encode, ...)                                                              \
	do {                                                                                 \
		struct cell_bytes data;                                                      \
		must(encode(call, __VA_ARGS__, &data));                                      \
		print_hex(data.at, data.len);                                                \
	} while (0)

#include "shapes.h"

static void sign(void)
{
	const char *secret = read_word();
	char text[CELL_CHAIN_ADDRESS_TEXT_SIZE];
	struct cell_bytes32 keys[2][2];
	struct eth_access access[2];
	struct eth_transaction it = { .access = access };
	struct cell_bytes raw;
	struct eth_key key;

	READ(it.chain_id);
	READ(it.nonce);
	READ(it.gas);
	READ(it.to);
	READ(it.value);
	READ(it.data);
	READ(it.max_fee);
	READ(it.priority_fee);
	READ(it.n_access);
	for (size_t i = 0; i < it.n_access; i++) {
		READ(access[i].address);
		READ(access[i].n_keys);
		access[i].keys = keys[i];
		for (size_t k = 0; k < access[i].n_keys; k++)
			read_block(keys[i][k].bytes, sizeof keys[i][k]);
	}
	must(eth_key_parse(secret, strlen(secret), &key, cell_error_slot(call)));
	must(eth_transaction_sign(cell_arena(call), &it, &key, &raw, cell_error_slot(call)));
	printf(" %s", cell_chain_address_format(key.address, text));
	print_hex(raw.at, raw.len);
	print_hex(cell_keccak256(raw.at, raw.len).bytes, 32);
}

static void print_result(int err, const struct cell_uint256 *result)
{
	char text[CELL_UINT256_TEXT_SIZE];

	printf(" %s", err ? cell_status_name(err) : cell_uint256_format(*result, 0, text));
}

static void compute(void)
{
	const struct cell_uint256 a = read_uint256(), b = read_uint256();
	const uint8_t decimals = (uint8_t)read_integer();
	const struct cell_int256 scaled = read_int256(decimals);
	char text[CELL_UINT256_TEXT_SIZE];
	struct cell_uint256 result;

	print_result(cell_uint256_add(a, b, &result), &result);
	print_result(cell_uint256_sub(a, b, &result), &result);
	print_result(cell_uint256_mul(a, b, &result), &result);
	print_result(cell_uint256_div(a, b, &result, NULL), &result);
	print_result(cell_uint256_div(a, b, NULL, &result), &result);
	printf(" %s", cell_int256_format(scaled, 0, text));
	printf(" %s", cell_int256_format(scaled, decimals, text));
}

int main(void)
{
	char *line = NULL;
	size_t size = 0;

	call = cell_open("answer");
	while (getline(&line, &size, stdin) > 0) {
		const struct cell_arena_mark mark = cell_mark(call);
		const char *verb;

		rest = line;
		verb = read_word();
		if (strcmp(verb, "sign") == 0)
			sign();
		else if (strcmp(verb, "compute") == 0)
			compute();
		else
			shapes[read_integer()]();
		putchar('\n');
		cell_rewind(call, mark);
	}
	free(line);
	return cell_exit(call, 0);
}
