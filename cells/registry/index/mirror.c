#include "mirror.h"

#include "../base/disk.h"
#include "../base/home.h"
#include "../git/address.h"
#include "../git/git.h"
#include "../package/package.h"
#include "../release/date.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>

#define CHECKPOINT_LINE      "cell-checkpoint 1"
#define SMALL_FILE_MAX_BYTES 4096
/* An index is verified in memory. This is room for about 400,000 releases. */
#define INDEX_MAX_BYTES ((size_t)512 << 20)
#define RECENT_S        300

struct mirror mirror_of(const char *address)
{
	const char *hash = text_after(text_hash(address, strlen(address)), "sha256:");
	const char *folder = home_cache(string_format("indexes/%.32s", hash));

	return (struct mirror){
		.address = address,
		.repo = string_format("%s/git", folder),
		.lock_path = string_format("%s/lock", folder),
		.snapshot_path = string_format("%s/snapshot", folder),
		.checkpoint_path = home_data(string_format("checkpoints/%.32s", hash)),
	};
}

static int checkpoint_read(const struct mirror *mirror, struct checkpoint *ret_known,
			   struct cell_error *err)
{
	struct checkpoint known = { 0 };
	struct fields fields;
	char *text;
	size_t len;
	int r;

	if (path_exists(mirror->checkpoint_path)) {
		r = path_read(mirror->checkpoint_path, SMALL_FILE_MAX_BYTES, memory_arena(),
			      &text, &len, err);
		if (r < 0)
			return r;
		fields = (struct fields){ .at = text, .end = text + len };
		(void)fields_skip(&fields, CHECKPOINT_LINE);
		(void)fields_require(&fields, "address", text_is_printable);
		known.n_entries = (size_t)fields_number(&fields, "entries", false);
		if (known.n_entries)
			known.hash = fields_require(&fields, "hash", text_is_hash);
		known.seen_at_s = fields_number(&fields, "seen", true);
		if (fields.fault)
			return cell_fail(
				err, CELL_DATA_LOSS,
				"the checkpoint is damaged or needs a newer Cell: %s",
				mirror->checkpoint_path);
	}
	*ret_known = known;
	return 0;
}

static int checkpoint_write(const struct mirror *mirror, size_t n_entries, const char *hash,
			    struct cell_error *err)
{
	struct strings parts = { 0 };
	const char *text;

	strings_add(&parts, CHECKPOINT_LINE "\n");
	fields_add(&parts, "address", mirror->address);
	fields_add_number(&parts, "entries", (int64_t)n_entries);
	fields_add(&parts, "hash", hash);
	fields_add_number(&parts, "seen", date_now());
	text = strings_join(&parts, "");
	return path_write(mirror->checkpoint_path, text, strlen(text), err);
}

/* Writers replace the file, so the mapping never changes and readers need no lock. */
const struct snapshot *mirror_snapshot(const struct mirror *mirror)
{
	cell_cleanup(fd_close) int fd = open(mirror->snapshot_path, O_RDONLY | O_CLOEXEC);
	struct stat file;
	const char *bytes;

	if (fd < 0 || fstat(fd, &file) < 0)
		return NULL;
	bytes = mmap(NULL, (size_t)file.st_size, PROT_READ, MAP_PRIVATE, fd, 0);
	return bytes == MAP_FAILED ? NULL : snapshot_parse(bytes, (size_t)file.st_size);
}

/* The commit of an index in a folder; NULL if only git can tell. */
static const char *peek_commit(const char *address)
{
	const char *folder = address_folder(address);
	char *text;
	size_t len;

	if (!folder || path_read(string_format("%s/" MIRROR_REF, folder),
				 SMALL_FILE_MAX_BYTES, memory_arena(), &text, &len, NULL) < 0)
		return NULL;
	return strsep(&text, "\n");
}

bool mirror_is_recent(const struct mirror *mirror, const struct snapshot *snapshot)
{
	const char *commit = peek_commit(mirror->address);
	struct checkpoint known;
	int64_t age_s;

	if (commit && strcmp(commit, snapshot->commit) != 0)
		return false;
	if (checkpoint_read(mirror, &known, NULL) < 0 ||
	    strcmp(known.hash ?: "", snapshot->hash) != 0)
		return false;
	age_s = date_now() - known.seen_at_s;
	return age_s >= 0 && age_s < RECENT_S;
}

int mirror_fetch(const struct mirror *mirror, const char **ret_commit, struct cell_error *err)
{
	const char *any;
	int r = git_fetch(mirror->repo, mirror->address, MIRROR_REF, false, ret_commit, err);

	if (r != CELL_NOT_FOUND)
		return r;
	r = git_remote_id(mirror->address, NULL, &any, err);
	if (r < 0)
		return r;
	/* The first publisher has just pushed, or the repository uses other branches. */
	if (any)
		return git_fetch(mirror->repo, mirror->address, MIRROR_REF, false, ret_commit,
				 err);
	*ret_commit = NULL;
	return 0;
}

static int read_files(const char *repo, const char *commit, struct tree *files,
		      struct cell_error *err)
{
	size_t left_bytes = INDEX_MAX_BYTES;
	struct tree all;
	int r = git_list_tree(repo, commit, &all, err);

	if (r < 0)
		return r;
	for (size_t i = 0; i < all.n; i++) {
		const struct tree_entry *entry = &all.entries[i];

		if (!strcmp(entry->path, PACKAGE_FILE))
			return cell_fail(err, CELL_FAILED_PRECONDITION,
					 "the repository is a package, not an index");
		if (!tree_entry_has_content(entry) || !ledger_owns(entry->path))
			continue;
		if (entry->size_bytes > left_bytes)
			return cell_fail(err, CELL_RESOURCE_EXHAUSTED,
					 "the index is too large; the limit is %zu MiB",
					 INDEX_MAX_BYTES >> 20);
		left_bytes -= entry->size_bytes;
		array_add(files->entries, files->n, *entry);
	}
	return git_read_tree(repo, files, err);
}

int mirror_load(const struct mirror *mirror, const char *commit, struct ledger *ret_ledger,
		struct cell_error *err)
{
	struct ledger ledger = { .now_s = date_now() };
	struct tree files = { 0 };
	int r = checkpoint_read(mirror, &ledger.known, err);

	if (r == 0 && commit)
		r = read_files(mirror->repo, commit, &files, err);
	if (r == 0)
		r = ledger_load(&ledger, &files, err);
	if (r == 0)
		*ret_ledger = ledger;
	return r;
}

/* The checkpoint comes first: we never use an entry that we might forget. */
int mirror_save(const struct mirror *mirror, const char *commit, struct ledger *ledger,
		struct cell_error *err)
{
	const char *text = snapshot_format(ledger, commit);
	int r = checkpoint_write(mirror, ledger->n_entries, ledger->hash, err);

	return r < 0 ? r : path_write(mirror->snapshot_path, text, strlen(text), err);
}

static bool is_current(const struct snapshot *snapshot, const char *commit,
		       const struct checkpoint *known)
{
	return snapshot && !strcmp(snapshot->commit, commit ?: "") &&
	       !strcmp(snapshot->hash, known->hash ?: "");
}

static int update(const struct mirror *mirror, struct cell_error *err)
{
	const struct snapshot *old = mirror_snapshot(mirror);
	const char *commit = peek_commit(mirror->address);
	struct checkpoint known;
	struct ledger ledger;
	int r = checkpoint_read(mirror, &known, err);

	/* An index in a folder shows without git that it has not changed. */
	if (r == 0 && !(commit && is_current(old, commit, &known)))
		r = mirror_fetch(mirror, &commit, err);
	if (r < 0)
		return r;
	if (is_current(old, commit, &known))
		return checkpoint_write(mirror, known.n_entries, known.hash, err);
	r = mirror_load(mirror, commit, &ledger, err);
	return r < 0 ? r : mirror_save(mirror, commit, &ledger, err);
}

int mirror_refresh(const struct mirror *mirror, const struct snapshot **ret_snapshot,
		   struct cell_error *err)
{
	cell_cleanup(fd_close) int lock = -1;
	const struct snapshot *snapshot;
	int r = path_lock(mirror->lock_path, &lock, err);

	if (r == 0)
		r = update(mirror, err);
	if (r < 0)
		return r;
	snapshot = mirror_snapshot(mirror);
	if (!snapshot)
		return cell_fail(err, -EIO, "cannot read %s", mirror->snapshot_path);
	*ret_snapshot = snapshot;
	return 0;
}

int mirror_remove(const char *address, bool forgets, struct cell_error *err)
{
	const struct mirror mirror = mirror_of(address);
	cell_cleanup(fd_close) int lock = -1;
	int r = path_lock(mirror.lock_path, &lock, err);

	if (r == 0)
		r = path_remove(mirror.snapshot_path, err);
	if (r == 0)
		r = path_remove(mirror.repo, err);
	return r == 0 && forgets ? path_remove(mirror.checkpoint_path, err) : r;
}
