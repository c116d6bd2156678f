/*
 * Text as people save it: with a byte-order mark, in UTF-16, with the line ends of Windows or
 * of old Macs. What comes out is UTF-8 in which '\n' ends each line. Pure.
 *
 *	struct decoder decoder = { 0 };
 *
 *	while (more comes)
 *		len += decoder_take(&decoder, piece, n, text + len);
 *	len += decoder_end(&decoder, text + len);
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* What LEN bytes, or the end, can become. */
#define DECODER_ROOM(len) ((len) + (len) / 2 + 8)

/* All zeros at the beginning, but for what is wanted. */
struct decoder {
	bool keeps_ends; /* of lines: they may be part of a text, as in CSV */
	uint8_t form; /* how the text is written; 0: not known yet */
	uint8_t n_held;
	uint8_t held[3];  /* bytes that make sense with the next ones only */
	uint16_t high;    /* the first half of a character of UTF-16 */
	bool is_after_cr; /* a '\n' now belongs to the line end that was written */
};

/* Write the text of the next LEN bytes to OUT, which has DECODER_ROOM(LEN); returns its size. */
size_t decoder_take(struct decoder *decoder, const void *bytes, size_t len, char *out);
/* Nothing follows. OUT has DECODER_ROOM(0). */
size_t decoder_end(struct decoder *decoder, char *out);

/* A whole text at once, and a NUL. OUT has DECODER_WHOLE_ROOM(LEN). Returns its size. */
#define DECODER_WHOLE_ROOM(len) (DECODER_ROOM(len) + DECODER_ROOM(0) + 1)
size_t decoder_whole(const void *bytes, size_t len, char *out);
