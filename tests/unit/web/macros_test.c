#include "web/macros.h"

#include "expansion.h"
#include "test.h"

#define MESSAGE                                                                              \
	"typedef int64_t cell_time; struct [[cell::message]] m { bool has_a; int32_t a; cell_time at; }; "
#define BODY "(const struct m *in, struct m *out) { return 0; }"

TEST_EXPANSIONS(
	gives_each_path_a_folder, expansion_kit(&web_kit), "[[cell::service(\"s\")]]; ",
	{ "[[web::bundle(\"/\", entry = \"a.ts\")]];", .gives = "web.dist/page\\\"" },
	{ "[[web::bundle(\"/a/b/\", entry = \"a.ts\")]];", .gives = "web.dist/page.a.b\\\"" },
	{ "[[web::bundle(\"a\", entry = \"a.ts\")]];", .refuses = "write a path such as" },
	{ "[[web::bundle(\"/..\", entry = \"a.ts\")]];", .refuses = "write a path such as" },
	{ "[[web::bundle(\"/\", entry = \"../a.ts\")]];", .refuses = "below the manifest" });

TEST_EXPANSIONS(
	takes_only_functions_of_messages, expansion_kit(&web_kit), MESSAGE,
	{ "[[web::wasm]] int f" BODY, .gives = "has_a\\\"" },
	{ "[[web::wasm]] int f" BODY, .gives = "\\\"time\\\"" },
	{ "[[web::wasm]] long f" BODY, .refuses = "write it as int f(" },
	{ "[[web::wasm]] int f(int a) { return a; }", .refuses = "write it as int f(" },
	{ "[[web::wasm, validate::checked]] int f" BODY,
	  .refuses = "validate::checked would not run in the page" },
	{ "struct p { int a; }; [[web::wasm]] int f(const struct p *a, struct m *b) { return 0; }",
	  .refuses = "'struct p' is not a message" });
