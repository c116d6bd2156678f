/*
 * The unit of the key file, of its backup, and of the messages between nodes. Pure.
 *
 * The set of records only grows, and a tombstone wins over a key. So copies merge in any
 * order.
 */
#pragma once

#include <cell/bytes.h>
#include <cell/personal.h>

#define RECORD_SECRET_BYTES 32
#define RECORD_HEAD_BYTES   74 /* the name follows */
#define RECORD_MAX_BYTES    (RECORD_HEAD_BYTES + CELL_PERSONAL_SUBJECT_MAX)

/* The numbers are stored. */
enum record_kind {
	RECORD_KEY = 1,       /* one program's key for a subject */
	RECORD_ERASED = 2,    /* the same record, after a tombstone has taken its secret */
	RECORD_TOMBSTONE = 3, /* ends the subject's keys up to its generation */
	RECORD_HASH_KEY = 4,  /* of a store; the highest generation counts */
	RECORD_BALLOT = 5,    /* these two choose a hash key; see hash_key.c */
	RECORD_VOTE = 6,
	RECORD_EXPECTED = 7, /* restored data needs the key with this id; 0: any hash key */
	RECORD_WAIVED = 8,   /* the owner has given that key up */
	/* These two are parts of a file, and are never merged. */
	RECORD_FRAME = 9,
	RECORD_BLANK = 10
};

struct record {
	enum record_kind kind;
	uint32_t generation; /* rises when a new person gets a forgotten id */
	uint64_t id;
	uint64_t maker; /* record_digest() of the program's name */
	uint64_t time_ms;
	uint64_t stamp; /* random for each slot of a key file */
	uint32_t slot;  /* where it was read; not stored */
	uint8_t secret[RECORD_SECRET_BYTES];
	char name[CELL_PERSONAL_SUBJECT_MAX + 1]; /* a subject or a store */
};

/* Returns the length. */
size_t record_encode(const struct record *record, uint8_t out[static RECORD_MAX_BYTES]);

/* Read the next record. False if it is damaged; *RECORD then has the members as they are. */
bool record_read(struct cell_reader *reader, struct record *record);

/* Append RECORD to *BYTES, which grow in ARENA. 0 or -ENOMEM. */
int record_append(struct cell_arena *arena, struct cell_bytes *bytes,
		  const struct record *record, struct cell_error *err);

/* Whether every node must know RECORD before it serves. These are few. */
bool record_is_notice(const struct record *record);

uint64_t record_digest(const void *bytes, size_t len);
