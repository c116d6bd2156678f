/* The module as a whole: its names, imports and descriptors. */
#include "typescript.h"

/* Globals that the module uses or must not declare. Keywords never start with a capital. */
static const char globals[] = "AsyncIterable Infinity NaN Object Promise Record Uint8Array";

static bool is_emitted(const struct model_file *file)
{
	return file->is_used && !file->is_well_known;
}

/* Returns NULL for a type that the module never mentions. */
static const char *claim_type(struct typescript *ts, const struct model_file *file,
			      const char *local_name, const char *flat_name)
{
	if (file->is_well_known)
		return gen_printf("wkt.%s", code_replace(local_name, ".", "_"));
	return file->is_used ? scope_claim(&ts->scope, flat_name) : NULL;
}

static void claim_schemas(struct typescript *ts, struct typescript_name *names, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (names[i].type)
			names[i].schema = scope_claim(&ts->scope,
						      gen_printf("%sSchema", names[i].type));
}

/* The user's types come first, so they keep their names after a clash with a derived name. */
static void claim_names(struct typescript *ts, const struct model *model)
{
	ts->messages = gen_take(model->n_messages * sizeof *ts->messages);
	ts->enums = gen_take(model->n_enums * sizeof *ts->enums);
	for (size_t i = 0; i < model->n_messages; i++) {
		const struct model_message *type = model->messages[i];

		ts->messages[i].type =
			claim_type(ts, type->file, type->local_name, type->flat_name);
	}
	for (size_t i = 0; i < model->n_enums; i++) {
		const struct model_enum *type = model->enums[i];

		ts->enums[i].type =
			claim_type(ts, type->file, type->local_name, type->flat_name);
	}
	claim_schemas(ts, ts->messages, model->n_messages);
	claim_schemas(ts, ts->enums, model->n_enums);
}

static bool has_types(const struct model *model)
{
	for (size_t i = 0; i < model->n_files; i++) {
		const struct model_file *file = &model->files[i];

		if (is_emitted(file) && file->types.n_messages + file->types.n_enums > 0)
			return true;
	}
	return false;
}

static bool has_messages(const struct model *model)
{
	for (size_t i = 0; i < model->n_messages; i++)
		if (is_emitted(model->messages[i]->file))
			return true;
	return false;
}

static bool has_methods(const struct model *model)
{
	for (size_t i = 0; i < model->n_services; i++)
		if (model->services[i]->n_methods > 0)
			return true;
	return false;
}

static void write_imports(struct code *code, const struct model *model)
{
	for (size_t i = 0; i < model->n_files; i++) {
		if (model->files[i].is_source)
			typescript_doc(code, model->files[i].doc, "");
		code_blank(code, 1);
	}
	code_line(code, "import * as protobuf from \"@bufbuild/protobuf\";");
	if (has_types(model))
		code_line(code,
			  "import type * as codegen from \"@bufbuild/protobuf/codegenv2\";");
	code_line(code, "import { base64Decode } from \"@bufbuild/protobuf/wire\";");
	code_line(code, "import * as wkt from \"@bufbuild/protobuf/wkt\";");
	if (model->n_services > 0)
		code_line(code, "import * as cell from \"cell-runtime\";");
}

static void write_registry(struct code *code)
{
	code_blank(code, 1);
	code_line(
		code,
		"const descriptors = base64Decode(encodedDescriptors());\n"
		"\n"
		"/** All types of this module, for Any and for JSON. */\n"
		"export const registry: protobuf.FileRegistry = protobuf.createFileRegistry(\n"
		"  protobuf.fromBinary(wkt.FileDescriptorSetSchema, descriptors),\n"
		");");
}

/* This imports nothing, so the module also works with an older runtime, or with none. */
static void write_message_schema(struct code *code)
{
	code_blank(code, 1);
	code_line(
		code,
		"type Schema$<Shape extends protobuf.Message> = codegen.GenMessage<Shape> & {\n"
		"  /** For \"cell-runtime/host\". */\n"
		"  readonly cell?: {\n"
		"    protobuf: object;\n"
		"    descriptors: Uint8Array;\n"
		"    types?: (init: protobuf.MessageInitShape<codegen.GenMessage<Shape>>) => Shape;\n"
		"  };\n"
		"};\n"
		"\n"
		"function messageSchema(name: string): unknown {\n"
		"  const value = { protobuf, descriptors };\n"
		"  return Object.defineProperty(registry.getMessage(name), \"cell\", { value });\n"
		"}");
}

static void write_codec(struct code *code)
{
	code_blank(code, 1);
	code_line(
		code,
		"function codec<Desc extends protobuf.DescMessage>(\n"
		"  schema: Desc,\n"
		"): cell.Codec<protobuf.MessageInitShape<Desc>, protobuf.MessageShape<Desc>> {\n"
		"  return cell.messageCodec(protobuf, schema);\n"
		"}");
}

/* A function is hoisted, so this bulk can stand at the end of the file. */
static void write_descriptors(struct code *code, const struct model *model)
{
	code_blank(code, 1);
	code_open(code, "function encodedDescriptors(): string {");
	code_open(code, "return [");
	code_chunks(code, "\"", blob_base64(descriptor_set(model, NULL)),
		    TYPESCRIPT_WIDTH - 8, "\",");
	code_close(code, "].join(\"\");");
	code_close(code, "}");
}

static int emit(struct job *job)
{
	const struct model *model = job->model;
	struct typescript ts = {
		.job = job,
		.code = job_file(job, gen_printf("%s.ts", model->name)),
		.scope = { .keywords = globals },
	};

	claim_names(&ts, model);
	write_imports(ts.code, model);
	write_registry(ts.code);
	for (size_t i = 0; i < model->n_messages; i++)
		if (is_emitted(model->messages[i]->file))
			typescript_message(&ts, model->messages[i]);
	for (size_t i = 0; i < model->n_enums; i++)
		if (is_emitted(model->enums[i]->file))
			typescript_enum(&ts, model->enums[i]);
	for (size_t i = 0; i < model->n_services; i++)
		typescript_service(&ts, model->services[i]);
	if (has_messages(model))
		write_message_schema(ts.code);
	if (has_methods(model))
		write_codec(ts.code);
	write_descriptors(ts.code, model);
	return 0;
}

const struct emitter typescript_emitter = {
	.language = "typescript",
	.comment = "//",
	.indent = "  ",
	.has_groups = true,
	.emit = emit,
};
