#include "canonical.h"

#include "comment.h"
#include "../base/name.h"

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

/* False if an extension is malformed: gen_file_is_whole() does not look at those. */
static bool fields_normalize(const file_proto *file)
{
	const struct descriptor_fields fields = descriptor_fields(file);

	for (size_t i = 0; i < fields.n; i++) {
		field_proto *field = fields.items[i];
		const char *extendee = field->extendee;

		if (!field->name || !name_is_identifier(field->name) ||
		    (extendee && (extendee[0] != '.' || !name_is_dotted(extendee + 1))))
			return false;
		if (!field->json_name)
			field->json_name = name_json(field->name);
	}
	return true;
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
	if (!fields_normalize(file))
		return cell_fail(err, CELL_INVALID_ARGUMENT, "%s: an extension is malformed",
				 file->name);
	/* Running cells do not report the comments of these files. */
	if (strncmp(file->name, WELL_KNOWN_FOLDER, strlen(WELL_KNOWN_FOLDER)) == 0)
		file->source_code_info = NULL;
	comments_normalize(file);
	return 0;
}
