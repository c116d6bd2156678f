/* The members that an event gets. */
#include "analytics/macros.h"

#include "expansion.h"
#include "test.h"

#define ON(type, arguments)                                                                  \
	"[[analytics::track(" arguments                                                      \
	")]] int f(struct cell_call *call, const struct " type " *in) { return 0; }"
#define WITH(member) ON("person", "\"a\", properties = [\"" member "\"]")

TEST_EXPANSIONS(
	leaves_out_private_members, expansion_kit(&analytics_kit),
	"struct plain { int32_t age; };"
	"struct [[cell::message]] person { int32_t age; const char *plan; uint8_t hash[4];"
	"[[security::pii]] int32_t born; [[cell::secret]] int32_t pin;"
	"[[postgres::encrypted]] int32_t pay; };",
	{ ON("person", "\"a\""), .gives = "in->age : 0 },\n\t}, 1)" },
	{ ON("person", "\"a\", properties = []"), .gives = "\"a\", 0, 0)" },
	{ ON("plain", "\"a\""), .gives = "\"a\", 0, 0)" },
	{ WITH("plan"), .gives = "in->plan : 0 },\n\t}, 1)" },
	{ WITH("born"), .refuses = "has security::pii" },
	{ WITH("pin"), .refuses = "has cell::secret" },
	{ WITH("pay"), .refuses = "has postgres::encrypted" },
	{ WITH("hash"), .refuses = "not one number" },
	{ WITH("aeg"), .refuses = "with the member 'aeg'" },
	{ ON("person", "\"$merge\""), .refuses = "begins with a letter" });
