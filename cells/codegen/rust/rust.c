/* The outline of the generated module. */
#include "rust.h"

static const char attributes[] =
	"// `cargo fmt` must leave this file as `cell generate --check` expects it.\n"
	"#![cfg_attr(rustfmt, rustfmt::skip)]\n"
	"// A program may use any part of this file.\n"
	"#![allow(dead_code, deprecated, unused_imports)]\n"
	"// The schema decides names, sizes and comments.\n"
	"#![allow(\n"
	"    missing_docs,\n"
	"    rustdoc::bare_urls,\n"
	"    clippy::enum_variant_names,\n"
	"    clippy::large_enum_variant,\n"
	"    clippy::len_without_is_empty,\n"
	"    clippy::should_implement_trait,\n"
	"    clippy::upper_case_acronyms,\n"
	"    clippy::wrong_self_convention\n"
	")]";

static void module_doc(struct rust *rust)
{
	const char *doc = "";

	for (size_t i = 0; i < rust->model->n_files; i++)
		if (rust->model->files[i].is_source)
			doc = code_paragraphs(doc, rust->model->files[i].doc);
	rust_comment(rust->code, "//!", doc);
}

/* Import the names that no type of the schema has. rust_path() spells out the others. */
static void imports(struct rust *rust)
{
	static const char *const names[] = { "Client",  "Context",  "Method",
					     "Options", "Receiver", "Result",
					     "Sender",  "Service",  "Upload" };
	struct code *code = rust->code;

	code_blank(code, 1);
	if (rust->model->n_services == 0) {
		code_line(code, "use cell_runtime::prost;");
		return;
	}
	if (!scope_has(&rust->types, "Future"))
		code_line(code, "use std::future::Future;");
	code_blank(code, 1);
	code_open(code, "use cell_runtime::{");
	for (size_t i = 0; i < sizeof names / sizeof *names; i++)
		if (!scope_has(&rust->types, names[i]))
			code_put(code, "%s, ", names[i]);
	code_line(code, "blocking, prost,");
	code_close(code, "};");
}

static void schemas(struct rust *rust)
{
	for (size_t i = 0; i < rust->model->n_files; i++) {
		const struct model_file *file = &rust->model->files[i];

		if (!rust->schemas[i])
			continue;
		code_blank(rust->code, 1);
		code_line(rust->code, "/// The `FileDescriptorSet` of `%s`.", file->name);
		rust_blob(rust->code, rust->schemas[i], descriptor_set(rust->model, file));
	}
}

/* The constant with the descriptors of all files. That of a service often has them. */
static const char *whole_schema(struct rust *rust)
{
	const struct model *model = rust->model;
	const struct blob all = descriptor_set(model, NULL);
	const char *name;

	for (size_t i = 0; i < model->n_files; i++)
		if (rust->schemas[i] &&
		    descriptor_set(model, &model->files[i]).len == all.len)
			return rust->schemas[i];
	name = scope_claim(&rust->values, "ALL_SCHEMAS");
	code_blank(rust->code, 1);
	code_line(rust->code, "/// The `FileDescriptorSet` of all files.");
	rust_blob(rust->code, name, all);
	return name;
}

/* The trait is a standard one, so the module also compiles with an older runtime. */
static void descriptions(struct rust *rust)
{
	static const char type[] = "(&'static str, &'static [u8])";
	struct code *code = rust->code;
	const char *schema = NULL;

	for (size_t i = 0; i < rust->model->n_messages; i++) {
		const struct model_message *message = rust->model->messages[i];

		if (!rust_defines(message->file) || message->is_empty)
			continue;
		schema = schema ?: whole_schema(rust);
		code_blank(code, 1);
		code_line(code, "/// The name and the schema, for `cell_runtime::host`.");
		code_open(code, "impl %s<%s> for %s {",
			  rust_path(rust, "std::convert::AsRef"), type, rust->messages[i]);
		code_open(code, "fn as_ref(&self) -> &%s {", type);
		code_line(code, "&(\"%s\", %s)", message->full_name, schema);
		code_close(code, "}");
		code_close(code, "}");
	}
}

static int emit(struct job *job)
{
	const struct model *model = job->model;
	struct rust rust = { .model = model,
			     .code = job_file(job, gen_printf("%s.rs", model->name)) };

	rust_names_init(&rust);
	module_doc(&rust);
	code_blank(rust.code, 1);
	code_line(rust.code, "%s", attributes);
	imports(&rust);
	for (size_t i = 0; i < model->n_messages; i++)
		if (rust_defines(model->messages[i]->file) && !model->messages[i]->is_empty)
			rust_message(&rust, model->messages[i]);
	for (size_t i = 0; i < model->n_enums; i++)
		if (rust_defines(model->enums[i]->file))
			rust_enum(&rust, model->enums[i]);
	for (size_t i = 0; i < model->n_services; i++)
		rust_service(&rust, model->services[i], rust.traits[i]);
	descriptions(&rust);
	schemas(&rust);
	return 0;
}

const struct emitter rust_emitter = {
	.language = "rust",
	.comment = "//",
	.indent = "    ",
	.has_groups = true,
	.emit = emit,
};
