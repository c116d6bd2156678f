#include "files.h"

#include "../base/disk.h"
#include "../git/git.h"
#include "release.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

int files_read(const char *repo, const char *commit, struct tree *ret_tree,
	       struct cell_error *err)
{
	struct tree tree;
	int r = git_list_tree(repo, commit, &tree, err);

	if (r == 0)
		r = tree_check(&tree, err);
	if (r == 0)
		r = git_read_tree(repo, &tree, err);
	if (r == 0)
		r = tree_check_links(&tree, err);
	if (r == 0)
		*ret_tree = tree;
	return r;
}

static int write_entry(const struct tree_entry *entry, const char *path)
{
	cell_cleanup(fd_close) int fd = -1;
	int r;

	if (entry->kind == TREE_FOLDER)
		return mkdir(path, 0755) < 0 ? -errno : 0;
	if (entry->kind == TREE_LINK)
		return symlink(entry->content, path) < 0 ? -errno : 0;
	fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, entry->kind & ACCESSPERMS);
	if (fd < 0)
		return -errno;
	r = fd_write_all(fd, entry->content, entry->size_bytes);
	return r == 0 && fsync(fd) < 0 ? -errno : r;
}

/* Each entry must be new. So even a file system that merges names follows no link. */
int files_write(const struct tree *tree, const char *folder, struct cell_error *err)
{
	int r = folder_create(folder, err);

	for (size_t i = 0; r == 0 && i < tree->n; i++) {
		const char *path = string_format("%s/%s", folder, tree->entries[i].path);

		r = write_entry(&tree->entries[i], path);
		if (r < 0)
			return cell_fail(err, r, "%s: %s", path, strerror(-r));
	}
	return r;
}

static enum tree_kind kind_of(mode_t mode)
{
	if (S_ISREG(mode))
		return mode & S_IXUSR ? TREE_PROGRAM : TREE_FILE;
	return (enum tree_kind)(mode & S_IFMT);
}

/* Append the entries of TOP/PREFIX. PREFIX is empty or ends in '/'. */
static int list_folder(struct tree *tree, const char *top, const char *prefix,
		       struct cell_error *err)
{
	struct strings names = { 0 };
	int r = folder_names(string_format("%s/%s", top, prefix), &names, err);

	for (size_t i = 0; r == 0 && i < names.n; i++) {
		struct tree_entry entry = { .path = string_format("%s%s", prefix,
								  names.items[i]) };
		struct stat file;

		if (lstat(string_format("%s/%s", top, entry.path), &file) < 0)
			return cell_fail(err, -errno, "%s/%s: %m", top, entry.path);
		entry.kind = kind_of(file.st_mode);
		entry.size_bytes = tree_entry_has_content(&entry) ? (size_t)file.st_size : 0;
		array_add(tree->entries, tree->n, entry);
	}
	return r;
}

static int read_content(struct tree_entry *entry, const char *top, struct cell_error *err)
{
	const char *path = string_format("%s/%s", top, entry->path);
	char *content = NULL;
	int r = 0;

	if (entry->kind == TREE_LINK) {
		content = memory_alloc(entry->size_bytes + 1);
		if (readlink(path, content, entry->size_bytes) < 0)
			return cell_fail(err, -errno, "%s: %m", path);
	} else if (entry->kind != TREE_FOLDER) {
		r = path_read(path, TREE_FILE_MAX_BYTES, memory_arena(), &content,
			      &entry->size_bytes, err);
	}
	entry->content = content;
	return r;
}

int files_read_folder(const char *folder, struct tree *ret_tree, struct cell_error *err)
{
	struct tree tree = { 0 };
	int r = list_folder(&tree, folder, "", err);

	for (size_t i = 0; r == 0 && i < tree.n && tree.n <= TREE_ENTRIES_MAX; i++)
		if (tree.entries[i].kind == TREE_FOLDER)
			r = list_folder(&tree, folder,
					string_format("%s/", tree.entries[i].path), err);
	if (r == 0)
		r = tree_check(&tree, err);
	for (size_t i = 0; r == 0 && i < tree.n; i++)
		r = read_content(&tree.entries[i], folder, err);
	if (r == 0)
		r = tree_check_links(&tree, err);
	if (r == 0)
		*ret_tree = tree;
	return r;
}

int release_hash_folder(const char *folder, const char **ret_hash, struct cell_error *err)
{
	struct tree tree;
	int r = files_read_folder(folder, &tree, err);

	if (r == 0)
		*ret_hash = tree_hash(&tree);
	return r;
}
