/* Some phones write a JPEG without its end marker. Only jpeg.c sees libjpeg. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

/* Whether the LEN BYTES are such a JPEG, with all of its picture. It decodes them, and
 * blocks. */
bool jpeg_lacks_only_end(const void *bytes, size_t len);
