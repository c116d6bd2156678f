/* The attributes that are refused. The stories run the generated code. */
#include "collab/macros/macros.h"

#include "expansion.h"
#include "test.h"

#define WITH(arguments) "struct [[collab::live(" arguments ")]] d { int a; };"
#define OF(members)     "struct [[collab::live(\"deck\", public = true)]] d { " members " };"

/* clang-format off */
TEST_EXPANSIONS(names_a_wrong_argument, expansion_kit(&collab_kit), "",
	{ WITH("\"deck\""), .refuses = "say who may open it" },
	{ WITH("\"a/b\", public = true"), .refuses = "a name begins with a letter" },
	{ WITH("\"deck\", public = true, read = \"a\""), .refuses = "remove one of the two" },
	{ WITH("\"deck\", write = \"a, b\""), .refuses = "name one role" },
	{ WITH("\"deck\", public = true, path = \"/d/{id}\""), .refuses = "the id follows it" },
	{ WITH("\"deck\", public = true, recheck = \"1s\""), .refuses = "needs a function" },
	{ WITH("\"deck\", public = true, subject = \"a b\""), .refuses = "names no table" },
	{ WITH("\"deck\", public = true"), .refuses = "belongs to no service" });

TEST_EXPANSIONS(names_a_wrong_member, expansion_kit(&collab_kit), "",
	{ OF("[[collab::text]] int a;"), .refuses = "must be one const char *" },
	{ OF("[[collab::text, collab::presence]] const char *a;"), .refuses = "cannot be a list" },
	{ OF("[[collab::text]] const char *deck;"), .refuses = "own Y.Map" },
	{ OF("[[security::pii]] const char *a;"), .refuses = "seals no single member" },
	{ OF("char a[8];"), .refuses = "must be a bool, a number" },
	{ "struct d { [[collab::text]] const char *a; };", .refuses = "needs collab::live" });
/* clang-format on */
