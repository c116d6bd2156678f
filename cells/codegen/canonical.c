#include "canonical.h"

#include "comment.h"
#include "name.h"

#include <string.h>

#define WELL_KNOWN_FOLDER "google/protobuf/"

const char *canonical_package(const file_proto *file)
{
	return file->package ? file->package : "";
}

bool canonical_is_well_known(const file_proto *file)
{
	const size_t len = strlen(WELL_KNOWN_FOLDER);

	return strcmp(canonical_package(file), "google.protobuf") == 0 &&
	       strncmp(file->name, WELL_KNOWN_FOLDER, len) == 0 &&
	       name_is_in(file->name + len,
			  "any.proto api.proto descriptor.proto duration.proto empty.proto "
			  "field_mask.proto source_context.proto struct.proto "
			  "timestamp.proto type.proto wrappers.proto");
}

/* protoc's rule: drop each '_', and make the next letter a capital. */
static char *json_name_of(const char *name)
{
	char *json = gen_name_camel(name);

	if (name[0] != '_')
		json[0] = name[0];
	return json;
}

static bool are_extensions(field_proto *const *fields, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		const field_proto *field = fields[i];

		if (!field->name || !name_is_identifier(field->name) || !field->extendee ||
		    field->extendee[0] != '.' || !name_is_dotted(field->extendee + 1))
			return false;
	}
	return true;
}

/* False if an extension is malformed. */
static bool messages_normalize(message_proto **messages, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		message_proto *message = messages[i];

		for (size_t k = 0; k < message->n_field; k++)
			if (!message->field[k]->json_name)
				message->field[k]->json_name =
					json_name_of(message->field[k]->name);
		if (!are_extensions(message->extension, message->n_extension) ||
		    !messages_normalize(message->nested_type, message->n_nested_type))
			return false;
	}
	return true;
}

/* `rpc A(B) returns (C) {}` has empty options. With ';' it has none. */
static void service_normalize(service_proto *service)
{
	for (size_t i = 0; i < service->n_method; i++) {
		method_proto *method = service->method[i];

		if (method->options &&
		    !protobuf_c_message_get_packed_size(&method->options->base))
			method->options = NULL;
	}
}

/* Stock generators copy these options into code and paths unchecked. */
static const char *bad_option(const Google__Protobuf__FileOptions *options)
{
	const char *java = options->java_package, *outer = options->java_outer_classname;

	if (java && *java && !name_is_dotted(java))
		return "java_package";
	if (outer && !name_is_identifier(outer))
		return "java_outer_classname";
	for (const char *at = options->go_package; at && *at; at++)
		if (*at <= ' ' || *at > '~' || strchr("\"\\`*,", *at))
			return "go_package";
	return NULL;
}

static int file_check(const file_proto *file, struct cell_error *err)
{
	const char *option = file->options ? bad_option(file->options) : NULL;
	struct gen_model checked = { 0 };

	if (!name_is_path(file->name))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "'%.80s' is not a safe file name",
				 comment_clean(file->name));
	if (!gen_file_is_whole(&checked, file))
		return cell_fail(err, CELL_INVALID_ARGUMENT, "%s", checked.errors.bytes);
	if (file->syntax && strcmp(file->syntax, "proto3") != 0)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "%s: only proto2 and proto3 are supported", file->name);
	if (option)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "%s: option %s is not a valid name", file->name, option);
	return 0;
}

int canonical_make(file_proto *file, struct cell_error *err)
{
	int r;

	if (file->syntax && (!*file->syntax || strcmp(file->syntax, "proto2") == 0))
		file->syntax = NULL;
	r = file_check(file, err);
	if (r < 0)
		return r;
	if (!are_extensions(file->extension, file->n_extension) ||
	    !messages_normalize(file->message_type, file->n_message_type))
		return cell_fail(err, CELL_INVALID_ARGUMENT, "%s: an extension is malformed",
				 file->name);
	for (size_t i = 0; i < file->n_service; i++)
		service_normalize(file->service[i]);
	/* Running cells do not report the comments of these files. */
	if (strncmp(file->name, WELL_KNOWN_FOLDER, strlen(WELL_KNOWN_FOLDER)) == 0)
		file->source_code_info = NULL;
	comments_normalize(file);
	return 0;
}
