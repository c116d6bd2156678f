/*
 * Notes are written as file-scope assembly. gcc and clang have no other common way to set a
 * section's type and flags.
 */
#include "elf_note.h"

#include <cell/internal/elf_section.h>
#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const char owner[] = "Cell";

void elf_note_digest(uint8_t digest[ELF_NOTE_DIGEST_SIZE], const void *bytes, size_t len)
{
	(void)crypto_generichash(digest, ELF_NOTE_DIGEST_SIZE, bytes, len, NULL, 0);
}

/* ---- writing ---- */

/* TEXT and its NUL, inside of a C string that is inside of .ascii "…". */
static void write_text(FILE *out, const char *text)
{
	size_t column = 0;

	(void)fputs("\t\"\t.ascii \\\"", out);
	for (; *text; text++) {
		unsigned char c = (unsigned char)*text;

		if (column == 60) {
			(void)fputs("\\\"\\n\"\n\t\"\t.ascii \\\"", out);
			column = 0;
		}
		/*
		 * Escape the backslash and the quote for both C and the assembler, and '?'
		 * against trigraphs.
		 */
		if (c >= ' ' && c < 0x7f && c != '\\' && c != '"' && c != '?')
			(void)putc(c, out);
		else
			(void)fprintf(out, "\\\\%03o", c);
		column++;
	}
	(void)fputs("\\\\000\\\"\\n\"\n", out);
}

static void write_note(FILE *out, const struct elf_note *note)
{
	(void)fprintf(out,
		      "\t\"\t.balign 4\\n\"\n"
		      "\t\"\t.4byte %zu, 8f - 7f, %d\\n\"\n"
		      "\t\"\t.asciz \\\"%s\\\"\\n\"\n"
		      "\t\"\t.balign 4\\n\"\n"
		      "\t\"7:\\n\"\n",
		      sizeof owner, (int)note->kind, owner);
	(void)fputs("\t\"\t.byte ", out);
	for (size_t i = 0; i < ELF_NOTE_DIGEST_SIZE; i++)
		(void)fprintf(out, "%s%u", i ? "," : "", note->digest[i]);
	(void)fputs("\\n\"\n", out);
	write_text(out, note->name);
	write_text(out, note->source);
	write_text(out, note->words);
	write_text(out, note->text);
	(void)fputs("\t\"8:\\n\"\n", out);
}

static void write_section(FILE *out, const char *section, const char *flags,
			  const struct elf_note *notes, size_t n, bool layouts)
{
	bool is_open = false;

	for (size_t i = 0; i < n; i++) {
		if ((notes[i].kind == ELF_NOTE_LAYOUT) != layouts)
			continue;
		if (!is_open)
			(void)fprintf(
				out,
				"__asm__(\n\t\"\t.pushsection %s,\\\"%s\\\",%%note\\n\"\n",
				section, flags);
		is_open = true;
		write_note(out, &notes[i]);
	}
	if (is_open)
		(void)fputs("\t\"\t.balign 4\\n\"\n\t\"\t.popsection\\n\");\n", out);
}

const char *elf_note_source(const struct elf_note *notes, size_t n, struct cell_arena *arena)
{
	char *text = NULL, *copy;
	size_t len = 0;
	FILE *out;

	if (n == 0)
		return "";
	out = open_memstream(&text, &len);
	if (!out)
		return NULL;
	/* Marked as a system header, to suppress warnings. */
	(void)fputs("\n# 1 \"<cell notes>\" 3\n", out);
	write_section(out, ELF_NOTE_SECTION, "a", notes, n, true);
	write_section(out, ELF_NOTE_SECTION_UNIT, "e", notes, n, false);
	copy = fclose(out) == 0 ? cell_arena_strndup(arena, text, len) : NULL;
	free(text);
	return copy;
}

/* ---- reading ---- */

/* Take the string at *AT and advance past it. NULL if it has no NUL before END. */
static const char *string_next(const char **at, const char *end)
{
	const char *text = *at;
	const char *nul = end > text ? memchr(text, '\0', (size_t)(end - text)) : NULL;

	if (nul)
		*at = nul + 1;
	return nul ? text : NULL;
}

static bool description_read(struct elf_note *note, uint64_t kind, const uint8_t *bytes,
			     size_t len)
{
	const char *at = (const char *)bytes + ELF_NOTE_DIGEST_SIZE,
		   *end = (const char *)bytes + len;

	if (kind < ELF_NOTE_LAYOUT || kind > ELF_NOTE_LAST || len < ELF_NOTE_DIGEST_SIZE)
		return false;
	note->kind = (enum elf_note_kind)kind;
	memcpy(note->digest, bytes, ELF_NOTE_DIGEST_SIZE);
	note->name = string_next(&at, end);
	note->source = note->name ? string_next(&at, end) : NULL;
	note->words = note->source ? string_next(&at, end) : NULL;
	note->text = note->words ? string_next(&at, end) : NULL;
	return note->text != NULL;
}

int elf_note_read(const void *bytes, size_t len, bool is_big_endian, elf_note_fn *on_note,
		  void *userdata, struct cell_error *err)
{
	struct elf_view view = { bytes, len, is_big_endian };

	for (uint64_t at = 0; at < len;) {
		bool ok = true;
		uint64_t name_len = elf_number(&view, at, 4, &ok);
		uint64_t text_len = elf_number(&view, at + 4, 4, &ok);
		uint64_t kind = elf_number(&view, at + 8, 4, &ok);
		uint64_t name = at + 12, text = name + ((name_len + 3) & ~UINT64_C(3));
		struct elf_note note;
		int r;

		if (!ok || text > len || text_len > len - text)
			return cell_fail(err, -EPROTO, "a note is longer than its section");
		at = text + ((text_len + 3) & ~UINT64_C(3));
		if (name_len != sizeof owner ||
		    memcmp(view.bytes + name, owner, sizeof owner) != 0)
			continue;
		if (!description_read(&note, kind, view.bytes + text, (size_t)text_len))
			return cell_fail(err, -EPROTO, "a note of kind %llu is malformed",
					 (unsigned long long)kind);
		r = on_note(userdata, &note);
		if (r != 0)
			return r;
	}
	return 0;
}

int elf_note_read_object(const uint8_t *bytes, size_t len, elf_note_fn *on_note,
			 void *userdata, struct cell_error *err)
{
	static const char *const names[] = { ELF_NOTE_SECTION, ELF_NOTE_SECTION_UNIT };
	struct elf_view notes;
	int r = 0;

	for (size_t i = 0; r == 0 && i < sizeof names / sizeof *names; i++) {
		uint64_t index = 0;

		while ((r = elf_section_next(bytes, len, names[i], &index, &notes, err)) ==
		       0) {
			r = elf_note_read(notes.bytes, notes.len, notes.is_big_endian,
					  on_note, userdata, err);
			if (r != 0)
				return r;
		}
		r = r == ELF_SECTION_ABSENT ? 0 : r;
	}
	return r;
}

/* ---- archives ---- */

#define ARCHIVE_MAGIC  "!<arch>\n"
#define THIN_MAGIC     "!<thin>\n"
#define ARCHIVE_HEADER 60

bool elf_is_archive(const uint8_t *bytes, size_t len)
{
	return len >= strlen(ARCHIVE_MAGIC) &&
	       memcmp(bytes, ARCHIVE_MAGIC, strlen(ARCHIVE_MAGIC)) == 0;
}

/* A name of an archive: "x.o/", or "/123" in the table of long ones. */
static void member_name(char *name, size_t size, const uint8_t *header, const uint8_t *longs,
			size_t longs_len)
{
	const char *from = (const char *)header;
	size_t len = 16;

	if (header[0] == '/' && header[1] >= '0' && header[1] <= '9') {
		unsigned long at = strtoul(from + 1, NULL, 10);

		len = at < longs_len ? longs_len - at : 0;
		from = len ? (const char *)longs + at : "";
	}
	if (len >= size)
		len = size - 1;
	memcpy(name, from, len);
	name[len] = '\0';
	name[strcspn(name, "/\n ")] = '\0';
}

static size_t member_size(const uint8_t *header)
{
	char digits[11] = "";

	memcpy(digits, header + 48, 10);
	return strtoul(digits, NULL, 10);
}

/* The table of names is the first member, or follows the table of symbols. */
char *elf_thin_archive_names(const uint8_t *bytes, size_t len, struct cell_arena *arena)
{
	size_t at = strlen(THIN_MAGIC);

	if (len < at || memcmp(bytes, THIN_MAGIC, at) != 0)
		return NULL;
	while (at < len && len - at >= ARCHIVE_HEADER) {
		const uint8_t *header = bytes + at;
		const size_t size = member_size(header);

		at += ARCHIVE_HEADER;
		if (size > len - at)
			break;
		if (header[0] == '/' && header[1] == '/')
			return cell_arena_strndup(arena, (const char *)bytes + at, size);
		at += size + (size & 1);
	}
	return NULL;
}

int elf_archive_each(const uint8_t *bytes, size_t len, elf_object_fn *on_object,
		     void *userdata)
{
	const uint8_t *longs = NULL;
	size_t longs_len = 0, at = strlen(ARCHIVE_MAGIC);
	char name[256];
	int r = 0;

	while (r == 0 && at < len && len - at >= ARCHIVE_HEADER) {
		const uint8_t *header = bytes + at;
		const size_t size = member_size(header);

		at += ARCHIVE_HEADER;
		if (size > len - at)
			break;
		if (header[0] == '/' && header[1] == '/') {
			longs = bytes + at;
			longs_len = size;
		} else if (header[0] != '/' || header[1] != ' ') {
			member_name(name, sizeof name, header, longs, longs_len);
			r = on_object(userdata, name, bytes + at, size);
		}
		at += size + (size & 1);
	}
	return r;
}
