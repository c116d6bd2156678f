/*
 * The hidden column of a custom table. Pure.
 *
 * A custom table is a gossip table whose rows have concurrent versions. A stored row shows
 *the newest one. Its hidden column names all of them, and holds the others:
 *
 *	8 bytes    the author
 *	4 bytes    the number of dots
 *	16 bytes   each dot: the writer and the time of a version
 *	the rest   the other versions, oldest first: a length of 4 bytes, and a row
 *
 * Numbers are little-endian. In a write, the dots are the versions that it replaces. It also
 * replaces the earlier writes of its author, unless that is 0. Its other versions are written
 * too. So a tool that writes back what it has read loses nothing.
 */
#pragma once

#include <cell/bytes.h>
#include <cell/codec.h>

#define VERSIONS_COLUMN    "cell_versions"
#define VERSIONS_HEAD_SIZE 12
#define VERSIONS_DOT_SIZE  16

struct versions {
	uint64_t author;
	size_t n_dots;
	const uint8_t *dots;
	struct cell_bytes others;
};

/* Take the first row off OTHERS. False at their end, or if that row is cut short. */
static inline bool versions_next(struct cell_bytes *others, struct cell_bytes *ret_row)
{
	if (others->len < 4 || cell_load_u32(others->at) > others->len - 4)
		return false;
	*ret_row =
		(struct cell_bytes){ .at = others->at + 4, .len = cell_load_u32(others->at) };
	others->at += 4 + ret_row->len;
	others->len -= 4 + ret_row->len;
	return true;
}

/* *RET points into the LEN bytes AT, of which there may be none. False: they are damaged. */
static inline bool versions_read(const uint8_t *at, size_t len, struct versions *ret)
{
	struct cell_bytes rest, row;

	*ret = (struct versions){ 0 };
	if (!len)
		return true;
	if (len < VERSIONS_HEAD_SIZE ||
	    cell_load_u32(at + 8) > (len - VERSIONS_HEAD_SIZE) / VERSIONS_DOT_SIZE)
		return false;
	ret->author = cell_load_u64(at);
	ret->n_dots = cell_load_u32(at + 8);
	ret->dots = at + VERSIONS_HEAD_SIZE;
	ret->others.at = ret->dots + ret->n_dots * VERSIONS_DOT_SIZE;
	ret->others.len = len - (size_t)(ret->others.at - at);
	rest = ret->others;
	while (versions_next(&rest, &row))
		;
	return rest.len == 0;
}

/* Write the first VERSIONS_HEAD_SIZE bytes to OUT. Returns their end. */
static inline uint8_t *versions_head_write(uint8_t *out, uint64_t author, size_t n_dots)
{
	cell_store_u64(out, author);
	cell_store_u32(out + 8, (uint32_t)n_dots);
	return out + VERSIONS_HEAD_SIZE;
}
