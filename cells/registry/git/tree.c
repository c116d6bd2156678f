#include "tree.h"

#include "../base/map.h"
#include "../base/text.h"

#include <limits.h>
#include <locale.h>
#include <stdlib.h>
#include <string.h>
#include <wctype.h>

#define refuse(err, ...) cell_fail(err, CELL_PERMISSION_DENIED, __VA_ARGS__)

bool tree_entry_has_content(const struct tree_entry *entry)
{
	return entry->kind == TREE_FILE || entry->kind == TREE_PROGRAM ||
	       entry->kind == TREE_LINK;
}

/* By the specification of Git LFS, a pointer has less than 1024 bytes and these keys. */
bool tree_entry_is_lfs_pointer(const struct tree_entry *entry)
{
	return tree_entry_has_content(entry) && entry->size_bytes < 1024 &&
	       (text_after(entry->content, "version https://git-lfs.github.com/spec/") ||
		text_after(entry->content, "version https://hawser.github.com/spec/")) &&
	       strstr(entry->content, "\noid ") && strstr(entry->content, "\nsize ");
}

const struct tree_entry *tree_find(const struct tree *tree, const char *path)
{
	for (size_t i = 0; i < tree->n; i++)
		if (!strcmp(tree->entries[i].path, path))
			return &tree->entries[i];
	return NULL;
}

void tree_add_text(struct tree *tree, const char *path, const char *text)
{
	array_add(tree->entries, tree->n,
		  (struct tree_entry){ path, TREE_FILE, NULL, strlen(text), text });
}

int tree_parse(const char *bytes, size_t len, struct tree *ret_tree, struct cell_error *err)
{
	struct tree tree = { 0 };

	/* "MODE TYPE ID SIZE\tPATH" */
	for (const char *line = bytes; line < bytes + len; line += strlen(line) + 1) {
		char *path = string_copy(line);
		char *rest = strsep(&path, "\t");
		struct tree_entry entry = { .path = path };

		entry.kind = (enum tree_kind)strtoul(strsep(&rest, " "), NULL, 8);
		(void)strsep(&rest, " ");
		entry.id = strsep(&rest, " ");
		if (!path || !rest || !text_is_git_id(entry.id))
			return cell_fail(err, CELL_DATA_LOSS, "git lists a damaged tree");
		entry.size_bytes = strtoul(rest, NULL, 10);
		array_add(tree.entries, tree.n, entry);
	}
	*ret_tree = tree;
	return 0;
}

/* A key that is the same for paths that differ only in case. The user's locale has no say. */
static const char *fold_case(const char *path)
{
	static locale_t unicode;
	char *key = memory_alloc(3 * strlen(path) + 1);
	char *at = key;

	if (!unicode)
		unicode = newlocale(LC_CTYPE_MASK, "C.UTF-8", NULL)
				  ?: newlocale(LC_CTYPE_MASK, "C", NULL);
	for (uint32_t c; (c = text_next_character(&path));) {
		c = towlower_l(towupper_l(c, unicode), unicode);
		for (; c >= 0x80; c >>= 7)
			*at++ = (char)(c | 0x80);
		*at++ = (char)c;
	}
	return key;
}

static const char *path_fault(const char *path)
{
	char *rest;

	if (strlen(path) > TREE_PATH_MAX)
		return "is too long";
	if (!text_is_printable(path) || strchr(path, '\\'))
		return "has a control character, a backslash or invalid UTF-8";
	rest = string_copy(path);
	for (const char *name; (name = strsep(&rest, "/"));) {
		if (!strcmp(name, ".."))
			return "leaves its folder with '..'";
		if (!name[0] || !strcmp(name, "."))
			return "is absolute, or has an empty or '.' part";
		if (name[0] == '.' && !strcmp(fold_case(name), ".git"))
			return "has the name of git's own folder";
		if (name[0] == '-')
			return "looks like an option";
		if (strlen(name) > NAME_MAX)
			return "is too long";
	}
	return NULL;
}

/* PATH for a message. */
static const char *shown(const char *path)
{
	char *text = string_format("%.80s", path);

	if (!text_is_printable(text))
		for (char *at = text; *at; at++)
			if (*at < ' ' || *at > '~')
				*at = '?';
	return text;
}

static int check_entry(const struct tree_entry *entry, struct cell_error *err)
{
	const char *why = path_fault(entry->path);

	if (why)
		return refuse(err, "the path '%s' %s", shown(entry->path), why);
	if (entry->kind == TREE_SUBMODULE)
		return refuse(err,
			      "'%s' is a submodule; a release must hold all of its files",
			      shown(entry->path));
	if (entry->kind != TREE_FOLDER && !tree_entry_has_content(entry))
		return refuse(err, "'%s' is not a file, a folder or a link",
			      shown(entry->path));
	if (entry->size_bytes > TREE_FILE_MAX_BYTES)
		return refuse(err, "'%s' is too large: %zu bytes; the limit is %zu MiB",
			      shown(entry->path), entry->size_bytes,
			      TREE_FILE_MAX_BYTES >> 20);
	return 0;
}

/* git takes a name twice, and names with '/'. Both could put a file behind a link. */
static int check_place(struct map *seen, const struct tree_entry *entry,
		       struct cell_error *err)
{
	const char *key = fold_case(entry->path);
	const char *slash = strrchr(entry->path, '/');
	const struct tree_entry *other = map_get(seen, key);

	if (other && !strcmp(other->path, entry->path))
		return refuse(err, "the path '%s' occurs twice", shown(entry->path));
	if (other)
		return refuse(err, "'%s' and '%s' differ only in case", shown(other->path),
			      shown(entry->path));
	if (slash) {
		const char *folder =
			string_copy_n(entry->path, (size_t)(slash - entry->path));

		other = map_get(seen, fold_case(folder));
		if (!other || other->kind != TREE_FOLDER || strcmp(other->path, folder) != 0)
			return refuse(err, "'%s' is not in a folder of the tree",
				      shown(entry->path));
	}
	map_put(seen, key, entry);
	return 0;
}

/* The hash covers only files, but a build would see an empty folder. */
static int check_folders(const struct tree *tree, struct cell_error *err)
{
	struct map parents = { 0 };

	for (size_t i = 0; i < tree->n; i++) {
		const char *path = tree->entries[i].path, *slash = strrchr(path, '/');

		if (slash)
			map_put(&parents, string_copy_n(path, (size_t)(slash - path)), path);
	}
	for (size_t i = 0; i < tree->n; i++) {
		const struct tree_entry *entry = &tree->entries[i];

		if (entry->kind == TREE_FOLDER && !map_get(&parents, entry->path))
			return refuse(err, "'%.100s' is an empty folder", entry->path);
	}
	return 0;
}

int tree_check(const struct tree *tree, struct cell_error *err)
{
	struct map seen = { 0 };
	size_t total_bytes = 0;

	if (tree->n > TREE_ENTRIES_MAX)
		return refuse(err, "the tree has too many files; the limit is %d",
			      TREE_ENTRIES_MAX);
	for (size_t i = 0; i < tree->n; i++) {
		int r = check_entry(&tree->entries[i], err);

		if (r == 0)
			r = check_place(&seen, &tree->entries[i], err);
		if (r < 0)
			return r;
		total_bytes += tree->entries[i].size_bytes;
		if (total_bytes > TREE_MAX_BYTES)
			return refuse(err, "the tree is too large; the limit is %zu MiB",
				      TREE_MAX_BYTES >> 20);
	}
	return check_folders(tree, err);
}

/*
 * A target may go up first, and then only down. The way up passes real folders, so counting
 * is enough. A ".." behind a name could start from wherever another link leads.
 */
const char *tree_link_fault(const struct tree_entry *link)
{
	char *rest = string_copy(link->content);
	const char *slash = strchr(link->path, '/');
	bool went_down = false;

	if (!rest[0] || strlen(rest) != link->size_bytes || link->size_bytes > TREE_PATH_MAX)
		return "has an invalid target";
	if (rest[0] == '/')
		return "is absolute";
	for (const char *name; (name = strsep(&rest, "/"));) {
		if (strcmp(name, "..") != 0)
			went_down |= name[0] && strcmp(name, ".") != 0;
		else if (went_down)
			return "has '..' after a name";
		else if (!slash)
			return "leads out of the package";
		else
			slash = strchr(slash + 1, '/');
	}
	return NULL;
}

int tree_check_links(const struct tree *tree, struct cell_error *err)
{
	for (size_t i = 0; i < tree->n; i++) {
		const struct tree_entry *entry = &tree->entries[i];
		const char *why = entry->kind == TREE_LINK ? tree_link_fault(entry) : NULL;

		if (why)
			return refuse(err, "the link '%s' %s: %s", shown(entry->path), why,
				      shown(entry->content));
	}
	return 0;
}

static int by_path(const void *a, const void *b)
{
	const struct tree_entry *left = a, *right = b;

	return strcmp(left->path, right->path);
}

const char *tree_hash(struct tree *tree)
{
	struct strings lines = { 0 };
	const char *text;

	if (tree->n)
		qsort(tree->entries, tree->n, sizeof *tree->entries, by_path);
	for (size_t i = 0; i < tree->n; i++) {
		const struct tree_entry *entry = &tree->entries[i];

		if (tree_entry_has_content(entry))
			text_add(&lines, "%o %s %s\n", entry->kind,
				 text_hash(entry->content, entry->size_bytes), entry->path);
	}
	text = strings_join(&lines, "");
	return text_hash(text, strlen(text));
}
