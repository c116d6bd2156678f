/* The model of a schema, and the refusal of descriptors that protoc would never write. */
#include "codegen/model/bundle.h"
#include "codegen/disk.h"
#include "codegen/generate.h"
#include "codegen/protoc.h"

#include "run.h"

#include <string.h>

#define PROTO3 "syntax = 'proto3';\n"

static struct model model;
static struct cell_error err;

static void source_write(const char *folder, const char *name, const char *text)
{
	const struct blob content = { (const uint8_t *)text, strlen(text) };

	ck_assert_int_eq(disk_create(gen_printf("%s/%s", folder, name), content, NULL), 0);
}

/* A is a.proto. It may import B as b.proto. */
static struct blob compile(const char *a, const char *b)
{
	const char *const argv[] = {
		"protoc",  "-oset", "--include_imports", "--include_source_info",
		"a.proto", NULL
	};
	const char *folder;
	struct blob set;
	char *log;

	ck_assert_int_eq(scratch_open(&folder, NULL), 0);
	source_write(folder, "a.proto", a);
	source_write(folder, "b.proto", b);
	ck_assert_msg(protoc_run(folder, argv, &log, &err) == 0, "%s", err.text);
	ck_assert_int_eq(disk_read(gen_printf("%s/set", folder), &set, NULL), 0);
	scratch_close();
	return set;
}

static int build(struct blob set)
{
	const struct codegen_schema schema = { .file_descriptor_set = set.bytes,
					       .n_file_descriptor_set = set.len,
					       .cell = "",
					       .origin = "" };
	struct bundle bundle;
	int r = bundle_build(&bundle, &schema, 1, &err);

	return r < 0 ? r : model_build(&model, &bundle, &err);
}

GEN_TEST(describes_fields)
{
	const struct model_field *f;

	ck_assert_int_eq(
		build(compile(PROTO3
			      "service S {} message M {\n"
			      "// Above.\nint32 plain = 1 [deprecated = true]; // Behind.\n"
			      "optional int32 maybe = 2; repeated int32 many = 3;"
			      "map<string, M> by_name = 4; oneof one { N n = 5; L l = 6; } }"
			      "message N { M m = 1; } message L { repeated M m = 1; }",
			      "")),
		0);
	f = model.messages[0]->fields;
	ck_assert_uint_eq(model.n_messages, 3);
	ck_assert_uint_eq(model.messages[0]->n_oneofs, 1);
	ck_assert_str_eq(f[0].doc, "Above.\n\nBehind.");
	ck_assert(f[0].is_deprecated && !f[0].has_presence);
	ck_assert(f[1].has_presence && !f[1].oneof);
	ck_assert(f[2].is_repeated && f[2].is_packed);
	ck_assert(!f[3].is_repeated && f[3].map_key->kind == GEN_STRING);
	ck_assert_ptr_eq(f[3].map_value->message, model.messages[0]);
	ck_assert(f[4].is_recursive && !f[5].is_recursive);
	ck_assert_ptr_eq(f[4].oneof->fields[1], &f[5]);
}

GEN_TEST(describes_services)
{
	const struct model_method *m;

	ck_assert_int_eq(
		build(compile(
			PROTO3
			"package cell.my_shop.v1; import 'b.proto';"
			"import 'google/protobuf/any.proto'; message M {} service S {"
			"rpc Get(M) returns (M) { option idempotency_level = IDEMPOTENT; }"
			"rpc Put(M) returns (common.v1.Empty);"
			"rpc Fill(stream M) returns (common.v1.Empty); }",
			PROTO3 "package cell.common.v1; message Empty {}")),
		0);
	m = model.services[0]->methods;
	ck_assert_str_eq(model.services[0]->cell, "my-shop");
	ck_assert_uint_eq(m[0].hash, cell_method_hash("cell.my_shop.v1.S/Get"));
	ck_assert(m[0].is_idempotent && !m[1].is_idempotent);
	ck_assert(!m[0].is_one_way && m[1].is_one_way && !m[2].is_one_way);
	ck_assert(model.files[0].is_used && !model.files[0].is_source);
	ck_assert(!model.files[1].is_used && model.files[1].is_well_known);
}

GEN_TEST(gives_each_service_of_a_shared_file_its_cell)
{
	static const char *const services[] = { "shop.A", "shop.Both", "shop.B" };
	const struct blob set =
		compile(PROTO3 "package shop; service A {} service Both {} service B {}", "");
	struct codegen_schema schemas[2];
	const struct codegen_request request = {
		.language = "c", .package = "", .schemas = schemas, .n_schemas = 2
	};
	struct codegen_output output;
	const char *at;

	for (size_t i = 0; i < 2; i++)
		schemas[i] = (struct codegen_schema){ .file_descriptor_set = set.bytes,
						      .n_file_descriptor_set = set.len,
						      .services = services + i,
						      .n_services = 2,
						      .cell = i ? "b" : "a",
						      .origin = "" };
	ck_assert_msg(generate(&request, NULL, &output, &err) == 0, "%s", err.text);
	at = strstr(output.files[1].text, "CELL_REF(\"a\")");
	at = strstr(at ?: "", "CELL_REF(\"shop\")");
	ck_assert_ptr_nonnull(strstr(at ?: "", "CELL_REF(\"b\")"));
}

GEN_TEST(merges_copies_of_a_file_that_end_a_method_differently)
{
	const struct blob sets[] = {
		compile(PROTO3 "message M {} service S { rpc A(M) returns (M); }", ""),
		compile(PROTO3 "message M {} service S { rpc A(M) returns (M) {} }", ""),
	};
	struct codegen_schema schemas[2];
	struct bundle bundle;

	for (size_t i = 0; i < 2; i++)
		schemas[i] = (struct codegen_schema){ .file_descriptor_set = sets[i].bytes,
						      .n_file_descriptor_set = sets[i].len,
						      .cell = "",
						      .origin = "" };
	ck_assert_int_eq(bundle_build(&bundle, schemas, 2, &err), 0);
	ck_assert_uint_eq(bundle.n_files, 1);
}

GEN_TEST(gives_unique_flat_names)
{
	const char *names = "";

	ck_assert_int_eq(
		build(compile(
			PROTO3
			"package a.v1; import 'b.proto'; service S {}"
			"message Item { message Id {} } message ItemId {}"
			"message foo_bar {} message FOOBAR {}"
			"enum Size { option allow_alias = true; SIZE_S = 0; SIZE_M = 0; }"
			"enum Dim { DIM_NONE = 0; DIM_2D = 1; }",
			PROTO3 "package b.v1; message Item {}")),
		0);
	for (size_t i = 0; i < model.n_messages; i++)
		names = gen_printf("%s %s", names, model.messages[i]->flat_name);
	ck_assert_str_eq(names, " BItem Item AItemId ItemId FooBar FOOBAR2");
	ck_assert_str_eq(model.enums[0]->values[1].short_name, "M");
	ck_assert(model.enums[0]->values[1].is_alias);
	ck_assert_str_eq(model.enums[1]->values[0].short_name, "DIM_NONE");
}

GEN_TEST(keeps_directives_out_of_descriptors)
{
	ck_assert_int_eq(build(compile(PROTO3 "//go:generate true\nservice S {}", "")), 0);
	ck_assert_str_eq(
		model.files[0].proto->source_code_info->location[0]->leading_comments,
		" go:generate true\n");
}

static void refusal_check(const set_proto *set, const char *words)
{
	ck_assert_msg(build(descriptor_pack(&set->base)) == CELL_INVALID_ARGUMENT, "%s",
		      words);
	ck_assert_msg(strstr(err.text, words), "'%s' lacks '%s'", err.text, words);
}

/* With MEMBER changed to VALUE, the variable `set` is refused with WORDS. */
#define REFUSED(member, value, words)                                                        \
	do {                                                                                 \
		typeof(member) kept = (member);                                              \
		(member) = (typeof(member))(value);                                          \
		refusal_check(set, words);                                                   \
		(member) = kept;                                                             \
	} while (0)

GEN_TEST(refuses_broken_descriptors)
{
	set_proto *set = descriptor_unpack(compile(
		"syntax = 'proto2'; import 'b.proto'; option java_package = 'a';"
		"message M { optional int32 i = 1 [default = -2147483648]; optional B b = 2;"
		"map<int32, int32> m = 3; optional double d = 4 [default = -inf];"
		"optional bytes y = 5 [default = '\\377\"']; }"
		"service S { rpc A(M) returns (M); rpc Z(M) returns (M); }",
		PROTO3 "message B {}"));
	file_proto *a = set->file[1];
	message_proto *m = a->message_type[0];

	ck_assert_int_eq(build(descriptor_pack(&set->base)), 0);
	REFUSED(a->name, "../a.proto", "not a safe file name");
	REFUSED(a->name, NULL, "malformed");
	REFUSED(a->package, "a;b", "package");
	REFUSED(a->syntax, "editions", "only proto2 and proto3");
	REFUSED(a->dependency[0], "c.proto", "'c.proto', which is missing");
	REFUSED(a->dependency[0], "a.proto", "imports itself");
	REFUSED(a->n_dependency, 0, "M.b has a type that is not defined");
	REFUSED(a->n_service, 0, "has no service");
	REFUSED(a->options->java_package, "../a", "java_package");
	REFUSED(a->options->go_package, "a\"\n", "go_package");
	REFUSED(m->name, "M()", "identifier");
	REFUSED(m->field[1]->name, "i", "M.i is defined twice");
	REFUSED(m->field[1]->number, 1, "number of another field");
	REFUSED(m->field[1]->type, 99, "M.b has no type");
	REFUSED(m->field[1]->type_name, ".M.MEntry", "malformed map");
	REFUSED(m->nested_type[0]->field[0]->type, m->field[3]->type, "malformed map entry");
	REFUSED(m->field[0]->default_value, "2147483648", "M.i has an invalid default");
	REFUSED(m->field[3]->default_value, "1; f()", "M.d has an invalid default");
	REFUSED(m->field[4]->default_value, "\\", "M.y has an invalid default");
	REFUSED(a->service[0]->method[0]->input_type, ".M.MEntry", "there is no message");
	REFUSED(a->service[0]->method[1]->name, "A", "same hash");
}

/* A cell's own file may have the name of a file that OPS imports. */
GEN_TEST(resolves_an_import_within_its_own_set)
{
	set_proto *ops = descriptor_unpack(
		compile(PROTO3 "package cell.ops.v1; import 'b.proto'; service Ops {}",
			PROTO3));
	set_proto *own = descriptor_unpack(
		compile(PROTO3 "import 'b.proto'; service S { rpc A(B) returns (B); }",
			PROTO3 "message B {}"));

	own->file =
		(file_proto *[]){ ops->file[0], ops->file[1], own->file[0], own->file[1] };
	own->n_file = 4;
	ck_assert_int_eq(build(descriptor_pack(&own->base)), 0);
	ck_assert_uint_eq(model.n_services, 1);
}

GEN_TEST(refuses_nesting_that_would_overflow_the_stack)
{
	const size_t levels = 400000, size = 4 * levels;
	uint8_t *bytes = gen_take(size), *at = bytes;

	/* Each level is a tag and a length of three bytes. */
	for (size_t i = 0; i < levels; i++) {
		size_t rest = size - 4 * (i + 1);

		*at++ = i == 0 ? 0x0a : i == 1 ? 0x22 : 0x1a;
		*at++ = (uint8_t)(rest | 0x80);
		*at++ = (uint8_t)(rest >> 7 | 0x80);
		*at++ = (uint8_t)(rest >> 14);
	}
	ck_assert_int_eq(build((struct blob){ bytes, size }), CELL_INVALID_ARGUMENT);
}
