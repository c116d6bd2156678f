/* The structs that can hold personal data. */
#include "security/macros.h"

#include "expansion.h"
#include "test.h"

#define EMAIL "[[security::pii]] const char *email;"
#define TABLE(members)                                                                       \
	"struct [[db::table, cell::message, security::subject(id)]] customer { " members " };"
#define MESSAGE(arguments)                                                                   \
	"struct [[cell::message, security::subject(" arguments                               \
	")]] placed { uint64_t buyer; };"

TEST_EXPANSIONS(
	finds_the_kind_of_a_subject, expansion_kit(&security_kit), "",
	{ TABLE("uint64_t id;"), .gives = "\\002id\\022\\010customer" },
	{ TABLE("[[db::ref(\"member.code\")]] const char *id;"), .gives = "\\006member\"" },
	{ "struct [[db::table(\"people\", shared = \"all\"), cell::message, security::subject(id)]] p { uint8_t id[16]; };",
	  .gives = "all/people" },
	{ MESSAGE("buyer, of = \"shop/customer\""), .gives = "shop/customer" },
	{ MESSAGE("buyer"), .refuses = "say which table" },
	{ MESSAGE("buyer, of = \"customer:7\""), .refuses = "names no table" },
	{ MESSAGE("byer, of = \"customer\""), .refuses = "no member 'byer'" });

TEST_EXPANSIONS(refuses_an_unfit_id, expansion_kit(&security_kit), "",
		{ TABLE("double id;"), .refuses = "must be an integer" },
		{ TABLE("size_t n_id; const uint64_t *id;"),
		  .refuses = "must be an integer" },
		{ TABLE("[[security::pii]] const char *id;"), .refuses = "never erased" },
		{ TABLE("[[db::encrypted]] const char *id;"), .refuses = "never erased" });

TEST_EXPANSIONS(marks_a_member_or_names_its_fault, expansion_kit(&security_kit), "",
		{ "struct [[cell::message]] request { " EMAIL " };",
		  .gives = "\"Request\", \"email\"" },
		{ TABLE("int id; [[security::pii(audited = true)]] const char *tax;"),
		  .gives = "\\002\\010\\001\"" },
		{ "struct [[db::table]] customer { " EMAIL " };",
		  .refuses = "names no subject" },
		{ "struct customer { " EMAIL " };", .refuses = "needs the attribute" },
		{ TABLE("int id; [[security::pii]] bool has_tax; const char *tax;"),
		  .refuses = "put it before 'tax'" });
