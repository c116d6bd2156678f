#include "link_cxx.h"

#include "../source/unexpanded.h"
#include "../util/writer.h"
#include "link.h"
#include "link_files.h"

#include <cell/internal/elf_section.h>
#include <cell/internal/path.h>
#include <cell/internal/text.h>
#include <elf.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>

/* <cell/call.h> puts both into each object of C++. */
#define HEADER_SYMBOL "cell_cxx_is_unchecked"
#define HEADER_TEXT   HEADER_SYMBOL ": text"
/* A shared library has it if cellc has linked it from checked C++ only. */
#define LINK_SYMBOL   "cell_cxx_link_is_checked"
#define THIN_MAGIC    "!<thin>\n"
#define BITCODE_MAGIC "BC\xc0\xde"

struct check {
	struct cell_arena *arena;
	const char *archive; /* that is read now */
	bool has_checked;    /* an object of C++ that uses Cell */
	bool has_unchecked;
};

struct cxx_symbols {
	size_t n_sources;
	bool has_mangled; /* a definition */
};

/* A search of all bytes also works for an object of -flto. */
static bool has_text(const struct elf_view *file, const char *text)
{
	return memmem(file->bytes, file->len, text, strlen(text)) != NULL;
}

static bool has_text_twice(const struct elf_view *file, const char *text)
{
	const uint8_t *first = memmem(file->bytes, file->len, text, strlen(text));
	const uint8_t *end = file->bytes + file->len;

	return first && memmem(first + 1, (size_t)(end - first - 1), text, strlen(text));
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

/* Add what the symbol table TABLE shows of C++ to FOUND. */
static void symbols_read(struct cxx_symbols *found, const struct elf_view *file,
			 const char *table, const char *strings)
{
	const bool is_64 = file->bytes[EI_CLASS] == ELFCLASS64;
	const size_t size = is_64 ? sizeof(Elf64_Sym) : sizeof(Elf32_Sym);
	const size_t index_at =
		is_64 ? offsetof(Elf64_Sym, st_shndx) : offsetof(Elf32_Sym, st_shndx);
	struct elf_view symbols, names;
	bool ok = true;

	if (!section_find(file, table, &symbols) || !section_find(file, strings, &names) ||
	    names.len == 0 || names.bytes[names.len - 1])
		return;
	for (size_t at = 0; at + size <= symbols.len; at += size) {
		const uint64_t offset = elf_number(&symbols, at, sizeof(Elf32_Word), &ok);
		const uint64_t section =
			elf_number(&symbols, at + index_at, sizeof(Elf32_Section), &ok);
		const char *name;

		if (offset >= names.len || section == SHN_UNDEF)
			continue;
		name = (const char *)names.bytes + offset;
		if (section == SHN_ABS && command_is_cxx_file(name))
			found->n_sources++;
		/* C has _ZGV for its vector functions. */
		if (starts_with(name, "_Z") && !starts_with(name, "_ZGV"))
			found->has_mangled = true;
	}
}

static struct cxx_symbols symbols_find(const struct elf_view *file)
{
	struct cxx_symbols found = { 0 };

	if (file->len < sizeof(Elf32_Ehdr) || !has_magic(file, ELFMAG))
		return found;
	symbols_read(&found, file, ".symtab", ".strtab");
	symbols_read(&found, file, ".dynsym", ".dynstr");
	return found;
}

static bool is_cxx(const struct elf_view *file)
{
	struct cxx_symbols found;

	if (has_text(file, HEADER_SYMBOL) || has_text(file, "P9cell_call"))
		return true;
	if (has_magic(file, BITCODE_MAGIC))
		return has_text(file, "Simple C++ TBAA") ||
		       has_text(file, "__gxx_personality");
	/* Rust mangles its names as C++ does. */
	if (has_text(file, "rustc version"))
		return false;
	found = symbols_find(file);
	return found.n_sources > 0 || found.has_mangled;
}

static bool is_shared(const struct elf_view *file)
{
	return has_magic(file, ELFMAG) &&
	       section_find(file, ".dynamic", &(struct elf_view){ 0 });
}

/* A linker merges the marks of its objects, so one may hide that others have none. */
static bool may_be_mixed(const struct elf_view *file)
{
	const size_t n_sources = symbols_find(file).n_sources;
	struct elf_view texts;

	/* A fat object of -flto has a second copy outside this section. */
	if (!section_find(file, ".rodata.cell_cxx", &texts))
		texts = *file;
	if (n_sources > 1 || has_text_twice(&texts, HEADER_TEXT))
		return true;
	return n_sources == 0 && is_shared(file);
}

static void object_check(struct check *check, const struct elf_view *file, const char *name,
			 bool is_member)
{
	const bool uses_cell = has_text(file, "cell_call") || has_text(file, HEADER_SYMBOL);

	if (!uses_cell && (is_member || is_shared(file)))
		return;
	if (is_shared(file) && has_text(file, LINK_SYMBOL))
		return;
	if (!has_text(file, CXX_CHECKED_MARK)) {
		if (!is_cxx(file))
			return;
		unexpanded_warn_unchecked(name);
		check->has_unchecked = true;
	} else if (may_be_mixed(file)) {
		(void)fprintf(
			stderr,
			"cellc: warning: '%s' may hold C++ that is not checked for guards; "
			"%s\n",
			name,
			is_shared(file) ? "link it with `CELLC_CC=c++ cellc -shared`"
					: "name its objects in its place");
		check->has_unchecked = true;
	} else if (uses_cell && !is_shared(file)) {
		check->has_checked = true;
	}
}

static int on_member(void *userdata, const char *member, const uint8_t *bytes, size_t len)
{
	struct check *check = userdata;

	/* An index of symbols has no name. */
	if (*member)
		object_check(check, &(struct elf_view){ .bytes = bytes, .len = len },
			     must_printf(check->arena, "%s(%s)", check->archive, member),
			     true);
	return 0;
}

static void thin_member_check(struct check *check, const char *member)
{
	const int folder_len =
		*member == '/' ? 0 : (int)(base_name(check->archive) - check->archive);
	const char *path =
		must_printf(check->arena, "%.*s%s", folder_len, check->archive, member);
	size_t len;
	const uint8_t *bytes = link_file_map(path, &len);

	if (!bytes)
		return;
	(void)on_member(check, member, bytes, len);
	(void)munmap((void *)bytes, len);
}

/* A thin archive has only the paths of its members: each is a line that ends with a slash. */
static void thin_check(struct check *check, const struct elf_view *file)
{
	const char *line = (const char *)file->bytes, *end = line + file->len, *next;

	for (; (next = memchr(line, '\n', (size_t)(end - line))); line = next + 1)
		if (next > line && next[-1] == '/')
			thin_member_check(check, must_printf(check->arena, "%.*s",
							     (int)(next - 1 - line), line));
}

static void on_file(void *userdata, const char *path, const struct elf_view *file)
{
	struct check *check = userdata;

	check->archive = path;
	if (elf_is_archive(file->bytes, file->len))
		(void)elf_archive_each(file->bytes, file->len, on_member, check);
	else if (has_magic(file, THIN_MAGIC))
		thin_check(check, file);
	else if (has_magic(file, ELFMAG) || has_magic(file, BITCODE_MAGIC))
		object_check(check, file, path, false);
}

const char *link_cxx_check(const struct command_line *line, struct cell_arena *arena)
{
	/* The command's own sources of C++ have just been checked. */
	struct check check = {
		.arena = arena,
		.has_checked = strstr(line->argv[line->argc - 1], CXX_CHECKED_MARK) != NULL,
	};

	link_files_each(line, on_file, &check, arena);
	if (!check.has_checked || check.has_unchecked)
		return NULL;
	return "-Wl,--defsym=" LINK_SYMBOL "=0";
}
