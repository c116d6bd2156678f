/* The attributes that are refused. The stories run the generated code. */
#include "payment/macros.h"

#include "expansion.h"
#include "test.h"

#define BODY "(struct cell_call *call, const struct payment_event *event) { return 0; }"

/* clang-format off */
TEST_EXPANSIONS(names_what_is_wrong, expansion_kit(&payment_kit), "struct payment_event { int a; };",
	{ "[[payment::stripe(key = \"k\", prefix = \"card\")]];", .gives = "int card_refund(" },
	{ "[[payment::stripe(key = \"sk_test_1\")]];", .refuses = "not the key itself" },
	{ "[[payment::stripe(key = \"k\", prefix = \"a-b\")]];", .refuses = "a name in C" },
	{ "[[payment::on(\"succeeded\")]] int f" BODY, .refuses = "belongs to no service" },
	{ "[[payment::on(\"succeeded\")]] int f(struct cell_call *call) { return 0; }",
	  .refuses = "const struct payment_event *" });
/* clang-format on */
