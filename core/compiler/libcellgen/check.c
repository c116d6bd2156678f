#include "check.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "origin.h"

void gen_complain(struct gen_model *model, const struct gen_origin *origin,
		  const char *format, ...)
{
	char text[512];
	va_list args;

	va_start(args, format);
	(void)vsnprintf(text, sizeof text, format, args);
	va_end(args);
	if (model->errors.len)
		gen_add(&model->errors, "\n");
	if (origin->line)
		gen_put(&model->errors, "%s:%d:%d: %s", origin->file, origin->line,
			origin->column, text);
	else
		gen_put(&model->errors, "%s: %s", origin->file, text);
}

/* --- what there is no C for --------------------------------------------- */

/* Options are for those who generate code: no message on the wire has them. */
static bool is_option(const char *extendee)
{
	static const char package[] = ".google.protobuf.", end[] = "Options";
	size_t len = extendee ? strlen(extendee) : 0;

	if (!len || strncmp(extendee, package, sizeof package - 1) != 0)
		return false;
	extendee += sizeof package - 1;
	len -= sizeof package - 1;
	return !strcmp(extendee, "FeatureSet") ||
	       (len >= sizeof end - 1 && !strcmp(extendee + len - (sizeof end - 1), end));
}

static void extensions_check(struct gen_model *model, const struct gen_file *file,
			     Google__Protobuf__FieldDescriptorProto *const *extensions,
			     size_t n, const struct gen_path *path, int32_t number)
{
	for (size_t i = 0; i < n; i++) {
		const struct gen_path down = gen_path_down(path, number, i);
		const struct gen_origin at = gen_origin_find(file->proto, &down);
		const char *extendee = extensions[i]->extendee;

		if (!is_option(extendee))
			gen_complain(model, &at,
				     "%s: extensions are not supported; put the field into "
				     "message '%s'",
				     extensions[i]->name, extendee ? extendee + 1 : "");
	}
}

static void message_extensions(struct gen_model *model, const struct gen_file *file,
			       const Google__Protobuf__DescriptorProto *proto,
			       const struct gen_path *path)
{
	extensions_check(model, file, proto->extension, proto->n_extension, path,
			 DESCRIPTOR_MESSAGE_EXTENSION);
	for (size_t i = 0; i < proto->n_nested_type; i++) {
		const struct gen_path down =
			gen_path_down(path, DESCRIPTOR_MESSAGE_NESTED, i);

		message_extensions(model, file, proto->nested_type[i], &down);
	}
}

static void file_check_form(struct gen_model *model, const struct gen_file *file)
{
	const Google__Protobuf__FileDescriptorProto *proto = file->proto;
	const struct gen_path root = { .n = 0 };

	if (!file->cell[0])
		gen_complain(
			model, &file->origin,
			"needs a package that names the cell, as in: package cell.greeter.v1; "
			"or --cell_opt=prefix==greeter");
	extensions_check(model, file, proto->extension, proto->n_extension, &root,
			 DESCRIPTOR_FILE_EXTENSION);
	for (size_t i = 0; i < proto->n_message_type; i++) {
		const struct gen_path down = gen_path_down(&root, DESCRIPTOR_FILE_MESSAGE, i);

		message_extensions(model, file, proto->message_type[i], &down);
	}
}

static void groups_check(struct gen_model *model, const struct gen_message *m)
{
	for (size_t i = 0; i < m->n_fields; i++)
		if (m->proto->field[i]->type ==
		    GOOGLE__PROTOBUF__FIELD_DESCRIPTOR_PROTO__TYPE__TYPE_GROUP)
			gen_complain(model, &m->fields[i].origin,
				     "%s: groups are not supported; use a message",
				     m->fields[i].name);
}

static void hashes_check(struct gen_model *model, const struct gen_file *file)
{
	for (size_t s = 0; s < file->n_services; s++)
		for (size_t i = 0; i < file->services[s].n_methods; i++) {
			const struct gen_method *method = &file->services[s].methods[i];

			for (size_t t = 0; t <= s; t++)
				for (size_t j = 0;
				     j < (t < s ? file->services[t].n_methods : i); j++)
					if (file->services[t].methods[j].hash == method->hash)
						gen_complain(
							model, &method->origin,
							"method '%s' has the same hash as '%s' "
							"(%08x); rename one",
							method->full_name,
							file->services[t]
								.methods[j]
								.full_name,
							method->hash);
		}
}

void gen_file_check(struct gen_model *model, const struct gen_file *file)
{
	file_check_form(model, file);
	for (size_t i = 0; i < file->n_messages; i++) {
		groups_check(model, file->messages[i]);
		gen_members_check(model, file->messages[i]);
	}
	hashes_check(model, file);
}
