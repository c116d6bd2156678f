#include "draft.h"

#include "../base/disk.h"
#include "../base/home.h"
#include "../git/git.h"
#include "files.h"
#include "sign.h"
#include "tag.h"
#include "../base/text.h"

#include <cell/cell.h>
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

static int parse_package(struct draft *draft, struct cell_error *err)
{
	const struct tree_entry *file = tree_find(&draft->tree, PACKAGE_FILE);

	if (!file || (file->kind != TREE_FILE && file->kind != TREE_PROGRAM))
		return cell_fail(err, CELL_NOT_FOUND, "no " PACKAGE_FILE " is committed");
	return package_parse(file->content, file->size_bytes, PACKAGE_FILE, &draft->package,
			     err);
}

static bool fits_index(const char *text)
{
	return !text || (text_is_printable(text) && strlen(text) <= FIELD_VALUE_MAX);
}

static int check_package(const struct package *package, struct cell_error *err)
{
	if (!package->name || !package->version)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 PACKAGE_FILE
				 ": a release needs a name and a version in [package]");
	if (!fits_index(package->summary) || !fits_index(package->license) ||
	    !fits_index(strings_join(&package->keywords, " ")))
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			PACKAGE_FILE
			": summary, license and keywords take up to %d bytes of UTF-8 without tabs or control characters",
			FIELD_VALUE_MAX);
	return 0;
}

static bool has_package(const char *folder)
{
	return path_exists(string_concat(folder, "/" PACKAGE_FILE));
}

int draft_locate(struct draft *draft, const char *folder, struct cell_error *err)
{
	char real[PATH_MAX];
	const char *top;
	int r;

	if (!realpath(string_concat(folder, "/"), real))
		return cell_fail(err, -errno, "%s: %m", folder);
	draft->repo = string_copy(real);
	r = git_top(real, &top, err);
	if (r == CELL_UNKNOWN && !path_exists(string_concat(real, "/.git")))
		return 0;
	if (r < 0)
		return r;
	/* A project may lie in a repository that is not its own. */
	draft->is_in_git = !strcmp(top, real) ||
			   (!has_package(real) &&
			    (has_package(top) || !folder_matches(real, "*.cell").n));
	if (!draft->is_in_git)
		return 0;
	draft->repo = top;
	return git_resolve(top, "HEAD^{commit}", &draft->commit, err);
}

int draft_read(struct draft *draft, struct cell_error *err)
{
	int r = draft->commit ? files_read(draft->repo, draft->commit, &draft->tree, err)
			      : cell_fail(err, CELL_FAILED_PRECONDITION,
					  "the package has no commit");

	if (r == 0)
		r = parse_package(draft, err);
	if (r < 0)
		return r;
	draft->tree_hash = tree_hash(&draft->tree);
	return check_package(&draft->package, err);
}

/* *ret_text is NULL if the repository lacks the tag NAME. */
static int read_local(struct draft *draft, const char *name, const char **ret_text,
		      struct cell_error *err)
{
	int r = git_resolve(draft->repo, tag_ref(name), &draft->tag_id, err);

	*ret_text = NULL;
	return r < 0 || !draft->tag_id
		       ? r
		       : git_read_tag(draft->repo, draft->tag_id, ret_text, err);
}

/* The same for a tag that only ADDRESS has. */
static int read_served(const char *address, const char *name, const char **ret_text,
		       struct cell_error *err)
{
	cell_cleanup(path_removep) const char *scratch = NULL;
	const char *id, *repo;
	int r = git_remote_id(address, tag_ref(name), &id, err);

	if (r < 0 || !id)
		return r;
	r = folder_create_temporary(home_cache("tmp"), &scratch, err);
	if (r < 0)
		return r;
	repo = string_concat(scratch, "/git");
	r = git_fetch(repo, address, tag_ref(name), true, &id, err);
	return r < 0 ? r : git_read_tag(repo, id, ret_text, err);
}

static int take_tag(struct draft *draft, const char *text, struct cell_error *err)
{
	int r = tag_parse(text, &draft->tag, err);

	if (r == 0)
		r = tag_check_names(&draft->tag, draft->package.name, draft->package.version,
				    err);
	if (r == 0 && strcmp(draft->tag.tree_hash, draft->tree_hash) != 0)
		r = cell_fail(err, CELL_ALREADY_EXISTS, "the tag is for other files");
	return r < 0 ? cell_wrap(
			       err, r,
			       "cannot use the existing tag %s (delete it, or raise the version)",
			       draft->tag_name)
		     : 0;
}

int draft_find_tag(struct draft *draft, const char *address, struct cell_error *err)
{
	const char *usual = tag_name(draft->package.version, false);
	const char *spare = tag_name(draft->package.version, true), *text;
	int r = read_local(draft, spare, &text, err);

	draft->tag_name = spare;
	if (r < 0 || text)
		return r < 0 ? r : take_tag(draft, text, err);
	r = read_local(draft, usual, &text, err);
	if (r == 0 && !text && address)
		r = read_served(address, usual, &text, err);
	if (r < 0)
		return r;
	if (text && !tag_claims_release(text)) {
		draft->tag_id = NULL;
		return 0;
	}
	draft->tag_name = usual;
	return draft->tag_id ? take_tag(draft, text, err) : 0;
}

int draft_check_served(const struct draft *draft, const char *address, bool *ret_is_served,
		       struct cell_error *err)
{
	const char *served;
	int r = git_remote_id(address, tag_ref(draft->tag_name), &served, err);

	if (r < 0)
		return r;
	if (served && strcmp(served, draft->tag_id ?: "") != 0)
		return cell_fail(
			err, CELL_ALREADY_EXISTS,
			"another tag %s exists (fetch it, or raise the version) at %s",
			draft->tag_name, address);
	*ret_is_served = served != NULL;
	return 0;
}

int draft_sign(struct draft *draft, const char *build_record, const char *key,
	       struct cell_error *err)
{
	struct tag tag = {
		.commit = draft->commit,
		.inner_name = draft->tag_name,
		.package = draft->package.name,
		.version = draft->package.version,
		.tree_hash = draft->tree_hash,
		.build_record = build_record,
	};
	const char *tagger, *text, *signature;
	int r = git_identity(draft->repo, &tagger, err);

	if (r < 0)
		return r;
	text = tag_format(&tag, tagger);
	if (strlen(text) > TAG_MAX_BYTES / 2)
		return cell_fail(err, CELL_RESOURCE_EXHAUSTED,
				 "the build record is too large for a tag");
	r = sign_text(key, TAG_NAMESPACE, text, &signature, &tag.signer, err);
	return r < 0 ? r
		     : tag_parse(string_format("%s%s", text, signature), &draft->tag, err);
}

int draft_push(struct draft *draft, const char *address, const char *push_address,
	       struct cell_error *err)
{
	const char *ref = tag_ref(draft->tag_name), *served;
	bool is_served = false;
	int r = draft_check_served(draft, address, &is_served, err);

	if (r < 0)
		return r;
	if (!draft->tag_id)
		r = git_write_tag(draft->repo, ref, draft->tag.text, &draft->tag_id, err);
	if (r < 0 || is_served || !strcmp(address, draft->repo))
		return r;

	r = git_push(draft->repo, push_address, draft->tag_id, ref, err);
	if (r == 0)
		r = git_remote_id(address, ref, &served, err);
	if (r == 0 && strcmp(served ?: "", draft->tag_id) != 0)
		return cell_fail(err, CELL_UNAVAILABLE,
				 "the tag %s was pushed, but does not appear at %s",
				 draft->tag_name, address);
	return r;
}
