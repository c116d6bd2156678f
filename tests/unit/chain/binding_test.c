/* The names that an ABI gives, and the files that are refused. */
#include "chain/macros/binding.h"

#include "test.h"

#define WITH(inputs) "[{'name':'f','inputs':[" inputs "]}]"
#define ORDER(of, type)                                                                      \
	"{'type':'tuple','internalType':'struct " of ".Order','components':[{'type':'" type  \
	"'}]}"
#define INDEXED "{'type':'bool[2]','indexed':true}"

/* The generated text, or the error. JSON has ' for ". */
static const char *generate(const char *json)
{
	static struct cell_arena arena;
	static struct cell_error err;
	char *file = cell_arena_strdup(&arena, json);
	const struct binding binding = { .name = "c",
					 .account = "",
					 .file = { strlen(file), (uint8_t *)file } };
	const char *text;

	for (char *at = file; (at = strchr(at, '\''));)
		*at = '"';
	return binding_generate(&arena, &binding, &text, &err) ? err.text : text;
}

TEST(each_file_gives_its_names_or_its_fault)
{
	static const char *const cases[][2] = {
		{ "\ufeff{'abi':[{'name':'tokenURI'}],\r\n'id':99999999999999999999}",
		  "int c_token_uri(" },
		{ "[{'name':'f'},{'name':'f'}]", "int c_f(" },
		{ "[{'name':'f'},{'name':'f','inputs':[{'type':'uint[]'}]}]",
		  "int c_f_uint256_list(" },
		{ "[{'name':'wait'}]", "int c_wait_64bd7013(" },
		{ "[{'name':'f','constant':true}]", "int c_f(struct cell_call *cell_call)" },
		{ "[{'name':'f','payable':true}]", "cell_wei" },
		{ "[{'type':'event','name':'E','inputs':[" INDEXED "]}]",
		  "cell_bytes32 value0;" },
		{ WITH("{'name':'_int','type':'int24'}"), "int32_t int_;" },
		{ WITH("{'name':'a','type':'bool'},{'name':'_a','type':'bool'}"),
		  "bool a_0;\n\tbool a_1;" },
		{ WITH("{'name':'*/','type':'fixed168x10'}"), "struct cell_int256 value0;" },
		{ WITH(ORDER("A", "bool") "," ORDER("B", "bool")), "struct c_order value1;" },
		{ WITH(ORDER("A", "bool") "," ORDER("B", "int8")), "struct c_order_" },

		{ "\npragma solidity", "line 2 is not JSON" },
		{ "{}", "or an artifact" },
		{ "[{'type':'constructor'}]", "no function, event or error" },
		{ "['function f()']", "entry 1 is not an object" },
		{ "[{'name':'f();'}]", "is an identifier" },
		{ "[{'name':'f','inputs':{}}]", "must be arrays" },
		{ "[{'name':'f','stateMutability':'View'}]", "must be pure, view" },
		{ "[{'type':'event','name':'E','inputs':[" INDEXED "," INDEXED "," INDEXED
		  "," INDEXED "]}]",
		  "too many" },
		{ "[{'type':'event','name':'E','inputs':[" INDEXED ",{'type':'bool[2]'}]},"
		  "{'type':'event','name':'E','inputs':[{'type':'bool[2]'}," INDEXED "]}]",
		  "their logs look the same" },
		{ WITH("{'name':'to','type':'uint7'}"), "f: to: 'uint7' is not a type" },
		{ WITH("{'type':'bytes33'}"), "is not a type" },
		{ WITH("{'type':'bool[0]'}"), "such as [3]" },
		{ WITH("{'type':'tuple'}"), "no \"components\"" },
		{ WITH("{'type':'bool[99][99]'}"), "more than 1024 values" },
		{ WITH("{'type':'bool[][][][][][][][][][][][][][][][][]'}"), "16 deep" },
	};

	for (size_t i = 0; i < COUNT(cases); i++)
		ck_assert_has(generate(cases[i][0]), cases[i][1]);
}

TEST(neither_of_two_functions_gets_the_name_that_both_want)
{
	const char *text = generate("[{'name':'name'},{'name':'NAME'}]");

	ck_assert_has(text, "int c_name_06fdde03(");
	ck_assert_lacks(text, "int c_name(");
}
