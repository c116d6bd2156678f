/* What the coord:: attributes become, and what they refuse. The kit's test has the names. */
#include "coord/coord.h"

#include "expansion.h"
#include "test.h"

#define ON(attribute, more)                                                                  \
	"[[coord::" attribute "]] int work(struct cell_call *call" more ") { return 0; }"
#define JOB "struct job { uint8_t uuid[16]; };"

TEST_EXPANSIONS(passes_arguments_and_defaults, expansion_kit(&coord_kit), JOB,
		{ ON("mutex(lease = \"2m\", wait = false)", ""),
		  .gives = "(call, 120, true, \"%s.work\"" },
		{ ON("mutex(\"{uuid}\")", ", const struct job *in"),
		  .gives = "cell_coord_hex((char[33]){ 0 }, in->uuid, 16)" },
		{ ON("leader_only", ""), .gives = "cell_guard_leader(call, 10)" },
		{ ON("rate_limit(100)", ""), .gives = "cell_coord_admit(call, 100u, 1000, " },
		{ ON("once", ", struct job *out"),
		  .gives = "cell_guard_once(call, 10, NULL, " });

TEST_EXPANSIONS(names_the_user_unless_an_unguarded_input_has_that_name,
		expansion_kit(&coord_kit), "struct login { const char *user; };",
		{ ON("mutex(\"{user}\")", ""), .gives = "auth_user(call)" },
		{ ON("mutex(\"{user}\")", ", const struct login *in"), .gives = "in->user" },
		{ ON("mutex(\"{user}\"), auth::protected", ", const struct login *in"),
		  .gives = "auth_user(call)" });

TEST_EXPANSIONS(refuses_bad_arguments_and_functions, expansion_kit(&coord_kit), "",
		{ ON("mutex(\"\")", ""), .refuses = "1 to 200 bytes" },
		{ ON("mutex(lease = \"1500ms\")", ""), .refuses = "whole seconds" },
		{ ON("once(lease = \"25h\")", ""), .refuses = "1s to 24h" },
		{ ON("rate_limit(0)", ""),
		  .refuses = "count must be 1 to 4294967295, not 0" },
		{ ON("rate_limit(1, per = \"soon\")", ""), .refuses = "100ms to 24h" },
		{ "[[coord::leader_only]] int work(int32_t id) { return id; }",
		  .refuses = "must take a call first" });
