/* The macros of auth::, and {user} in names. */
#include "expansion.h"
#include "macro/guard.h"
#include "test.h"

#define HEAD                                                                                 \
	"[[auth::role(\"admin\", may = [\"notes:write\"])]]; "                               \
	"struct [[cell::message]] ref { const char *author; int id; }; "
#define HANDLER(guards)                                                                      \
	"[[cell::handler(service = \"s\"), " guards "]] "                                    \
	"int f(struct cell_call *call, const struct ref *in) { return 0; }"

/* Guard.roles, and the tags of the two options. */
#define ROLES   "\\052\\024\\012\\005admin\\022\\013notes\\072write\""
#define METHOD  "CELL_LINK_MARK(\"s\", \"F\", \"\", \"\\202\\206g"
#define SERVICE "CELL_LINK_MARK(\"s\", \"\", \"\", \"\\212\\206g"

TEST_EXPANSIONS(a_guard_is_a_mark_with_the_roles, &guard_provider, HEAD,
		{ HANDLER("auth::protected"), .gives = METHOD "\\026" ROLES },
		{ HANDLER("auth::optional"), .gives = METHOD "\\030\\020\\001" ROLES },
		{ HANDLER("auth::require(role = \"admin\")"),
		  .gives = "\\012\\005admin" ROLES },
		{ HANDLER("auth::require(\"admin\"), auth::require(\"notes:write\")"),
		  .gives = "\\012\\005admin\\012\\013notes\\072write" ROLES },
		{ HANDLER("auth::owner(author, or = [\"admin\"])"),
		  .gives = "\\032\\006author\\042\\005admin" ROLES },
		{ "struct [[cell::service(\"s\"), auth::protected]] s { int n; };",
		  .gives = SERVICE "\\026" ROLES },
		{ "[[cell::service(\"s\"), auth::protected]];",
		  .gives = SERVICE "\\026" ROLES });

TEST_EXPANSIONS(a_guard_needs_a_libcell_that_knows_guards, &guard_provider, HEAD,
		{ HANDLER("auth::optional"), .gives = "= cell_auth_user;" },
		{ "[[auth::protected]];", .gives = "= cell_auth_user;" });

TEST_EXPANSIONS(refuses_what_is_not_declared, &guard_provider, HEAD,
		{ HANDLER("auth::require(\"notes:wirte\")"),
		  .refuses = "no role or permission 'notes:wirte' is declared (did you mean "
			     "'notes:write'?)" },
		{ HANDLER("auth::require(role = \"teller\")"),
		  .refuses = "[[auth::role(\"teller\")]];" },
		{ HANDLER("auth::require(role = \"notes:write\")"),
		  .refuses = "is a permission" },
		{ HANDLER("auth::owner(author, or = [\"admni\"])"),
		  .refuses = "did you mean 'admin'?" },
		{ HANDLER("auth::owner(autor)"), .refuses = "did you mean 'author'?" },
		{ HANDLER("auth::owner(id)"), .refuses = "'id' is not a text" });

TEST_EXPANSIONS(
	refuses_what_cannot_guard, &guard_provider, HEAD,
	{ HANDLER("auth::require"), .refuses = "needs one role or permission" },
	{ HANDLER("auth::require(\"admin\", role = \"admin\")"), .refuses = "needs one" },
	{ HANDLER("auth::require(\"admin\"), auth::optional"),
	  .refuses = "auth::require needs a user" },
	{ "[[auth::protected]] int f(struct cell_call *call) { return 0; }",
	  .refuses = "needs the attribute cell::handler" },
	{ "struct [[cell::message, auth::protected]] m { int n; };",
	  .refuses = "put it on a handler" },
	{ "[[cell::handler, auth::owner(a)]] int f(struct cell_call *call) { return 0; }",
	  .refuses = "'f' does not take one request" },
	{ "[[auth::role(\"two words\")]];", .refuses = "is not a valid name" },
	{ "[[auth::role(\"boss\", may = [\"admin\"])]];", .refuses = "'admin' is a role" });
