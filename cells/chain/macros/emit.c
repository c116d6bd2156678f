/* The functions of a contract. Each makes one call of client/contract.c. */
#include "emit.h"

#define NEXT ",\n\t"

/* An entry, and its names in C. */
struct subject {
	const struct model_entry *entry;
	const char *stem;     /* "token_balance_of" */
	const char *symbol;   /* of its struct cell_abi_entry */
	const char *in, *out; /* the structs of its inputs and outputs */
};

static const char *stem_of(const char *prefix, const struct model_entry *entry)
{
	static const char *const endings[] = {
		[MODEL_FUNCTION] = "", [MODEL_EVENT] = "_event", [MODEL_ERROR] = "_error"
	};
	struct gen_text stem = { 0 };

	gen_put(&stem, "%s_%s", prefix, model_snake(entry->name));
	for (size_t i = 0; entry->is_overloaded && i < entry->inputs.n_parts; i++)
		gen_put(&stem, "_%s", entry->inputs.parts[i].label);
	gen_add(&stem, endings[entry->kind]);
	return stem.bytes;
}

static const char *selector_of(const struct model_entry *entry)
{
	const struct cell_bytes32 hash =
		cell_keccak256(entry->signature, strlen(entry->signature));
	const size_t len = entry->kind == MODEL_EVENT ? sizeof hash : 4;
	struct gen_text text = { 0 };

	if (entry->is_anonymous)
		return "NULL";
	for (size_t i = 0; i < len; i++)
		gen_put(&text, "\\x%02x", hash.bytes[i]);
	return gen_printf("\"%s\"", text.bytes);
}

/* Write the structs and the tables of ENTRY, which is the contract's INDEXth. */
static struct subject entry_describe(struct emitter *to, const struct model_entry *entry,
				     size_t index)
{
	const char *symbol = gen_printf("cell_chain_%s_%zu", to->prefix, index);
	const char *inputs = gen_printf("%s_inputs", symbol), *outputs = "NULL";
	struct subject it = { .entry = entry,
			      .stem = stem_of(to->prefix, entry),
			      .symbol = symbol,
			      .in = gen_printf("struct %s_in", symbol),
			      .out = gen_printf("struct %s_out", symbol) };

	if (entry->kind != MODEL_FUNCTION)
		it.in = emit_name(to, gen_printf("struct %s", it.stem), entry->identity);
	if (entry->outputs.n_parts > 1)
		it.out = emit_name(to, gen_printf("struct %s_result", it.stem),
				   entry->identity);
	emit_table(to, inputs, &entry->inputs, emit_struct(to, it.in, &entry->inputs));
	if (entry->outputs.n_parts) {
		outputs = gen_printf("%s_outputs", symbol);
		emit_table(to, outputs, &entry->outputs,
			   emit_struct(to, it.out, &entry->outputs));
	}
	gen_put(&to->tables,
		"static const struct cell_abi_entry %s = {\n\t\"%s\", %s, %s, %s\n};\n\n",
		symbol, entry->name, selector_of(entry), inputs, outputs);
	return it;
}

/* Each of PARAMETERS begins with NEXT. The function returns what cell_chain_VERB() does. */
static void function_put(struct emitter *to, const char *name, const char *parameters,
			 const char *verb, const char *arguments)
{
	gen_put(&to->functions,
		"__attribute__((unused)) static inline int %s(struct cell_call *cell_call%s)\n"
		"{\n\treturn cell_chain_%s(cell_call, %s);\n}\n\n",
		name, parameters, verb, arguments);
}

static const char *name_of(struct emitter *to, const struct subject *it, const char *ending)
{
	return emit_name(to, gen_printf("%s%s", it->stem, ending), it->entry->identity);
}

static const char *parameters_of(struct emitter *to, const struct model_type *inputs)
{
	struct gen_text text = { 0 };

	for (size_t i = 0; i < inputs->n_parts; i++) {
		const char *name = gen_printf("arg_%s", inputs->parts[i].row.name);

		gen_put(&text, NEXT "%s", emit_variable(to, &inputs->parts[i], name));
	}
	return text.bytes ?: "";
}

/* The entry, and the parameters as one struct. */
static const char *arguments_of(const struct subject *it)
{
	struct gen_text text = { 0 };

	for (size_t i = 0; i < it->entry->inputs.n_parts; i++)
		gen_put(&text, "%sarg_%s", i ? ", " : "",
			it->entry->inputs.parts[i].row.name);
	return gen_printf("&%s,\n\t\t&(%s){ %s }", it->symbol, it->in, text.bytes ?: "0");
}

/* A struct with one member has the layout of that member. */
static const char *result_of(struct emitter *to, const struct subject *it)
{
	const struct model_type *outputs = &it->entry->outputs;

	if (!outputs->n_parts)
		return "";
	if (outputs->n_parts == 1)
		return gen_printf(NEXT "%s",
				  emit_variable(to, outputs->parts, "*ret_result"));
	return gen_printf(NEXT "%s *ret_result", it->out);
}

static void callers_put(struct emitter *to, const char *contract, const struct subject *it)
{
	const struct model_entry *entry = it->entry;
	const char *parameters = parameters_of(to, &entry->inputs);
	const char *arguments = arguments_of(it);
	const char *wei = "NULL";

	function_put(to, name_of(to, it, "_encode"),
		     gen_printf("%s" NEXT "struct cell_bytes *ret_data", parameters),
		     "encode", gen_printf("%s, ret_data", arguments));
	if (entry->is_payable) {
		parameters = gen_printf(NEXT "struct cell_uint256 cell_wei%s", parameters);
		wei = "&cell_wei";
	}
	arguments = gen_printf("&%s, %s, %s", contract, arguments, wei);
	function_put(to, name_of(to, it, entry->is_view ? "" : "_simulate"),
		     gen_printf("%s%s", parameters, result_of(to, it)), "read",
		     gen_printf("%s, %s", arguments,
				entry->outputs.n_parts ? "ret_result" : "NULL"));
	if (entry->is_view)
		return;
	function_put(to, name_of(to, it, ""),
		     gen_printf(NEXT "const char *cell_reference%s" NEXT
				     "struct chain_receipt *cell_receipt",
				parameters),
		     "send", gen_printf("%s, cell_reference, cell_receipt", arguments));
}

static void entry_put(struct emitter *to, const char *contract, const struct subject *it)
{
	gen_put(&to->functions, "/* %s */\n", it->entry->signature);
	switch (it->entry->kind) {
	case MODEL_FUNCTION: callers_put(to, contract, it); break;
	case MODEL_EVENT:
		function_put(to, name_of(to, it, "_decode"),
			     gen_printf(NEXT "struct cell_chain_log cell_from, %s *ret_event",
					it->in),
			     "decode_event",
			     gen_printf("&%s, &%s, cell_from, ret_event", contract,
					it->symbol));
		break;
	case MODEL_ERROR:
		function_put(to, name_of(to, it, "_decode"),
			     gen_printf(NEXT "struct cell_bytes cell_from, %s *ret_error",
					it->in),
			     "decode_error",
			     gen_printf("&%s, cell_from, ret_error", it->symbol));
		break;
	}
}

/* Every contract has these. They keep their names if the ABI has the same. */
static void common_put(struct emitter *to, const char *contract)
{
	static const struct {
		const char *verb, *parameters, *arguments;
	} common[] = {
		{ "wait",
		  NEXT "const char *cell_reference, struct chain_receipt *cell_receipt",
		  "cell_reference, cell_receipt" },
		{ "find",
		  NEXT "const char *cell_reference, struct chain_receipt *cell_receipt",
		  "cell_reference, cell_receipt" },
		{ "describe", NEXT "struct cell_chain_setup *ret_setup", "ret_setup" },
	};

	for (size_t i = 0; i < sizeof common / sizeof *common; i++) {
		const char *name = gen_printf("%s_%s", to->prefix, common[i].verb);

		(void)emit_name(to, name, "");
		function_put(to, name, common[i].parameters,
			     gen_printf("contract_%s", common[i].verb),
			     gen_printf("&%s, %s", contract, common[i].arguments));
	}
}

static void list_put(struct emitter *to, const char *contract, const char *name,
		     struct gen_text entries)
{
	gen_put(&to->tables,
		"static const struct cell_abi_entry *const %s_%s[] = {\n%s\tNULL\n};\n",
		contract, name, entries.bytes ?: "");
}

static void contract_put(struct emitter *to, const char *account,
			 const struct model_entry *entry)
{
	const char *contract = gen_printf("cell_chain_%s_contract", to->prefix);
	struct gen_text errors = { 0 }, events = { 0 };

	common_put(to, contract);
	for (size_t i = 0; entry; entry = entry->next, i++) {
		const struct subject it = entry_describe(to, entry, i);

		entry_put(to, contract, &it);
		if (entry->kind == MODEL_ERROR)
			gen_put(&errors, "\t&%s,\n", it.symbol);
		if (entry->kind == MODEL_EVENT)
			gen_put(&events, "\t&%s,\n", it.symbol);
	}
	list_put(to, contract, "errors", errors);
	list_put(to, contract, "events", events);
	gen_put(&to->tables,
		"static const struct cell_chain_contract %s = {\n\t\"%s\", \"%s\", %s_errors, %s_events\n};\n\n",
		contract, to->prefix, account, contract, contract);
}

const char *emit_contract(const char *name, const char *account,
			  const struct model_entry *entries)
{
	struct emitter to = { .prefix = name };

	/* The first run finds the names that clash. So no name depends on the ABI's order. */
	contract_put(&to, account, entries);
	to = (struct emitter){ .prefix = name, .owners = to.owners };
	contract_put(&to, account, entries);
	return gen_printf("%s%s%s", to.structs.bytes, to.tables.bytes, to.functions.bytes);
}
