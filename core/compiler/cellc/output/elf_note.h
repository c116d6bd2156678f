/*
 * Writes and reads cellc's ELF notes, which carry facts from compiling to linking.
 * .note.cell has the layouts of types that got extra fields. .note.cell.unit has the
 * generated translation units, the libraries to link, and what the files of a program must
 * agree on; the linker drops that section.
 */
#pragma once

#include <cell/arena.h>
#include <cell/error.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define ELF_NOTE_DIGEST_SIZE  32
#define ELF_NOTE_SECTION      ".note.cell"
#define ELF_NOTE_SECTION_UNIT ".note.cell.unit"

enum elf_note_kind {
	ELF_NOTE_LAYOUT = 1, /* name: "struct account"; words: advice if two differ */
	ELF_NOTE_UNIT = 2,   /* name: the unit's; words: of the compiler; text: C */
	ELF_NOTE_LINK = 3,   /* name: "-lm" */
	ELF_NOTE_TABLE = 4,  /* name: "bank/account", of a private store */
	ELF_NOTE_REFERENCE =
		5,            /* name: such a table of another file; words: "loan.account" */
	ELF_NOTE_HANDLER = 6, /* name: the method's; words: its file; text: its service */
	/*
	 * The link compares the digests of these. words: "FILE:LINE"; text: the service or
	 * store that the name belongs to, "" = any.
	 */
	ELF_NOTE_ROW = 7,        /* name: "struct account", of a table */
	ELF_NOTE_SCHEMA = 8,     /* name: "table account" */
	ELF_NOTE_ARGUMENT = 9,   /* name: "http::style(prefix)" */
	ELF_NOTE_ATTRIBUTE = 10, /* name: "http::style" */
	ELF_NOTE_MESSAGE = 11,   /* name: "message Reply" */
	/* name: "table account", a replicated one; text: its declaration, in hexadecimal */
	ELF_NOTE_REPLICATED = 12,
	/* name: "customer", a table whose rows are subjects; "crm/customer" if it is shared
	 */
	ELF_NOTE_SUBJECTS = 13,
	/* name: such a table, as an attribute names it; text: the attribute's namespace */
	ELF_NOTE_SUBJECTS_USE = 14,
	ELF_NOTE_LAST = ELF_NOTE_SUBJECTS_USE
};

struct elf_note {
	enum elf_note_kind kind;
	const char *name;
	const char *source; /* the file that was compiled */
	const char *words;  /* one a line; "" = none */
	const char *text;   /* "" = none */
	uint8_t digest[ELF_NOTE_DIGEST_SIZE];
};

/* Hash LEN bytes, for elf_note.digest. */
void elf_note_digest(uint8_t digest[ELF_NOTE_DIGEST_SIZE], const void *bytes, size_t len);

/*
 * C source that puts the N NOTES into the object; "" if N is 0. Lives in ARENA; NULL if out
 * of memory.
 */
const char *elf_note_source(const struct elf_note *notes, size_t n, struct cell_arena *arena);

/*
 * Called for each note. Its strings point into the input. A nonzero result stops the
 * reading.
 */
typedef int elf_note_fn(void *userdata, const struct elf_note *note);

/*
 * Read our notes from a section of LEN bytes. Returns 0, the result of ON_NOTE, or -EPROTO
 * if the section is malformed.
 */
int elf_note_read(const void *bytes, size_t len, bool is_big_endian, elf_note_fn *on_note,
		  void *userdata, struct cell_error *err);

/* Called with each object; MEMBER is its name in an archive, "" for an object alone. */
typedef int elf_object_fn(void *userdata, const char *member, const uint8_t *bytes,
			  size_t len);

/* Read the notes of an ELF object or shared library. Returns 0 for other files. */
int elf_note_read_object(const uint8_t *bytes, size_t len, elf_note_fn *on_note,
			 void *userdata, struct cell_error *err);

/* Test for an archive, and visit its objects. Returns 0 or the result of ON_OBJECT. */
bool elf_is_archive(const uint8_t *bytes, size_t len);
int elf_archive_each(const uint8_t *bytes, size_t len, elf_object_fn *on_object,
		     void *userdata);

/*
 * A thin archive, as Meson makes it, only names its members. Returns a copy of its table of
 * names, in ARENA; or NULL for any other file.
 */
char *elf_thin_archive_names(const uint8_t *bytes, size_t len, struct cell_arena *arena);
