/*
 * The outline of a Yjs update in the encoding V1: its blocks, and what they refer to. Only
 * yrs knows what they mean. Pure.
 */
#pragma once

#include <cell/arena.h>
#include <cell/error.h>
#include <cell/codec.h>

/* Each client numbers what it inserts. A text takes one clock for each unit of UTF-16. */
struct update_id {
	uint64_t client;
	uint32_t clock;
};

/* These lists leave out what Yjs 13 never writes. */
enum update_content {
	CONTENT_COLLECTED,
	CONTENT_DELETED,
	CONTENT_BINARY = 3,
	CONTENT_TEXT,
	CONTENT_EMBED,
	CONTENT_FORMAT,
	CONTENT_TYPE,
	CONTENT_VALUES,
	CONTENT_DOCUMENT,
	CONTENT_GAP, /* the update lacks these clocks */
};
enum update_type {
	TYPE_ARRAY,
	TYPE_MAP,
	TYPE_TEXT,
	TYPE_XML_ELEMENT,
	TYPE_XML_FRAGMENT,
	TYPE_XML_HOOK,
	TYPE_XML_TEXT,
};

/* The first byte of a value. */
enum value {
	VALUE_BYTES = 116,
	VALUE_ARRAY,
	VALUE_OBJECT,
	VALUE_STRING,
	VALUE_TRUE,
	VALUE_FALSE,
	VALUE_BIGINT,
	VALUE_DOUBLE,
	VALUE_FLOAT,
	VALUE_INTEGER,
	VALUE_NULL,
	VALUE_UNDEFINED,
};

struct update_block {
	enum update_content content;
	uint32_t clock, len;
	struct update_id needs[2]; /* its neighbours, or its parent */
	uint8_t n_needs;
	bool has_left;          /* the first of these is its left neighbour */
	bool has_key;           /* its parent is a map */
	struct cell_bytes root; /* the name of its parent, if it states one */
	struct cell_bytes head; /* its encoding, up to the body */
	struct cell_bytes body; /* its content, without a text's or a list's length */
};

/* Consecutive blocks of one client. */
struct update_run {
	uint64_t client;
	struct update_block *blocks;
	size_t n_blocks;
	/* For clocks_trim(): */
	size_t n_ready;
	uint32_t known;
	bool is_waiting;
	struct update_run *waiter;
};

struct update_deletion {
	struct update_id first;
	uint32_t len;
};

struct update {
	struct update_run *runs; /* sorted by client */
	size_t n_runs;
	struct update_deletion *deletions;
	size_t n_deletions;
};

/* *ret_update is in ARENA, and points into BYTES. Returns 0 or CELL_INVALID_ARGUMENT. */
int update_decode(struct cell_bytes bytes, struct cell_arena *arena,
		  struct update *ret_update, struct cell_error *err);
/* In ARENA. `at` is NULL without memory. */
struct cell_bytes update_encode(const struct update *update, struct cell_arena *arena);

/* Cut the first value off the BODY of a block with CONTENT_VALUES. */
struct cell_bytes update_value_take(struct cell_bytes *body);

/* Give the item BLOCK another kind of CONTENT. False without memory. */
bool update_block_retype(struct update_block *block, enum update_content content,
			 struct cell_arena *arena);

/* NULL if UPDATE has no run of CLIENT. */
struct update_run *update_find(const struct update *update, uint64_t client);

bool vector_is_valid(struct cell_bytes vector);
