#include <stdint.h>
#include <string.h>

#include <cell/internal/gen.h>

/* Documentation above, and the note as well if it is too long for the end of the line. */
static void emit_above(struct gen_text *out, const char *indent,
		       const struct gen_origin *origin)
{
	gen_emit_doc(out, indent, origin->doc);
	if (!gen_note_is_short(origin->note))
		gen_emit_doc(out, indent, origin->note);
}

static void emit_behind(struct gen_text *out, const struct gen_origin *origin)
{
	if (gen_note_is_short(origin->note))
		gen_emit_note(out, origin->note);
	gen_add(out, "\n");
}

const char *gen_label(const struct gen_file *file, const char *name)
{
	return file && file->symbols ? gen_printf(" __asm__(\"%s%s\")", file->symbols, name)
				     : "";
}

void gen_emit_enum(struct gen_text *out, const struct gen_enumeration *e)
{
	gen_emit_doc(out, "", e->origin.doc);
	if (e->type && strncmp(e->type, "enum ", 5))
		gen_add(out, "typedef enum {\n");
	else
		gen_put(out, "%s {\n", gen_enum_type(e));
	for (size_t i = 0; i < e->n_values; i++) {
		const struct gen_enum_value *value = &e->values[i];

		emit_above(out, "\t", &value->origin);
		/* -2147483648 is no int in C: it is 2147483648 with a sign. */
		if (value->number == INT32_MIN)
			gen_put(out, "\t%s = -2147483647 - 1", value->name);
		else
			gen_put(out, "\t%s = %d", value->name, value->number);
		gen_add(out, i + 1 < e->n_values ? "," : "");
		emit_behind(out, &value->origin);
	}
	if (e->type && strncmp(e->type, "enum ", 5))
		gen_put(out, "} %s;\n\n", e->type);
	else
		gen_add(out, "};\n\n");
}

static void emit_member(struct gen_text *out, const struct gen_field *field)
{
	const char *type = gen_field_type(field);

	emit_above(out, "\t", &field->origin);
	if (field->has_presence)
		gen_put(out, "\tbool has_%s;\n", field->name);
	if ((field->is_repeated || field->kind == GEN_BYTES) && !field->length)
		gen_put(out, "\tsize_t n_%s;\n", field->name);

	if (field->length && field->kind == GEN_STRING)
		gen_put(out, "\tchar %s[%llu];", field->member,
			(unsigned long long)field->length);
	else if (field->length && field->kind == GEN_BYTES)
		gen_put(out, "\tuint8_t %s[%llu];", field->member,
			(unsigned long long)field->length);
	else if (field->length)
		gen_put(out, "\t%s%s[%llu];", type, field->member,
			(unsigned long long)field->length);
	else if (field->is_repeated && field->kind == GEN_STRING)
		gen_put(out, "\tconst char *const *%s;", field->member);
	else if (field->is_repeated && field->kind == GEN_BYTES)
		gen_put(out, "\tconst struct cell_bytes *%s;", field->member);
	else if (field->is_repeated || (field->kind == GEN_MESSAGE && !field->is_inside))
		gen_put(out, "\tconst %s*%s;", type, field->member);
	else
		gen_put(out, "\t%s%s;", type, field->member);
	emit_behind(out, &field->origin);
}

void gen_emit_struct(struct gen_text *out, const struct gen_message *m)
{
	const struct gen_choice *choice = NULL;

	gen_emit_doc(out, "", m->origin.doc);
	gen_put(out, "%s {\n", gen_message_type(m));
	for (size_t i = 0; i < m->n_fields; i++) {
		const struct gen_field *field = &m->fields[i];

		if (field->choice && field->choice != choice)
			gen_put(out, "\t/* %s: at most one of %s. */\n", field->choice->name,
				field->choice->members);
		choice = field->choice;
		emit_member(out, field);
	}
	if (!m->n_fields)
		gen_add(out, "\tchar no_fields;\n");
	gen_add(out, "};\n");
	if (!m->is_entry)
		gen_put(out, "extern const struct cell_message_type %s_type%s;\n",
			gen_message_own(m),
			gen_label(m->file, gen_printf("%s_type", gen_message_own(m))));
	gen_add(out, "\n");
}

void gen_emit_prototypes(struct gen_text *out, const struct gen_message *m)
{
	const char *bound = gen_printf("cell_%s_bound", m->tag);
	const char *encode = gen_printf("cell_%s_encode", m->tag);
	const char *init = gen_printf("cell_%s_init", m->tag);
	const char *merge = gen_printf("cell_%s_merge", m->tag);
	const char *linkage =
		m->linkage && !strncmp(m->linkage, "static ", 7) ? m->linkage : "";

	gen_put(out, "%ssize_t %s(const void *message)%s;\n", linkage, bound,
		gen_label(m->file, bound));
	gen_put(out, "%suint8_t *%s(const void *message, uint8_t *out)%s;\n", linkage, encode,
		gen_label(m->file, encode));
	gen_put(out, "%svoid %s(void *message)%s;\n", linkage, init,
		gen_label(m->file, init));
	gen_put_call(out, gen_printf("%sconst uint8_t *%s", linkage, merge),
		     (const char *const[]){ "struct cell_decoder *d", "const uint8_t *at",
					    "const uint8_t *end", "void *message" },
		     4, gen_printf("%s;\n", gen_label(m->file, merge)));
}

/* The functions by which messages contain each other, over files too. */
static void emit_insides(struct gen_text *out, const struct gen_file *file)
{
	bool any = false;

	for (size_t i = 0; i < file->n_messages; i++) {
		const struct gen_message *m = file->messages[i];

		if (m->is_entry)
			continue;
		if (!any)
			gen_add(out,
				"/* For generated code whose messages contain these. */\n");
		any = true;
		gen_emit_prototypes(out, m);
	}
	if (any)
		gen_add(out, "\n");
}

/* The name of the macro that guards libcell's header of a well-known type; else NULL. */
static const char *well_known_guard(const struct gen_file *file)
{
	static const char folder[] = "google/protobuf/";

	if (!file->symbols || strcmp(file->symbols, "libcell_") != 0 ||
	    strncmp(file->stem, folder, strlen(folder)) != 0)
		return NULL;
	return gen_printf("CELL_WELL_KNOWN_%s", file->stem + strlen(folder));
}

/*
 * A project may have generated its own copy of a well-known type. All its files must then see
 * that one, whatever the order of its include folders. #include_next may find this file
 * again.
 */
static void emit_deferral(struct gen_text *out, const struct gen_file *file,
			  const char *guard)
{
	gen_put(out, "#if !defined(%s_next) && __has_include_next(\"%s.cell.h\")\n", guard,
		file->stem);
	gen_put(out, "#pragma GCC system_header\n#define %s_next\n", guard);
	gen_put(out, "#include_next \"%s.cell.h\"\n#define %s\n", file->stem, guard);
	gen_put(out, "#elif !defined(%s)\n#define %s\n", guard, guard);
}

void gen_emit_header(struct gen_text *out, const struct gen_file *file)
{
	const char *guard = well_known_guard(file);

	gen_put(out, "/* Generated by protoc-gen-cell from %s: change that, not this. */\n",
		file->name);
	gen_emit_doc(out, "", file->origin.doc);
	if (guard)
		emit_deferral(out, file, guard);
	else
		gen_add(out, "#pragma once\n");
	gen_add(out, "\n#include <cell/codec.h>\n#include <cell/message.h>\n");
	if (file->n_services)
		gen_add(out, "#include <cell/call.h>\n#include <cell/stream.h>\n");
	for (size_t i = 0; i < file->n_uses; i++)
		gen_put(out, "%s#include \"%s.cell.h\"\n", i ? "" : "\n",
			file->uses[i]->stem);
	gen_add(out, "\n#ifdef __cplusplus\nextern \"C\" {\n#endif\n\n");

	for (size_t i = 0; i < file->n_messages; i++)
		gen_put(out, "struct %s;\n", file->messages[i]->tag);
	gen_add(out, file->n_messages ? "\n" : "");
	for (size_t i = 0; i < file->n_enums; i++)
		gen_emit_enum(out, file->enums[i]);
	for (size_t i = 0; i < file->n_messages; i++)
		gen_emit_struct(out, file->messages[i]);
	for (size_t i = 0; i < file->n_services; i++)
		gen_emit_stubs(out, file, &file->services[i]);
	emit_insides(out, file);
	gen_add(out, "#ifdef __cplusplus\n}\n#endif\n");
	gen_add(out, guard ? "#endif\n" : "");
}
