#include <cell/internal/decoder.h>
#include <cell/internal/file.h>
#include <stdlib.h>
#include <unistd.h>

#include "test.h"

/* LEN bytes, taken in pieces of STEP, become TEXT. */
static void becomes(const char *bytes, size_t len, size_t step, const char *text)
{
	struct decoder decoder = { 0 };
	char out[256];
	size_t n = 0;

	for (size_t at = 0; at < len; at += step)
		n += decoder_take(&decoder, bytes + at, len - at < step ? len - at : step,
				  out + n);
	n += decoder_end(&decoder, out + n);
	out[n] = '\0';
	ck_assert_str_eq(out, text);
}

#define BECOMES(bytes, text)                                                                 \
	do                                                                                   \
		for (size_t step = 1; step < 8; step++)                                      \
			becomes(bytes, sizeof(bytes) - 1, step, text);                       \
	while (0)

TEST(text_is_the_same_however_it_was_saved)
{
	static const char text[] = "a\n\nb\xc3\xa4\xe4\xb8\x96\xf0\x9f\x98\x80\n";

	BECOMES("a\n\nb\xc3\xa4\xe4\xb8\x96\xf0\x9f\x98\x80\n", text);
	BECOMES("\xef\xbb\xbf"
		"a\r\n\r\nb\xc3\xa4\xe4\xb8\x96\xf0\x9f\x98\x80\r\n",
		text);
	BECOMES("a\r\rb\xc3\xa4\xe4\xb8\x96\xf0\x9f\x98\x80\r", text);
	BECOMES("\xff\xfe"
		"a\0\r\0\n\0\r\0\n\0b\0\xe4\0\x16\x4e\x3d\xd8\x00\xde\n\0",
		text);
	BECOMES("\xfe\xff\0a\0\n\0\n\0b\0\xe4\x4e\x16\xd8\x3d\xde\x00\0\n", text);
	BECOMES("a\0\n\0\n\0b\0\xe4\0\x16\x4e\x3d\xd8\x00\xde\n\0", text);
	BECOMES("\0a\0\n\0\n\0b\0\xe4\x4e\x16\xd8\x3d\xde\x00\0\n", text);
}

TEST(what_is_no_character_is_seen_to_be_none)
{
	BECOMES("", "");
	BECOMES("7", "7");
	BECOMES("\xef\xbb", "\xef\xbb");
	BECOMES("\xef\xbb\xbf", "");
	BECOMES("\xff\xfe"
		"a\0b",
		"a\xef\xbf\xbd");
	BECOMES("\xff\xfe\x3d\xd8"
		"a\0\x00\xde",
		"\xef\xbf\xbd"
		"a\xef\xbf\xbd");
	BECOMES("\xff\xfe\x3d\xd8", "\xef\xbf\xbd");
}

TEST(files_are_read_as_text)
{
	static const char bytes[] = "\xff\xfe"
				    "a\0\r\0b\0";
	char path[] = "/tmp/decoder.XXXXXX", text[8], line[8];
	int fd = mkstemp(path);
	FILE *file;

	ck_assert_int_ge(fd, 0);
	ck_assert_int_eq(write(fd, bytes, sizeof bytes - 1), sizeof bytes - 1);
	ck_assert_int_eq(file_read_text(path, text, sizeof text), 3);
	ck_assert_str_eq(text, "a\nb");
	/* There may be more. */
	ck_assert_int_eq(file_read_text(path, text, 3), 2);
	ck_assert_str_eq(text, "a\n");
	ck_assert_int_eq(lseek(fd, 0, SEEK_SET), 0);
	file = file_text(fd, false);
	ck_assert_str_eq(fgets(line, sizeof line, file), "a\n");
	ck_assert_str_eq(fgets(line, sizeof line, file), "b");
	ck_assert_ptr_null(fgets(line, sizeof line, file));
	ck_assert_int_eq(ferror(file), 0);
	fclose(file);
	ck_assert_int_eq(lseek(fd, 0, SEEK_SET), 0);
	file = file_text(fd, true);
	ck_assert_str_eq(fgets(line, sizeof line, file), "a\rb");
	fclose(file);
	ck_assert_int_eq(close(fd), 0);
	(void)unlink(path);
	ck_assert_int_eq(file_read_text(path, text, sizeof text), -2 /* ENOENT */);
}
