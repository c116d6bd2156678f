/* The part of libcell that a function with web::wasm may use: memory, and refusals. */
#include <cell/cell.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#ifdef __wasm__
#define EXPORT(name) __attribute__((export_name(name)))
#else
#define EXPORT(name)
#endif

/* Each allocation is a chunk of its own. */
struct cell_arena_chunk {
	struct cell_arena_chunk *next;
	_Alignas(CELL_ARENA_ALIGN) uint8_t bytes[];
};

/* A list that cell_append() has made. */
struct list {
	struct list *next;
	size_t used_bytes, room_bytes;
	uint8_t *items;
};

static struct cell_call {
	struct cell_arena arena;
	struct list *lists;
	char refusal[CELL_ERROR_TEXT_MAX];
} the_call;

struct cell_arena *cell_arena(struct cell_call *call)
{
	return &call->arena;
}

/* The memory is zeroed. */
void *cell_arena_grow(struct cell_arena *arena, size_t size)
{
	struct cell_arena_chunk *chunk;

	if (!cell_add(size, sizeof *chunk, &size))
		return NULL;
	chunk = calloc(1, size);
	if (!chunk)
		return NULL;
	chunk->next = arena->chunk;
	arena->chunk = chunk;
	/* An allocation of no bytes returns `at`. */
	arena->at = arena->end = chunk->bytes;
	return chunk->bytes;
}

void *cell_arena_calloc(struct cell_arena *arena, size_t n, size_t size)
{
	return cell_mul(n, size, &size) ? cell_arena_grow(arena, size) : NULL;
}

char *cell_arena_strndup(struct cell_arena *arena, const char *bytes, size_t len)
{
	char *copy = cell_arena_grow(arena, len + 1);

	return copy ? memcpy(copy, bytes, len) : NULL;
}

char *cell_arena_strdup(struct cell_arena *arena, const char *text)
{
	return cell_arena_strndup(arena, text, strlen(text));
}

char *cell_arena_printf(struct cell_arena *arena, const char *format, ...)
{
	char *text, *copy;
	va_list args;
	int len;

	va_start(args, format);
	len = vasprintf(&text, format, args);
	va_end(args);
	if (len < 0)
		return NULL;
	copy = cell_arena_strndup(arena, text, (size_t)len);
	free(text);
	return copy;
}

/* The list that has the USED_BYTES at ITEMS, and room for SIZE more. It may be a new copy. */
static struct list *list_reserve(struct cell_call *call, const void *items, size_t used_bytes,
				 size_t size)
{
	struct list *list = items ? call->lists : NULL;

	while (list && list->items != items)
		list = list->next;
	if (list && list->used_bytes == used_bytes && list->room_bytes - used_bytes >= size)
		return list;
	list = cell_arena_grow(&call->arena, sizeof *list);
	if (!list)
		return NULL;
	list->items = cell_arena_calloc(&call->arena, 2, used_bytes + size);
	if (!list->items)
		return NULL;
	if (items)
		memcpy(list->items, items, used_bytes);
	list->used_bytes = used_bytes;
	list->room_bytes = 2 * (used_bytes + size);
	list->next = call->lists;
	call->lists = list;
	return list;
}

int cell_append_bytes(struct cell_call *call, size_t *n, void *items, const void *item,
		      size_t size)
{
	struct list *list = list_reserve(call, *(void **)items, *n * size, size);

	if (!list)
		return -ENOMEM;
	memcpy(list->items + list->used_bytes, item, size);
	list->used_bytes += size;
	*(void **)items = list->items;
	++*n;
	return 0;
}

int cell_refuse(struct cell_call *call, int code, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	(void)vsnprintf(call->refusal, sizeof call->refusal, format, args);
	va_end(args);
	return code;
}

void cell_assert_failed(const char *, const char *, int)
{
	__builtin_trap();
}

/* ---- for call.ts ---- */

/* Free the memory of the last call, and return a new call. */
EXPORT("begin") struct cell_call *cell_web_begin(void)
{
	while (the_call.arena.chunk) {
		struct cell_arena_chunk *chunk = the_call.arena.chunk;

		the_call.arena.chunk = chunk->next;
		free(chunk);
	}
	the_call = (struct cell_call){ 0 };
	return &the_call;
}

EXPORT("allocate") void *cell_web_allocate(size_t size)
{
	return cell_arena_grow(&the_call.arena, size);
}

EXPORT("refusal") const char *cell_web_refusal(void)
{
	return the_call.refusal;
}
