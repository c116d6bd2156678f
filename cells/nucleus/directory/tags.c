#include "tags.h"

#include <cell/internal/label.h>
#include <cell/internal/memory.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

/* ---- words ----------------------------------------------------------------- */

/* Parts with ':' between them, none of them empty. */
static bool is_capability(const char *text)
{
	size_t len = strlen(text);

	if (len > LABEL_WORD_MAX)
		return false;
	for (;;) {
		size_t part = strcspn(text, ":");

		if (part == 0 || !label_is_word(text, part))
			return false;
		if (!text[part])
			return true;
		text += part + 1;
	}
}

/* ---- making ---------------------------------------------------------------- */

struct draft {
	uint16_t size;
	uint8_t n_labels, n_capabilities;
	char text[TAGS_TEXT_MAX];
};

static int draft_add(struct draft *draft, const char *text, size_t len,
		     struct cell_error *err)
{
	if (len + 1 > sizeof draft->text - draft->size)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "labels and capabilities of more than %d bytes",
				 TAGS_TEXT_MAX);
	memcpy(draft->text + draft->size, text, len);
	draft->text[draft->size + len] = '\0';
	draft->size = (uint16_t)(draft->size + len + 1);
	return 0;
}

static int draft_label(struct draft *draft, const char *key, size_t key_len,
		       const char *value, struct cell_error *err)
{
	int r;

	if (key_len == 0 || !label_is_word(key, key_len))
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"label '%.*s': a key is 1 to %d of letters, digits and . _ - / +",
			(int)(key_len < 60 ? key_len : 60), key, LABEL_WORD_MAX);
	if (!label_is_word(value, strlen(value)))
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"label '%.*s': its value is not of letters, digits and . _ - / +",
			(int)(key_len < 60 ? key_len : 60), key);
	r = draft_add(draft, key, key_len, err);
	return r ? r : draft_add(draft, value, strlen(value), err);
}

static int draft_capabilities(struct draft *draft, const char *const *capabilities, size_t n,
			      struct cell_error *err)
{
	int r = 0;

	if (n > TAGS_MAX)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "%zu capabilities, limit %d", n,
				 TAGS_MAX);
	for (size_t i = 0; !r && i < n; i++)
		r = is_capability(capabilities[i])
			    ? draft_add(draft, capabilities[i], strlen(capabilities[i]), err)
			    : cell_fail(
				      err, CELL_INVALID_ARGUMENT,
				      "'%.60s' is not a capability: words with ':' between them",
				      capabilities[i]);
	draft->n_capabilities = (uint8_t)n;
	return r;
}

static int draft_finish(const struct draft *draft, struct tags **ret_tags,
			struct cell_error *err)
{
	struct tags *tags = NULL;

	if (draft->size) {
		tags = malloc(sizeof *tags + draft->size);
		if (!tags)
			return no_memory(err, "labels");
		*tags = (struct tags){ .size = draft->size,
				       .n_labels = draft->n_labels,
				       .n_capabilities = draft->n_capabilities };
		memcpy(tags->text, draft->text, draft->size);
	}
	*ret_tags = tags;
	return 0;
}

static int labels_check(size_t n, struct cell_error *err)
{
	return n <= TAGS_MAX ? 0
			     : cell_fail(err, CELL_INVALID_ARGUMENT, "%zu labels, limit %d",
					 n, TAGS_MAX);
}

int tags_new(struct tags **ret_tags, const struct nucleus_label *labels, size_t n_labels,
	     const char *const *capabilities, size_t n_capabilities, struct cell_error *err)
{
	struct draft draft = { .n_labels = (uint8_t)n_labels };
	int r = labels_check(n_labels, err);

	for (size_t i = 0; !r && i < n_labels; i++)
		r = draft_label(&draft, labels[i].key, strlen(labels[i].key), labels[i].value,
				err);
	if (!r)
		r = draft_capabilities(&draft, capabilities, n_capabilities, err);
	return r ? r : draft_finish(&draft, ret_tags, err);
}

int tags_new_words(struct tags **ret_tags, const char *const *labels, size_t n_labels,
		   const char *const *capabilities, size_t n_capabilities,
		   struct cell_error *err)
{
	struct draft draft = { .n_labels = (uint8_t)n_labels };
	int r = labels_check(n_labels, err);

	for (size_t i = 0; !r && i < n_labels; i++) {
		size_t key_len = strcspn(labels[i], "=");
		const char *value = labels[i] + key_len;

		r = draft_label(&draft, labels[i], key_len, *value ? value + 1 : value, err);
	}
	if (!r)
		r = draft_capabilities(&draft, capabilities, n_capabilities, err);
	return r ? r : draft_finish(&draft, ret_tags, err);
}

static bool has_key(const struct tags *tags, const char *key)
{
	const char *at = tags ? tags->text : "";

	for (size_t i = 0; tags && i < tags->n_labels; i++) {
		if (strcmp(at, key) == 0)
			return true;
		at += strlen(at) + 1;
		at += strlen(at) + 1;
	}
	return false;
}

/* The labels of TAGS, but those that BUT has, too. */
static int draft_labels_of(struct draft *draft, const struct tags *tags,
			   const struct tags *but, struct cell_error *err)
{
	struct nucleus_label labels[TAGS_JOINED_MAX];
	const char *capabilities[TAGS_JOINED_MAX];
	int r = 0;

	tags_list(tags, labels, capabilities);
	for (size_t i = 0; !r && tags && i < tags->n_labels; i++) {
		if (has_key(but, labels[i].key))
			continue;
		r = draft_label(draft, labels[i].key, strlen(labels[i].key), labels[i].value,
				err);
		draft->n_labels++;
	}
	return r;
}

static int draft_capabilities_of(struct draft *draft, const struct tags *tags,
				 struct cell_error *err)
{
	struct nucleus_label labels[TAGS_JOINED_MAX];
	const char *capabilities[TAGS_JOINED_MAX];
	int r = 0;

	tags_list(tags, labels, capabilities);
	for (size_t i = 0; !r && tags && i < tags->n_capabilities; i++) {
		r = draft_add(draft, capabilities[i], strlen(capabilities[i]), err);
		draft->n_capabilities++;
	}
	return r;
}

int tags_join(struct tags **ret_tags, const struct tags *a, const struct tags *b,
	      struct cell_error *err)
{
	struct draft draft = { .size = 0 };
	int r = draft_labels_of(&draft, a, b, err);

	if (!r)
		r = draft_labels_of(&draft, b, NULL, err);
	if (!r)
		r = draft_capabilities_of(&draft, a, err);
	if (!r)
		r = draft_capabilities_of(&draft, b, err);
	return r ? r : draft_finish(&draft, ret_tags, err);
}

bool tags_are_equal(const struct tags *a, const struct tags *b)
{
	if (!a || !b)
		return a == b;
	return a->size == b->size && a->n_labels == b->n_labels &&
	       a->n_capabilities == b->n_capabilities &&
	       memcmp(a->text, b->text, a->size) == 0;
}

/* ---- on the wire ----------------------------------------------------------- */

void tags_write(struct cell_writer *writer, const struct tags *tags)
{
	uint8_t *room;

	cell_write_u8(writer, tags ? tags->n_labels : 0);
	cell_write_u8(writer, tags ? tags->n_capabilities : 0);
	cell_write_u16(writer, tags ? tags->size : 0);
	if (!tags)
		return;
	room = cell_write_room(writer, tags->size);
	if (room)
		memcpy(room, tags->text, tags->size);
}

/* As many words as it says, each one as it has to be, and nothing behind them. */
static bool text_is_valid(const struct tags *tags)
{
	const char *at = tags->text, *end = at + tags->size;
	size_t n = 2 * (size_t)tags->n_labels + tags->n_capabilities;

	if (tags->n_labels > TAGS_JOINED_MAX || tags->n_capabilities > TAGS_JOINED_MAX ||
	    end[-1] != '\0')
		return false;
	for (size_t i = 0; i < n; i++) {
		size_t len = at < end ? strlen(at) : 0;
		bool is_label = i < 2 * (size_t)tags->n_labels;

		if (at >= end || (is_label ? !label_is_word(at, len) : !is_capability(at)) ||
		    (is_label && i % 2 == 0 && len == 0))
			return false;
		at += len + 1;
	}
	return at == end;
}

struct tags *tags_read(struct cell_reader *reader, bool *ret_has_memory)
{
	struct tags head = { .n_labels = cell_read_u8(reader) };
	const uint8_t *text;
	struct tags *tags;

	head.n_capabilities = cell_read_u8(reader);
	head.size = cell_read_u16(reader);
	text = cell_read_bytes(reader, head.size);
	*ret_has_memory = true;
	if (!text || head.size > TAGS_TEXT_MAX ||
	    (!head.size && (head.n_labels || head.n_capabilities)))
		reader->failed = true;
	if (reader->failed || !head.size)
		return NULL;
	tags = malloc(sizeof *tags + head.size);
	*ret_has_memory = tags != NULL;
	if (!tags)
		return NULL;
	*tags = head;
	memcpy(tags->text, text, head.size);
	if (text_is_valid(tags))
		return tags;
	reader->failed = true;
	free(tags);
	return NULL;
}

/* ---- asking ---------------------------------------------------------------- */

void tags_list(const struct tags *tags, struct nucleus_label *ret_labels,
	       const char **ret_capabilities)
{
	const char *at = tags ? tags->text : "";

	for (size_t i = 0; tags && i < tags->n_labels; i++) {
		ret_labels[i].key = at;
		at += strlen(at) + 1;
		ret_labels[i].value = at;
		at += strlen(at) + 1;
	}
	for (size_t i = 0; tags && i < tags->n_capabilities; i++) {
		ret_capabilities[i] = at;
		at += strlen(at) + 1;
	}
}

static bool has_label(const struct tags *tags, const struct nucleus_label *label)
{
	const char *at = tags->text;

	for (size_t i = 0; i < tags->n_labels; i++) {
		const char *value = at + strlen(at) + 1;

		if (strcmp(at, label->key) == 0 && strcmp(value, label->value) == 0)
			return true;
		at = value + strlen(value) + 1;
	}
	return false;
}

bool tags_have_labels(const struct tags *tags, const struct nucleus_label *labels, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (!tags || !has_label(tags, &labels[i]))
			return false;
	return true;
}

static bool part_is(const char *part, size_t len, const char *word)
{
	return strlen(word) == len && memcmp(part, word, len) == 0;
}

static bool has_part(const struct tags *tags, const char *wanted, size_t wanted_len)
{
	const char *at = tags->text;

	for (size_t i = 0; i < 2 * (size_t)tags->n_labels; i++)
		at += strlen(at) + 1;
	for (const char *end = tags->text + tags->size; at < end;) {
		size_t len = strcspn(at, ":");

		if (len == wanted_len && memcmp(at, wanted, len) == 0)
			return true;
		at += len + 1;
	}
	return false;
}

bool tags_have_capability(const struct tags *tags, const char *tag)
{
	while (*tag) {
		size_t len = strcspn(tag, ":");

		if (!part_is(tag, len, TAGS_NEARBY) && (!tags || !has_part(tags, tag, len)))
			return false;
		tag += len + (tag[len] == ':');
	}
	return true;
}

bool tags_want_nearby(const char *tag)
{
	while (*tag) {
		size_t len = strcspn(tag, ":");

		if (part_is(tag, len, TAGS_NEARBY))
			return true;
		tag += len + (tag[len] == ':');
	}
	return false;
}
