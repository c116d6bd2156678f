/* Files with an edition, and the proto2 or proto3 text that they become. */
#include "codegen/base/code.h"
#include "codegen/edition/edition.h"

#include "run.h"

#include <string.h>

#define E2023  "edition = '2023';\n"
#define E2024  "edition = '2024';\n"
#define PROTO2 "syntax = \"proto2\";\n"
#define PROTO3 "syntax = \"proto3\";\n"

/* The new text, or the error. */
static const char *lowered(const char *text)
{
	struct edition_file files[] = {
		{ "a", "a", text, NULL },
		{ "b", "b", PROTO3 "import public 'c'; import 'd'; enum Open { O = 0; }", NULL },
		{ "c", "c", "message Old { enum Closed { C = 1; } } package p;", NULL },
		{ "d", "d", "package p; message Open {}", NULL },
	};
	struct cell_error err;
	int r = editions_lower(files, 4, "go", &err);

	ck_assert(r == 0 || r == CELL_INVALID_ARGUMENT);
	return r < 0 ? gen_printf("%s", err.text) : files[0].text;
}

static void becomes(const char *text, const char *expected)
{
	ck_assert_str_eq(code_replace(lowered(text), " ", ""),
			 code_replace(expected, " ", ""));
}

static void refused(const char *text, const char *words)
{
	ck_assert_msg(strstr(lowered(text), words), "%s", lowered(text));
}

GEN_TEST(gives_single_fields_presence)
{
	becomes(E2023 "package p; import 'b'; message M { Open a = 1; M b = 2;"
		      "oneof o { bool c = 3; } google.protobuf.NullValue d = 4; }",
		PROTO3 "package p; import 'b'; message M { optional Open a = 1; M b = 2;"
		       "oneof o { bool c = 3; } optional google.protobuf.NullValue d = 4; }");
}

GEN_TEST(lets_a_field_override_its_file)
{
	becomes(E2023
		"message M { bool a = 1; repeated bool b = 2 [x = 1];"
		"bool c = 3 [features.field_presence = EXPLICIT, x = 1]; } option features ="
		"{ field_presence: IMPLICIT, repeated_field_encoding: EXPANDED };",
		PROTO3 "message M { bool a = 1; repeated bool b = 2 [x = 1, packed = false];"
		       "optional bool c = 3 [x = 1]; };");
}

GEN_TEST(uses_proto2_where_proto3_lacks_a_feature)
{
	becomes(E2023 "import 'b'; message M { repeated .p.Old.Closed a = 1; M b = 2; }",
		PROTO2 "import 'b'; message M { repeated .p.Old.Closed a = 1 [packed = true];"
		       "optional M b = 2; }");
	becomes(E2023 "message M { M a = 1 [features.field_presence = LEGACY_REQUIRED]; }",
		PROTO2 "message M { required M a = 1; }");
}

GEN_TEST(names_a_refused_feature_and_its_place)
{
	refused("edition = '2026';", "a:1:1: edition '2026' is not supported");
	refused(E2023 "enum E { A = 0; }\nmessage M { bool a = 1 [default = true]; }",
		"a:3:13: a default value is not supported in one file with enum_type = OPEN (at 2:1)");
	refused(E2023 "message M { string a = 1; extensions 2; }",
		"with utf8_validation = VERIFY");
	refused(E2024 "option features.(pb.go).api_level = API_OPAQUE;",
		"a:2:37: features.(pb.go).api_level = API_OPAQUE is not supported");
	refused(E2023 "option features.(my).x = Y;", "features.(my).x = Y is not supported");
	refused(E2023 "option features.enforce_naming_style = STYLE2024;",
		"needs edition 2024");
	refused(E2023 "message M { option features.enum_type = OPEN; }",
		"cannot be set here");
	refused(E2023 "message M { M a = 1 [features.field_presence = IMPLICIT]; }",
		"does not apply to M.a");
	refused(E2023 "message M { optional M a = 1; }", "no label optional");
}
