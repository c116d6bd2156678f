/* Which program this is: the build id that the linker put into it, or else a digest. */
#include "macro_work.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/memo.h>
#include <elf.h>
#include <errno.h>
#include <fcntl.h>
#include <link.h>
#include <sodium.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#define ID_BYTES_MAX 64

struct build_id {
	uint8_t bytes[ID_BYTES_MAX];
	size_t len;
};

static size_t round_up(size_t n, size_t align)
{
	return (n + align - 1) & ~(align - 1);
}

/* The GNU build id among LEN bytes of notes. */
static bool find_note(const uint8_t *notes, size_t len, size_t align, struct build_id *ret)
{
	ElfW(Nhdr) note;

	for (size_t at = 0; at + sizeof note <= len;) {
		size_t name = at + sizeof note, body, end;

		memcpy(&note, notes + at, sizeof note);
		if (note.n_namesz > len || note.n_descsz > len)
			return false;
		body = round_up(name + note.n_namesz, align);
		end = body + note.n_descsz;
		if (end > len)
			return false;
		if (note.n_type == NT_GNU_BUILD_ID && note.n_namesz == sizeof ELF_NOTE_GNU &&
		    memcmp(notes + name, ELF_NOTE_GNU, sizeof ELF_NOTE_GNU) == 0) {
			ret->len = MIN(note.n_descsz, sizeof ret->bytes);
			memcpy(ret->bytes, notes + body, ret->len);
			return true;
		}
		at = round_up(end, align);
	}
	return false;
}

static const uint8_t *segment_of(const struct dl_phdr_info *info, const ElfW(Phdr) *header)
{
	return (const uint8_t *)(info->dlpi_addr + header->p_vaddr); /* NOLINT */
}

static void digest_add(uint8_t digest[CELL_DIGEST_BYTES], const void *bytes, size_t len)
{
	uint8_t before[CELL_DIGEST_BYTES];

	memcpy(before, digest, sizeof before);
	cell_digest(before, bytes, len, digest);
}

/*
 * Not each linker writes a build id. The code comes from memory, since a library's file may
 * have been replaced. Only the file has the first values of variables.
 */
static struct build_id digest_of(const struct dl_phdr_info *info)
{
	cell_cleanup(fd_close) int fd =
		open(*info->dlpi_name ? info->dlpi_name : "/proc/self/exe", O_RDONLY | O_CLOEXEC);
	struct build_id id = { .len = CELL_DIGEST_BYTES };
	uint8_t part[4096];

	for (size_t i = 0; i < info->dlpi_phnum; i++) {
		const ElfW(Phdr) *header = &info->dlpi_phdr[i];

		if (header->p_type != PT_LOAD)
			continue;
		if ((header->p_flags & (PF_R | PF_W)) == PF_R) {
			digest_add(id.bytes, segment_of(info, header), header->p_filesz);
			continue;
		}
		for (size_t at = 0; at < header->p_filesz; at += sizeof part) {
			const size_t len = MIN(sizeof part, header->p_filesz - at);

			if (pread(fd, part, len, (off_t)(header->p_offset + at)) != (ssize_t)len)
				return (struct build_id){ .len = 0 };
			digest_add(id.bytes, part, len);
		}
	}
	return id;
}

/* Its length is 0 if it has none, and its file cannot be read. */
static struct build_id build_id_of(const struct dl_phdr_info *info)
{
	struct build_id id;

	for (size_t i = 0; i < info->dlpi_phnum; i++) {
		const ElfW(Phdr) *header = &info->dlpi_phdr[i];

		if (header->p_type == PT_NOTE &&
		    find_note(segment_of(info, header), header->p_memsz,
			      header->p_align == 8 ? 8 : 4, &id))
			return id;
	}
	return digest_of(info);
}

struct search {
	size_t n_seen;
	struct build_id program, libcell;
};

/* The first object is the program itself; the others are its libraries. */
static int on_object(struct dl_phdr_info *info, size_t, void *userdata)
{
	struct search *search = userdata;

	if (search->n_seen++ == 0)
		search->program = build_id_of(info);
	else if (strstr(info->dlpi_name, "/libcell.so."))
		search->libcell = build_id_of(info);
	return 0;
}

static int on_each(struct dl_phdr_info *info, size_t, void *userdata)
{
	struct build_id id;

	/* The kernel's own library has no path, and differs from machine to machine. */
	if (*info->dlpi_name && !strchr(info->dlpi_name, '/'))
		return 0;
	id = build_id_of(info);
	if (id.len)
		digest_add(userdata, id.bytes, id.len);
	else
		randombytes_buf(userdata, CELL_DIGEST_BYTES);
	return 0;
}

void cell_program_id(uint8_t ret_id[CELL_DIGEST_BYTES])
{
	memset(ret_id, 0, CELL_DIGEST_BYTES);
	(void)dl_iterate_phdr(on_each, ret_id);
}

int macro_program(struct cell_arena *arena, const uint8_t **ret_id, size_t *ret_len)
{
	struct search search = { .n_seen = 0 };
	uint8_t *id;

	(void)dl_iterate_phdr(on_object, &search);
	id = cell_arena_alloc(arena, search.program.len + 1);
	if (!id)
		return -ENOMEM;
	for (size_t i = 0; i < search.program.len; i++)
		id[i] = search.program.bytes[i] ^
			(i < search.libcell.len ? search.libcell.bytes[i] : 0);
	*ret_id = id;
	*ret_len = search.program.len;
	return 0;
}
