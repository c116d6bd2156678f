/* Prints row 1 and writes it back; or first gives it the tag ARGV[1]. The story edits the
 * union. */
#include "check.h"

struct card {
	const char *bank;
};

struct [[cell::message, cell::oneof]] pay {
	enum { PAY_NONE, PAY_IBAN, PAY_POINTS } kind;
	union {
		const char *iban;
		int64_t points;
	};
};

struct [[cell::oneof]] tip {
	enum { TIP_NONE, TIP_CARD, TIP_CODE } kind;
	union {
		struct card card;
		char code[4];
	};
};

struct [[db::table]] wallet {
	[[db::key]] int64_t id;
	struct pay pay;
	size_t n_tips;
	const struct tip *tips;
};

static const struct tip tips[] = {
	{ .kind = TIP_CODE, .code = "abc" },
	{ .kind = TIP_NONE },
	{ .kind = TIP_CARD, .card.bank = "b" },
};

int main(int argc, char **argv)
{
	struct wallet wallet = { .id = 1, .n_tips = 3, .tips = tips };

	call = cell_open("columns");
	if (argc > 1) {
		wallet.pay.kind = atoi(argv[1]);
		CHECK(wallet_put(call, &wallet) == 0);
	}
	CHECK(wallet_get(call, 1, &wallet) == 0);
	CHECK(wallet.n_tips == 3 && strcmp(wallet.tips[0].code, "abc") == 0);
	CHECK(wallet.tips[1].kind == TIP_NONE && *wallet.tips[2].card.bank == 'b');
	CHECK(wallet_put(call, &wallet) == 0);
	printf("%d\n", (int)wallet.pay.kind);
	cell_close(call);
	return 0;
}
