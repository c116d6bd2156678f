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
	{ ON("telemetry::span, telemetry::counter(\"a\", labels = [\"x:$1\", \"y:b:c\"]), telemetry::counter(\"b\")"),
	  .gives = LIST("\"a\\012x:\\0441\\012y:b:c\",\"b\",") ",\n\t\t" LIST("") },
	{ ON("telemetry::counter(\"a\", labels = [\"premium\"])"), .refuses = "name:value" },
	{ ON("telemetry::counter(\"a\", labels = [\"x:\"])"), .refuses = "name:value" },
	{ ON("telemetry::counter(\"a\", labels = [\"node:a\"])"), .refuses = "are taken" },
	{ ON("telemetry::counter(\"a\", labels = [\"x:1\", \"y:1\", \"x:2\"])"),
	  .refuses = "same name" },
	{ ON("telemetry::counter(\"a\", labels = [\"x:1\\ny:2\"])"), .refuses = "one line" },
	{ ON("telemetry::counter(\"a\", labels = [\"a:1\", \"b:1\", \"c:1\", \"d:1\", \"e:1\", \"f:1\", \"g:1\", \"h:1\", \"i:1\"])"),
	  .refuses = "at most 8" },
	{ ON("telemetry::span(\"$x$\")"), .gives = LIST("\"\\044x\\044\",") "[0]" });
