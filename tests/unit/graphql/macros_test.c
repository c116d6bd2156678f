#include "graphql/macros.h"

#include "expansion.h"
#include "test.h"

#define ON(attributes)                                                                       \
	"[[cell::handler, " attributes "]] static int find(struct cell_call *) { return 0; }"

TEST_EXPANSIONS(
	a_resolver_has_a_guard_or_is_public, expansion_kit(&graphql_kit),
	"[[cell::service(\"shop\")]];", { ON("graphql::query(public = true)"), .said = "" },
	{ ON("graphql::mutation, auth::protected"), .said = "" },
	{ ON("graphql::query"), .refuses = "a resolver needs `public = true`" },
	{ ON("graphql::field(of = \"user\")"), .refuses = "needs `public = true`" },
	{ ON("graphql::field(public = true)"), .refuses = "'of'" },
	{ ON("graphql::query(public = true, name = \"a-b\")"), .refuses = "a name has" },
	{ ON("graphql::query(public = true, name = \"__a\")"), .refuses = "a name has" });
