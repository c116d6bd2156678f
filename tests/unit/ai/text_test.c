/* Sources, answers of models, and the output of tools. */
#include "ai/chat.h"
#include "ai/report.h"
#include "test.h"

static const struct span lines = { .first = 10, .name = 11, .last = 15 };

static void assert_list(const json_t *list, const char *wanted)
{
	char text[512] = "";

	(void)json_dumpb(list, text, sizeof text - 1, JSON_COMPACT);
	for (char *at = text; (at = strchr(at, '"'));)
		*at = '\'';
	ck_assert_str_eq(text, wanted);
}

TEST(a_span_has_only_its_comment_and_its_function)
{
	static const char text[] = "int f(int); int g(void) { return f('}'); }\n"
				   "#define OPEN \\\n {\n"
				   "/* far */\n\n"
				   "int secret; // of the secret\n"
				   "/* near */\n"
				   "[[x::y({a: 1}), ai::test]] int\n"
				   "f(int n) {\n"
				   "#if A\n if (n) {\n#else\n if (!n) {\n#endif\n"
				   " puts(\"\\\"}\"); } /* } */\n"
				   "} int after;";
	struct span span;

	ck_assert_uint_eq(locate_function(text, "f", &span), 1);
	ck_assert_uint_eq(span.first, 7);
	ck_assert_uint_eq(span.name, 9);
	ck_assert_uint_eq(span.last, 16);
	ck_assert_str_eq(text + span.end, " int after;");
	ck_assert_uint_eq(locate_function(text, "g", &span), 0);
}

TEST(two_definitions_are_counted)
{
	struct span span;

	ck_assert_uint_eq(
		locate_function("extern \"C\" {\n#if A\nCELL(ai::test) int f() {}\n#else\n"
				"[[ai::test]] int f() {}\n#endif\n}",
				"f", &span),
		2);
}

TEST(a_cut_answer_keeps_its_whole_findings)
{
	json_auto_t *list = json_array();

	ck_assert(
		chat_read_findings("Sure! ```{\"findings\": ["
				   "{\"line\": 99, \"problem\": \"a\\nb\", \"fix\": \"x\"},"
				   "{\"line\": 3, \"problem\": \"c\", \"fix\": \"\\u202e\"},"
				   "{\"line\": 3, \"problem\": \"c\"}, {\"line\": 4, \"pro",
				   &lines, list));
	assert_list(list, "[{'line':2,'text':'a b'},{'line':3,'text':'c'}]");
}

TEST(nonsense_is_not_a_clean_review)
{
	json_auto_t *list = json_array();

	ck_assert(chat_read_findings("{\"findings\": []}", &lines, list));
	ck_assert(!chat_read_findings("{\"findings\": [7]}", &lines, list));
	ck_assert(!chat_read_findings("", &lines, list));
}

TEST(a_fault_in_a_callee_is_shown_at_the_call)
{
	json_auto_t *list = json_array();

	report_read_analyzer(
		"a.c:3:1: warning: deep\na.c:12:1: note: if\na.c:13:1: note: call\n"
		"a.c:3:1: note: deep\ndata.c:12:1: warning: other file\n"
		"a.c:16:1: warning: other function\n",
		"a.c", &lines, list);
	assert_list(list, "[{'line':4,'text':'deep'}]");
}

TEST(a_failure_has_no_address)
{
	json_auto_t *list = json_array();
	json_auto_t *result = json_pack("{ss ss}", "input", "n = 1", "output",
					"a.c:14:2: runtime error: address 0x7f01 is odd\n");

	report_read_failure(result, "a.c", &lines, list);
	assert_list(list, "[{'line':5,'text':'address is odd, with n = 1'}]");
}
