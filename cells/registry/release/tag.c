#include "tag.h"

#include "../package/package.h"
#include "../package/version.h"
#include "date.h"
#include "../trust/key.h"
#include "../base/text.h"

#include <string.h>

#define FORMAT_VERSION "1"

#define refuse(err, ...) cell_fail(err, CELL_PERMISSION_DENIED, __VA_ARGS__)

const char *tag_name(const char *version, bool is_spare)
{
	return string_concat(is_spare ? "cell-v" : "v", version);
}

const char *tag_ref(const char *name)
{
	return string_concat("refs/tags/", name);
}

bool tag_claims_release(const char *text)
{
	return strstr(text, "\ncell-release ") != NULL;
}

const char *tag_format(const struct tag *tag, const char *tagger)
{
	char *record = string_copy(tag->build_record);
	struct strings parts = { 0 };

	text_add(&parts, "object %s\ntype commit\ntag %s\ntagger %s\n\n", tag->commit,
		 tag->inner_name, tagger);
	text_add(&parts, "Release %s %s\n\n", tag->package, tag->version);
	fields_add(&parts, "cell-release", FORMAT_VERSION);
	fields_add(&parts, "package", tag->package);
	fields_add(&parts, "version", tag->version);
	fields_add(&parts, "tree", tag->tree_hash);
	while (record)
		fields_add(&parts, "build", strsep(&record, "\n"));
	return strings_join(&parts, "");
}

static int parse_fields(struct fields *fields, struct tag *tag, struct cell_error *err)
{
	struct strings record = { 0 };
	const char *type, *format;

	tag->commit = fields_require(fields, "object", text_is_git_id);
	type = fields_require(fields, "type", text_is_printable);
	tag->inner_name = fields_require(fields, "tag", text_is_printable);
	(void)fields_require(fields, "tagger", text_is_printable);
	(void)fields_skip(fields, "");
	(void)fields_optional(fields, "Release", text_is_printable);
	(void)fields_skip(fields, "");
	format = fields_require(fields, "cell-release", text_is_printable);
	if (!fields->fault && strcmp(format, FORMAT_VERSION) != 0)
		return refuse(err, "the tag has format %.20s, which needs a newer Cell",
			      format);
	tag->package = fields_require(fields, "package", package_name_is_valid);
	tag->version = fields_require(fields, "version", version_is_valid);
	tag->tree_hash = fields_require(fields, "tree", text_is_hash);
	for (const char *line; (line = fields_optional(fields, "build", text_is_printable));)
		text_add(&record, "%s\n", line);
	tag->build_record = strings_join(&record, "");

	if (fields->fault)
		return refuse(err,
			      "the tag is not a release: its '%s' line is missing or invalid",
			      fields->fault);
	if (fields->at != fields->end)
		return refuse(err, "the tag is not a release: it has an unknown line");
	return strcmp(type, "commit") ? refuse(err, "the tag does not name a commit") : 0;
}

int tag_parse(const char *text, struct tag *ret_tag, struct cell_error *err)
{
	const char *end = strstr(text, "\n" SIGNATURE_BEGIN);
	struct tag tag = { .text = text };
	int r;

	if (!end)
		return cell_fail(err, CELL_UNAUTHENTICATED,
				 "the tag is not signed with an ssh key");
	end++;
	r = sshsig_verify(end, TAG_NAMESPACE, text, (size_t)(end - text), &tag.signer, err);
	if (r < 0)
		return cell_wrap(err, r, "the tag has a bad signature");
	r = parse_fields(&(struct fields){ .at = text, .end = end }, &tag, err);
	if (r == 0)
		*ret_tag = tag;
	return r;
}

int tag_check_names(const struct tag *tag, const char *package, const char *version,
		    struct cell_error *err)
{
	if (strcmp(tag->inner_name, tag_name(version, false)) != 0 &&
	    strcmp(tag->inner_name, tag_name(version, true)) != 0)
		return refuse(err, "the tag was renamed: it was signed as '%.70s'",
			      tag->inner_name);
	if (strcmp(tag->package, package) != 0)
		return refuse(err, "the tag is for another package, '%s'", tag->package);
	if (strcmp(tag->version, version) != 0)
		return refuse(err, "the tag is for another version, %s", tag->version);
	return 0;
}

/* The last check alone would catch every other tag. The earlier ones name the cause. */
static int compare(const struct release *release, const struct tag *tag,
		   struct cell_error *err)
{
	int r = tag_check_names(tag, release->name, release->version, err);

	if (r < 0)
		return r;
	if (strcmp(tag->signer, release->signer) != 0)
		return refuse(err, "the tag is signed by the wrong key: %s, not %s",
			      public_key_fingerprint(tag->signer),
			      public_key_fingerprint(release->signer));
	if (release_is_revoked(release))
		return refuse(err, "its key expired at %s, and it entered the index at %s",
			      date_format(release->signer_expires_at_s),
			      date_format(release->entered_at_s));
	if (strcmp(tag->tree_hash, release->tree_hash) != 0)
		return refuse(err, "the tag was moved to other files after it was published");
	if (strcmp(text_hash(tag->text, strlen(tag->text)), release->tag_hash) != 0)
		return refuse(err,
			      "the tag was moved or signed again after it was published");
	return 0;
}

int release_verify(const struct release *release, const char *text, struct tag *ret_tag,
		   struct cell_error *err)
{
	struct tag tag;
	int r = tag_parse(text, &tag, err);

	if (r == 0)
		r = compare(release, &tag, err);
	if (r < 0)
		return cell_wrap(err, r, "%s %s", release->name, release->version);
	*ret_tag = tag;
	return 0;
}
