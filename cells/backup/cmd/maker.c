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

/* The part of a buffer that is still to fill. */
struct room {
	char *at;
	size_t len;
};

static int on_bytes(void *userdata, struct cell_bytes bytes)
{
	struct room *room = userdata;

	if (bytes.len > room->len)
		return -EPROTO;
	room->at = mempcpy(room->at, bytes.at, bytes.len);
	room->len -= bytes.len;
	return 0;
}

static const char *path_of(const struct place *place, const char *name)
{
	return command_text(place->command, "%s/%s", place->folder, name);
}

static bool range_read(const struct place *place, const char *name, uint64_t at, void *out,
		       size_t len)
{
	cell_cleanup(fd_close) int fd = -1;
	struct room room = { .at = out, .len = len };

	if (place->s3)
		return s3_read(place->call, place->s3, name, at, len, on_bytes, &room) == 0 &&
		       !room.len;
	fd = open(path_of(place, name), O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	return pread(fd, out, len, (off_t)at) == (ssize_t)len;
}

static bool member_read(const struct place *place, const char *name, uint64_t at,
			struct member *out)
{
	return range_read(place, name, at, out->bytes, sizeof out->bytes);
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

/* Where the member with the seal begins; 0 if the file does not end with one. */
static uint64_t seal_find(const struct place *place, const char *name)
{
	struct member member;
	struct stat status;
	uint64_t size = 0;

	if (place->s3)
		(void)s3_size(place->call, place->s3, name, &size);
	else if (stat(path_of(place, name), &status) == 0)
		size = (uint64_t)status.st_size;
	if (size < TAR_SEAL_FROM_END + BLOCK_BYTES)
		return 0;
	size -= TAR_SEAL_FROM_END + BLOCK_BYTES;
	return member_read(place, name, size, &member) && member_is(&member, TAR_SEAL) ? size
										       : 0;
}

static json_t *contents_read(const struct place *place, const char *name, uint64_t at)
{
	struct member member;
	json_t *contents = NULL;
	uint64_t size;
	char *text;

	if (!member_read(place, name, at, &member))
		return NULL;
	size = member_size(&member);
	text = size <= TAR_TEXT_MAX_BYTES ? malloc(size) : NULL;
	if (text && range_read(place, name, at + BLOCK_BYTES, text, size))
		contents = json_loadb(text, size, 0, NULL);
	free(text);
	return contents;
}

/* Only texts lie between the list's header and the seal, so it searches from the end. */
json_t *maker_read_contents(const struct place *place, const char *name)
{
	static char chunk[TAR_CHUNK_BYTES];

	for (uint64_t at = seal_find(place, name); at;) {
		size_t len = at < sizeof chunk ? at : sizeof chunk;

		at -= len;
		if (!range_read(place, name, at, chunk, len))
			return NULL;
		for (; len >= BLOCK_BYTES; len -= BLOCK_BYTES)
			if (memcmp(chunk + len - BLOCK_BYTES, TAR_CONTENTS,
				   sizeof TAR_CONTENTS) == 0)
				return contents_read(place, name, at + len - BLOCK_BYTES);
	}
	return NULL;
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
