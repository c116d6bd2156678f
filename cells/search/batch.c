#include "batch.h"

#include "words.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/hash.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/row.h>
#include <math.h>
#include <sodium.h>
#include <stdio.h>

/* It stands between two texts, so that no phrase spans them. No query has this term. */
#define GAP "\xc2\xb7 "

struct cutting {
	struct batch *batch;
	const struct layout *layout;
	struct strbuf texts[CLASSES_MAX];
	struct strbuf extras[CLASSES_MAX]; /* variants, compounds and chains */
	size_t n_terms, room;
	bool is_cut;
};

unsigned length_of(uint8_t length)
{
	return length <= 128 ? length : (unsigned)lround(128 * exp2((length - 128) / 16.0));
}

static uint8_t length_from(size_t n)
{
	return (uint8_t)(n <= 128 ? (double)n
				  : fmin(255, 128 + round(16 * log2((double)n / 128))));
}

static void spaced_add(struct strbuf *to, const char *word)
{
	strbuf_add(to, word, strlen(word));
	strbuf_add(to, " ", 1);
}

static void word_note(struct batch *batch, const char *word)
{
	uint64_t hash = hash_text(0, word), *seen = &batch->seen[hash % BATCH_SEEN];

	if (*seen != hash)
		spaced_add(&batch->words, word);
	*seen = hash;
}

static void token_note(struct batch *batch, const struct token *token)
{
	char entry[2 * WORD_MAX + 3];

	word_note(batch, token->word);
	if (!*token->variant)
		return;
	(void)snprintf(entry, sizeof entry, VARIANT_MARK "%s" VARIANT_MARK "%s", token->word,
		       token->variant);
	word_note(batch, entry);
}

static void text_cut(struct cutting *c, size_t class, const struct value *text)
{
	struct strbuf *to = &c->texts[class];
	struct words words = { c->layout->stemmer, c->layout->declaration.language,
			       (const char *)text->bytes, .len = text->len };
	struct token token;

	if (to->len && c->room) {
		strbuf_add(to, GAP, strlen(GAP));
		c->room--;
	}
	while (!c->is_cut && words_next(&words, &token)) {
		c->is_cut = !c->room;
		if (c->is_cut)
			return;
		c->room--;
		c->n_terms++;
		spaced_add(to, token.term);
		if (*token.variant)
			spaced_add(&c->extras[class], token.variant);
		if (*token.compound)
			spaced_add(&c->extras[class], token.compound);
		if (*token.chain.term && token.end == token.chain.end &&
		    strcmp(token.chain.term, token.compound) != 0)
			spaced_add(&c->extras[class], token.chain.term);
		if (token.kind == TOKEN_WORD)
			token_note(c->batch, &token);
	}
}

/* They get the room that the texts have left, and do not make the row longer. */
static void extras_add(struct cutting *c, size_t class)
{
	struct strbuf *to = &c->texts[class];
	const char *at = strbuf_text(&c->extras[class]);

	to->failed |= !at;
	while (at && *at && c->room >= 2) {
		size_t len = strcspn(at, " ") + 1;

		strbuf_add(to, GAP, strlen(GAP));
		strbuf_add(to, at, len);
		at += len;
		c->room -= 2;
	}
	c->is_cut |= at && *at;
}

/* False without memory. */
static bool expiry_fill(const char **to, const struct schema *schema,
			const struct value *values, struct cell_arena *arena)
{
	const struct value *time = &values[schema->keys[schema->expires].columns[0]];

	if (time->kind == VALUE_NULL)
		return true;
	*to = expiry_encode(schema, time->integer, arena);
	return *to != NULL;
}

/* False without memory. */
static bool document_fill(struct document *document, struct cutting *c,
			  const struct schema *schema, const struct value *values)
{
	const struct layout *layout = c->layout;
	struct cell_arena *arena = &c->batch->arena;
	bool is_whole = true;

	for (size_t i = 0; i < layout->n_classes; i++) {
		c->texts[i] = strbuf_new(arena);
		c->extras[i] = strbuf_new(arena);
	}
	for (size_t i = 0; i < layout->declaration.n_fields; i++) {
		const struct search_field *field = &layout->declaration.fields[i];
		struct value value = column_value(field->column, schema, values), text;

		while (field->weight && value_next_text(&value, &text))
			text_cut(c, layout_class(layout, field), &text);
	}
	for (size_t i = 0; i < layout->n_classes; i++) {
		extras_add(c, i);
		is_whole &= (document->texts[i] = strbuf_text(&c->texts[i])) != NULL;
	}
	document->length = length_from(c->n_terms);
	document->filters = cell_arena_calloc(arena, layout->n_filters + 1, sizeof(char *));
	for (size_t i = 0; document->filters && i < layout->n_filters; i++) {
		struct value value = column_value(layout->filters[i], schema, values);

		is_whole &= filter_store(layout->filters[i], value, arena,
					 &document->filters[i]) == 0;
	}
	if (document->filters && schema->expires)
		is_whole &= expiry_fill(&document->filters[layout->n_filters], schema, values,
					arena);
	return is_whole && document->filters && !c->batch->words.failed;
}

int batch_add(struct batch *batch, const struct layout *layout, const struct schema *schema,
	      const struct table_reader_row *row, size_t max_terms, struct cell_error *err)
{
	struct cell_arena *arena = &batch->arena;
	struct cutting cutting = { batch, layout, .room = max_terms };
	struct value *values = cell_arena_alloc(arena, schema->n_columns * sizeof *values);
	char *key = cell_arena_alloc(arena, 2 * row->key.len + 1);
	struct document document = { .key = key, .is_gone = !row->row.len }, *to;
	int r;

	batch->words.arena = arena;
	if (!batch->seen)
		batch->seen = calloc(BATCH_SEEN, sizeof *batch->seen);
	if (!values || !key || !batch->seen)
		return no_memory(err, "a row");
	(void)sodium_bin2hex(key, 2 * row->key.len + 1, row->key.at, row->key.len);
	r = document.is_gone
		    ? 0
		    : row_decode(schema, row->row.at, row->row.len, values, arena, err);
	if (r < 0)
		return r;
	if ((!document.is_gone && !document_fill(&document, &cutting, schema, values)) ||
	    !(to = array_push(arena, batch->documents, batch->n)))
		return no_memory(err, "a row");
	*to = document;
	batch->n_cut += cutting.is_cut;
	return 0;
}

static int by_key_and_age(const void *a, const void *b)
{
	const struct document *left = *(struct document *const *)a;
	const struct document *right = *(struct document *const *)b;

	return strcmp(left->key, right->key) ?: (left > right) - (left < right);
}

int batch_settle(struct batch *batch)
{
	struct document **sorted =
		cell_arena_calloc(&batch->arena, batch->n + 1, sizeof(void *));
	size_t n = 0;

	if (!sorted)
		return -ENOMEM;
	for (size_t i = 0; i < batch->n; i++)
		if (batch->documents[i].key)
			sorted[n++] = &batch->documents[i];
	qsort((void *)sorted, n, sizeof(void *), by_key_and_age);
	for (size_t i = 1; i < n; i++)
		if (strcmp(sorted[i - 1]->key, sorted[i]->key) == 0)
			sorted[i - 1]->key = NULL;
	return 0;
}

void batch_clear(struct batch *batch)
{
	cell_arena_deinit(&batch->arena);
	*batch = (struct batch){ .seen = batch->seen };
}

void batch_deinit(struct batch *batch)
{
	free(cell_steal(&batch->seen));
	batch_clear(batch);
}
