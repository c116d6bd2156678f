/* The conversion itself. Only convert.c sees libvips. */
#pragma once

#include "recipe.h"

#include <cell/error.h>
#include <stddef.h>

/* An interlaced PNG of 16 bits needs 8 bytes of memory for each pixel. */
#define PIXELS_MAX 80000000

/*
 * Make a variant of the LEN BYTES, and write it to the file OUT. Blocks. Call it once in a
 * process. Returns 0, CELL_INVALID_ARGUMENT if the image is at fault, or CELL_INTERNAL.
 */
int convert(const struct recipe *recipe, void *bytes, size_t len, int out,
	    struct cell_error *err);
