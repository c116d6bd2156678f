#include "pack.h"

#include "../base/disk.h"
#include "../base/map.h"
#include "../base/secret.h"
#include "../base/text.h"
#include "ignore.h"
#include "needs.h"
#include "pieces.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <cell/internal/implied_files.h>
#include <cell/internal/manifest.h>
#include <cell/internal/venv.h>
#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

#define LINKS_MAX 40

struct packer {
	const char *folder;
	const char *manifest; /* its name in the bundle */
	struct registry_entry *entries;
	size_t n;
	struct map seen; /* each entry's struct stat, from before it was read */
	struct strings *secrets;
	uint8_t *buffer;
	uint64_t done_bytes;
	pack_progress_fn *on_progress;
	void *userdata;
	struct cell_error *err;
};

static int changed(const struct packer *packer, const char *name)
{
	return cell_fail(packer->err, CELL_ABORTED, BUNDLE_CHANGED, name);
}

static int hash_file(struct packer *packer, const char *path, struct registry_entry *entry)
{
	size_t n = (entry->size_bytes + PIECE_BYTES - 1) / PIECE_BYTES;
	uint8_t *hashes;

	if (entry->size_bytes > BUNDLE_MAX_BYTES - packer->done_bytes)
		return cell_fail(
			packer->err, CELL_RESOURCE_EXHAUSTED,
			"with '%.120s', the bundle is too large; the limit is %d GiB",
			entry->path, (int)(BUNDLE_MAX_BYTES >> 30));
	if (access(path, R_OK) < 0)
		return path_fail(packer->err, -errno, "read", path);
	hashes = memory_alloc(n * PIECE_HASH_BYTES);
	for (size_t i = 0; i < n; i++) {
		uint64_t left = entry->size_bytes - i * PIECE_BYTES;
		const struct registry_piece piece = {
			.offset = i * PIECE_BYTES,
			.size_bytes = (uint32_t)(left < PIECE_BYTES ? left : PIECE_BYTES),
		};

		if (!piece_read(path, &piece, packer->buffer))
			return changed(packer, entry->path);
		if (i == 0 && secret_is_likely(entry->path, packer->buffer, piece.size_bytes))
			strings_add(packer->secrets, entry->path);
		piece_hash(packer->buffer, piece.size_bytes, hashes + i * PIECE_HASH_BYTES);
		packer->done_bytes += piece.size_bytes;
		packer->on_progress(packer->userdata, packer->done_bytes);
	}
	entry->hashes = hashes;
	entry->n_hashes = n * PIECE_HASH_BYTES;
	return 0;
}

static const char *link_target(const char *path)
{
	char target[PATH_MAX] = "";

	return readlink(path, target, sizeof target - 1) > 0 ? string_copy(target) : "";
}

static int add_entry(struct packer *packer, const char *path, const struct stat *status)
{
	const char *name = text_after(path + strlen(packer->folder), "/") ?: "";
	const char *rest = text_after(name, packer->manifest);
	struct registry_entry entry = { .target = "" };
	int r = 0;

	if (!name[0] || map_get(&packer->seen, name) ||
	    (rest && (!rest[0] || strcmp(rest, ".signer") == 0)))
		return 0;
	if (packer->n == INVENTORY_ENTRIES_MAX)
		return cell_fail(
			packer->err, CELL_RESOURCE_EXHAUSTED,
			"the cell has more than %d files; name fewer in [sandbox] files",
			INVENTORY_ENTRIES_MAX);
	entry.path = string_copy(name);
	entry.mode = status->st_mode & S_IFMT;
	if (S_ISLNK(status->st_mode))
		entry.target = link_target(path);
	if (S_ISREG(status->st_mode)) {
		entry.mode = status->st_mode & 0111 ? TREE_PROGRAM : TREE_FILE;
		entry.size_bytes = (uint64_t)status->st_size;
		r = hash_file(packer, path, &entry);
	}
	map_put(&packer->seen, entry.path,
		memcpy(memory_alloc(sizeof *status), status, sizeof *status));
	array_add(packer->entries, packer->n, entry);
	return r < 0 ? r : entry_check(&entry, packer->err);
}

/* Add all below FOLDER that is not ignored. RULES are those of the folders above it. */
static int add_content(struct packer *packer, const char *folder, const struct ignore *rules)
{
	struct strings names = { 0 };
	int r = ignore_enter(&rules, folder, packer->err)
			?: folder_names(folder, &names, packer->err);

	for (size_t i = 0; r == 0 && i < names.n; i++) {
		const char *path = string_concat(folder, "/", names.items[i]);
		struct stat status;

		if (lstat(path, &status) < 0)
			return path_fail(packer->err, -errno, "read", path);
		if (ignore_matches(rules, path, S_ISDIR(status.st_mode)))
			continue;
		r = add_entry(packer, path, &status);
		if (r == 0 && S_ISDIR(status.st_mode))
			r = add_content(packer, path, rules);
	}
	return r;
}

/* The manifest names PATH, so only what is below it can be ignored. */
static int add_below(struct packer *packer, const char *path)
{
	const struct ignore *rules = NULL;
	struct stat status;

	if (stat(path, &status) < 0)
		return path_fail(packer->err, -errno, "read", path);
	if (!S_ISDIR(status.st_mode))
		return 0;
	return ignore_enter_parents(&rules, packer->folder, path, packer->err)
		       ?: add_content(packer, path, rules);
}

/* The sandbox shows the end of that way, and some links in /usr lead on to /etc. */
static int check_system(const struct packer *packer, const char *name, const char *path)
{
	char real[PATH_MAX];

	if (!realpath(path, real))
		return cell_fail(packer->err, -errno, "'%.80s' leads to '%.100s': %s", name,
				 path, strerror(errno));
	if (path_is_system(real))
		return 0;
	return cell_fail(
		packer->err, CELL_PERMISSION_DENIED,
		"'%.70s' leads to '%.70s', outside /usr; name that in [sandbox] read-only",
		name, real);
}

/*
 * Add NAME with all below it, and the folders and links on the way there: the sandbox follows
 * those. *ret_real is where that way ends: at an entry, or in /usr.
 */
static int add_named(struct packer *packer, const char *name, const char **ret_real)
{
	const char *at = packer->folder;
	char *rest = string_copy(name);
	unsigned links = 0;

	for (const char *part; (part = strsep(&rest, "/"));) {
		const char *path = string_concat(at, "/", part), *target;
		struct stat status;
		int r;

		if (strcmp(part, "..") == 0 && strcmp(at, packer->folder) == 0)
			return cell_fail(
				packer->err, CELL_PERMISSION_DENIED,
				"'%.100s' is outside the cell's folder; move it there, "
				"and change %s",
				name, packer->manifest);
		if (!part[0] || strcmp(part, ".") == 0 || strcmp(part, "..") == 0) {
			at = strcmp(part, "..") == 0 ? path_parent(at) : at;
			continue;
		}
		if (lstat(path, &status) < 0)
			return cell_fail(packer->err, -errno,
					 "%s needs '%.120s': %s; build the cell first",
					 packer->manifest, path, strerror(errno));
		r = add_entry(packer, path, &status);
		if (r < 0)
			return r;
		if (!S_ISLNK(status.st_mode)) {
			at = path;
			continue;
		}
		target = link_target(path);
		rest = rest ? string_concat(target, "/", rest) : string_copy(target);
		*ret_real = rest;
		if (rest[0] == '/')
			return check_system(packer, name, rest);
		if (++links > LINKS_MAX)
			return path_fail(packer->err, -ELOOP, "read", path);
	}
	*ret_real = text_after(at + strlen(packer->folder), "/") ?: "";
	return add_below(packer, at);
}

/* Whether the rules leave out NAME, or a folder above it. */
static bool is_ignored(const struct packer *packer, const char *name)
{
	for (const char *path = string_concat(packer->folder, "/", name);
	     strlen(path) > strlen(packer->folder); path = path_parent(path)) {
		const struct ignore *rules = NULL;
		struct stat status;

		if (lstat(path, &status) < 0 ||
		    ignore_enter_parents(&rules, packer->folder, path, NULL) < 0 ||
		    ignore_matches(rules, path, S_ISDIR(status.st_mode)))
			return true;
	}
	return false;
}

/* The sandbox's rule: a bare name in another language may be an installed command. */
static int add_program(struct packer *packer, const struct cell_manifest *manifest,
		       const char **ret_real)
{
	const char *name = manifest->exec[0];
	struct stat status;
	bool is_there = stat(manifest->program, &status) == 0;
	bool is_program = is_there && S_ISREG(status.st_mode) && (status.st_mode & 0111);
	char python[PATH_MAX];
	int r;

	*ret_real = name;
	if (name[0] == '/' ||
	    (cell_manifest_is_hosted(manifest) && !strchr(name, '/') && !is_program))
		return 0;
	if (is_there && !is_program)
		return cell_fail(packer->err, CELL_FAILED_PRECONDITION,
				 "the program '%.150s' is not an executable file",
				 manifest->program);
	r = add_named(packer, name, ret_real);
	if (r < 0 || !venv_python_of(manifest->program, python))
		return r;
	/* The node needs the interpreter that this link leads to. */
	return add_named(packer, string_concat(path_parent(name), "/python"), ret_real);
}

static int add_implied(struct packer *packer, const struct cell_manifest *manifest)
{
	const char **names, *real;
	size_t n = 0;
	int r = implied_files_find(manifest, packer->folder, memory_arena(), &names, &n);

	if (r < 0)
		return cell_fail(packer->err, r, "no memory for the list of files");
	for (size_t i = 0; r == 0 && i < n; i++)
		if (!is_ignored(packer, names[i]))
			r = add_named(packer, names[i], &real);
	return r;
}

static bool is_same_time(struct timespec a, struct timespec b)
{
	return a.tv_sec == b.tv_sec && a.tv_nsec == b.tv_nsec;
}

/* A second look, after the last file: all of them must have existed together. */
static int check_unchanged(const struct packer *packer)
{
	for (size_t i = 0; i < packer->n; i++) {
		const char *name = packer->entries[i].path;
		const struct stat *before = map_get(&packer->seen, name);
		struct stat now;

		if (lstat(string_concat(packer->folder, "/", name), &now) < 0 ||
		    now.st_ino != before->st_ino ||
		    (!S_ISDIR(now.st_mode) && (now.st_size != before->st_size ||
					       !is_same_time(now.st_ctim, before->st_ctim))))
			return changed(packer, name);
	}
	return 0;
}

static int by_path(const void *a, const void *b)
{
	const struct registry_entry *left = a, *right = b;

	return strcmp(left->path, right->path);
}

int pack_cell(const char *path, const char *substitute, pack_progress_fn *on_progress,
	      void *userdata, struct strings *secrets, struct inventory *ret_inventory,
	      struct cell_error *err)
{
	cell_cleanup(cell_manifest_freep) struct cell_manifest *manifest = NULL;
	struct packer packer = { .folder = path_parent(path),
				 .secrets = secrets,
				 .buffer = memory_alloc(PIECE_BYTES),
				 .on_progress = on_progress,
				 .userdata = userdata,
				 .err = err };
	struct registry_inventory content = { .format = INVENTORY_FORMAT };
	const char *program, *real;
	struct cell_bytes bytes;
	char *text;
	int r = path_read(substitute ? substitute : path, CELL_MANIFEST_MAX, memory_arena(),
			  &text, &content.n_manifest, err);

	if (r == 0)
		r = cell_manifest_parse(&manifest, text, content.n_manifest, path, err);
	if (r < 0)
		return r;
	content.cell = manifest->name;
	content.manifest = (const uint8_t *)text;
	packer.manifest = string_concat(manifest->name, ".cell");
	r = add_program(&packer, manifest, &program);
	for (size_t i = 0; r == 0 && i < manifest->n_own_files; i++)
		r = add_named(&packer, manifest->own_files[i], &real);
	if (r == 0)
		r = add_implied(&packer, manifest);
	if (r < 0)
		return r;
	if (packer.n)
		qsort(packer.entries, packer.n, sizeof *packer.entries, by_path);
	content.entries = packer.entries;
	content.n_entries = packer.n;
	/* inventory_parse() refuses any other absolute path. */
	if (program[0] != '/' || path_is_system(program))
		r = needs_record(&content, packer.folder, program,
				 manifest->language == CELL_LANGUAGE_PYTHON, err);
	if (r == 0)
		r = check_unchanged(&packer);
	if (r < 0)
		return r;
	bytes = message_encode(memory_arena(), &registry_inventory_type, &content);
	return bytes.at ? inventory_parse(bytes, ret_inventory, err)
			: cell_fail(err, -ENOMEM, "no memory for the list of files");
}
