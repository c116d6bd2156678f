#include "checklist.h"

#include "../base/disk.h"
#include "../base/secret.h"
#include "../base/text.h"
#include "../build/language.h"
#include "../build/recipe.h"
#include "../git/git.h"

#include <cell/internal/manifest.h>
#include <string.h>

/* A project of `cell new --language` commits other people's packages; see its cell.mk. */
#define THIRD_PARTY "third_party"
#define SUMS        THIRD_PARTY "/SHA256SUMS"

#define missing(problems, ...)                                                               \
	problems_add(problems, CELL_FAILED_PRECONDITION, string_format(__VA_ARGS__))

static char *file_text(const char *folder, const char *name, size_t *ret_len)
{
	char *text = NULL;
	size_t len = 0;

	(void)path_read(string_concat(folder, "/", name), TREE_FILE_MAX_BYTES, memory_arena(),
			&text, &len, NULL);
	if (ret_len)
		*ret_len = len;
	return text;
}

/* ---- projects of `cell new --language` ---- */

static bool has_vendor_target(const char *folder)
{
	return strstr(file_text(folder, "cell.mk", NULL) ?: "", "\nvendor:") != NULL;
}

/* Python's own needs are the runtime, and protobuf from the system. */
static bool needs_third_party(const char *folder)
{
	char *rest = file_text(folder, "requirements.txt", NULL);

	if (!rest)
		return true;
	while (rest) {
		const char *line = string_trim(strsep(&rest, "\r\n"));

		if (*line && *line != '#' && strcmp(line, "./build/runtime") != 0)
			return true;
	}
	return false;
}

/* The lines of SUMS are "HASH  NAME", for the files that list packages. */
static const char *vendor_fault(const char *folder, struct strings *names)
{
	char *rest = file_text(folder, SUMS, NULL);

	if (!has_vendor_target(folder))
		return NULL;
	/* An interrupted `make vendor` leaves it empty. */
	if (!rest || !*rest)
		return needs_third_party(folder) ? "a build has no network, and " THIRD_PARTY
						   " is missing"
						 : NULL;
	strings_add(names, SUMS);
	for (char *name; (name = strsep(&rest, "\n")) && *name;) {
		const char *hash = string_concat("sha256:", strsep(&name, " "));
		const char *text;
		size_t len;

		strings_add(names, name = string_trim(name ?: string_copy("")));
		text = file_text(folder, name, &len);
		if (!text || strcmp(text_hash(text, len), hash) != 0)
			return string_format(THIRD_PARTY " is older than %s", name);
	}
	return NULL;
}

const char *checklist_vendor(const char *folder)
{
	const char *why = vendor_fault(folder, &(struct strings){ 0 });

	return why ? string_format("%s (run: make -C %s vendor)", why, text_quote(folder))
		   : NULL;
}

static void check_languages(const char *folder, const struct strings *manifests,
			    struct problems *problems)
{
	const struct languages languages = languages_of(manifests, folder);

	for (size_t i = 0; has_vendor_target(folder) && i < languages.n; i++)
		for (const char *const *tool = languages.items[i]->tools; *tool; tool++)
			if (!language_has_tool(languages.items[i], *tool))
				missing(problems,
					"the build needs %s; install it in /usr/bin or /usr/local/bin",
					*tool);
	if (checklist_vendor(folder))
		missing(problems, "%s", checklist_vendor(folder));
}

/* ---- the commit ---- */

static const char *commit_advice(const struct draft *draft)
{
	const char *folder = text_quote(draft->repo);

	return string_format("(run: git -C %s add . && git -C %s commit -m Release)", folder,
			     folder);
}

/* "./a//b/" is "a/b", and the top is "". */
static const char *path_plain(const char *path)
{
	char *rest = string_copy(path);
	struct strings names = { 0 };

	for (const char *name; (name = strsep(&rest, "/"));)
		if (*name && strcmp(name, ".") != 0)
			strings_add(&names, name);
	return strings_join(&names, "/");
}

static void add_paths(struct strings *all, const struct strings *paths)
{
	for (size_t i = 0; i < paths->n; i++)
		strings_add(all, path_plain(paths->items[i]));
}

static bool has_command(const struct draft *draft)
{
	return recipe_command(
		&(struct pin){ .folder = draft->repo, .package = draft->package });
}

/* The paths that the package names, and that no build can make. */
static struct strings named_paths(const struct draft *draft)
{
	const struct package *package = &draft->package;
	struct strings paths = { 0 };

	if (has_command(draft)) {
		add_paths(&paths, &package->inputs);
		return paths;
	}
	add_paths(&paths, &package->cells);
	add_paths(&paths, &package->headers);
	add_paths(&paths, &package->protos);
	if (package->archive)
		strings_add(&paths, path_plain(package->archive));
	return paths;
}

/* A path that leads through a link is left to the build. */
static bool is_committed(const struct tree *tree, const char *path)
{
	if (!*path || tree_find(tree, path))
		return true;
	while (strchr(path, '/')) {
		const struct tree_entry *parent = tree_find(tree, path = path_parent(path));

		if (parent)
			return parent->kind == TREE_LINK;
	}
	return false;
}

static void check_paths(const struct draft *draft, struct problems *problems)
{
	struct strings paths = named_paths(draft);

	(void)vendor_fault(draft->repo, &paths);
	for (size_t i = 0; i < paths.n; i++) {
		const char *path = paths.items[i];
		bool exists = path_exists(string_concat(draft->repo, "/", path));

		if (!is_committed(&draft->tree, path))
			problems_add(
				problems, CELL_NOT_FOUND,
				exists ? string_format("'%s' is not committed; add it to git",
						       path)
				       : string_format(
						 "'%s' does not exist; create it, or correct " PACKAGE_FILE,
						 path));
	}
}

static bool may_reach_users(const struct draft *draft, const char *path)
{
	const struct strings paths = named_paths(draft);

	/* A build sees all files by default, and a manifest may name any. */
	if (has_command(draft) ? paths.n == 0 : draft->package.cells.n > 0)
		return true;
	for (size_t i = 0; i < paths.n; i++) {
		const struct tree_entry *named = tree_find(&draft->tree, paths.items[i]);

		if (!named || named->kind == TREE_LINK ||
		    cell_path_is_below(path, named->path))
			return true;
	}
	return false;
}

static const char *lfs_text(const struct strings *paths)
{
	return string_format("'%s'%s in Git LFS, so a release holds only a pointer",
			     paths->items[0],
			     paths->n > 1 ? string_format(" and %zu more are", paths->n - 1)
					  : " is");
}

static void check_lfs(const struct draft *draft, struct problems *problems,
		      struct strings *warnings)
{
	struct strings used = { 0 }, unused = { 0 };

	for (size_t i = 0; i < draft->tree.n; i++) {
		const struct tree_entry *entry = &draft->tree.entries[i];

		if (tree_entry_is_lfs_pointer(entry))
			strings_add(may_reach_users(draft, entry->path) ? &used : &unused,
				    entry->path);
	}
	if (used.n)
		missing(problems,
			"%s; commit the data itself (in %s, run: git lfs untrack PATTERN && git add --renormalize .)%s",
			lfs_text(&used), draft->repo,
			has_command(draft) ? ", or leave it out of `inputs` in " PACKAGE_FILE
					   : "");
	if (unused.n)
		text_add(warnings, "%s; the package does not use that file",
			 lfs_text(&unused));
}

void checklist_changes(const struct draft *draft, struct problems *problems)
{
	struct cell_error err = { 0 };
	const char *path = NULL;

	if (problems_check(problems, git_changed_file(draft->repo, &path, &err), &err) &&
	    path)
		missing(problems, "'%s' has changed; commit it first", path);
}

static void check_secrets(const struct draft *draft, struct strings *warnings)
{
	for (size_t i = 0; i < draft->tree.n; i++) {
		const struct tree_entry *entry = &draft->tree.entries[i];

		if (entry->content &&
		    secret_is_likely(entry->path, entry->content, entry->size_bytes))
			text_add(
				warnings,
				"%s looks like a secret, and each user of the package gets it",
				entry->path);
	}
}

/* In the order in which a user can mend them. */
void checklist_run(const struct draft *draft, const struct cell_error *read,
		   struct problems *problems, struct strings *warnings)
{
	const char *folder = draft->repo, *identity;
	struct strings manifests = draft->package.cells;
	bool has_package = draft->commit && read->code != CELL_NOT_FOUND;

	if (!has_package && !path_exists(string_concat(folder, "/" PACKAGE_FILE))) {
		problems_add(problems, CELL_NOT_FOUND,
			     string_format("there is no " PACKAGE_FILE
					   " (run: cell registry init %s)",
					   text_quote(folder)));
		manifests = folder_matches(folder, "*.cell");
	}
	if (!draft->is_in_git)
		missing(problems,
			"the package has no git repository of its own (run: git init -q %s)",
			text_quote(folder));
	if (!draft->package.command)
		check_languages(folder, &manifests, problems);
	if (git_identity(folder, &identity, NULL) < 0)
		missing(problems,
			"git does not know you (run: git config --global user.name NAME && git config --global user.email ADDRESS)");
	if (!has_package) {
		problems_add(problems, read->code,
			     string_format("%s %s", read->text, commit_advice(draft)));
		return;
	}
	checklist_changes(draft, problems);
	if (!problems_check(problems, read->code, read))
		return;
	check_paths(draft, problems);
	check_lfs(draft, problems, warnings);
	check_secrets(draft, warnings);
	if (!has_vendor_target(folder) && file_text(folder, "cell.mk", NULL) &&
	    !draft->package.command)
		strings_add(
			warnings,
			"cell.mk is older than the builds of releases; see \"Other languages\" in cell-package-build(7)");
}
