/*
 * What an instance or a node is said to be: labels (key = value) and capabilities (tags such
 * as "gpu:fast"), checked and packed.
 */
#pragma once

#include "nucleus.cell.h"

#include <cell/bytes.h>
#include <cell/error.h>

/* Of each kind, from one source. More is data, which belongs elsewhere. */
#define TAGS_MAX 16
/* A manifest's and those the instance adds. */
#define TAGS_JOINED_MAX (2 * TAGS_MAX)
/* All words together, with a NUL each. */
#define TAGS_TEXT_MAX 2048
/* Asks for a place that is near, rather than for what an instance is. */
#define TAGS_NEARBY "nearby"

/* Never changed once it is made. NULL stands for none at all. */
struct tags {
	uint16_t size; /* of text */
	uint8_t n_labels;
	uint8_t n_capabilities;
	char text[]; /* key, value, key, value, …, capability, …: each with its NUL */
};

/*
 * Check and pack them. *ret_tags is the caller's, to be freed with free(); NULL if there are
 * none. 0, -ENOMEM, or CELL_INVALID_ARGUMENT, which names the wrong one.
 */
int tags_new(struct tags **ret_tags, const struct nucleus_label *labels, size_t n_labels,
	     const char *const *capabilities, size_t n_capabilities, struct cell_error *err);
/* The same with labels as words KEY=VALUE, as a manifest has them. */
int tags_new_words(struct tags **ret_tags, const char *const *labels, size_t n_labels,
		   const char *const *capabilities, size_t n_capabilities,
		   struct cell_error *err);

/* What either says; of a label that both have, what B says. As above. */
int tags_join(struct tags **ret_tags, const struct tags *a, const struct tags *b,
	      struct cell_error *err);

bool tags_are_equal(const struct tags *a, const struct tags *b);

/* On the wire. Reading fails the reader if it is no such thing, and gives NULL then, too. */
void tags_write(struct cell_writer *writer, const struct tags *tags);
struct tags *tags_read(struct cell_reader *reader, bool *ret_has_memory);

/* Labels and capabilities as arrays for messages, of the sizes in TAGS; they point into it.
 */
void tags_list(const struct tags *tags, struct nucleus_label *ret_labels,
	       const char **ret_capabilities);

/* Whether it has all these labels. */
bool tags_have_labels(const struct tags *tags, const struct nucleus_label *labels, size_t n);
/*
 * Whether every part of the capability TAG ("gpu:fast") is among the parts of its own. What
 * TAGS_NEARBY asks for is not looked at.
 */
bool tags_have_capability(const struct tags *tags, const char *tag);
/* Whether TAG asks for a place that is near. */
bool tags_want_nearby(const char *tag);
