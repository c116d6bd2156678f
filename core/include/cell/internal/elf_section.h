/* The sections of an ELF file, of either word size and byte order. Pure. */
#pragma once

#include <cell/error.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/*
 * A program's section with one string for each table that it declares: the namespace, a
 * space, and the encoded table.v1.Table in hex. cellc writes it, and `cell deploy` reads it.
 */
#define ELF_SECTION_TABLES "cell_tables"
/* cell-host has the same strings in this field of what `cell-sandbox --describe` writes. */
#define DESCRIBED_TABLES 1000

/*
 * A section with the namespace of each other declaration, such as a topic. Earlier releases
 * wrote none, so `cell deploy` knows their programs by it.
 */
#define ELF_SECTION_DECLARED "cell_declared"

/*
 * A section with one string for each message and table whose numbers a lock file has: the
 * encoded record.v1.Numbering in hex. Earlier releases wrote none.
 */
#define ELF_SECTION_NUMBERS "cell_numbers"

/* Bytes of a file, and its byte order. */
struct elf_view {
	const uint8_t *bytes;
	size_t len;
	bool is_big_endian;
};

/* N bytes at OFFSET as a number; 0, and *RET_OK false, if they are not there. */
uint64_t elf_number(const struct elf_view *view, uint64_t offset, size_t n, bool *ret_ok);

enum { ELF_SECTION_ABSENT = 1 };

/*
 * Find the next section NAME of the file in BYTES, after the one at *INDEX (at first 0).
 * Returns 0; ELF_SECTION_ABSENT, also if that is no ELF file; or -EPROTO.
 */
int elf_section_next(const uint8_t *bytes, size_t len, const char *name, uint64_t *index,
		     struct elf_view *ret_section, struct cell_error *err);
