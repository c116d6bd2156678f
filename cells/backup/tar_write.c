#include "tar.h"

#include <archive.h>
#include <archive_entry.h>
#include <cell/internal/fd.h>
#include <cell/internal/memory.h>
#include <cell/internal/out.h>
#include <string.h>
#include <time.h>

static int write_fail(struct cell_error *err, int code)
{
	return cell_fail(err, code, "cannot write the backup: %s", strerror(-code));
}

static int archive_fail(struct tar_writer *tar, struct cell_error *err)
{
	return write_fail(err, archive_errno(tar->archive) > 0 ? -archive_errno(tar->archive)
							       : -EIO);
}

static la_ssize_t on_write(struct archive *archive, void *userdata, const void *bytes,
			   size_t len)
{
	struct tar_writer *tar = userdata;
	int r = fd_write_all_at(tar->fd, bytes, len, tar->bytes);

	if (r < 0) {
		archive_set_error(archive, -r, "writing");
		return -1;
	}
	(void)crypto_generichash_update(&tar->whole, bytes, len);
	tar->bytes += len;
	return (la_ssize_t)len;
}

int tar_writer_init(struct tar_writer *tar, const char *format, int fd,
		    struct tar_watcher *watcher, struct cell_arena *arena,
		    struct cell_error *err)
{
	*tar = (struct tar_writer){ .archive = archive_write_new(),
				    .watcher = watcher,
				    .sums = strbuf_new(arena),
				    .fd = fd };
	if (!tar->archive || sodium_init() < 0)
		return no_memory(err, "a backup");
	(void)crypto_generichash_init(&tar->whole, NULL, 0, TAR_SUM_BYTES);
	/* Without blocking, libarchive holds nothing between members, so we can rewind. */
	if (archive_write_set_format_gnutar(tar->archive) != ARCHIVE_OK ||
	    archive_write_set_bytes_per_block(tar->archive, 0) != ARCHIVE_OK ||
	    archive_write_open(tar->archive, tar, NULL, on_write, NULL) != ARCHIVE_OK)
		return archive_fail(tar, err);
	return tar_add_bytes(tar, "format", format, strlen(format), err);
}

void tar_writer_deinit(struct tar_writer *tar)
{
	/* Else libarchive would fill up the member that was broken off. */
	tar->fd = -1;
	(void)archive_write_free(tar->archive);
	tar->archive = NULL;
}

void tar_sum_add(struct strbuf *sums, crypto_generichash_state *state, const char *name)
{
	char digits[TAR_SUM_DIGITS + 1];
	uint8_t sum[TAR_SUM_BYTES];

	(void)crypto_generichash_final(state, sum, sizeof sum);
	strbuf_put(sums, "%s%s  ", strpbrk(name, "\\\n") ? "\\" : "",
		   sodium_bin2hex(digits, sizeof digits, sum, sizeof sum));
	for (; *name; name++)
		if (*name == '\\' || *name == '\n')
			strbuf_add(sums, *name == '\n' ? "\\n" : "\\\\", 2);
		else
			strbuf_add(sums, name, 1);
	strbuf_add(sums, "\n", 1);
}

/* No owner is saved: the files belong to whoever restores them. */
static int header_write(struct tar_writer *tar, const char *name, const struct stat *status,
			const char *target, struct cell_error *err)
{
	struct archive_entry *entry = archive_entry_new();
	int r;

	if (!entry)
		return no_memory(err, "a backup");
	archive_entry_copy_pathname(entry, name);
	archive_entry_copy_symlink(entry, target);
	archive_entry_set_mode(entry, status->st_mode & (S_IFMT | ACCESSPERMS));
	archive_entry_set_size(entry, S_ISREG(status->st_mode) ? status->st_size : 0);
	archive_entry_set_mtime(entry, status->st_mtime, 0);
	r = archive_write_header(tar->archive, entry);
	archive_entry_free(entry);
	return r == ARCHIVE_OK ? 0 : archive_fail(tar, err);
}

static int data_write(struct tar_writer *tar, crypto_generichash_state *sum,
		      const void *bytes, size_t len, struct cell_error *err)
{
	(void)crypto_generichash_update(sum, bytes, len);
	if (len && archive_write_data(tar->archive, bytes, len) != (la_ssize_t)len)
		return archive_fail(tar, err);
	return tar->watcher->on_bytes(tar->watcher, len, err);
}

static int member_end(struct tar_writer *tar, struct cell_error *err)
{
	return archive_write_finish_entry(tar->archive) == ARCHIVE_OK
		       ? 0
		       : archive_fail(tar, err);
}

int tar_add(struct tar_writer *tar, const char *name, const struct stat *status, int fd,
	    const char *target, struct cell_error *err)
{
	static uint8_t chunk[TAR_CHUNK_BYTES];
	crypto_generichash_state sum;
	int r = header_write(tar, name, status, target, err);

	if (r < 0 || !S_ISREG(status->st_mode))
		return r ?: member_end(tar, err);
	(void)crypto_generichash_init(&sum, NULL, 0, TAR_SUM_BYTES);
	for (off_t at = 0; r == 0 && at < status->st_size;) {
		off_t left = status->st_size - at;
		ssize_t n = TEMP_FAILURE_RETRY(
			pread(fd, chunk, left < TAR_CHUNK_BYTES ? (size_t)left : sizeof chunk,
			      at));

		if (n < 0)
			return cell_fail(err, -errno, "cannot read '%s': %s", name,
					 strerror(errno));
		if (n == 0)
			return cell_fail(err, -EAGAIN, "'%s' changed while it was copied",
					 name);
		r = data_write(tar, &sum, chunk, (size_t)n, err);
		at += n;
	}
	tar_sum_add(&tar->sums, &sum, name);
	return r ?: member_end(tar, err);
}

int tar_add_bytes(struct tar_writer *tar, const char *name, const void *bytes, size_t len,
		  struct cell_error *err)
{
	const struct stat status = { .st_mode = S_IFREG | 0600,
				     .st_size = (off_t)len,
				     .st_mtime = time(NULL) };
	crypto_generichash_state sum;
	int r;

	(void)crypto_generichash_init(&sum, NULL, 0, TAR_SUM_BYTES);
	r = header_write(tar, name, &status, NULL, err)
		    ?: data_write(tar, &sum, bytes, len, err);
	tar_sum_add(&tar->sums, &sum, name);
	return r ?: member_end(tar, err);
}

int tar_rewind(struct tar_writer *tar, const struct tar_writer *mark, struct cell_error *err)
{
	int r = member_end(tar, err);

	tar->whole = mark->whole;
	tar->bytes = mark->bytes;
	tar->sums.len = mark->sums.len;
	return r == 0 && ftruncate(tar->fd, (off_t)tar->bytes) < 0 ? write_fail(err, -errno)
								   : r;
}

int tar_finish(struct tar_writer *tar, const json_t *contents, struct cell_error *err)
{
	char digits[TAR_SUM_DIGITS + 1] = { 0 }, *text = out_json_text(contents, true);
	uint8_t seal[TAR_SUM_BYTES];
	int r = text ? tar_add_bytes(tar, TAR_CONTENTS, text, strlen(text), err)
		     : no_memory(err, "the list of contents");

	free(text);
	if (r == 0 && tar->sums.failed)
		r = no_memory(err, "the checksums");
	if (r == 0 && tar->sums.len > TAR_TEXT_MAX_BYTES)
		r = cell_fail(
			err, CELL_RESOURCE_EXHAUSTED,
			"the node has too many files for one backup; --without leaves out a cell");
	r = r ?: tar_add_bytes(tar, TAR_SUMS, tar->sums.text, tar->sums.len, err);
	r = r ?: tar_add_bytes(tar, TAR_SEAL, digits, TAR_SUM_DIGITS, err);
	if (r < 0)
		return r;
	if (archive_write_close(tar->archive) != ARCHIVE_OK)
		return archive_fail(tar, err);
	(void)crypto_generichash_final(&tar->whole, seal, sizeof seal);
	(void)sodium_bin2hex(digits, sizeof digits, seal, sizeof seal);
	r = fd_write_all_at(tar->fd, digits, TAR_SUM_DIGITS, tar->bytes - TAR_SEAL_FROM_END);
	return r < 0 ? write_fail(err, r) : 0;
}
