/* The provider kit: arguments, patterns, wrappers, and mistakes in a provider's tables. */
#include "expansion.h"
#include "source.h"
#include "test.h"

#include <cell/cell.h>

struct all {
	int64_t wait_ms, room;
	bool is_loud;
};

/* Templates show the struct as `check` leaves it. */
static int double_it(struct cell_macro_work *work, const struct macro_attribute *mine,
		     void *arguments, struct cell_wrapper *wrapper)
{
	struct all *all = arguments;

	(void)work, (void)mine, (void)wrapper;
	all->wait_ms *= all->is_loud ? 2 : 1;
	return 0;
}

static const struct cell_kit_argument all[] = {
	{ "wait", CELL_KIT_MILLISECONDS, CELL_KIT_INTO(struct all, wait_ms),
	  .fallback = "1.5s", .min = 10, .max = 90000 },
	{ "room", CELL_KIT_SIZE, CELL_KIT_INTO(struct all, room), .min = 1024 },
	{ "loud", CELL_KIT_FLAG, CELL_KIT_INTO(struct all, is_loud), .fallback = "false" },
	{ "n", CELL_KIT_INTEGER, .fallback = "-2", .min = -5, .max = 5 },
	{ "text", CELL_KIT_TEXT, .max = 4 },
	{ "other", CELL_KIT_NAME, .doc = "a function" },
	{ 0 },
};

static const struct cell_kit_argument name[] = {
	{ "name", CELL_KIT_PATTERN, .is_positional = true },
	{ 0 },
};

static const struct cell_kit_argument share[] = {
	{ "of", CELL_KIT_SHARE, .fallback = "0.5" },
	{ 0 },
};

static const struct cell_kit_macro macros[] = {
	{ "all", "x", all, .check = double_it,
	  .wrapper = { CELL_ORDER_TRACE,
		       .before = "b($wait$, $room$, $loud$, $n$, $text$, $other$)" } },
	{ "audit", "x", name, .wrapper = { CELL_ORDER_AUDIT, .before = "b($name$)" } },
	{ "guard", "x", name, .is_repeatable = true,
	  .wrapper = { CELL_ORDER_AUTHORIZE, .before = "b($name$)" } },
	{ "share", "x", share, .wrapper = { CELL_ORDER_TRACE, .before = "b($of$)" } },
	{ "cache", "x",
	  .wrapper = { CELL_ORDER_CACHE, .state = "struct s",
		       .before = "b($CALL$, $STATE$, $REPLY$, $DONE$)",
		       .after = "a($STATE$, \"$NOUN$\", $RESULT$)" } },
	{ 0 },
};

#define KIT expansion_kit(&(const struct cell_kit){ "k", .macros = macros })
#define ON(attributes, more)                                                                 \
	"[[" attributes "]] int f(struct cell_call *c" more ") { return 0; }"
#define IN          ", const struct job *in"
#define NAMED(name) ON("k::guard(\"" name "\")", IN)
#define TYPES                                                                                \
	"struct owner { int32_t number; }; struct job_sink;"                                 \
	"struct [[cell::message]] job { uint64_t id; const char *queue; char code[3];"       \
	"uint8_t uuid[2]; double cost; struct owner owner; const struct owner *maybe; };"

TEST_EXPANSIONS(
	writes_each_kind_of_argument_as_a_constant, KIT, "",
	{ ON("k::all", ""), .gives = "b(1500, 0, false, -2, NULL, NULL)" },
	{ ON("k::all(wait = \"1m\", room = \"64K\", loud = true, n = 5, text = \"$n$\\\"\", "
	     "other = g)",
	     ""),
	  .gives = "b(120000, 65536, true, 5, \"\\044n\\044\\\"\", g)" });

TEST_EXPANSIONS(
	points_at_each_argument_that_is_out_of_range, KIT, "",
	{ ON("k::all(wait = \"9ms\", n = 6)", ""),
	  .said = "1:10: error: wait must be whole milliseconds from 10ms to 90s, not \"9ms\"\n"
		  "note: it is written like \"250ms\", \"30s\" or \"5m\"\n"
		  "1:24: error: n must be -5 to 5, not 6\n" },
	{ ON("k::all(wait = \"91s\")", ""), .refuses = "to 90s, not \"91s\"" },
	{ ON("k::all(wait = \"10500us\")", ""), .refuses = "whole milliseconds" },
	{ ON("k::all(wait = \"250\")", ""), .refuses = "needs a number with a unit" },
	{ ON("k::all(wait = \"1m30s\")", ""), .refuses = "takes one number and one unit" },
	{ ON("k::all(wait = 5)", ""), .refuses = "'wait' must be a string" },
	{ ON("k::all(room = \"big\")", ""), .refuses = "a size, 1K or more, not \"big\"" },
	{ ON("k::all(room = \"9000000000G\")", ""), .refuses = "room must be a size" },
	{ ON("k::all(text = \"abcde\")", ""), .refuses = "must have 0 to 4 bytes, not 5" });

TEST_EXPANSIONS(takes_a_share_from_0_to_1, KIT, "",
		{ ON("k::share", ""), .gives = "b(500000000)" },
		{ ON("k::share(of = 0.07)", ""), .gives = "b(70000000)" },
		{ ON("k::share(of = 1)", ""), .gives = "b(1000000000)" },
		{ ON("k::share(of = 0)", ""), .gives = "b(0)" },
		{ ON("k::share(of = 10)", ""), .refuses = "of must be from 0 to 1" },
		{ ON("k::share(of = -0.1)", ""), .refuses = "of must be from 0 to 1" });

TEST_EXPANSIONS(
	prints_each_kind_of_placeholder, KIT, TYPES,
	{ NAMED("job-{id}"),
	  .gives = "\"job-%.*llu\", in ? 1 : 0, in ? (unsigned long long)in->id : 0)" },
	{ NAMED("{in.owner.number}"),
	  .gives = "\"%.*lld\", in ? 1 : 0, in ? (long long)in->owner.number : 0)" },
	{ NAMED("{queue}"), .gives = "\"%s\", in && in->queue ? in->queue : \"\")" },
	{ NAMED("{code}"), .gives = "\"%.3s\", in ? in->code : \"\")" },
	{ NAMED("{uuid}"),
	  .gives = "\"%.*x%.*x\", in ? 2 : 0, in ? in->uuid[0] : 0, in ? 2" },
	{ NAMED("%n{{id}}"), .gives = "\"%%n{id}\")" });

TEST_EXPANSIONS(
	prints_nothing_for_what_is_absent, KIT, "struct o { bool has_n; int n; };",
	{ ON("k::guard(\"{n}\")", ", const struct o *in"),
	  .gives = "in && in->has_n ? 1 : 0, in && in->has_n ? (long long)in->n : 0)" },
	{ ON("k::guard(\"{n}\")", ", struct o in"),
	  .gives = "\"%.*lld\", in.has_n ? 1 : 0, " });

#define PASSES(parameter)                                                                    \
	{                                                                                    \
		ON("k::guard", ", " parameter), .gives = ", " parameter ")\n{"               \
	}

TEST_EXPANSIONS(declares_parameters_as_the_function_does, KIT, "", PASSES("int a[]"),
		PASSES("int a[4][2]"), PASSES("char *argv[]"), PASSES("int cb(int)"),
		PASSES("int cb(void (*)(int))"), PASSES("int (*const cb)(int)"),
		PASSES("int (**cb)(int)"), PASSES("int (*cb[2])(int)"), PASSES("int (*a)[4]"),
		PASSES("int n, int a[n]"), PASSES("_Atomic(int) *a"));

TEST_EXPANSIONS(refuses_parameters_that_a_wrapper_cannot_have, KIT, "",
		{ ON("k::guard", ", ..."), .refuses = "cannot pass on the '...' of 'f'" },
		{ ON("k::guard", ", int cell_err"), .refuses = "has a variable 'cell_err'" },
		{ ON("k::cache", ", int cell_state"),
		  .refuses = "has a variable 'cell_state'" },
		PASSES("int cell_state"));

TEST_EXPANSIONS(prefers_a_parameter_and_ignores_outputs, KIT, TYPES,
		{ ON("k::guard(\"{id}\")", IN ", int32_t id"), .gives = "(long long)id)" },
		{ ON("k::guard(\"{id}\")", IN ", struct job *out"), .gives = ")in->id : 0)" },
		{ ON("k::guard(\"{id}\")", IN ", const struct job *b"),
		  .refuses = "several inputs" });

TEST_EXPANSIONS(refuses_bad_placeholders, KIT, TYPES,
		{ NAMED("{queu}"), .refuses = "no input 'queu' (did you mean 'queue'?)" },
		{ NAMED("{owner.x}"), .refuses = "'in->owner' has no member 'x'" },
		{ NAMED("{maybe.number}"), .refuses = "'in->maybe' is not a struct" },
		{ NAMED("{cost}"), .refuses = "has type 'double'" },
		{ NAMED("{id"), .refuses = "this '{' is not part" },
		{ NAMED("id}"), .refuses = "this '}' is not part" },
		{ NAMED("{}"), .refuses = "lacks a name" });

TEST_EXPANSIONS(
	stands_before_the_decoder_unless_it_reads_the_request, KIT, TYPES,
	{ ON("cell::handler, k::guard(\"x\")", IN),
	  .gives =
		  "cell_30_k_f(struct cell_call *c, void *cell_self, const void *cell_in, " },
	{ ON("cell::handler, k::guard(\"{id}\")", IN),
	  .gives = "cell_38_k_f(struct cell_call *c, const struct job *in)" },
	{ ON("cell::handler, k::audit(\"{id}\")", IN), .gives = "cell_35_1_k_f(" },
	{ ON("k::guard, k::guard", IN),
	  .gives = "cell_30_1_k_f(struct cell_call *c, const struct job *in)" });

TEST_EXPANSIONS(keeps_state_and_may_answer_by_itself, KIT, TYPES,
		{ ON("cell::handler, k::cache", ", struct job *out"),
		  .gives = "{\n\tstruct s cell_state = { 0 };\n\tbool cell_is_done = false;\n"
			   "\tint cell_err = b(c, &cell_state, out, &cell_is_done);\n\n"
			   "\tif (cell_err || cell_is_done)\n\t\treturn cell_err;\n"
			   "\treturn a(&cell_state, \"f\", $next$(c, out));\n}\n" },
		{ ON("cell::handler, k::cache", ", struct job_sink *out"),
		  .refuses = "a stream cannot" });

#define ARGUMENT(...)                                                                        \
	.arguments = (const struct cell_kit_argument[])                                      \
	{                                                                                    \
		{ "a", __VA_ARGS__ },                                                        \
		{                                                                            \
			0                                                                    \
		}                                                                            \
	}

static const struct {
	struct cell_kit_macro macro;
	const char *said;
} mistakes[] = {
	{ { "m", "x", .wrapper.before = "b()" }, "its wrapper needs an order" },
	{ { "m", "x", .wrapper = { MACRO_PHASE_TRACE, .before = "b()" } }, "needs an order" },
	{ { "m", "x", ARGUMENT(CELL_KIT_SECONDS, .fallback = "soon") }, "its own fallback" },
	{ { "m", "x", ARGUMENT(CELL_KIT_SIZE, CELL_KIT_INTO(struct all, is_loud)) },
	  "another type" },
	{ { "m", "x", ARGUMENT(.kind = 99) }, "unknown kind" },
	{ { "m", "x", .wrapper = { CELL_ORDER_TRACE, .before = "b($x$)" } }, "has $x$" },
	{ { "m", "x", .wrapper = { CELL_ORDER_TRACE, .before = "b($STATE$)" } },
	  "has $STATE$" },
	{ { "m", "x", .wrapper = { CELL_ORDER_TRACE, .after = "a()" } }, "$RESULT$ once" },
	{ { "m", "x", .wrapper = { CELL_ORDER_TRACE, .before = "b($RESULT$)" } },
	  "$RESULT$ once" },
};

TEST(names_a_mistake_in_the_tables, .times = sizeof mistakes / sizeof *mistakes)
{
	const struct cell_kit kit = { "k", .macros = (const struct cell_kit_macro[]){
						   mistakes[_i].macro, { 0 } } };
	struct cell_call *call = cell_open("test");
	struct source *source = source_new("test");
	const struct cell_macro_provider *provider;
	struct macro_generated_code code;

	source_function(source, "", "k::m", true, "f", "struct cell_call *c", "{}");
	if (cell_kit_provider(call, &kit, &provider) == 0)
		(void)cell_macro_expand(call, provider, NULL,
					&(struct macro_go){
						.request = source_request(source, "f") },
					NULL, NULL, &code);
	ck_assert_has(cell_error(call)->text, mistakes[_i].said);
	cell_close(call);
}
