/* What the attributes http:: refuse, and where. */
#include "http/macros.h"

#include "expansion.h"
#include "test.h"

#define HEAD                                                                                 \
	"[[cell::service(\"s\")]]; struct [[cell::message]] in { int id; }; "                \
	"struct [[cell::message]] out { int sum; };\n"
#define ON(attributes)                                                                       \
	"[[cell::handler, " attributes "]] "                                                 \
	"int f(struct cell_call *c, const struct in *in, struct out *out) { return 0; }"
#define GET(path)     ON("http::get(\"" path "\", public = true)")
#define MEMBER(words) "struct [[cell::message]] m { " words "; };"

TEST_EXPANSIONS(
	a_route_is_public_and_names_members, expansion_kit(&door_kit), HEAD,
	{ GET("/a/{id}:go"), .gives = "CELL_LINK_MARK" },
	{ ON("http::get(\"/a\")"), .refuses = "a route needs `public = true`" },
	{ ON("http::rpc(public = false)"), .refuses = "a route needs `public = true`" },
	{ GET("/a/{ide}"),
	  .refuses = "struct in has no member 'ide'\nnote: did you mean 'id'?" },
	{ ON("http::put(\"/\", public = true, body = \"sum\")"),
	  .refuses = "in has no member" },
	{ ON("http::put(\"/\", public = true, response_body = \"id\")"),
	  .refuses = "out has no member" },
	{ "[[cell::handler, http::get(\"/{id}\", public = true)]] int f(struct cell_call *c) { return 0; }",
	  .refuses = "the handler has no request" },
	{ "[[http::get(\"/\", public = true)]] int f(struct cell_call *c) { return 0; }",
	  .refuses = "cell::handler" },
	{ ON("http::post(\"/\", public = true), http::cache(\"5m\")"),
	  .refuses = "add http::get" });

TEST_EXPANSIONS(a_guard_stands_for_public, expansion_kit(&door_kit), HEAD,
		{ ON("http::get(\"/a\"), auth::protected"), .gives = "CELL_LINK_MARK" },
		{ ON("http::rpc, auth::optional"), .gives = "CELL_LINK_MARK" },
		{ ON("http::get(\"/a\"), auth::role(\"a\")"),
		  .refuses = "or give it a guard" });

TEST_EXPANSIONS(a_wrong_path_is_explained, expansion_kit(&door_kit), HEAD,
		{ GET("a"), .refuses = "starts with '/'" },
		{ GET("/a/:id"), .refuses = "as {name}" },
		{ GET("/a/{id"), .refuses = "a '}' is missing" },
		{ GET("/a/{}"), .refuses = "names a member" },
		{ GET("/a/{id}.json"), .refuses = "a whole segment" },
		{ GET("/a/x{id}"), .refuses = "a whole segment" },
		{ GET("/{id}/{id}"), .refuses = "{id} is there twice" },
		{ GET("/{id=**}/a"), .refuses = "nothing can follow" },
		{ GET("/{id=}"), .refuses = "a segment is missing" },
		{ GET("/a?id=1"), .refuses = "has no query" },
		{ GET("/a//b"), .refuses = "has no '//'" },
		{ GET("/a b"), .refuses = "this character" });

TEST_EXPANSIONS(services_and_members_are_checked, expansion_kit(&door_kit), HEAD,
		{ "[[http::style(prefix = \"/api\"), http::error_status(ABORTED, 409)]];",
		  .gives = "CELL_LINK_MARK" },
		{ "[[http::style(prefix = \"/api/\")]];", .refuses = "does not end in '/'" },
		{ "[[http::style(zone = \"Oslo\")]];", .refuses = "no time zone" },
		{ MEMBER("[[http::sent(\"note\")]] bool a"), .refuses = "no member 'note'" },
		{ MEMBER("[[http::address]] bool a"), .refuses = "must be a text" },
		{ "[[http::style(errors = \"{\")]];", .refuses = "no JSON" },
		{ "[[http::error_status(ABORTD, 409)]];", .refuses = "such as ABORTED" },
		{ "[[http::files(\"/{a}\", dir = \"web\")]];", .refuses = "cannot have '{'" },
		{ "struct [[cell::message, http::rpc(public = true)]] m { int a; };",
		  .refuses = "on the struct with cell::service" },
		{ MEMBER("[[http::time]] int64_t at"), .gives = "CELL_LINK_MARK" },
		{ MEMBER("[[http::status]] const char *a"),
		  .refuses = "'a' must be an integer" },
		{ MEMBER("[[http::header(\"a b\")]] int a"),
		  .refuses = "cannot have this character" });
