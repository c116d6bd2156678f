/* What the telemetry:: attributes become. */
#include "telemetry/telemetry.h"

#include "expansion.h"
#include "test.h"

#define ON(attributes) "[[" attributes "]] int f(struct cell_call *c) { return 0; }"
#define LIST(items)    "(const char *const[]){ " items " NULL }"

TEST_EXPANSIONS(
	attributes_share_one_wrapper, expansion_kit(&telemetry_kit), "",
	{ ON("telemetry::counter(\"a\"), telemetry::span, telemetry::counter(\"b\")"),
	  .gives = LIST("\"f\",") "[0],\n\t\t" LIST("\"a\",\"b\",") ",\n\t\t" LIST("") },
	{ ON("telemetry::histogram(\"h\")"), .gives = LIST("") ",\n\t\t" LIST("\"h\",") },
	{ ON("telemetry::span(\"$x$\")"), .gives = LIST("\"\\044x\\044\",") "[0]" });
