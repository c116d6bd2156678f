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

#define WITH(kind, stream)                                                                   \
	"struct " stream "; [[cell::handler, graphql::" kind "(public = true)]]"             \
	"static int find(struct cell_call *, struct " stream " *) { return 0; }"

TEST_EXPANSIONS(only_a_subscription_streams, expansion_kit(&graphql_kit),
		"[[cell::service(\"shop\")]];",
		{ WITH("subscription", "user_sink"), .said = "" },
		{ WITH("query", "user_sink"), .refuses = "use graphql::subscription" },
		{ WITH("mutation", "user_source"), .refuses = "one request" },
		{ ON("graphql::subscription(public = true)"), .refuses = "must stream" });

#define FIELD "graphql::field(of = \"user\"), auth::protected, "

TEST_EXPANSIONS(a_field_has_no_other_route, expansion_kit(&graphql_kit),
		"[[cell::service(\"shop\")]];",
		{ ON(FIELD "http::post(\"/a\")"), .refuses = "put http::post on another" },
		{ ON(FIELD "http::rpc"), .refuses = "put http::rpc on another" },
		{ ON(FIELD "graphql::query"), .refuses = "put graphql::query on another" });
