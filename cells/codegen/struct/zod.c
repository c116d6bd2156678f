/* A TypeScript module for zod 4. */
#include "struct.h"

#include "../base/array.h"
#include "../typescript/typescript.h"

#include <inttypes.h>

/* Every object has these, so zod cannot tell that such a field is absent. */
#define INHERITED                                                                            \
	"__proto__ constructor hasOwnProperty isPrototypeOf propertyIsEnumerable "           \
	"toLocaleString toString valueOf"

static const char prelude[] =
	"// " STRUCT_MARK "\n"
	"\n"
	"import { z } from \"zod\";\n"
	"\n"
	"/** Helpers. They are exported only because some models use none. */\n"
	"export const _ = {\n"
	"  text: z.string().regex(/^" PATTERN_TEXT "$/u, \"must be Unicode without NUL\"),\n"
	"  email: z.regex(/^" PATTERN_EMAIL "$/, \"must be an e-mail address\"),\n"
	"  time: z.iso.datetime({ offset: true }).regex(/^" PATTERN_TIME "$/),\n"
	"  count: (unit: string, measure: (it: never) => number, min: number, max: number) =>\n"
	"    z.refine(\n"
	"      (it) => measure(it as never) >= min && measure(it as never) <= max,\n"
	"      `must have ${String(min)} to ${String(max)} ${unit}`,\n"
	"    ),\n"
	"  bytes: (it: string) => new TextEncoder().encode(it).length,\n"
	"  characters: (it: string) => Array.from(it).length,\n"
	"  entries: (it: object) => Object.keys(it).length,\n"
	"  // A larger number than z.int() has lost digits in JSON.parse().\n"
	"  wide: (value: z.ZodType<bigint, bigint>) =>\n"
	"    z.codec(z.union([z.string().regex(/^" PATTERN_INTEGER
	"$/), z.int()]), value, {\n"
	"      decode: (it) => BigInt(it),\n"
	"      encode: (it) => String(it),\n"
	"    }),\n"
	"  real: (finite: z.ZodNumber, ...words: string[]) =>\n"
	"    z.codec(z.union([finite, z.enum(words)]), z.custom<number>(), {\n"
	"      decode: (it) => Number(it),\n"
	"      encode: (it) => (Number.isFinite(it) ? it : String(it)),\n"
	"    }),\n"
	"};\n";

static const char *count_of(const char *unit, struct span span)
{
	if (!span.min && span.max == SPAN_MAX)
		return "";
	return gen_printf(".check(_.count(\"%s\", _.%s, %" PRId64 ", %" PRId64 "))", unit,
			  unit, span.min, span.max);
}

static const char *real_of(const struct model_limits *it)
{
	const char *finite =
		gen_printf("z.number()%s%s", it->min ? gen_printf(".min(%s)", it->min) : "",
			   it->max ? gen_printf(".max(%s)", it->max) : "");

	return it->n_words ? gen_printf("_.real(%s, %s)", finite,
					struct_list(it->words, it->n_words, true))
			   : finite;
}

static const char *value_of(const struct model_field *field)
{
	const struct model_limits *it = field->limits;
	const char *choices =
		struct_list(it->choices, it->n_choices, field->kind == GEN_STRING);

	switch (field->kind) {
	case GEN_MESSAGE: return field->message->flat_name;
	case GEN_BOOL: return "z.boolean()";
	case GEN_FLOAT:
	case GEN_DOUBLE: return real_of(it);
	case GEN_BYTES:
		return gen_printf(
			"z.string().regex(/^%s$/, \"must be base64 of the right length\")",
			pattern_base64(it));
	case GEN_STRING:
		return gen_printf("%s%s%s%s",
				  *choices ? gen_printf("z.literal([%s])", choices)
					   : "_.text",
				  it->is_email ? ".check(_.email)" : "",
				  count_of("bytes", it->bytes),
				  count_of("characters", it->characters));
	case GEN_ENUM:
		return *choices ? gen_printf("z.literal([%s, %s])",
					     struct_list(it->names, it->n_names, true),
					     choices)
				: field->enumeration->flat_name;
	case GEN_INT64:
	case GEN_UINT64:
		if (it->is_time)
			return "_.time";
		return *choices ? gen_printf("_.wide(z.literal([%sn]))",
					     code_replace(choices, ",", "n,"))
				: gen_printf("_.wide(z.bigint().min(%sn).max(%sn))", it->min,
					     it->max);
	default:
		return *choices ? gen_printf("z.literal([%s])", choices)
				: gen_printf("z.int().min(%s).max(%s)", it->min, it->max);
	}
}

static const char *type_of(const struct model_field *field)
{
	const struct model_limits *it = field->limits;
	const struct model_field *key = field->map_key;

	/* A plain record would need all keys that are listed. */
	if (key)
		return gen_printf("z.%s(%s, %s)%s",
				  key->limits->n_choices ? "partialRecord" : "record",
				  key->kind == GEN_STRING
					  ? value_of(key)
					  : gen_printf("z.string().regex(/^%s$/)",
						       pattern_key(key)),
				  value_of(field->map_value), count_of("entries", it->items));
	if (!field->is_repeated)
		return value_of(field);
	if (it->fixed)
		return gen_printf("z.array(%s).length(%" PRId64 ").or(z.tuple([]))",
				  value_of(field), it->fixed);
	return gen_printf("z.array(%s)%s", value_of(field), count_of("entries", it->items));
}

/* As JSON has it. */
static const char *zero_of(const struct model_field *field)
{
	if (field->is_repeated)
		return "[]";
	switch (field->kind) {
	case GEN_MESSAGE: return "{}";
	case GEN_ENUM: return code_quote(field->enumeration->values[0].name);
	case GEN_STRING:
	case GEN_BYTES: return "\"\"";
	case GEN_BOOL: return "false";
	default: return field->limits->is_time ? "\"1970-01-01T00:00:00Z\"" : "0";
	}
}

static void message_put(struct job *job, struct code *code, const struct model_message *m)
{
	code_blank(code, 1);
	typescript_doc(code, m->doc, "");
	code_open(code, "export const %s = z.strictObject({", m->flat_name);
	for (const struct model_field *field = m->fields; field < m->fields + m->n_fields;
	     field++) {
		const char *name = field->json_name;

		if (name_is_in(name, INHERITED))
			(void)job_refuse(
				job, NULL,
				"%s.%s: every JavaScript object has '%s'; rename the member",
				m->name, field->name, name);
		typescript_doc(code, field->doc, "");
		code_line(code, "%s: %s%s,",
			  name_is_identifier(name) ? name : code_quote(name), type_of(field),
			  field->is_required ? ""
			  : field->has_presence
				  ? ".nullish()"
				  : gen_printf(".prefault(%s)", zero_of(field)));
	}
	code_close(code, "});");
	code_line(code, "export type %s = z.infer<typeof %s>;", m->flat_name, m->flat_name);
}

int zod_emit(struct job *job)
{
	const struct model *model = job->model;
	struct code *code = job_file(job, gen_printf("%s.ts", model->name));

	code_put(code, "%s", prelude);
	for (size_t i = 0; i < model->n_enums; i++) {
		const struct model_enum *e = model->enums[i];
		const char **names = NULL;
		size_t n = 0;

		for (size_t k = 0; k < e->n_values; k++)
			array_add(names, n, e->values[k].name);
		code_blank(code, 1);
		typescript_doc(code, e->doc, "");
		code_line(code, "export const %s = z.literal([%s]).or(z.int32());",
			  e->flat_name, struct_list(names, n, true));
		code_line(code, "export type %s = z.infer<typeof %s>;", e->flat_name,
			  e->flat_name);
	}
	for (size_t i = 0; i < model->n_messages; i++)
		message_put(job, code, model->messages[i]);
	return 0;
}
