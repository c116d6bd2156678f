/* A module for pydantic 2. Its own names start with '_', and those of fields never do. */
#include "struct.h"

#include "../python/python.h"

#include <inttypes.h>
#include <string.h>

/* A field of such a name would hide a type or a member of BaseModel. */
#define RESERVED                                                                             \
	PYTHON_KEYWORDS                                                                      \
	" bool bytes dict float int list str construct copy from_orm json "                  \
	"parse_file parse_obj parse_raw schema schema_json update_forward_refs validate "    \
	"model_computed_fields model_config model_construct model_copy model_dump "          \
	"model_dump_json model_extra model_fields model_fields_set model_json_schema "       \
	"model_parametrized_name model_post_init model_rebuild model_validate "              \
	"model_validate_json model_validate_strings"

static const char prelude[] =
	"# " STRUCT_MARK "\n"
	"\n"
	"import base64 as _base64\n"
	"import datetime as _datetime\n"
	"import re as _re\n"
	"from collections.abc import Callable as _Callable\n"
	"from typing import Annotated, Literal\n"
	"from typing import Any as _Any\n"
	"\n"
	"import pydantic as _p\n"
	"\n"
	"\n"
	"def _rule(passes: _Callable[[_Any], object], wanted: str) -> _p.AfterValidator:\n"
	"    def check(value: object) -> object:\n"
	"        if not passes(value):\n"
	"            raise ValueError(f\"must {wanted}\")\n"
	"        return value\n"
	"\n"
	"    return _p.AfterValidator(check)\n"
	"\n"
	"\n"
	"def _parse(pattern: str, read: _Callable[[str], object]) -> _p.BeforeValidator:\n"
	"    fits = _re.compile(pattern).fullmatch\n"
	"    return _p.BeforeValidator(lambda v: read(v) if isinstance(v, str) and fits(v) else v)\n"
	"\n"
	"\n"
	"def _json(write: _Callable[[_Any], str]) -> _p.PlainSerializer:\n"
	"    return _p.PlainSerializer(write, return_type=str, when_used=\"json\")\n"
	"\n"
	"\n"
	"def _size(least: int, most: int) -> _p.AfterValidator:\n"
	"    return _rule(lambda v: least <= len(v.encode()) <= most, f\"have {least} to {most} bytes\")\n"
	"\n"
	"\n"
	"def _fixed(n: int) -> _p.AfterValidator:\n"
	"    return _rule(lambda v: len(v) in (0, n), f\"have the length {n}, or be empty\")\n"
	"\n"
	"\n"
	"def _one_of(*choices: object) -> _p.AfterValidator:\n"
	"    return _rule(lambda v: v in choices, f\"be one of {choices}\")\n"
	"\n"
	"\n"
	"def _real(least: float, most: float, *words: str) -> _p.AfterValidator:\n"
	"    others = [str(float(word)) for word in words]\n"
	"    return _rule(lambda v: least <= v <= most or str(v) in others, f\"be {least} to {most}\")\n"
	"\n"
	"\n"
	"_whole = _p.BeforeValidator(lambda v: int(v) if isinstance(v, float) and v.is_integer() else v)\n"
	"_is_email = _re.compile(r\"" PATTERN_EMAIL "\").fullmatch\n"
	"_email = _rule(_is_email, \"be an e-mail address\")\n"
	"_is_text = _re.compile(r\"" PATTERN_TEXT "\").fullmatch\n"
	"_text = _rule(_is_text, \"be Unicode without NUL\")\n"
	"_decimal = _parse(r\"" PATTERN_INTEGER "\", int)\n"
	"_Flag = Annotated[bool, _parse(\"true|false\", lambda v: v == \"true\")]\n"
	"_Real = Annotated[float, _parse(\"NaN|-?Infinity\", float)]\n"
	"_Bytes = Annotated[\n"
	"    bytes,\n"
	"    _parse(\n"
	"        r\"(?a)(?:[\\w+/-]{4})*(?:[\\w+/-]{2}(?:==)?|[\\w+/-]{3}=?)?\",\n"
	"        lambda v: _base64.urlsafe_b64decode(v + \"==\"),\n"
	"    ),\n"
	"    _json(lambda v: _base64.b64encode(v).decode()),\n"
	"]\n"
	"_Time = Annotated[\n"
	"    _p.AwareDatetime,\n"
	"    _parse(\n"
	"        r\"" PATTERN_TIME "\",\n"
	"        _p.TypeAdapter(_datetime.datetime).validate_python,\n"
	"    ),\n"
	"]\n"
	"_EPOCH = _datetime.datetime.fromtimestamp(0, _datetime.timezone.utc)\n"
	"_MAX = 1.7976931348623157e308\n"
	"\n"
	"\n"
	"class _Model(_p.BaseModel):\n"
	"    model_config = _p.ConfigDict(\n"
	"        strict=True,\n"
	"        extra=\"forbid\",\n"
	"        validate_by_name=True,\n"
	"        serialize_by_alias=True,\n"
	"        ser_json_inf_nan=\"strings\",\n"
	"        hide_input_in_errors=True,\n"
	"        protected_namespaces=(),\n"
	"    )\n";

static void length_add(struct python_list *parts, struct span span, int64_t fixed)
{
	if (span.max < SPAN_MAX)
		python_add(parts, gen_printf("_p.Field(min_length=%" PRId64
					     ", max_length=%" PRId64 ")",
					     span.min, span.max));
	else if (span.min)
		python_add(parts, gen_printf("_p.Field(min_length=%" PRId64 ")", span.min));
	if (fixed)
		python_add(parts, gen_printf("_fixed(%" PRId64 ")", fixed));
}

/* The type of one value, then its checks. Pydantic's own checks must come before functions.
 */
static struct python_list value_of(const struct model_field *field, bool is_key)
{
	const struct model_limits *it = field->limits;
	const char *choices =
		struct_list(it->choices, it->n_choices, field->kind == GEN_STRING);
	const bool is_wide = field->kind == GEN_INT64 || field->kind == GEN_UINT64;
	struct python_list parts = { 0 };

	if (field->message || it->is_time) {
		python_add(&parts, field->message ? field->message->flat_name : "_Time");
	} else if (field->kind == GEN_BOOL) {
		python_add(&parts, is_key ? "_Flag" : "bool");
	} else if (field->kind == GEN_BYTES) {
		python_add(&parts, "_Bytes");
		length_add(&parts, it->bytes, it->fixed);
	} else if (field->kind == GEN_STRING) {
		python_add(&parts, "str");
		length_add(&parts, it->characters, 0);
		python_add(&parts, it->is_email ? "_text, _email" : "_text");
		if (it->bytes.min || it->bytes.max < SPAN_MAX)
			python_add(&parts, gen_printf("_size(%" PRId64 ", %" PRId64 ")",
						      it->bytes.min, it->bytes.max));
	} else if (field->kind == GEN_ENUM) {
		python_add(&parts, field->enumeration->flat_name);
		choices = gen_printf("%s, %s", struct_list(it->names, it->n_names, true),
				     choices);
	} else if (field->kind == GEN_FLOAT || field->kind == GEN_DOUBLE) {
		python_add(&parts, "_Real");
		if (it->min || it->max)
			python_add(&parts,
				   gen_printf("_real(%s, %s%s%s)", it->min ?: "-_MAX",
					      it->max ?: "_MAX", it->n_words ? ", " : "",
					      struct_list(it->words, it->n_words, true)));
	} else {
		python_add(&parts, "int");
		python_add(&parts, gen_printf("_p.Field(ge=%s, le=%s)", it->min, it->max));
		python_add(&parts,
			   is_wide || is_key ? "_whole, _decimal, _json(str)" : "_whole");
	}
	if (it->n_choices)
		python_add(&parts, gen_printf("_one_of(%s)", choices));
	return parts;
}

static const char *annotated(struct python_list parts)
{
	return parts.n == 1 ? parts.items[0]
			    : gen_printf("Annotated[%s]",
					 struct_list(parts.items, parts.n, false));
}

static const char *zero_of(const struct model_field *field)
{
	if (field->has_presence)
		return "None";
	if (field->is_repeated || field->map_key)
		return field->map_key ? "{}" : "[]";
	switch (field->kind) {
	case GEN_MESSAGE: return gen_printf("%s()", field->message->flat_name);
	case GEN_ENUM: return code_quote(field->enumeration->values[0].name);
	case GEN_STRING: return "\"\"";
	case GEN_BYTES: return "b\"\"";
	case GEN_BOOL: return "False";
	default: return field->limits->is_time ? "_EPOCH" : "0";
	}
}

static void field_put(struct code *code, const struct model_field *field, const char *name)
{
	struct python_list parts = { 0 }, options = { 0 };

	if (field->map_key)
		python_add(&parts, gen_printf("dict[%s, %s]",
					      annotated(value_of(field->map_key, true)),
					      annotated(value_of(field->map_value, false))));
	else if (field->is_repeated || field->has_presence)
		python_add(&parts, gen_printf(field->is_repeated ? "list[%s]" : "%s | None",
					      annotated(value_of(field, false))));
	else
		parts = value_of(field, false);
	if (field->map_key || field->is_repeated)
		length_add(&parts, field->limits->items, field->limits->fixed);
	python_add(&options, gen_printf("alias=\"%s\"", field->json_name));
	if (*field->doc)
		python_add(&options, gen_printf("description=%s", code_quote(field->doc)));
	if (field->limits->is_secret ||
	    (field->map_key &&
	     (field->map_key->limits->is_secret || field->map_value->limits->is_secret)))
		python_add(&options, "repr=False");
	python_add(&parts, python_inner_list(code, "_p.Field(", &options, ")"));
	python_put_list(code, gen_printf("%s: Annotated[", name), &parts,
			field->is_required ? "]" : gen_printf("] = %s", zero_of(field)));
}

static void message_put(struct code *code, const struct model_message *m)
{
	struct scope names = { .keywords = RESERVED }, aliases = { 0 };

	code_blank(code, 2);
	code_open(code, "class %s(_Model):", m->flat_name);
	python_put_doc(code, m->doc, false);
	code_blank(code, 1);
	for (size_t i = 0; i < m->n_fields; i++)
		scope_reserve(&aliases, m->fields[i].json_name);
	for (size_t i = 0; i < m->n_fields; i++) {
		const char *name = name_snake(m->fields[i].name);

		/* Pydantic reads a field by both names, so neither may be that of another
		 * field. */
		while (scope_has(&names, name) || (scope_has(&aliases, name) &&
						   strcmp(name, m->fields[i].json_name) != 0))
			name = gen_printf("%s_", name);
		field_put(code, &m->fields[i], scope_claim(&names, name));
	}
	code->depth--;
}

int pydantic_emit(struct job *job)
{
	const struct model *model = job->model;
	struct code *code = job_file(job, gen_printf("%s.py", model->name));

	code_put(code, "%s",
		 model->n_enums ? prelude : code_replace(prelude, ", Literal", ""));
	for (size_t i = 0; i < model->n_enums; i++) {
		const struct model_enum *e = model->enums[i];
		struct python_list names = { 0 };

		for (size_t k = 0; k < e->n_values; k++)
			python_add(&names, code_quote(e->values[k].name));
		code_blank(code, 2);
		python_put_list(
			code, gen_printf("%s = Literal[", e->flat_name), &names,
			"] | Annotated[int, _p.Field(ge=-(2**31), lt=2**31), _whole]");
		python_put_doc(code, e->doc, false);
	}
	for (size_t i = 0; i < model->n_messages; i++)
		message_put(code, model->messages[i]);
	return 0;
}
