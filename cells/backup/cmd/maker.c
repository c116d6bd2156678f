#include "maker.h"

#include "mesh.h"
#include "record.h"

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
void maker_prepare(const struct target *target)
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

static bool member_read(const struct place *place, const char *name, uint64_t at,
			struct member *out)
{
	cell_cleanup(fd_close) int fd = -1;

	out->len = 0;
	if (place->s3)
		return s3_read(place->call, place->s3, name, at, sizeof out->bytes, on_bytes,
			       out) == 0;
	fd = open(command_text(place->command, "%s/%s", place->folder, name),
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

static struct cell_bytes member_copy(const struct place *place, const struct member *member)
{
	const uint64_t size = member_size(member);

	if (!size || size > BLOCK_BYTES)
		return (struct cell_bytes){ 0 };
	return (struct cell_bytes){ .len = size,
				    .at = memcpy(command_alloc(place->command, size),
						 member->bytes + BLOCK_BYTES, size) };
}

/* Whether MEMBER is the part of the node that has given the mesh's backup its NAME. */
static bool is_part_of_maker(const struct place *place, const struct member *member,
			     const char *name)
{
	const char *file;

	if (!starts_with(member->bytes, MESH_NODES))
		return false;
	file = command_text(place->command, "%.*s", BLOCK_BYTES,
			    member->bytes + strlen(MESH_NODES));
	return name_is_by(name,
			  command_text(place->command, "%.*s", (int)len_before(file, ".tar"),
				       file),
			  true);
}

static bool is_past_key(const struct member *member)
{
	return strncmp(member->bytes, "state/" KEY_FILE, BLOCK_BYTES) > 0;
}

/* It reads only headers, so that a backup on S3 is not downloaded. */
struct maker maker_of_backup(const struct place *place, const char *name)
{
	struct maker maker = { 0 };
	struct member member;

	for (uint64_t at = 0; member_read(place, name, at, &member) && *member.bytes;
	     at += BLOCK_BYTES) {
		if (member_is(&member, "state/" MAKER_FILE))
			maker.word = member_copy(place, &member);
		if (member_is(&member, "state/" KEY_FILE))
			maker.key = member_copy(place, &member);
		/* The folders are saved by name, so the word comes before the key. */
		if (maker.key.len || (maker.word.len && is_past_key(&member)))
			break;
		/* A part is a tar file, so its own headers follow. */
		if (!is_part_of_maker(place, &member, name))
			at += (member_size(&member) + BLOCK_BYTES - 1) / BLOCK_BYTES *
			      BLOCK_BYTES;
	}
	return maker;
}

static struct cell_bytes file_copy(const struct target *target, const char *file)
{
	struct command *command = target->command;
	char *bytes;
	size_t len;

	if (path_read(command_text(command, "%s/%s", target->statedir, file), BLOCK_BYTES,
		      cell_arena(command_call(command)), &bytes, &len, NULL) < 0)
		return (struct cell_bytes){ 0 };
	return (struct cell_bytes){ .len = len, .at = (uint8_t *)bytes };
}

struct maker maker_of_node(const struct target *target)
{
	return (struct maker){ .word = file_copy(target, MAKER_FILE),
			       .key = file_copy(target, KEY_FILE) };
}

static bool is_same(struct cell_bytes a, struct cell_bytes b)
{
	return a.len && a.len == b.len && memcmp(a.at, b.at, a.len) == 0;
}

bool maker_is_same(const struct maker *a, const struct maker *b)
{
	return is_same(a->word, b->word) || is_same(a->key, b->key);
}
