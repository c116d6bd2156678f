#include <cell/codec.h>
#include <cell/internal/text.h>

#include "test.h"

TEST(reads_each_character_that_it_writes)
{
	for (uint32_t code = 1, back = 0; code <= 0x110000; code++) {
		char text[4];
		size_t n = utf8_put(text, code);
		bool is_valid = cell_text_is_valid((const uint8_t *)text, n);

		if (is_valid == (code == 0x110000 || code >> 11 == 0x1b) ||
		    utf8_read(text, n, &back) != (is_valid ? n : 0) ||
		    (is_valid && back != code))
			ck_abort_msg("U+%X", code);
	}
}

TEST(refuses_what_is_not_utf8)
{
	static const char *const bad[] = { "\x80\x80",     "\xc1\xbf", "\xc3(",
					   "\xe0\x9f\xbf", "\xe2\x82", "\xf8\x90\x80\x80" };

	for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
		ck_assert_uint_eq(utf8_read(bad[i], strlen(bad[i]), NULL), 0);
}
