/*
 * Quotes would do for sh, but the server's login shell may be fish or csh, which read '\' and
 * '!' in them. So a word is percent-encoded, behind a ':' that keeps an empty one alive.
 */
#include <cell/internal/remote.h>

#include <cell/internal/strbuf.h>
#include <cell/internal/text.h>

#define PLAIN "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-/"

const char *remote_word_encode(struct cell_arena *arena, const char *word)
{
	struct strbuf out = strbuf_new(arena);

	strbuf_add(&out, ":", 1);
	for (; *word; word++) {
		if (strchr(PLAIN, *word))
			strbuf_add(&out, word, 1);
		else
			strbuf_put(&out, "%%%02x", (unsigned char)*word);
	}
	return strbuf_text(&out);
}

bool remote_word_decode(char *word)
{
	const char *from = text_after(word, ":");

	if (!from)
		return false;
	while (*from) {
		if (*from != '%') {
			*word++ = *from++;
			continue;
		}
		if (hex_digit(from[1]) < 0 || hex_digit(from[2]) < 0 ||
		    starts_with(from, "%00"))
			return false;
		*word++ = (char)(hex_digit(from[1]) * 16 + hex_digit(from[2]));
		from += 3;
	}
	*word = '\0';
	return true;
}
