/* The codec of a tagged union, on bytes that another program may send. */
#include <assert.h>
#include <cell/cell.h>
#include <string.h>

struct [[cell::message]] card {
	int32_t number;
	const char *bank;
};

struct [[cell::message, cell::oneof]] pay {
	enum { PAY_NONE, PAY_CARD, PAY_POINTS } kind;
	union {
		struct card card;
		int64_t points;
	};
};

static struct cell_arena arena;

static struct pay decode(const char *bytes)
{
	struct pay pay;

	assert(cell_pay_type.decode(&pay, (const uint8_t *)bytes, strlen(bytes), 0, &arena,
				    NULL) == 0);
	return pay;
}

#define CARD_NUMBER "\x0a\x02\x08\x07"
#define CARD_BANK   "\x0a\x03\x12\x01x"
#define POINTS      "\x10\x05"
#define UNKNOWN     "\x18\x01"

int main(void)
{
	struct pay pay = decode(CARD_NUMBER CARD_BANK);

	assert(pay.kind == PAY_CARD && pay.card.number == 7 && *pay.card.bank == 'x');
	pay = decode(CARD_BANK POINTS);
	assert(pay.kind == PAY_POINTS && pay.points == 5);
	pay = decode(CARD_BANK POINTS CARD_NUMBER);
	assert(pay.kind == PAY_CARD && pay.card.number == 7 && !*pay.card.bank);
	assert(decode("").kind == PAY_NONE);
	assert(decode(UNKNOWN POINTS).kind == PAY_POINTS);

	pay = decode(POINTS UNKNOWN);
	assert((int)pay.kind == -1 && cell_pay_type.bound(&pay) == SIZE_MAX);
	cell_arena_deinit(&arena);
	return 0;
}
