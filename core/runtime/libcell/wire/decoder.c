#include <cell/internal/decoder.h>
#include <cell/internal/text.h>

#include <string.h>

enum form { FORM_NEW, FORM_UTF8, FORM_UTF16_LE, FORM_UTF16_BE };

/* For what is no character. */
#define REPLACEMENT 0xfffd

/*
 * What HELD, the first bytes of a text, tell; FORM_NEW if that takes one more. Of UTF-16
 * without a mark one of the first two is 0, as text begins with a character of ASCII.
 */
static enum form form_of(const uint8_t *held, size_t n, size_t *ret_mark)
{
	*ret_mark = 0;
	if (n < 2)
		return FORM_NEW;
	if ((held[0] == 0xff && held[1] == 0xfe) || (held[0] == 0xfe && held[1] == 0xff)) {
		*ret_mark = 2;
		return held[0] == 0xff ? FORM_UTF16_LE : FORM_UTF16_BE;
	}
	if (!held[0] != !held[1])
		return held[0] ? FORM_UTF16_LE : FORM_UTF16_BE;
	if (held[0] != 0xef || held[1] != 0xbb)
		return FORM_UTF8;
	if (n < 3)
		return FORM_NEW;
	*ret_mark = held[2] == 0xbf ? 3 : 0;
	return FORM_UTF8;
}

static size_t put_byte(struct decoder *decoder, uint8_t byte, char *out)
{
	bool is_done = byte == '\n' && decoder->is_after_cr;

	decoder->is_after_cr = byte == '\r' && !decoder->keeps_ends;
	*out = decoder->is_after_cr ? '\n' : (char)byte;
	return !is_done;
}

static size_t put_char(struct decoder *decoder, uint32_t c, char *out)
{
	if (c < 0x80)
		return put_byte(decoder, (uint8_t)c, out);
	decoder->is_after_cr = false;
	return utf8_put(out, c);
}

/* The next 16 bits of UTF-16. */
static size_t put_unit(struct decoder *decoder, uint16_t unit, char *out)
{
	uint16_t high = decoder->high;
	bool is_low = unit >= 0xdc00 && unit < 0xe000;
	size_t n = 0;

	decoder->high = 0;
	if (high && is_low)
		return put_char(decoder,
				0x10000 + ((high - 0xd800u) << 10) + (unit - 0xdc00u), out);
	if (high)
		n = put_char(decoder, REPLACEMENT, out);
	if (unit >= 0xd800 && unit < 0xdc00)
		decoder->high = unit;
	else
		n += put_char(decoder, is_low ? REPLACEMENT : unit, out + n);
	return n;
}

static size_t put(struct decoder *decoder, uint8_t byte, char *out)
{
	uint8_t first = decoder->held[0];

	if (decoder->form == FORM_UTF8)
		return put_byte(decoder, byte, out);
	if (!decoder->n_held) {
		decoder->held[decoder->n_held++] = byte;
		return 0;
	}
	decoder->n_held = 0;
	return put_unit(decoder,
			(uint16_t)(decoder->form == FORM_UTF16_LE ? first | byte << 8
								  : first << 8 | byte),
			out);
}

/* The first bytes, now that it is known what they are; MARK of them are no text. */
static size_t begin(struct decoder *decoder, enum form form, size_t mark, char *out)
{
	size_t n_held = decoder->n_held, n = 0;
	uint8_t held[sizeof decoder->held];

	memcpy(held, decoder->held, sizeof held);
	decoder->form = form;
	decoder->n_held = 0;
	for (size_t i = mark; i < n_held; i++)
		n += put(decoder, held[i], out + n);
	return n;
}

/* Of LEN bytes the first ones that are text as they stand: nearly always all of them. */
static size_t plain_length(const struct decoder *decoder, const uint8_t *bytes, size_t len)
{
	const uint8_t *cr;

	if (decoder->form != FORM_UTF8 || decoder->is_after_cr)
		return 0;
	cr = memchr(bytes, '\r', len);
	return cr ? (size_t)(cr - bytes) : len;
}

size_t decoder_take(struct decoder *decoder, const void *bytes, size_t len, char *out)
{
	const uint8_t *at = bytes, *end = at + len;
	size_t mark, n = 0;

	while (at < end && !decoder->form) {
		enum form form;

		decoder->held[decoder->n_held++] = *at++;
		form = form_of(decoder->held, decoder->n_held, &mark);
		if (form)
			n = begin(decoder, form, mark, out);
	}
	while (at < end) {
		size_t plain = plain_length(decoder, at, (size_t)(end - at));

		if (plain)
			memcpy(out + n, at, plain);
		else
			n += put(decoder, *at++, out + n);
		n += plain;
		at += plain;
	}
	return n;
}

size_t decoder_end(struct decoder *decoder, char *out)
{
	if (!decoder->form)
		return begin(decoder, FORM_UTF8, 0, out);
	return decoder->n_held || decoder->high ? put_char(decoder, REPLACEMENT, out) : 0;
}

size_t decoder_whole(const void *bytes, size_t len, char *out)
{
	struct decoder decoder = { 0 };

	len = decoder_take(&decoder, bytes, len, out);
	len += decoder_end(&decoder, out + len);
	out[len] = '\0';
	return len;
}
