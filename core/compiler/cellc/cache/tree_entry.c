/*
 * One walk over the tree both writes and reads it, so the two cannot disagree. Each step gets
 * a field's value and returns it: unchanged when writing, from the entry when reading.
 *
 * Types refer to each other, and their users compare addresses. So an array is stored once,
 * and referred to by its number afterwards.
 */
#include "tree_entry.h"

#include <cell/internal/hash.h>

struct walk;
typedef void item_fn(struct walk *walk, void *item);

struct array {
	struct hash_link link; /* by the address of ITEMS */
	void *items;
	size_t n, number;
	item_fn *on_item;
};

struct walk {
	struct strbuf *out; /* one of these two is NULL */
	struct cell_reader *in;
	struct cell_arena *arena;
	const struct outline *outline;
	VECTOR(struct array *) arrays;
	struct hash written;
	bool has_failed;
};

/* ---- fields ---- */

/* Seven bits a byte: most numbers are 0, and a tree has thousands. */
static uint64_t walk_number(struct walk *walk, uint64_t value)
{
	uint8_t bytes[10], byte = 0x80;
	uint64_t rest = value;
	size_t n = 0;

	if (walk->in) {
		for (value = 0; byte & 0x80 && n < 64; n += 7) {
			byte = cell_read_u8(walk->in);
			value |= (uint64_t)(byte & 0x7f) << n;
		}
		return value;
	}
	for (; rest >= 0x80; rest >>= 7)
		bytes[n++] = (uint8_t)(rest | 0x80);
	bytes[n++] = (uint8_t)rest;
	strbuf_add(walk->out, (const char *)bytes, n);
	return value;
}

#define NUMBER(field) ((field) = (typeof(field))walk_number(walk, (uint64_t)(field)))

static void walk_offset(struct walk *walk, size_t *offset)
{
	size_t at = 0;

	if (walk->out)
		walk->has_failed |= !outline_from_text(walk->outline, *offset, &at);
	NUMBER(at);
	walk->has_failed |= at > walk->outline->len;
	if (walk->in)
		*offset = outline_to_text(walk->outline, at);
}

static void walk_text(struct walk *walk, const char **text)
{
	size_t len = walk_number(walk, walk->out ? strlen(*text) + 1 : 0);

	if (walk->out) {
		strbuf_add(walk->out, *text, len);
		return;
	}
	*text = (const char *)cell_read_bytes(walk->in, len);
	walk->has_failed |= !*text || !len || (*text)[len - 1];
}

/* ---- arrays ---- */

static size_t array_number(const struct walk *walk, const void *items)
{
	struct hash_link *link =
		hash_first(&walk->written, hash_bytes(0, &items, sizeof items));

	while (link && ((struct array *)link)->items != items)
		link = hash_next(link);
	return link ? ((struct array *)link)->number : walk->arrays.n;
}

/* *N items of SIZE bytes, each through ON_ITEM. */
static const void *walk_array(struct walk *walk, const void *items, size_t *n, size_t size,
			      item_fn *on_item)
{
	struct array *array;
	size_t number;

	if (!NUMBER(*n))
		return NULL;
	number = walk_number(walk, array_number(walk, items));
	if (number < walk->arrays.n) {
		array = walk->arrays.items[number];
		walk->has_failed |= array->n != *n || array->on_item != on_item;
		return array->items;
	}
	/* Each item takes a byte at least. */
	walk->has_failed |= walk->in && *n > (size_t)(walk->in->end - walk->in->at);
	if (walk->has_failed)
		return items;
	array = memory_new(walk->arena, 1, sizeof *array);
	*array = (struct array){
		.items = walk->in ? memory_new(walk->arena, *n, size) : (void *)items,
		.n = *n,
		.number = walk->arrays.n,
		.on_item = on_item,
	};
	*VECTOR_ADD(walk->arena, &walk->arrays) = array;
	if (walk->out)
		walk->has_failed |= hash_add(&walk->written, &array->link,
					     hash_bytes(0, &items, sizeof items)) < 0;
	for (size_t i = 0; i < array->n && !walk->has_failed; i++)
		on_item(walk, (char *)array->items + i * size);
	return array->items;
}

#define ARRAY(field, n, on_item)                                                             \
	((field) = walk_array(walk, (field), &(n), sizeof *(field), on_item))
/* One item, or NULL. */
#define POINTER(field, on_item) ARRAY(field, (size_t){ (field) != NULL }, on_item)

/* ---- the tree ---- */

static item_fn on_declaration;

static void on_type(struct walk *walk, void *item)
{
	struct clang_type *type = item;

	NUMBER(type->kind);
	walk_text(walk, &type->spelling);
	walk_text(walk, &type->tag);
	NUMBER(type->size);
	NUMBER(type->align);
	NUMBER(type->is_const);
	NUMBER(type->is_flexible);
	NUMBER(type->length);
	POINTER(type->element, on_type);
	POINTER(type->definition, on_declaration);
}

static void on_mark(struct walk *walk, void *item)
{
	struct clang_mark *mark = item;

	NUMBER(mark->attribute);
	walk_offset(walk, &mark->at);
}

static void on_declaration(struct walk *walk, void *item)
{
	struct clang_declaration *declaration = item;

	NUMBER(declaration->place);
	walk_text(walk, &declaration->name);
	walk_offset(walk, &declaration->start);
	walk_offset(walk, &declaration->end);
	walk_offset(walk, &declaration->name_at);
	NUMBER(declaration->is_definition);
	NUMBER(declaration->is_static);
	NUMBER(declaration->is_inline);
	NUMBER(declaration->is_variadic);
	NUMBER(declaration->value);
	NUMBER(declaration->offset_bits);
	NUMBER(declaration->bits);
	POINTER(declaration->type, on_type);
	ARRAY(declaration->marks, declaration->n_marks, on_mark);
	ARRAY(declaration->parts, declaration->n_parts, on_declaration);
}

static void on_error(struct walk *walk, void *item)
{
	struct clang_error *error = item;

	walk_text(walk, &error->text);
	walk_offset(walk, &error->at);
}

static void on_stretch(struct walk *walk, void *item)
{
	struct clang_stretch *stretch = item;

	walk_offset(walk, &stretch->start);
	walk_offset(walk, &stretch->end);
}

static void on_target(struct walk *walk, void *item)
{
	struct macro_target *target = item;

	walk_text(walk, &target->triple);
	NUMBER(target->pointer_bytes);
	NUMBER(target->is_big_endian);
}

static void walk_tree(struct walk *walk, struct clang_tree *tree)
{
	ARRAY(tree->declarations, tree->n_declarations, on_declaration);
	ARRAY(tree->errors, tree->n_errors, on_error);
	ARRAY(tree->skipped, tree->n_skipped, on_stretch);
	POINTER(tree->target, on_target);
}

bool tree_entry_put(struct strbuf *out, const struct clang_tree *tree,
		    const struct outline *outline)
{
	struct walk walk = { .out = out, .arena = out->arena, .outline = outline };
	struct clang_tree copy = *tree;

	walk_tree(&walk, &copy);
	hash_deinit(&walk.written);
	return !walk.has_failed;
}

bool tree_entry_take(struct entry_input *in, const struct outline *outline,
		     struct clang_tree *ret)
{
	struct walk walk = { .in = &in->reader, .arena = in->arena, .outline = outline };
	struct clang_tree tree = { 0 };

	walk_tree(&walk, &tree);
	if (walk.has_failed || !cell_reader_is_done(&in->reader) || !tree.target)
		return false;
	*ret = tree;
	return true;
}
