/* The wrapper of audit::log, and the sources that it refuses. */
#include "audit/macros.h"

#include "expansion.h"
#include "test.h"

#define F            "int f(struct cell_call *call, const struct m *in) { return 0; }"
#define LOG(members) "struct [[cell::message]] m { " members " }; [[audit::log(\"a\")]] " F

TEST_EXPANSIONS(records_each_kind_of_member, expansion_kit(&audit_kit), "",
		{ LOG("bool has_n; int32_t n;"), .gives = "if (in->has_n) {" },
		{ LOG("char zip[5];"), .gives = "in->zip, sizeof in->zip)" },
		{ LOG("uint8_t id[16];"), .gives = "cell_audit_uuid(cell_run, in->id)" },
		{ LOG("size_t n_b; const uint8_t *b;"), .gives = "(bytes)" },
		{ LOG("size_t n_v; const double *v;"), .gives = "\"v[%zu]\", cell_i0)" },
		{ LOG("const struct m *next;"), .gives = "(cut)" },
		{ LOG("[[cell::secret]] const char *pin;"), .gives = "(secret)" },
		{ LOG("[[db::encrypted]] const char *pin;"), .gives = "(secret)" },
		{ LOG("[[security::pii]] const char *name;"), .gives = "(personal)" });

TEST_EXPANSIONS(refuses_what_it_cannot_record, expansion_kit(&audit_kit),
		"struct [[cell::message]] m { [[cell::secret]] const char *pin; };",
		{ "[[audit::log(\"a b\")]] " F, .refuses = "only letters" },
		{ "[[audit::log(\"a\", retention = \"0s\")]] " F, .refuses = "retention" },
		{ "[[audit::log(\"a\", subject = \"{pin}\")]] " F, .refuses = "is secret" },
		{ "[[audit::log(\"a\"), jobs::workflow]] " F, .refuses = "its steps" },
		{ "[[audit::log(\"a\")]] void f(void) {}", .refuses = "cell_call" });
