#include <cell/internal/strbuf.h>

#include <stdio.h>
#include <string.h>

#define ROOM_FIRST 256

static bool fail(struct strbuf *buf)
{
	buf->failed = true;
	if (buf->on_failure)
		buf->on_failure();
	return false;
}

/* Make room for MORE bytes and a NUL. The old text stays valid in the arena. */
static bool reserve(struct strbuf *buf, size_t more)
{
	size_t room = buf->room ? buf->room : ROOM_FIRST;
	char *grown;

	if (buf->failed)
		return false;
	if (more < buf->room - buf->len)
		return true;
	if (more > SIZE_MAX / 4)
		return fail(buf);
	while (room - buf->len <= more)
		room *= 2;
	grown = cell_arena_alloc(buf->arena, room);
	if (!grown)
		return fail(buf);
	if (buf->len)
		memcpy(grown, buf->text, buf->len);
	buf->text = grown;
	buf->room = room;
	return true;
}

struct strbuf strbuf_new(struct cell_arena *arena)
{
	struct strbuf buf = { .arena = arena };

	strbuf_add(&buf, "", 0);
	return buf;
}

void strbuf_add(struct strbuf *buf, const char *bytes, size_t len)
{
	if (!reserve(buf, len))
		return;
	memcpy(buf->text + buf->len, bytes, len);
	buf->len += len;
	buf->text[buf->len] = '\0';
}

void strbuf_vput(struct strbuf *buf, const char *format, va_list args)
{
	char small[256]; /* most parts fit, and are formatted once */
	char *part = small;
	va_list again;
	int len;

	va_copy(again, args);
	len = vsnprintf(small, sizeof small, format, args);
	/* libcell-json has a copy of this file, so it calls only what libcell exports. */
	if (len >= (int)sizeof small && (part = cell_arena_alloc(buf->arena, (size_t)len + 1)))
		(void)vsnprintf(part, (size_t)len + 1, format, again);
	va_end(again);
	if (len < 0 || !part)
		(void)fail(buf);
	else
		strbuf_add(buf, part, (size_t)len);
}

void strbuf_put(struct strbuf *buf, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	strbuf_vput(buf, format, args);
	va_end(args);
}

const char *shell_word(struct cell_arena *arena, const char *word)
{
	static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
				    "0123456789_-./:=,+@%";
	struct strbuf quoted = { .arena = arena };

	if (*word && !word[strspn(word, plain)])
		return word;
	strbuf_add(&quoted, "'", 1);
	for (; *word; word++)
		strbuf_add(&quoted, *word == '\'' ? "'\\''" : word, *word == '\'' ? 4 : 1);
	strbuf_add(&quoted, "'", 1);
	return strbuf_text(&quoted);
}
