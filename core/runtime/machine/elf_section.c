#include <cell/internal/elf_section.h>

#include <elf.h>
#include <errno.h>
#include <string.h>

uint64_t elf_number(const struct elf_view *view, uint64_t offset, size_t n, bool *ret_ok)
{
	uint64_t value = 0;

	if (offset > view->len || n > view->len - offset) {
		*ret_ok = false;
		return 0;
	}
	for (size_t i = 0; i < n; i++)
		value |= (uint64_t)view->bytes[offset + i]
			 << 8 * (view->is_big_endian ? n - 1 - i : i);
	return value;
}

struct section {
	uint64_t name, type, offset, size;
};

struct elf {
	struct elf_view view;
	bool is_64;
	uint64_t sections; /* where their headers are */
	uint64_t header_size;
	uint64_t n_sections;
	uint64_t names; /* the index of the section with their names */
};

static struct section section_read(const struct elf *elf, uint64_t index, bool *ok)
{
	uint64_t at = elf->sections + index * elf->header_size;
	size_t word = elf->is_64 ? 8 : 4;

	return (struct section){
		.name = elf_number(&elf->view, at, 4, ok),
		.type = elf_number(&elf->view, at + 4, 4, ok),
		.offset = elf_number(&elf->view, at + 8 + 2 * word, word, ok),
		.size = elf_number(&elf->view, at + 8 + 3 * word, word, ok),
	};
}

static bool elf_read(struct elf *elf, const uint8_t *bytes, size_t len)
{
	bool ok = true;
	size_t word;

	if (len < sizeof(Elf32_Ehdr) || memcmp(bytes, ELFMAG, SELFMAG) != 0)
		return false;
	*elf = (struct elf){ .view = { bytes, len, bytes[EI_DATA] == ELFDATA2MSB },
			     .is_64 = bytes[EI_CLASS] == ELFCLASS64 };
	word = elf->is_64 ? 8 : 4;
	elf->sections = elf_number(&elf->view, 24 + 2 * word, word, &ok);
	elf->header_size = elf_number(&elf->view, elf->is_64 ? 58 : 46, 2, &ok);
	elf->n_sections = elf_number(&elf->view, elf->is_64 ? 60 : 48, 2, &ok);
	elf->names = elf_number(&elf->view, elf->is_64 ? 62 : 50, 2, &ok);
	if (!ok || elf->sections == 0 || elf->sections >= len ||
	    elf->header_size != (elf->is_64 ? sizeof(Elf64_Shdr) : sizeof(Elf32_Shdr)))
		return false;
	/* If the count does not fit the ELF header, the first section holds it. */
	if (elf->n_sections == 0)
		elf->n_sections = section_read(elf, 0, &ok).size;
	if (elf->names == SHN_XINDEX)
		elf->names = elf_number(&elf->view, elf->sections + (elf->is_64 ? 40 : 24), 4,
					&ok);
	return ok && elf->n_sections <= len / elf->header_size &&
	       elf->names < elf->n_sections;
}

static bool name_is(const struct elf *elf, const struct section *names, uint64_t name,
		    const char *wanted)
{
	size_t len = strlen(wanted) + 1;

	return name < names->size && len <= names->size - name &&
	       memcmp(elf->view.bytes + names->offset + name, wanted, len) == 0;
}

int elf_section_next(const uint8_t *bytes, size_t len, const char *name, uint64_t *index,
		     struct elf_view *ret_section, struct cell_error *err)
{
	struct section names;
	struct elf elf;
	bool ok = true;

	if (!elf_read(&elf, bytes, len))
		return ELF_SECTION_ABSENT;
	names = section_read(&elf, elf.names, &ok);
	if (!ok || names.offset > len || names.size > len - names.offset)
		return ELF_SECTION_ABSENT;
	while (++*index < elf.n_sections) {
		struct section section = section_read(&elf, *index, &ok);

		if (!ok || !name_is(&elf, &names, section.name, name))
			continue;
		if (section.type == SHT_NOBITS || section.offset > len ||
		    section.size > len - section.offset)
			return cell_fail(err, -EPROTO, "%s lies outside of the file", name);
		*ret_section =
			(struct elf_view){ bytes + section.offset, (size_t)section.size,
					   elf.view.is_big_endian };
		return 0;
	}
	return ELF_SECTION_ABSENT;
}
