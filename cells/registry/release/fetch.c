/* Fetching a release. Nothing is written to its folder before every check has passed. */
#include "../base/disk.h"
#include "../base/home.h"
#include "../git/git.h"
#include "files.h"
#include "tag.h"

#include <cell/cell.h>
#include <string.h>

static int fetch_named(const char *repo, const struct release *release, bool is_spare,
		       struct tag *ret_tag, struct cell_error *err)
{
	const char *ref = tag_ref(tag_name(release->version, is_spare)), *id, *text = NULL;
	int r = git_fetch(repo, release->address, ref, true, &id, err);

	if (r == 0)
		r = git_read_tag(repo, id, &text, err);
	return r < 0 ? cell_wrap(err, r, "%s %s", release->name, release->version)
		     : release_verify(release, text, ret_tag, err);
}

/* The index does not say which name the tag has. Its hash fits only one of them. */
static int fetch_tag(const char *repo, const struct release *release, struct tag *ret_tag,
		     struct cell_error *err)
{
	struct cell_error why = { 0 };
	int r = fetch_named(repo, release, false, ret_tag, err), spare;

	if (r == 0 || r == CELL_UNAVAILABLE || r == CELL_DEADLINE_EXCEEDED)
		return r;
	spare = fetch_named(repo, release, true, ret_tag, &why);
	if (spare == CELL_NOT_FOUND)
		return r;
	return spare < 0 ? cell_fail(err, spare, "%s", why.text) : 0;
}

static int unpack(const char *repo, const struct tag *tag, const char *folder,
		  struct cell_error *err)
{
	struct tree tree;
	int r = files_read(repo, tag->commit, &tree, err);

	if (r == 0 && strcmp(tree_hash(&tree), tag->tree_hash) != 0)
		r = cell_fail(err, CELL_PERMISSION_DENIED,
			      "the files do not match the signed tree hash");
	if (r == 0)
		r = files_write(&tree, folder, err);
	return r < 0 ? cell_wrap(err, r, "%s %s", tag->package, tag->version) : 0;
}

int release_fetch(const struct release *release, const char *folder, struct tag *ret_tag,
		  struct cell_error *err)
{
	cell_cleanup(path_removep) const char *scratch = NULL;
	const char *repo;
	struct tag tag;
	int r = folder_create_temporary(home_cache("tmp"), &scratch, err);

	if (r < 0)
		return r;
	repo = string_format("%s/git", scratch);
	r = fetch_tag(repo, release, &tag, err);
	if (r == 0)
		r = unpack(repo, &tag, folder, err);
	if (r == 0)
		*ret_tag = tag;
	return r;
}
