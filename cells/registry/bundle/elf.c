#include "elf.h"

#include "../base/disk.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <endian.h>
#include <link.h>
#include <string.h>

/* Far above what real files have. They bound the work for a damaged one. */
#define SEGMENTS_MAX 64
#define ITEMS_MAX    1024

#define OUR_CLASS (sizeof(void *) == 8 ? ELFCLASS64 : ELFCLASS32)
#define OUR_ORDER (BYTE_ORDER == LITTLE_ENDIAN ? ELFDATA2LSB : ELFDATA2MSB)

struct reader {
	int fd;
	ElfW(Phdr) segments[SEGMENTS_MAX];
	size_t n_segments;
	uint64_t strings, needed, defined; /* where these tables are in the file; 0: none */
	struct elf elf;
};

#define take(reader, at, item)                                                               \
	(pread((reader)->fd, item, sizeof *(item), (off_t)(at)) == (ssize_t)sizeof *(item))

static const char *text_at(const struct reader *reader, uint64_t at)
{
	char text[1024] = "";

	return pread(reader->fd, text, sizeof text - 1, (off_t)at) > 0 ? string_copy(text)
								       : "";
}

static uint64_t offset_of(const struct reader *reader, uint64_t address)
{
	for (size_t i = 0; i < reader->n_segments; i++) {
		const ElfW(Phdr) *segment = &reader->segments[i];

		if (segment->p_type == PT_LOAD &&
		    address - segment->p_vaddr < segment->p_filesz)
			return address - segment->p_vaddr + segment->p_offset;
	}
	return 0;
}

static void need(struct reader *reader, const char *library, const char *version)
{
	if (library[0] && reader->elf.n_needs < ITEMS_MAX)
		array_add(reader->elf.needs, reader->elf.n_needs,
			  (struct elf_need){ library, version });
}

static void read_needed_versions(struct reader *reader)
{
	ElfW(Verneed) file;
	ElfW(Vernaux) version;
	size_t n = 0;

	for (uint64_t at = reader->needed; at && n++ < ITEMS_MAX && take(reader, at, &file);
	     at = file.vn_next ? at + file.vn_next : 0)
		for (uint64_t aux = at + file.vn_aux;
		     aux && n++ < ITEMS_MAX && take(reader, aux, &version);
		     aux = version.vna_next ? aux + version.vna_next : 0)
			if (!(version.vna_flags & VER_FLG_WEAK))
				need(reader, text_at(reader, reader->strings + file.vn_file),
				     text_at(reader, reader->strings + version.vna_name));
}

static void read_defined_versions(struct reader *reader)
{
	struct strings *versions = &reader->elf.versions;
	ElfW(Verdef) version;
	ElfW(Verdaux) name;

	for (uint64_t at = reader->defined;
	     at && versions->n < ITEMS_MAX && take(reader, at, &version) &&
	     take(reader, at + version.vd_aux, &name);
	     at = version.vd_next ? at + version.vd_next : 0)
		strings_add(versions, text_at(reader, reader->strings + name.vda_name));
}

static void read_dynamic(struct reader *reader, uint64_t at)
{
	ElfW(Dyn) items[ITEMS_MAX] = { 0 };

	if (pread(reader->fd, items, sizeof items - sizeof *items, (off_t)at) < 0)
		return;
	for (const ElfW(Dyn) *item = items; item->d_tag != DT_NULL; item++)
		if (item->d_tag == DT_STRTAB)
			reader->strings = offset_of(reader, item->d_un.d_ptr);
		else if (item->d_tag == DT_VERNEED)
			reader->needed = offset_of(reader, item->d_un.d_ptr);
		else if (item->d_tag == DT_VERDEF)
			reader->defined = offset_of(reader, item->d_un.d_ptr);
	for (const ElfW(Dyn) *item = items; item->d_tag != DT_NULL; item++)
		if (item->d_tag == DT_NEEDED)
			need(reader, text_at(reader, reader->strings + item->d_un.d_val),
			     NULL);
		else if (item->d_tag == DT_RUNPATH || item->d_tag == DT_RPATH)
			reader->elf.runpath =
				text_at(reader, reader->strings + item->d_un.d_val);
	read_needed_versions(reader);
	read_defined_versions(reader);
}

static const char *architecture_of(const ElfW(Ehdr) * head)
{
	bool is_big = head->e_ident[EI_DATA] == ELFDATA2MSB;
	unsigned machine = is_big ? be16toh(head->e_machine) : le16toh(head->e_machine);
	int bits = head->e_ident[EI_CLASS] == ELFCLASS64 ? 64 : 32;

	if (!is_big && bits == 64 && (machine == EM_X86_64 || machine == EM_AARCH64))
		return machine == EM_X86_64 ? "x86-64" : "arm64";
	return string_format("ELF machine %u (%d bits%s)", machine, bits,
			     is_big ? ", big-endian" : "");
}

bool elf_read(const char *path, struct elf *ret_elf)
{
	size_t size;
	cell_cleanup(fd_close) int fd = path_open(path, SIZE_MAX, &size, NULL);
	struct reader reader = { .fd = fd, .elf.runpath = "" };
	uint64_t dynamic = 0;
	ElfW(Ehdr) head;

	if (fd < 0 || !take(&reader, 0, &head) ||
	    memcmp(head.e_ident, ELFMAG, SELFMAG) != 0 || !head.e_phnum)
		return false;
	reader.elf.architecture = architecture_of(&head);
	if (head.e_ident[EI_CLASS] != OUR_CLASS || head.e_ident[EI_DATA] != OUR_ORDER)
		head.e_phnum = 0;
	for (size_t i = 0; i < head.e_phnum && i < SEGMENTS_MAX; i++) {
		ElfW(Phdr) *segment = &reader.segments[i];

		if (!take(&reader, head.e_phoff + i * sizeof *segment, segment))
			break;
		reader.n_segments++;
		if (segment->p_type == PT_INTERP && segment->p_filesz)
			need(&reader, text_at(&reader, segment->p_offset), NULL);
		if (segment->p_type == PT_DYNAMIC && segment->p_filesz)
			dynamic = segment->p_offset;
	}
	if (dynamic)
		read_dynamic(&reader, dynamic);
	*ret_elf = reader.elf;
	return true;
}
