/* What the deploy:: attributes become. */
#include "registry/macros.h"

#include "expansion.h"
#include "test.h"

#define ON(attribute) "struct [[deploy::" attribute "]] shop { int n; };"

TEST_EXPANSIONS(a_policy_becomes_lines_of_a_manifest, expansion_kit(&deploy_kit), "",
		{ ON("autoscale(min = 0, p99 = \"50ms\")"), .gives = "min = 0" },
		{ ON("rollout(steps = \"10%, 100%\")"), .gives = "steps = 10%, 100%" },
		{ ON("requires(\"zone=a\")"), .gives = "requires = zone=a" });

TEST_EXPANSIONS(the_compiler_checks_a_policy, expansion_kit(&deploy_kit), "",
		{ ON("autoscale"), .refuses = "needs an argument" },
		{ ON("autoscale(min = 1, max = 0)"),
		  .refuses = ":37: error: max must be a number" },
		{ ON("autoscale(min = 3, max = 2)"),
		  .refuses = "'3' does not go with 'max = 2'" },
		{ ON("autoscale(cooldown = \"5\")"), .refuses = "'5ms' or '5s'?" },
		{ ON("rollout(strategy = \"canery\")"), .refuses = "did you mean 'canary'?" },
		{ ON("rollout(steps = \"50%\")"), .refuses = "end with 100" },
		{ ON("rollout(wait = \"1s\\nmax = 1\")"), .refuses = "line break" },
		{ ON("requires(\"gpu\")"), .refuses = "'gpu' is not KEY=VALUE" });

TEST_EXPANSIONS(a_health_check_takes_the_call, expansion_kit(&deploy_kit),
		"[[deploy::health_check]] ",
		{ "int f(struct cell_call *c) { return 0; }", .gives = "return f(call);" },
		{ "int f(void) { return 0; }", .refuses = "must take the call" },
		{ "int f(struct cell_call *c, int n) { return n; }",
		  .refuses = "at most a service's state" });
