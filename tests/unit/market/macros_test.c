/* The attributes that are refused. The stories run the generated code. */
#include "market/macros/macros.h"

#include "expansion.h"
#include "test.h"

/* clang-format off */
#define TYPES "struct [[cell::message]] plain { int a; };" \
	"struct [[cell::message]] person { [[security::pii]] const char *email; };" \
	"struct [[cell::message]] team { size_t n_all; const struct person *all; };" \
	"struct [[cell::message]] club { const struct team *team; };"
#define TAKES(in, out) "(struct cell_call *call, const struct " in " *in, struct " out " *out)"
#define PLAIN TAKES("plain", "plain")
#define OFFER(arguments, takes) "[[cell::handler, market::offer(" arguments ")]] int f" takes "{ return 0; }"
#define BUY(arguments, takes) "[[market::buy(" arguments ")]] int ray_tracer_one_frame" takes ";"
#define GOOD "\"ray-tracer\", budget = 9"

TEST_EXPANSIONS(refuses_personal_data_at_any_depth, expansion_kit(&market_kit), TYPES,
	{ OFFER("price = 5", TAKES("person", "plain")), .refuses = "'email' in person has personal" },
	{ OFFER("price = 5", TAKES("plain", "club")), .refuses = "'email' in club has personal" },
	{ BUY(GOOD, TAKES("club", "plain")), .refuses = "'email' in club has personal" });

TEST_EXPANSIONS(names_what_is_wrong, expansion_kit(&market_kit), TYPES,
	{ OFFER("price = 5, hours = \"22-06\"", PLAIN), .gives = "22-06" },
	{ OFFER("price = -1", PLAIN), .refuses = "price" },
	{ OFFER("price = 5, hours = \"night\"", PLAIN), .refuses = "22-06" },
	{ OFFER("price = 5, zone = \"UTC\"", PLAIN), .refuses = "needs hours" },
	{ OFFER("price = 5, hours = \"22-06\", zone = \"Mars\"", PLAIN), .refuses = "Mars" },
	{ BUY(GOOD ", latency = \"100ms\"", PLAIN), .said = "" },
	{ BUY(GOOD ", agree = 6", PLAIN), .refuses = "agree" },
	{ BUY(GOOD, "(struct cell_call *call)"), .refuses = "two structs" },
	{ BUY("budget = 9", PLAIN), .refuses = "name the sellers' service" },
	{ BUY("\"math\", budget = 9", PLAIN), .refuses = "math_HANDLER" },
	{ "[[market::buy(budget = 9)]];", .refuses = "needs one client" },
	{ "[[market::storage(\"a-b\", budget = 9)]];", .refuses = "lower-case" });
/* clang-format on */
