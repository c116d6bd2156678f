/* Reads one order a line, as JSON. Prints it with all its fields, or "!" and why it is
 * invalid. */
#include <cell/cell.h>
#include <cell/json.h>
#include <cell/time.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* How large a thing is. */
enum size {
	SMALL, /* fits a letter box */
	LARGE = 5,
	BIG = 5,
	BROKEN = -1
};

struct [[cell::message]] item {
	[[validate::characters(1, 4)]] const char *name;
	[[validate::one_of(LARGE, BROKEN)]] enum size size;
};

struct [[cell::message(name = "Number")]] phone
{
	[[validate::range(max = 99)]] uint32_t country;
};

struct [[cell::message]] stock {
	[[validate::range(-17, 1234)]] int64_t key;
	struct item value;
};

struct [[cell::message]] label {
	[[validate::one_of("a", "b")]] const char *key;
	uint64_t value;
};

struct [[cell::message]] toggle {
	bool key;
	double value;
};

// An order. This stays text: """ */ \N ${x} %s @ts-expect-error "
struct [[cell::message, codegen::model(pydantic, zod, json_schema, avro)]] order
{
	uint64_t order_id; // So does this: ") */ \x
	int64_t balance;
	[[validate::range(9007199254740993, 9223372036854775806)]] uint64_t serial;
	[[validate::range(-9007199254740995, -100)]] int64_t debt;
	[[validate::one_of(0, 9007199254740992, 9007199254740993)]] int64_t code;
	[[validate::range(0, 99), validate::one_of(0, 5, 5, 100)]] int32_t from;
	bool has_count;
	[[validate::range(1, null)]] int32_t count;
	[[validate::range(0, 0.1)]] float share;
	float weight;
	[[validate::range(-0.5, null)]] double price;
	bool json;
	enum size size;
	[[validate::email]] const char *mail;
	[[validate::length(3, 8), cell::secret]] const char *str;
	[[validate::one_of("", "a", "\"\\\n*/${x}é")]] const char *kind;
	char unit[4];
	size_t n_data;
	[[validate::length(0, 4)]] const uint8_t *data;
	bool has_seal;
	size_t n_seal;
	[[validate::length(2)]] const uint8_t *seal;
	uint8_t hash[2];
	int32_t point[2];
	cell_time at;
	struct item first;
	struct phone phone;
	const struct item *gift;
	size_t n_list;
	[[validate::length(1, 2)]] const struct item *list;
	size_t n_copies;
	[[validate::email, validate::length(0, 2)]] const char *const *copies;
	size_t n_steps;
	[[validate::range(5, 1234)]] const int64_t *steps;
	size_t n_stock;
	[[cell::map, validate::length(0, 2)]] const struct stock *stock;
	size_t n_labels;
	[[cell::map]] const struct label *labels;
	size_t n_toggles;
	[[cell::map]] const struct toggle *toggles;
};

int main(void)
{
	struct cell_call *call = cell_open("judge");
	struct cell_error *err = cell_error_slot(call);
	char *line = NULL;
	size_t room = 0;

	for (ssize_t len; (len = getline(&line, &room, stdin)) > 0;) {
		struct cell_arena arena;
		struct order order;
		const char *text;

		cell_arena_init(&arena, 0);
		if (cell_json_read(&cell_order_type, line, (size_t)len, 0, &arena, &order,
				   err) ||
		    order_check(call, &order) ||
		    cell_json_write(&cell_order_type, &order, CELL_JSON_DEFAULTS, &arena,
				    &text, err))
			printf("!%.*s\n", (int)strcspn(err->text, "\n"), err->text);
		else
			puts(text);
		cell_arena_deinit(&arena);
	}
	free(line);
	return cell_exit(call, 0);
}
