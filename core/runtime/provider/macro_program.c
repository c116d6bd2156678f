/* Which program this is: the build id that the linker put into it. */
#include "macro_work.h"

#include <cell/memo.h>
#include <elf.h>
#include <errno.h>
#include <link.h>
#include <sodium.h>
#include <string.h>

struct build_id {
	const uint8_t *bytes;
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
			*ret = (struct build_id){ notes + body, note.n_descsz };
			return true;
		}
		at = round_up(end, align);
	}
	return false;
}

static struct build_id build_id_of(const struct dl_phdr_info *info)
{
	struct build_id id = { NULL, 0 };

	for (size_t i = 0; i < info->dlpi_phnum; i++) {
		const ElfW(Phdr) *header = &info->dlpi_phdr[i];

		if (header->p_type == PT_NOTE &&
		    find_note((const uint8_t *)(info->dlpi_addr +
						header->p_vaddr), /* NOLINT */
			      header->p_memsz, header->p_align == 8 ? 8 : 4, &id))
			break;
	}
	return id;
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

/* The kernel's own library has no path, and differs from machine to machine. */
static int on_each(struct dl_phdr_info *info, size_t, void *userdata)
{
	struct build_id id = build_id_of(info);
	uint8_t *all = userdata, before[CELL_DIGEST_BYTES];

	memcpy(before, all, sizeof before);
	if (!*info->dlpi_name && !id.len)
		randombytes_buf(all, CELL_DIGEST_BYTES);
	else if (id.len && (!*info->dlpi_name || strchr(info->dlpi_name, '/')))
		cell_digest(before, id.bytes, id.len, all);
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
