/*
 * Some phones write a JPEG without its end marker. And libvips draws one that has the marker,
 * but not its data. Only jpeg.c sees libjpeg.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>

enum jpeg_state {
	JPEG_OTHER, /* libvips can judge it */
	JPEG_LACKS_ONLY_END,
	JPEG_LACKS_DATA,
	JPEG_ARITHMETIC, /* its data may end anywhere, so a cut does not show */
};

/* It decodes the LEN BYTES if they are a JPEG, and blocks. */
enum jpeg_state jpeg_check(const void *bytes, size_t len);
