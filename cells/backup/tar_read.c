#include "tar.h"
#include "treatment.h"

#include <archive.h>
#include <archive_entry.h>
#include <cell/cell.h>
#include <cell/internal/manifest.h>
#include <cell/internal/memory.h>
#include <cell/internal/text.h>
#include <errno.h>
#include <unistd.h>

#define UNPACK_FLAGS                                                                         \
	(ARCHIVE_EXTRACT_PERM | ARCHIVE_EXTRACT_TIME | ARCHIVE_EXTRACT_SPARSE |              \
	 ARCHIVE_EXTRACT_SECURE_SYMLINKS | ARCHIVE_EXTRACT_SECURE_NODOTDOT |                 \
	 ARCHIVE_EXTRACT_SECURE_NOABSOLUTEPATHS)

struct reader {
	crypto_generichash_state whole;
	struct archive *archive, *disk;
	tar_wants_fn *wants;
	void *userdata;
	struct tar_watcher *watcher;
	struct cell_error *err;
	struct cell_arena arena;
	struct strbuf sums; /* as B2SUMS must be */
	json_t *contents;
	int fd, failure; /* of chunk_read() */
	off_t at, seal_at;
	char seal[TAR_SUM_DIGITS];
	bool has_format, has_sums;
};

/* What to add about a file that is no backup, judged by its first bytes. */
static const char *stranger_hint(int fd)
{
	static const char *const packers[] = { "\x1f\x8b", "BZh", "\xfd\x37zXZ",
					       "\x28\xb5\x2f\xfd" };
	enum { TAR_MAGIC_AT = 257 };
	char head[512] = "";

	if (pread(fd, head, sizeof head - 1, 0) < 0)
		return "";
	for (size_t i = 0; i < sizeof packers / sizeof *packers; i++)
		if (starts_with(head, packers[i]))
			return ": it is compressed, so decompress it first";
	return starts_with(head + TAR_MAGIC_AT, "ustar")
		       ? ": it is another tar file, or one that was packed again"
		       : "";
}

static int damaged(struct reader *reader, const char *why)
{
	if (reader->failure)
		return reader->failure;
	if (!reader->has_format)
		return cell_fail(reader->err, CELL_DATA_LOSS,
				 "it is not a file of `cell backup`%s",
				 stranger_hint(reader->fd));
	return cell_fail(reader->err, CELL_DATA_LOSS, "it is cut short or changed: %s",
			 why ?: "it is no tar file");
}

/* The next bytes of the file, with zeros in place of the seal. */
static la_ssize_t chunk_read(struct archive *, void *userdata, const void **ret_bytes)
{
	static uint8_t chunk[TAR_CHUNK_BYTES];
	struct reader *reader = userdata;
	ssize_t n = TEMP_FAILURE_RETRY(pread(reader->fd, chunk, sizeof chunk, reader->at));

	if (n < 0)
		reader->failure = cell_fail(reader->err, -errno, "%s", strerror(errno));
	else if (reader->watcher)
		reader->failure =
			reader->watcher->on_bytes(reader->watcher, (size_t)n, reader->err);
	if (reader->failure)
		return -1;
	for (off_t i = 0, at = reader->seal_at - reader->at; i < TAR_SUM_DIGITS; i++, at++)
		if (at >= 0 && at < n) {
			reader->seal[i] = (char)chunk[at];
			chunk[at] = 0;
		}
	(void)crypto_generichash_update(&reader->whole, chunk, (size_t)n);
	reader->at += n;
	*ret_bytes = chunk;
	return n;
}

static int seal_check(struct reader *reader)
{
	char digits[TAR_SUM_DIGITS + 1];
	uint8_t seal[TAR_SUM_BYTES];
	const void *rest;

	while (chunk_read(NULL, reader, &rest) > 0)
		continue;
	(void)crypto_generichash_final(&reader->whole, seal, sizeof seal);
	(void)sodium_bin2hex(digits, sizeof digits, seal, sizeof seal);
	return memcmp(digits, reader->seal, TAR_SUM_DIGITS) == 0
		       ? reader->failure
		       : damaged(reader, "the checksum of the whole file is wrong");
}

/* Whether NAME is below one of our folders. Only a cell's state may have links. */
static bool member_is_in_place(const char *name, bool is_link)
{
	const char *state = text_after(name, "state/");
	struct folder_name folder;

	if (strstr(name, "//") || strstr(name, "/./") || strstr(name, "/../") ||
	    len_before(name, "/.") || len_before(name, "/.."))
		return false;
	if (!state)
		return !is_link &&
		       (starts_with(name, "conf/") || starts_with(name, "online/") ||
			starts_with(name, "manifests/") || starts_with(name, "nodes/"));
	if (!folder_name_parse(&folder, state))
		return false;
	state += strcspn(state, "/");
	return !is_link || (state[0] && state[1]);
}

static int disk_fail(struct reader *reader, const char *name)
{
	int code = archive_errno(reader->disk) > 0 ? archive_errno(reader->disk) : EIO;

	return cell_fail(reader->err, -code, "cannot unpack '%s': %s", name, strerror(code));
}

/* Read the member NAME into TEXT, to the disk, or nowhere. */
static int data_read(struct reader *reader, const char *name, struct strbuf *text,
		     bool is_unpacked)
{
	crypto_generichash_state sum;
	const void *bytes;
	la_int64_t at;
	size_t len;
	int r;

	(void)crypto_generichash_init(&sum, NULL, 0, TAR_SUM_BYTES);
	while ((r = archive_read_data_block(reader->archive, &bytes, &len, &at)) ==
	       ARCHIVE_OK) {
		(void)crypto_generichash_update(&sum, bytes, len);
		if (text && text->len + len > TAR_TEXT_MAX_BYTES)
			return damaged(reader, "a list is too long");
		if (text)
			strbuf_add(text, bytes, len);
		if (is_unpacked && archive_write_data_block(reader->disk, bytes, len, at) < 0)
			return disk_fail(reader, name);
	}
	if (r != ARCHIVE_EOF)
		return damaged(reader, archive_error_string(reader->archive));
	if (strcmp(name, TAR_SUMS) != 0)
		tar_sum_add(&reader->sums, &sum, name);
	return reader->sums.failed || (text && text->failed)
		       ? no_memory(reader->err, "a list")
		       : 0;
}

static int format_check(struct reader *reader, const char *text)
{
	reader->has_format = starts_with(text, TAR_FORMAT_NAME);
	if (!reader->has_format)
		return damaged(reader, NULL);
	return strcmp(text, TAR_FORMAT) == 0 || strcmp(text, TAR_FORMAT_MESH) == 0 ||
			       strcmp(text, TAR_FORMAT_CHANGES) == 0
		       ? 0
		       : cell_fail(
				 reader->err, CELL_FAILED_PRECONDITION,
				 "it has an unknown format: it is damaged, or needs a newer Cell");
}

static int sums_check(struct reader *reader, const char *listed)
{
	const char *line = reader->sums.text;

	reader->has_sums = true;
	for (size_t len; (len = strcspn(line, "\n")); line += len + 1, listed += len + 1)
		if (strncmp(line, listed, len + 1) != 0)
			return cell_fail(reader->err, CELL_DATA_LOSS,
					 "it is changed: the checksum of '%.*s' is wrong",
					 (int)(len - strcspn(line, " ") - 2),
					 strchr(line, ' ') + 2);
	return *listed ? damaged(reader, "a file is missing") : 0;
}

static int text_read(struct reader *reader, const char *name)
{
	struct strbuf text = strbuf_new(&reader->arena);
	int r = data_read(reader, name, &text, false);

	if (r < 0)
		return r;
	if (!reader->has_format)
		return format_check(reader, text.text);
	if (strcmp(name, TAR_SUMS) == 0)
		return sums_check(reader, text.text);
	json_decref(reader->contents);
	reader->contents = json_loadb(text.text, text.len, 0, NULL);
	return 0;
}

static int member_read(struct reader *reader, struct archive_entry *entry)
{
	const char *name = archive_entry_pathname(entry) ?: "";
	mode_t type = archive_entry_hardlink(entry) ? 0 : archive_entry_filetype(entry);
	bool is_unpacked;
	int r = 0;

	if (!reader->has_format)
		return strcmp(name, "format") == 0 ? text_read(reader, name)
						   : damaged(reader, NULL);
	if (reader->has_sums)
		return strcmp(name, TAR_SEAL) == 0
			       ? 0
			       : damaged(reader, "a file has no checksum");
	if (strcmp(name, TAR_CONTENTS) == 0 || strcmp(name, TAR_SUMS) == 0)
		return text_read(reader, name);
	if ((type != AE_IFREG && type != AE_IFDIR && type != AE_IFLNK) ||
	    !member_is_in_place(name, type == AE_IFLNK))
		return cell_fail(reader->err, CELL_DATA_LOSS,
				 "it is changed: '%s' does not belong in a backup", name);
	is_unpacked = reader->wants && reader->wants(reader->userdata, name);
	archive_entry_set_perm(entry, archive_entry_perm(entry) & ACCESSPERMS);
	if (is_unpacked && archive_write_header(reader->disk, entry) != ARCHIVE_OK)
		return disk_fail(reader, name);
	if (type == AE_IFREG)
		r = data_read(reader, name, NULL, is_unpacked);
	if (r == 0 && is_unpacked && archive_write_finish_entry(reader->disk) != ARCHIVE_OK)
		return disk_fail(reader, name);
	return r;
}

static int members_read(struct reader *reader)
{
	struct archive_entry *entry;
	int status, r = 0;

	(void)archive_write_disk_set_options(reader->disk, UNPACK_FLAGS);
	(void)archive_read_support_format_gnutar(reader->archive);
	status = archive_read_open(reader->archive, reader, NULL, chunk_read, NULL);
	while (r == 0 && status == ARCHIVE_OK &&
	       (status = archive_read_next_header(reader->archive, &entry)) == ARCHIVE_OK)
		r = member_read(reader, entry);
	if (r < 0)
		return r;
	if (status != ARCHIVE_EOF)
		return damaged(reader, archive_error_string(reader->archive));
	if (!reader->has_sums || !json_is_object(reader->contents))
		return damaged(reader, "its end is missing");
	r = seal_check(reader);
	return r == 0 && archive_write_close(reader->disk) != ARCHIVE_OK
		       ? disk_fail(reader, "state")
		       : r;
}

int tar_read(int fd, tar_wants_fn *wants, void *userdata, struct tar_watcher *watcher,
	     json_t **ret_contents, struct cell_error *err)
{
	struct reader reader = { .archive = archive_read_new(),
				 .disk = archive_write_disk_new(),
				 .wants = wants,
				 .userdata = userdata,
				 .watcher = watcher,
				 .err = err,
				 .fd = fd,
				 .seal_at = lseek(fd, 0, SEEK_END) - TAR_SEAL_FROM_END };
	int r = reader.archive && reader.disk && sodium_init() >= 0
			? 0
			: no_memory(err, "a backup");

	reader.sums = strbuf_new(&reader.arena);
	(void)crypto_generichash_init(&reader.whole, NULL, 0, TAR_SUM_BYTES);
	r = r ?: members_read(&reader);
	if (r == 0)
		*ret_contents = json_incref(reader.contents);
	json_decref(reader.contents);
	(void)archive_read_free(reader.archive);
	(void)archive_write_free(reader.disk);
	cell_arena_deinit(&reader.arena);
	return r;
}
