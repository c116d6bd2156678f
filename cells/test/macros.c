/* test::mock and test::program. The C compiler checks a mock against the client's stub. */
#include "macros.h"

#include <cell/cell.h>
#include <cell/kit.h>

/* The record is global, so that a second mock of one method does not link. */
static const char mock_text[] =
	"_Static_assert(CELL_IS_TEST_BUILD,\n"
	"\t\"the mock $name$ is in a normal build; build it with `cell test`\");\n"
	"_Static_assert(__builtin_types_compatible_p(__typeof__($stub$), __typeof__($name$)),\n"
	"\t\"the mock $name$ must have the parameters of $stub$(), which must not stream\");\n\n"
	"static int cell_mock_run_$name$(struct cell_call *call, const void *in, void *out)\n"
	"{\n\t(void)in;\n\t(void)out;\n\treturn $name$(call$arguments$);\n}\n\n"
	"static int cell_mock_stub_$name$(struct cell_call *call, const void *in, void *out)\n"
	"{\n\t(void)in;\n\t(void)out;\n\treturn $stub$(call$arguments$);\n}\n\n"
	"struct cell_mock cell_mock_of_$stub$ = {\n"
	"\t.hook = CELL_MOCK_HOOK,\n\t.name = \"$name$\",\n"
	"\t.run = cell_mock_run_$name$,\n\t.stub = cell_mock_stub_$name$,\n};\n"
	"CELL_LINK_HOOK(cell_mock_link_$name$, cell_mock_of_$stub$.hook);\n";

static const char calls_text[] =
	"extern struct cell_mock cell_mock_of_$stub$;\n\n"
	"__attribute__((unused)) static inline size_t $name$_count(void)\n"
	"{\n\treturn cell_mock_count(&cell_mock_of_$stub$);\n}\n\n"
	"__attribute__((unused)) static inline $request$ $name$_request(size_t i)\n"
	"{\n\treturn cell_mock_request(&cell_mock_of_$stub$, i);\n}\n\n"
	"__attribute__((unused)) static inline const char *$name$_key(size_t i)\n"
	"{\n\treturn cell_mock_key(&cell_mock_of_$stub$, i);\n}\n\n"
	"__attribute__((unused)) static inline void $name$_forget(void)\n"
	"{\n\tcell_mock_forget(&cell_mock_of_$stub$);\n}\n";

static int mock_plan(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	static const char *const endings[] = { "count", "request", "key", "forget" };
	const struct macro_declaration *function = cell_macro_declaration(work);
	int r = cell_macro_need_call(work, mine);

	for (size_t i = 1; r == 0 && i < function->n_parameters; i++)
		if (i > 2 || !cell_macro_pointee(work, i) ||
		    !cell_macro_pointee(work, i)->size) {
			r = cell_macro_refuse(work, mine, NULL,
					      "'%s' is neither a request nor a reply",
					      cell_macro_parameter_name(work, i));
			cell_macro_note(work,
					"int %s(struct cell_call *, [const request *,] "
					"[reply *]); for streams, link a stand-in",
					function->name);
		}
	if (r == 0 && cell_macro_has(work, "cell", "handler"))
		r = cell_macro_refuse(work, mine, NULL, "a handler cannot be a mock too");
	for (size_t i = 0; r == 0 && i < sizeof endings / sizeof *endings; i++)
		r = cell_plan_symbol(work, mine, MACRO_PIECE_KIND_INLINE, "%s_%s",
				     function->name, endings[i]);
	return r;
}

static int mock_expand(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	const struct macro_declaration *function = cell_macro_declaration(work);
	const size_t n = function->n_parameters;
	const bool has_in = n > 2 || (n == 2 && !cell_macro_is_output(work, 1));
	const char *stub =
		cell_macro_printf(work, "%s_%s", cell_macro_text(work, mine, "client", ""),
				  cell_macro_text(work, mine, "method", ""));
	const char *const words[] = {
		"name",
		function->name,
		"stub",
		stub,
		"arguments",
		n > 2    ? ", in, out"
		: has_in ? ", in"
		: n > 1  ? ", out"
			 : "",
		"request",
		has_in ? cell_macro_type(work, function->parameters[1].type)->spelling
		       : "const void *",
		NULL,
	};

	if (!stub)
		return -ENOMEM;
	/* Before the function, which may ask how often it was called. */
	cell_piece_template(cell_piece(work, mine, MACRO_ANCHOR_BEFORE,
				       MACRO_PIECE_KIND_INLINE),
			    calls_text, words);
	cell_piece_template(cell_piece(work, mine, MACRO_ANCHOR_END, MACRO_PIECE_KIND_ONCE),
			    mock_text, words);
	return 0;
}

static int program_expand(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	cell_piece_put(cell_piece(work, mine, MACRO_ANCHOR_AFTER, MACRO_PIECE_KIND_INLINE),
		       "static __typeof__(cell_test_as) *const cell_test_program\n"
		       "\t__attribute__((used)) = cell_test_as;\n");
	return 0;
}

static const struct cell_macro_argument mock_arguments[] = {
	{ "client", MACRO_VALUE_KIND_IDENTIFIER, .is_positional = true, .is_required = true,
	  .doc = "the prefix of the stub: an alias of cell::remote, or a service" },
	{ "method", MACRO_VALUE_KIND_IDENTIFIER, .is_positional = true, .is_required = true,
	  .doc = "the rest of the stub's name" },
	{ 0 },
};

#define LIBRARY                                                                              \
	.may = CELL_MACRO_BIT(MACRO_ADDITION_DECLARATIONS),                                  \
	.headers = (const char *const[]){ "<cell/test.h>", NULL },                           \
	.link = (const char *const[])                                                        \
	{                                                                                    \
		"-lcell-json", "-lcell-test", "-ljansson", NULL                              \
	}

static const struct cell_macro macros[] = {
	{ .name = "mock",
	  .doc = "Answers the program's calls of one method, and keeps them.\n"
		 "mock(payment, charge) replaces what payment_charge() calls. Only `cell test`\n"
		 "builds it.",
	  .places = CELL_MACRO_BIT(MACRO_PLACE_FUNCTION),
	  .arguments = mock_arguments,
	  .plan = mock_plan,
	  .expand = mock_expand,
	  LIBRARY },
	{ .name = "program",
	  .doc = "Makes the program a test, also without a mock.\n"
		 "It gets test_as(), test_fail() and test_advance(), and its calls can be recorded.",
	  .places = CELL_MACRO_BIT(MACRO_PLACE_FILE),
	  .expand = program_expand,
	  LIBRARY },
	{ 0 },
};

const struct cell_macro_provider test_provider = {
	.namespaces = (const char *const[]){ "test", NULL },
	.macros = macros,
};
