#include "cellc/output/elf_note.h"

#include "cellc/output/depfile.h"
#include "compilers.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "scratch.h"
#include "test.h"

static struct cell_arena arena;
static struct cell_error err;

static struct elf_note notes[8];
static char *kept[8];
static size_t n_notes;
static char members[256];

static void setup(void)
{
	cell_arena_init(&arena, 0);
	n_notes = 0;
	members[0] = '\0';
	scratch_enter();
}

static void teardown(void)
{
	scratch_teardown();
	cell_arena_deinit(&arena);
}

static int on_note(void *userdata, const struct elf_note *note)
{
	(void)userdata;
	ck_assert_uint_lt(n_notes, 8);
	notes[n_notes] = *note;
	kept[n_notes] = cell_arena_printf(&arena, "%d|%s|%s|%s|%s", note->kind, note->name,
					  note->source, note->words, note->text);
	n_notes++;
	return 0;
}

static int on_object(void *userdata, const char *member, const uint8_t *bytes, size_t len)
{
	(void)userdata;
	(void)strncat(members, member, sizeof members - strlen(members) - 2);
	(void)strcat(members, ";");
	return elf_note_read_object(bytes, len, on_note, NULL, &err);
}

static const struct elf_note samples[] = {
	{ .kind = ELF_NOTE_LAYOUT,
	  .name = "struct account",
	  .source = "b.c",
	  .words = "",
	  .text = "",
	  .digest = { 1, 2, 255 } },
	{ .kind = ELF_NOTE_UNIT,
	  .name = "buffer",
	  .source = "b.c",
	  .words = "-O2\n-DX=\"y\"\n",
	  .text = "int x; /* \\ \" % ? \t \303\244 */\nconst char *long_enough = "
		  "\"0123456789012345678901234567890123456789\";\n" },
	{ .kind = ELF_NOTE_LINK, .name = "-lm", .source = "b.c", .words = "", .text = "" },
};

static void compile(const char *command)
{
	FILE *file = fopen("b.c", "w");

	ck_assert_ptr_nonnull(file);
	(void)fputs("int b;", file);
	(void)fputs(elf_note_source(samples, 3, &arena), file);
	ck_assert_int_eq(fclose(file), 0);
	ck_assert_msg(system(command) == 0, "%s", command);
}

static void samples_are_read(void)
{
	ck_assert_uint_eq(n_notes, 3);
	for (size_t i = 0; i < 3; i++) {
		const struct elf_note *note = &samples[i];

		ck_assert_str_eq(kept[i],
				 cell_arena_printf(&arena, "%d|%s|%s|%s|%s", note->kind,
						   note->name, note->source, note->words,
						   note->text));
		ck_assert_mem_eq(notes[i].digest, note->digest, ELF_NOTE_DIGEST_SIZE);
	}
}

static const char *const commands[] = {
	"gcc -std=gnu2x -Wall -Wextra -Werror -c b.c",
#ifdef __x86_64__
	"gcc -std=c99 -O2 -g -m32 -Wall -Werror -c b.c",
#endif
	"gcc -fpreprocessed -fdirectives-only -Wall -Wpedantic -Werror -c b.c",
	"clang-14 -std=gnu2x -Wall -Wextra -Wpedantic -Werror -c b.c",
	"clang-19 -std=gnu2x -Wall -Wextra -Werror -c b.c",
	"clang-19 -target aarch64-linux-gnu -c b.c",
	"clang-19 -target powerpc64-linux-gnu -c b.c",
	"clang-19 -target mips-linux-gnu -c b.c",
};

TEST_DEFAULTS(.before = setup, .after = teardown);

TEST(comes_back_out_of_an_object, .times = sizeof commands / sizeof *commands)
{
	const uint8_t *bytes;
	size_t len;

	if (!has_compiler(commands[_i]))
		return;
	compile(commands[_i]);
	bytes = (const uint8_t *)file_get("b.o", &len);
	ck_assert_ok(elf_note_read_object(bytes, len, on_note, NULL, &err), &err);
	samples_are_read();
}

TEST(keeps_layouts_and_drops_units_in_a_program)
{
	const uint8_t *bytes;
	size_t len;

	compile("gcc -shared -fPIC -o b.so b.c");
	bytes = (const uint8_t *)file_get("b.so", &len);
	ck_assert_int_eq(elf_note_read_object(bytes, len, on_note, NULL, &err), 0);
	ck_assert_uint_eq(n_notes, 1);
	ck_assert_str_eq(kept[0], "1|struct account|b.c||");
}

TEST(keeps_both_in_what_is_linked_again)
{
	const uint8_t *bytes;
	size_t len;

	compile("gcc -c b.c && ld -r -o r.o b.o");
	bytes = (const uint8_t *)file_get("r.o", &len);
	ck_assert_int_eq(elf_note_read_object(bytes, len, on_note, NULL, &err), 0);
	samples_are_read();
}

TEST(is_found_in_archives)
{
	const uint8_t *bytes;
	size_t len;

	compile("echo odd >x && gcc -c b.c && cp b.o a-name-of-more-than-sixteen-bytes.o && "
		"ar rcs b.a x a-name-of-more-than-sixteen-bytes.o b.o");
	bytes = (const uint8_t *)file_get("b.a", &len);
	ck_assert(elf_is_archive(bytes, len));
	ck_assert_int_eq(elf_archive_each(bytes, len, on_object, NULL), 0);
	ck_assert_uint_eq(n_notes, 6);
	ck_assert_str_eq(members, "x;a-name-of-more-than-sixteen-bytes.o;b.o;");
	ck_assert(!elf_is_archive((const uint8_t *)"!<thin>\n", 8));
}

TEST(is_none_in_other_files)
{
	ck_assert_int_eq(elf_note_read_object((const uint8_t *)"", 0, on_note, NULL, &err),
			 0);
	ck_assert_int_eq(elf_note_read_object((const uint8_t *)"GROUP ( x )", 11, on_note,
					      NULL, &err),
			 0);
	ck_assert_str_eq(elf_note_source(NULL, 0, &arena), "");
	ck_assert_uint_eq(n_notes, 0);
}

TEST(survives_every_cut_and_flip)
{
	const uint8_t *bytes;
	uint8_t *copy;
	size_t len;

	compile("gcc -c b.c");
	bytes = (const uint8_t *)file_get("b.o", &len);
	for (size_t n = 0; n < len; n++) {
		/* Of that length exactly, so that a sanitizer sees a read behind it. */
		copy = malloc(n ? n : 1);
		memcpy(copy, bytes, n);
		n_notes = 0;
		(void)elf_note_read_object(copy, n, on_note, NULL, &err);
		free(copy);
	}
	copy = malloc(len);
	for (size_t i = 0; i < len; i++) {
		memcpy(copy, bytes, len);
		copy[i] ^= 0xff;
		n_notes = 0;
		(void)elf_note_read_object(copy, len, on_note, NULL, &err);
	}
	free(copy);
}

TEST(refuses_notes_that_make_no_sense)
{
	static const uint8_t longer[] = { 5, 0, 0,   0,   99,  0,   0, 0, 1, 0,
					  0, 0, 'C', 'e', 'l', 'l', 0, 0, 0, 0 };
	static const uint8_t empty[] = { 5, 0, 0,   0,   0,   0,   0, 0, 1, 0,
					 0, 0, 'C', 'e', 'l', 'l', 0, 0, 0, 0 };
	static const uint8_t others[] = { 4, 0, 0,   0,   4,   0, 0, 0, 1, 0,
					  0, 0, 'G', 'N', 'U', 0, 1, 2, 3, 4 };

	ck_assert_int_eq(elf_note_read(longer, sizeof longer, false, on_note, NULL, &err),
			 -EPROTO);
	ck_assert_str_eq(err.text, "a note is longer than its section");
	ck_assert_int_eq(elf_note_read(empty, sizeof empty, false, on_note, NULL, &err),
			 -EPROTO);
	ck_assert_str_eq(err.text, "a note of kind 1 is malformed");
	ck_assert_int_eq(elf_note_read(others, sizeof others, false, on_note, NULL, &err), 0);
	ck_assert_uint_eq(n_notes, 0);
}

static const struct {
	const char *rules;
	const char *result;
} rules[] = {
	{ "b.o: b.c\n",
	  "b.o: b.c \\\n .cell/a \\\n my\\ $$dir/b\n.cell/a:\nmy\\ $$dir/b:\n" },
	{ "b.o: b.c \\\n b.h\n\nb.h:\n",
	  "b.o: b.c \\\n b.h \\\n .cell/a \\\n my\\ $$dir/b\n\nb.h:\n.cell/a:\nmy\\ $$dir/b:\n" },
	{ "b.o: b.c", "b.o: b.c \\\n .cell/a \\\n my\\ $$dir/b\n.cell/a:\nmy\\ $$dir/b:\n" },
};

TEST(puts_files_into_the_first_rule, .times = sizeof rules / sizeof *rules)
{
	static const char *const files[] = { ".cell/a", "my $dir/b" };

	ck_assert_str_eq(depfile_append(rules[_i].rules, strlen(rules[_i].rules), files, 2,
					&arena),
			 rules[_i].result);
}
