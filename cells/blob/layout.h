/*
 * The file of a content: its bytes, a checksum for each block, and a footer. The footer has
 * the number of those bytes, and the format's name. Numbers are little-endian. Pure.
 */
#pragma once

#include "content.h"

#define ID_LEN         32
#define SHA256_LEN     64
#define CHECKSUM_BYTES 8
#define FOOTER_BYTES   16

bool id_is_valid(const char *id);

uint64_t layout_n_blocks(uint64_t size_bytes);
/* 0 if a content of this size has no such block. */
size_t layout_block_len(uint64_t size_bytes, uint64_t number);
uint64_t layout_file_bytes(uint64_t size_bytes);

/* It also depends on the block's place, so a block of another file does not pass. */
uint64_t layout_checksum(const char *id, uint64_t number, struct cell_bytes block);

void footer_encode(uint8_t footer[FOOTER_BYTES], uint64_t size_bytes);
/* False unless it is the footer of a file of FILE_BYTES. */
bool footer_decode(const uint8_t footer[FOOTER_BYTES], uint64_t file_bytes,
		   uint64_t *ret_size_bytes);
