#include "keep.h"

#include "mesh.h"
#include "record.h"
#include "remote.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/path.h>
#include <cell/internal/text.h>
#include <fcntl.h>
#include <sys/random.h>

#define KEY_FILE    "gateway/key"
#define BLOCK_BYTES 512
/* Of the size in a tar header. */
#define SIZE_AT    124
#define SIZE_BYTES 12

/* A member's header, and its first bytes. */
struct member {
	char bytes[2 * BLOCK_BYTES];
	size_t len;
};

/* Without the file, the node's key still tells its backups. So a full disk is no error. */
void keep_prepare(const struct target *target)
{
	struct command *command = target->command;
	cell_cleanup(fd_close) int folder = -1;
	uint64_t word[2];
	const char *text;

	if (path_exists(command_text(command, "%s/" MAKER_FILE, target->statedir)) ||
	    getrandom(word, sizeof word, 0) < 0)
		return;
	folder = record_folder_open(command, target->statedir);
	command->error.code = 0;
	if (folder < 0)
		return;
	text = command_text(command, "%016" PRIx64 "%016" PRIx64 "\n", word[0], word[1]);
	(void)path_put(command_text(command, "/proc/self/fd/%d/%s", folder,
				    base_name(MAKER_FILE)),
		       text, strlen(text), 0644, PUT_SYNC | PUT_SYNC_NAME | PUT_EXACT_MODE);
}

static int on_bytes(void *userdata, struct cell_bytes bytes)
{
	struct member *member = userdata;

	if (bytes.len > sizeof member->bytes - member->len)
		return -EPROTO;
	memcpy(member->bytes + member->len, bytes.at, bytes.len);
	member->len += bytes.len;
	return 0;
}

static bool member_read(const struct target *target, const char *name, uint64_t at,
			struct member *out)
{
	struct command *command = target->command;
	cell_cleanup(fd_close) int fd = -1;

	out->len = 0;
	if (target->remote)
		return s3_read(command_call(command), &target->remote->s3, name, at,
			       sizeof out->bytes, on_bytes, out) == 0;
	fd = open(command_text(command, "%s/%s", target->folder, name),
		  O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	return pread(fd, out->bytes, sizeof out->bytes, (off_t)at) == sizeof out->bytes;
}

/* It is in octal, or from 8 GiB on in base 256. */
static uint64_t member_size(const struct member *member)
{
	const uint8_t *field = (const uint8_t *)member->bytes + SIZE_AT;
	uint64_t size = 0;

	for (size_t i = 0; i < SIZE_BYTES; i++) {
		if (field[0] & 0x80)
			size = size << 8 | field[i];
		else if (field[i] >= '0' && field[i] <= '7')
			size = size << 3 | (field[i] & 7);
	}
	return size & (UINT64_MAX >> 8);
}

static bool member_is(const struct member *member, const char *name)
{
	return strncmp(member->bytes, name, BLOCK_BYTES) == 0;
}

/* Whether MEMBER is a copy of the small FILE in the state directory. */
static bool member_equals(const struct target *target, const struct member *member,
			  const char *file)
{
	struct command *command = target->command;
	struct cell_error ignored;
	char *own;
	size_t len;

	return path_read(command_text(command, "%s/%s", target->statedir, file), BLOCK_BYTES,
			 cell_arena(command_call(command)), &own, &len, &ignored) == 0 &&
	       len && len == member_size(member) &&
	       memcmp(own, member->bytes + BLOCK_BYTES, len) == 0;
}

/* It reads only headers, so that a backup on S3 is not downloaded. */
static bool is_ours(const struct target *target, const char *name)
{
	const char *part = command_text(target->command, MESH_NODES "%s.tar", target->node);
	struct member member;

	for (uint64_t at = 0; member_read(target, name, at, &member) && *member.bytes;
	     at += BLOCK_BYTES) {
		if (member_is(&member, "state/" MAKER_FILE) &&
		    member_equals(target, &member, MAKER_FILE))
			return true;
		/* The folders are saved by name, so the other file has come before. */
		if (member_is(&member, "state/" KEY_FILE))
			return member_equals(target, &member, KEY_FILE);
		/* Our part is a tar file, so its own headers follow. */
		if (!member_is(&member, part))
			at += (member_size(&member) + BLOCK_BYTES - 1) / BLOCK_BYTES *
			      BLOCK_BYTES;
	}
	return false;
}

void keep_find_expired(const struct target *target, const char **names, size_t *n)
{
	const char *newest = target->remote ? target->remote->name : base_name(target->path);
	const char *first = NULL, *last = NULL;
	size_t n_ours = 0, n_others = 0;

	for (size_t i = 0; i < *n; i++) {
		if (strcmp(names[i], newest) == 0)
			continue;
		if (plan_is_backup_of(names[i], target->stem) && is_ours(target, names[i])) {
			names[n_ours++] = names[i];
		} else if (plan_is_related(names[i], target->node, target->options->mesh)) {
			last = names[i];
			if (!n_others++)
				first = last;
		}
	}
	if (n_others)
		backup_warn(
			target->command,
			"--keep leaves %zu backup%s that this node has not made, or cannot "
			"read: %s%s%s; move or remove old ones by hand",
			n_others, n_others == 1 ? "" : "s", first,
			n_others == 1 ? "" : " to ", n_others == 1 ? "" : last);
	*n = plan_expired(names, n_ours, target->stem, newest, target->options->keep);
}
