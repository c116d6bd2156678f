/* What the coord:: attributes become, and what they refuse. */
#include "coord/coord.h"

#include "source.h"
#include "test.h"

#include <cell/cell.h>
#include <string.h>

#define CALL "struct cell_call *call"
#define IN   CALL ", const struct job *in"

/* The expansion, or the refusal, contains WANTED. */
static void gives(const char *attribute, const char *parameters, const char *wanted)
{
	struct cell_call *call = cell_open("test");
	struct source *source = source_new("jobs");
	const char *text, *refusal;

	source_struct(source, "", "", "owner", "int32_t number;");
	source_struct(
		source, "", "", "job",
		"uint64_t id; const char *queue; char code[3]; uint8_t uuid[16]; double cost; "
		"struct owner owner; const struct owner *maybe;");
	source_function(source, "", attribute, true, "work", parameters, "{ return 0; }");
	text = source_expand(source, call, &coord_provider, NULL, &refusal);
	text = text ? text : refusal;
	ck_assert_msg(strstr(text, wanted), "%s gives: %s", attribute, text);
	cell_close(call);
}

TEST(prints_each_kind_of_placeholder)
{
	gives("coord::mutex(\"job-{id}\")", IN, "\"job-%llu\", (unsigned long long)in->id)");
	gives("coord::mutex(\"{in.owner.number}\")", IN,
	      "\"%lld\", (long long)in->owner.number)");
	gives("coord::mutex(\"{queue}\")", IN, "\"%s\", in->queue ? in->queue : \"\")");
	gives("coord::mutex(\"{code}\")", IN, "\"%.3s\", in->code)");
	gives("coord::mutex(\"{uuid}\")", IN, "(char[33]){ 0 }, in->uuid, 16)");
}

TEST(prefers_a_parameter_and_ignores_outputs)
{
	gives("coord::mutex(\"{id}\")", IN ", int32_t id", "(long long)id)");
	gives("coord::mutex(\"{id}\")", IN ", struct job *out", ")in->id)");
	gives("coord::mutex(\"{id}\")", IN ", const struct job *other", "several inputs");
}

TEST(keeps_percent_signs_and_doubled_braces_as_text)
{
	gives("coord::mutex(\"%n{{id}}\")", IN, "\"%%n{id}\")");
}

TEST(refuses_bad_placeholders)
{
	gives("coord::mutex(\"{queu}\")", IN, "no input 'queu' (did you mean 'queue'?)");
	gives("coord::mutex(\"{owner.x}\")", IN, "'in->owner' has no member 'x'");
	gives("coord::mutex(\"{maybe.number}\")", IN, "'in->maybe' is not a struct");
	gives("coord::mutex(\"{cost}\")", IN, "has type 'double'");
	gives("coord::mutex(\"{id\")", IN, "this '{' is not part");
	gives("coord::mutex(\"id}\")", IN, "this '}' is not part");
	gives("coord::mutex(\"{}\")", IN, "lacks a name");
	gives("coord::mutex(\"\")", IN, "1 to 200 bytes");
}

TEST(passes_arguments_and_defaults)
{
	gives("coord::mutex(lease = \"2m\", wait = false)", CALL,
	      "(call, 120, true, \"%s.work\"");
	gives("coord::leader_only", CALL, "cell_guard_leader(call, 10)");
	gives("coord::rate_limit(100)", CALL, "cell_coord_admit(call, 100u, 1000, ");
	gives("coord::once", CALL ", struct job *out", "cell_guard_once(call, 10, NULL, ");
}

TEST(refuses_bad_arguments_and_functions)
{
	gives("coord::mutex(lease = \"1500ms\")", CALL, "whole seconds");
	gives("coord::once(lease = \"25h\")", CALL, "1s to 24h");
	gives("coord::rate_limit(0)", CALL, "the count must be");
	gives("coord::rate_limit(1, per = \"soon\")", CALL, "100ms to 24h");
	gives("coord::leader_only", "int32_t id", "must take a call first");
}
