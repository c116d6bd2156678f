#include "link_cxx.h"

#include "../source/unexpanded.h"
#include "../util/writer.h"
#include "link.h"
#include "link_files.h"

#include <cell/internal/elf_section.h>
#include <cell/internal/path.h>
#include <cell/internal/text.h>
#include <elf.h>
#include <string.h>
#include <sys/mman.h>

/* <cell/call.h> puts it into each object of C++. */
#define HEADER_SYMBOL "cell_cxx_is_unchecked"
#define THIN_MAGIC    "!<thin>\n"
#define BITCODE_MAGIC "BC\xc0\xde"

struct archive {
	const char *path;
	struct cell_arena *arena;
};

/* A search of all bytes also works for an object of -flto. */
static bool has_text(const struct elf_view *file, const char *text)
{
	return memmem(file->bytes, file->len, text, strlen(text)) != NULL;
}

static bool has_magic(const struct elf_view *file, const char *magic)
{
	return file->len >= strlen(magic) && memcmp(file->bytes, magic, strlen(magic)) == 0;
}

static bool section_find(const struct elf_view *file, const char *name, struct elf_view *ret)
{
	return elf_section_next(file->bytes, file->len, name, &(uint64_t){ 0 }, ret, NULL) ==
	       0;
}

/* Whether the symbol table TABLE names a source of C++, or defines a mangled name. */
static bool has_cxx_symbol(const struct elf_view *file, const char *table,
			   const char *strings)
{
	const bool is_64 = file->bytes[EI_CLASS] == ELFCLASS64;
	const size_t size = is_64 ? sizeof(Elf64_Sym) : sizeof(Elf32_Sym);
	const size_t index_at =
		is_64 ? offsetof(Elf64_Sym, st_shndx) : offsetof(Elf32_Sym, st_shndx);
	struct elf_view symbols, names;
	bool ok = true;

	if (!section_find(file, table, &symbols) || !section_find(file, strings, &names) ||
	    names.len == 0 || names.bytes[names.len - 1])
		return false;
	for (size_t at = 0; at + size <= symbols.len; at += size) {
		const uint64_t offset = elf_number(&symbols, at, sizeof(Elf32_Word), &ok);
		const uint64_t section =
			elf_number(&symbols, at + index_at, sizeof(Elf32_Section), &ok);
		const char *name;

		if (offset >= names.len || section == SHN_UNDEF)
			continue;
		name = (const char *)names.bytes + offset;
		if (section == SHN_ABS && command_is_cxx_file(name))
			return true;
		/* C has _ZGV for its vector functions. */
		if (starts_with(name, "_Z") && !starts_with(name, "_ZGV"))
			return true;
	}
	return false;
}

static bool is_cxx(const struct elf_view *file)
{
	if (has_text(file, HEADER_SYMBOL) || has_text(file, "P9cell_call"))
		return true;
	if (has_magic(file, BITCODE_MAGIC))
		return has_text(file, "Simple C++ TBAA") ||
		       has_text(file, "__gxx_personality");
	/* Rust mangles its names as C++ does. */
	if (file->len < sizeof(Elf32_Ehdr) || has_text(file, "rustc version"))
		return false;
	return has_cxx_symbol(file, ".symtab", ".strtab") ||
	       has_cxx_symbol(file, ".dynsym", ".dynstr");
}

static void object_check(const struct elf_view *file, const char *name, bool is_of_library)
{
	if (is_of_library && !has_text(file, "cell_call") && !has_text(file, HEADER_SYMBOL))
		return;
	if (!has_text(file, CXX_CHECKED_MARK) && is_cxx(file))
		unexpanded_warn_unchecked(name);
}

static int on_member(void *userdata, const char *member, const uint8_t *bytes, size_t len)
{
	const struct archive *archive = userdata;

	/* An index of symbols has no name. */
	if (*member)
		object_check(&(struct elf_view){ .bytes = bytes, .len = len },
			     must_printf(archive->arena, "%s(%s)", archive->path, member),
			     true);
	return 0;
}

static void thin_member_check(struct archive *archive, const char *member)
{
	const int folder_len =
		*member == '/' ? 0 : (int)(base_name(archive->path) - archive->path);
	const char *path =
		must_printf(archive->arena, "%.*s%s", folder_len, archive->path, member);
	size_t len;
	const uint8_t *bytes = link_file_map(path, &len);

	if (!bytes)
		return;
	(void)on_member(archive, member, bytes, len);
	(void)munmap((void *)bytes, len);
}

/* A thin archive has only the paths of its members: each is a line that ends with a slash. */
static void thin_check(struct archive *archive, const struct elf_view *file)
{
	const char *line = (const char *)file->bytes, *end = line + file->len, *next;

	for (; (next = memchr(line, '\n', (size_t)(end - line))); line = next + 1)
		if (next > line && next[-1] == '/')
			thin_member_check(archive, must_printf(archive->arena, "%.*s",
							       (int)(next - 1 - line), line));
}

static void file_check(const char *path, const struct elf_view *file,
		       struct cell_arena *arena)
{
	struct archive archive = { .path = path, .arena = arena };
	struct elf_view dynamic;

	if (elf_is_archive(file->bytes, file->len))
		(void)elf_archive_each(file->bytes, file->len, on_member, &archive);
	else if (has_magic(file, THIN_MAGIC))
		thin_check(&archive, file);
	else if (has_magic(file, ELFMAG) || has_magic(file, BITCODE_MAGIC))
		object_check(file, path, section_find(file, ".dynamic", &dynamic));
}

void link_cxx_check(const struct command_line *line, struct cell_arena *arena)
{
	link_files_each(line, file_check, arena);
}
