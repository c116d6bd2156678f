#include "source.h"

#include "../base/disk.h"
#include "../base/home.h"
#include "../release/files.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <string.h>

#define TAG_FILE_MAX (1 << 20)

static bool is_equal(const char *a, const char *b)
{
	return a && b ? strcmp(a, b) == 0 : a == b;
}

static bool describes(const struct package *package, const struct release *release)
{
	struct strings seen = { 0 };

	for (size_t i = 0; i < release->n_needs; i++) {
		const struct release_need *need = &release->needs[i];
		const struct dependency *own = package_dependency(package, need->name);

		if (!own || !is_equal(own->version, need->version) ||
		    !is_equal(own->index, need->index) || strings_has(&seen, need->name))
			return false;
		strings_add(&seen, need->name);
	}
	return package->n_dependencies == release->n_needs &&
	       is_equal(package->name, release->name) &&
	       is_equal(package->version, release->version);
}

static int read_package(struct pin *pin, const char *tree, struct cell_error *err)
{
	char *bytes;
	size_t len;
	int r = path_read(string_format("%s/" PACKAGE_FILE, tree), PACKAGE_FILE_MAX,
			  memory_arena(), &bytes, &len, err);

	if (r == 0)
		r = package_parse(bytes, len, PACKAGE_FILE, &pin->package, err);
	if (r == 0 && !describes(&pin->package, &pin->release))
		r = cell_fail(
			err, CELL_PERMISSION_DENIED,
			"its signed " PACKAGE_FILE
			" has another name, version or dependencies than the index or the lock");
	return r < 0 ? cell_wrap(err, r, "%s", pin_label(pin)) : 0;
}

/* Verify the copy in ENTRY, and make it PIN's source. */
static int open_entry(struct pin *pin, const char *entry, struct cell_error *err)
{
	const char *tree = string_format("%s/tree", entry), *hash;
	char *text;
	size_t len;
	int r = path_read(string_format("%s/tag", entry), TAG_FILE_MAX, memory_arena(), &text,
			  &len, err);

	if (r == 0)
		r = release_verify(&pin->release, text, &pin->tag, err);
	if (r == 0)
		r = release_hash_folder(tree, &hash, err);
	if (r != 0)
		return r;
	if (strcmp(hash, pin->release.tree_hash) != 0)
		return cell_fail(err, CELL_DATA_LOSS,
				 "the files of %s differ from the signed tree",
				 pin_label(pin));
	r = read_package(pin, tree, err);
	if (r == 0)
		pin->folder = tree;
	return r;
}

/* Put the complete folder STAGED in the place of ENTRY. */
static int replace_entry(const char *staged, const char *entry, struct cell_error *err)
{
	int r = path_remove(entry, err);

	return r < 0 ? r : path_rename(staged, entry, err);
}

static int fetch_entry(const struct pin *pin, const char *entry, struct cell_error *err)
{
	cell_cleanup(path_removep) const char *staged = string_format("%s.new", entry);
	struct tag tag;
	int r = path_remove(staged, err);

	if (r == 0)
		r = folder_create(staged, err);
	if (r == 0)
		r = release_fetch(&pin->release, string_format("%s/tree", staged), &tag, err);
	if (r == 0)
		r = path_write(string_format("%s/tag", staged), tag.text, strlen(tag.text),
			       err);
	return r < 0 ? r : replace_entry(staged, entry, err);
}

static const char *cache_entry(const struct pin *pin)
{
	return home_cache(string_format("sources/%s-%.16s", pin_file_name(pin),
					pin->release.tag_hash + strlen("sha256:")));
}

int source_put(const struct pin *pin, const char *tag, const struct tree *tree,
	       struct cell_error *err)
{
	const char *entry = cache_entry(pin), *staged = string_concat(entry, ".new");
	cell_cleanup(fd_close) int lock_fd = -1;
	struct pin copy = *pin;
	int r = path_lock(string_concat(entry, ".lock"), &lock_fd, err);

	if (r < 0 || open_entry(&copy, entry, &(struct cell_error){ 0 }) == 0)
		return r;
	r = path_remove(staged, err);
	if (r == 0)
		r = files_write(tree, string_concat(staged, "/tree"), err);
	if (r == 0)
		r = path_write(string_concat(staged, "/tag"), tag, strlen(tag), err);
	return r < 0 ? r : replace_entry(staged, entry, err);
}

static int open_cached(struct pin *pin, bool is_offline, struct cell_error *err)
{
	const char *entry = cache_entry(pin);
	cell_cleanup(fd_close) int lock_fd = -1;
	int r;

	if (is_offline && !path_exists(entry))
		return cell_fail(err, CELL_UNAVAILABLE,
				 "%s has not been fetched, and --offline forbids it",
				 pin_label(pin));
	if (is_offline)
		return open_entry(pin, entry, err);
	r = path_lock(string_format("%s.lock", entry), &lock_fd, err);
	if (r < 0 || open_entry(pin, entry, &(struct cell_error){ 0 }) == 0)
		return r;
	r = fetch_entry(pin, entry, err);
	return r < 0 ? r : open_entry(pin, entry, err);
}

static const char *vendor_path(const char *project, const char *name)
{
	return string_format("%s/" VENDOR_FOLDER "/%s", project, name);
}

int source_open(struct pin *pin, const char *project, bool is_offline, struct cell_error *err)
{
	const char *entry = project ? vendor_path(project, pin_file_name(pin)) : NULL;
	int r;

	if (!entry || !path_exists(entry))
		return open_cached(pin, is_offline, err);
	r = open_entry(pin, entry, err);
	if (r == CELL_DATA_LOSS || r == -ENOENT)
		return cell_wrap(err, r,
				 "to restore " VENDOR_FOLDER ", run `cell registry vendor`");
	return r < 0 ? cell_wrap(err, r, VENDOR_FOLDER) : 0;
}

int source_check_remote(const struct pin *pin, struct cell_error *err)
{
	cell_cleanup(path_removep) const char *folder = NULL;
	int r = folder_create_temporary(home_cache("sources"), &folder, err);

	return r < 0 ? r : release_fetch(&pin->release, folder, &(struct tag){ 0 }, err);
}

bool vendor_exists(const char *project)
{
	return path_exists(vendor_path(project, "."));
}

static int vendor_add(const char *project, struct pin *pin, bool is_offline,
		      struct cell_error *err)
{
	cell_cleanup(path_removep) const char *staged = vendor_path(project, ".new");
	const char *entry = vendor_path(project, pin_file_name(pin));
	int r;

	if (open_entry(pin, entry, &(struct cell_error){ 0 }) == 0)
		return 0;
	r = open_cached(pin, is_offline, err);
	if (r == 0)
		r = path_remove(staged, err);
	if (r == 0)
		r = path_copy(path_parent(pin->folder), staged, err);
	return r < 0 ? r : replace_entry(staged, entry, err);
}

/* Remove the releases that are not WANTED. Other files stay. */
static int vendor_prune(const char *project, const struct strings *wanted,
			struct cell_error *err)
{
	struct strings names = { 0 };
	int r = folder_names(vendor_path(project, "."), &names, err);

	for (size_t i = 0; r == 0 && i < names.n; i++) {
		const char *entry = vendor_path(project, names.items[i]);

		if (!strings_has(wanted, names.items[i]) && strchr(names.items[i], '@') &&
		    path_exists(string_format("%s/tree", entry)))
			r = path_remove(entry, err);
	}
	return r;
}

int vendor_sync(const char *project, const struct lock *lock, bool is_offline,
		struct cell_error *err)
{
	/* Git must keep every file and every byte, or a clone fails the check. */
	static const char *const settings[][2] = { { ".gitattributes", "* -text\n" },
						   { ".gitignore", "!*\n" } };
	struct strings wanted = { 0 };
	int r = 0;

	for (size_t i = 0; r == 0 && i < sizeof settings / sizeof settings[0]; i++) {
		const char *path = vendor_path(project, settings[i][0]);

		if (!path_exists(path))
			r = path_write(path, settings[i][1], strlen(settings[i][1]), err);
	}
	for (size_t i = 0; r == 0 && i < lock->n; i++) {
		strings_add(&wanted, pin_file_name(lock->pins[i]));
		r = vendor_add(project, lock->pins[i], is_offline, err);
	}
	return r < 0 ? r : vendor_prune(project, &wanted, err);
}
