/* The structs of a contract, and the tables that describe them to the codec. */
#include "emit.h"

#include <cell/internal/text.h>

const char *emit_name(struct emitter *to, const char *name, const char *identity)
{
	const char *owner = map_put_with(&to->owners, name, identity, gen_take);
	char hex[CELL_CHAIN_HEX_SIZE(4)];

	if (!owner || strcmp(owner, identity) == 0)
		return name;
	(void)map_put_with(&to->owners, name, "", gen_take);
	(void)cell_chain_hex_format(cell_keccak256(identity, strlen(identity)).bytes, 4, hex);
	return gen_printf("%s_%s", name, hex + strlen("0x"));
}

const char *emit_variable(struct emitter *to, const struct model_type *type,
			  const char *declarator)
{
	const char *c_type = emit_type(to, type);

	return gen_printf("%s%s%s", c_type, len_before(c_type, "*") ? "" : " ", declarator);
}

static const char *members_of(struct emitter *to, const struct model_type *type)
{
	struct gen_text text = { 0 };

	if (type->row.kind == CELL_ABI_BLOCK)
		return gen_printf("\tuint8_t bytes[%u];\n", type->row.length);
	if (type->row.kind == CELL_ABI_LIST)
		return gen_printf("\tsize_t n;\n\t%s;\n",
				  emit_variable(to, type->parts, "const *items"));
	if (type->row.kind == CELL_ABI_ARRAY)
		return gen_printf("\t%s[%u];\n", emit_variable(to, type->parts, "items"),
				  type->row.length);
	for (size_t i = 0; i < type->n_parts; i++)
		gen_put(&text, "\t%s;\n",
			emit_variable(to, &type->parts[i], type->parts[i].row.name));
	return text.bytes ?: "\tchar unused;\n";
}

const char *emit_struct(struct emitter *to, const char *c_type, const struct model_type *type)
{
	if (!map_put_with(&to->written, c_type, c_type, gen_take))
		gen_put(&to->structs, "%s {\n%s};\n\n", c_type, members_of(to, type));
	return c_type;
}

/* Types with the same text here share a struct. */
static void identity_put(struct gen_text *text, const struct model_type *type)
{
	gen_put(text, "%s(", type->label);
	for (size_t i = 0; i < type->n_parts; i++) {
		gen_put(text, "%s:", type->parts[i].row.name ?: "");
		identity_put(text, &type->parts[i]);
	}
	gen_add(text, ")");
}

static const char *integer_type(const char *name, uint32_t n_bytes)
{
	for (unsigned bits = 8; bits <= 64; bits *= 2)
		if (8 * n_bytes <= bits)
			return gen_printf("%s%u_t", name, bits);
	return gen_printf("struct cell_%s256", name);
}

const char *emit_type(struct emitter *to, const struct model_type *type)
{
	struct gen_text identity = { 0 };
	const char *wanted;

	switch (type->row.kind) {
	case CELL_ABI_UINT: return integer_type("uint", type->row.length);
	case CELL_ABI_INT: return integer_type("int", type->row.length);
	case CELL_ABI_BOOL: return "bool";
	case CELL_ABI_ADDRESS: return "struct cell_chain_address";
	case CELL_ABI_BYTES: return "struct cell_bytes";
	case CELL_ABI_STRING: return "const char *";
	default: break;
	}
	if (type->row.kind == CELL_ABI_BLOCK && type->row.length == 32)
		return "struct cell_bytes32";
	identity_put(&identity, type);
	wanted = gen_printf("struct %s_%s", to->prefix, type->label);
	return emit_struct(to, emit_name(to, wanted, identity.bytes), type);
}

static void rows_put(struct emitter *to, const struct model_type *type, const char *c_type,
		     const char *offset)
{
	static const char *const kinds[] = {
		[CELL_ABI_UINT] = "UINT",     [CELL_ABI_INT] = "INT",
		[CELL_ABI_BOOL] = "BOOL",     [CELL_ABI_ADDRESS] = "ADDRESS",
		[CELL_ABI_BLOCK] = "BLOCK",   [CELL_ABI_BYTES] = "BYTES",
		[CELL_ABI_STRING] = "STRING", [CELL_ABI_LIST] = "LIST",
		[CELL_ABI_ARRAY] = "ARRAY",   [CELL_ABI_TUPLE] = "TUPLE",
	};
	const struct cell_abi_type *row = &type->row;

	gen_put(&to->tables, "\t{ CELL_ABI_%s, \"%s\", %u, %u, %u, sizeof(%s), %s, %d },\n",
		kinds[row->kind], row->name ?: "", row->length, row->n_rows, row->n_words,
		c_type, offset, row->is_indexed);
	for (size_t i = 0; i < type->n_parts; i++) {
		const struct model_type *part = &type->parts[i];
		const char *part_offset = "0";

		if (row->kind == CELL_ABI_TUPLE)
			part_offset = gen_printf("offsetof(%s, %s)", c_type, part->row.name);
		rows_put(to, part, emit_type(to, part), part_offset);
	}
}

void emit_table(struct emitter *to, const char *name, const struct model_type *tuple,
		const char *c_type)
{
	gen_put(&to->tables, "static const struct cell_abi_type %s[] = {\n", name);
	rows_put(to, tuple, c_type, "0");
	gen_add(&to->tables, "};\n");
}
