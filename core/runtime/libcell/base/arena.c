#include <cell/arena.h>

#include "arena_private.h"
#include "asan.h"

#include <cell/internal/array.h>
#include <cell/internal/strbuf.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cell/bytes.h>

/* Chunks double up to here; larger allocations get a chunk of their own size. */
#define ARENA_CHUNK_MAX ((size_t)1 << 20)
#define ARENA_CHUNK_SMALL 512
/* Sizes of a chunk that is worth keeping for the next large allocation. */
#define ARENA_SPARE_MIN ((size_t)64 << 10)
#define ARENA_SPARE_MAX ((size_t)4 << 20)

/*
 * Chunks form a list, newest first. Only the newest is allocated from: what is left
 * of an older one when it does not suffice is given up, so that a mark is no more
 * than a chunk and a position in it.
 */
struct cell_arena_chunk {
	struct cell_arena_chunk *older;
	size_t size;  /* of data */
	size_t grown; /* what the next chunk doubles: SIZE, unless one allocation made it large */
	struct arena_list *lists; /* in it, newest first */
	_Alignas(CELL_ARENA_ALIGN) uint8_t data[];
};

/* The head of a list from arena_extend(). SELF marks it as one, and is wiped when it is
 * freed. */
struct arena_list {
	const struct arena_list *volatile self;
	struct arena_list *older;
	size_t len, room;
	_Alignas(CELL_ARENA_ALIGN) uint8_t data[];
};

static void lists_wipe(struct cell_arena_chunk *chunk, const uint8_t *from)
{
	for (; chunk->lists && (uint8_t *)chunk->lists >= from;
	     chunk->lists = chunk->lists->older)
		chunk->lists->self = NULL;
}

/* Where an arena without a chunk points, so that an allocation of 0 bytes is not NULL. */
static _Alignas(CELL_ARENA_ALIGN) uint8_t arena_nothing[CELL_ARENA_ALIGN];

static void arena_use(struct cell_arena *arena, struct cell_arena_chunk *chunk, uint8_t *at)
{
	if (chunk)
		lists_wipe(chunk, at);
	arena->chunk = chunk;
	arena->at = chunk ? at : arena_nothing;
	arena->end = chunk ? chunk->data + chunk->size : arena_nothing;
}

/*
 * Keep one large chunk for the next large allocation. Given back to the system each time,
 * a megabyte costs more in page faults than in copying.
 */
static void arena_free_chunk(struct cell_arena *arena, struct cell_arena_chunk *chunk)
{
	if (!arena->spare && chunk->size >= ARENA_SPARE_MIN && chunk->size <= ARENA_SPARE_MAX &&
	    !asan_is_users())
		arena->spare = chunk;
	else
		free(chunk);
}

/* Free the chunks newer than KEEP, or all if it is NULL. */
static void arena_drop(struct cell_arena *arena, const struct cell_arena_chunk *keep)
{
	struct cell_arena_chunk *chunk = arena->chunk;

	while (chunk && chunk != keep) {
		struct cell_arena_chunk *older = chunk->older;

		arena->held_bytes -= sizeof *chunk + chunk->size;
		lists_wipe(chunk, chunk->data);
		arena_free_chunk(arena, chunk);
		chunk = older;
	}
	arena->chunk = chunk;
}

void cell_arena_init(struct cell_arena *arena, size_t limit_bytes)
{
	*arena = (struct cell_arena){ .limit_bytes = limit_bytes };
	arena_use(arena, NULL, NULL);
}

void cell_arena_deinit(struct cell_arena *arena)
{
	arena_drop(arena, NULL);
	arena_use(arena, NULL, NULL);
	cell_arena_trim(arena);
}

void cell_arena_trim(struct cell_arena *arena)
{
	free(arena->spare);
	arena->spare = NULL;
}

void cell_arena_reset(struct cell_arena *arena)
{
	struct cell_arena_chunk *oldest = arena->chunk;

	if (oldest && !oldest->older) {
		lists_wipe(oldest, oldest->data);
		arena->at = oldest->data;
		return;
	}
	while (oldest && oldest->older)
		oldest = oldest->older;
	arena_drop(arena, oldest);
	arena_use(arena, oldest, oldest ? oldest->data : NULL);
}

struct cell_arena_mark cell_arena_mark(const struct cell_arena *arena)
{
	return (struct cell_arena_mark){ .chunk = arena->chunk, .at = arena->at };
}

void cell_arena_rewind(struct cell_arena *arena, struct cell_arena_mark mark)
{
	if (mark.chunk && mark.chunk == arena->chunk) {
		lists_wipe(mark.chunk, mark.at);
		arena->at = mark.at;
		return;
	}
	/* Marked before the first allocation: the first chunk is kept, as on a reset. */
	if (!mark.chunk) {
		cell_arena_reset(arena);
		return;
	}
	arena_drop(arena, mark.chunk);
	arena_use(arena, mark.chunk, mark.at);
}

void arena_move(struct cell_arena *to, struct cell_arena *from)
{
	struct cell_arena_chunk *oldest = from->chunk;

	if (!oldest)
		return;
	while (oldest->older)
		oldest = oldest->older;
	oldest->older = to->chunk;
	to->held_bytes += from->held_bytes;
	arena_use(to, from->chunk, from->at);
	from->held_bytes = 0;
	arena_use(from, NULL, NULL);
}

bool cell_arena_is_behind(const struct cell_arena *arena, struct cell_arena_mark mark,
			  const void *at)
{
	uintptr_t where = (uintptr_t)at;

	for (const struct cell_arena_chunk *chunk = arena->chunk; chunk; chunk = chunk->older) {
		bool is_in = where >= (uintptr_t)chunk->data &&
			     where < (uintptr_t)(chunk->data + chunk->size);

		if (chunk == mark.chunk)
			return is_in && where >= (uintptr_t)mark.at;
		if (is_in)
			return true;
	}
	return false;
}

/*
 * The size of data of the next chunk, which must hold NEED bytes; 0 if the limit
 * forbids it. The first chunk always has the stated size (or what the limit leaves
 * of it), as it is the one that stays over resets.
 */
static size_t arena_chunk_size(const struct cell_arena *arena, size_t need, size_t *ret_grown)
{
	const size_t head = sizeof(struct cell_arena_chunk);
	size_t size = CELL_ARENA_CHUNK - head;
	size_t left = SIZE_MAX;

	if (arena->limit_bytes) {
		if (arena->limit_bytes <= arena->held_bytes ||
		    arena->limit_bytes - arena->held_bytes <= head)
			return 0;
		left = (arena->limit_bytes - arena->held_bytes - head) &
		       ~(size_t)(CELL_ARENA_ALIGN - 1);
	}
	if (arena->chunk)
		size = arena->chunk->grown >= ARENA_CHUNK_MAX / 2
			       ? ARENA_CHUNK_MAX - head
			       : 2 * (arena->chunk->grown + head) - head;
	*ret_grown = size;
	if (size < need) {
		*ret_grown = arena->chunk ? arena->chunk->grown : CELL_ARENA_CHUNK - head;
		size = need;
	}
	if (size > left)
		size = left;
	return size < need ? 0 : size;
}

static void arena_link(struct cell_arena *arena, struct cell_arena_chunk *chunk, size_t grown)
{
	chunk->older = arena->chunk;
	chunk->grown = grown;
	chunk->lists = NULL;
	arena->held_bytes += sizeof *chunk + chunk->size;
	arena_use(arena, chunk, chunk->data);
}

static struct cell_arena_chunk *arena_add(struct cell_arena *arena, size_t need)
{
	size_t grown, size = arena_chunk_size(arena, need, &grown);
	struct cell_arena_chunk *chunk = arena->spare;

	if (!size || size > SIZE_MAX / 2)
		return NULL;
	if (chunk && size >= ARENA_SPARE_MIN && chunk->size >= size &&
	    (!arena->limit_bytes ||
	     chunk->size <= arena->limit_bytes - arena->held_bytes - sizeof *chunk)) {
		arena->spare = NULL;
	} else {
		chunk = malloc(sizeof *chunk + size);
		if (!chunk)
			return NULL;
		chunk->size = size;
	}
	arena_link(arena, chunk, grown);
	return chunk;
}

void arena_start_small(struct cell_arena *arena)
{
	struct cell_arena_chunk *chunk;

	if (asan_is_users())
		return;
	chunk = malloc(ARENA_CHUNK_SMALL);
	if (!chunk)
		return;
	chunk->size = ARENA_CHUNK_SMALL - sizeof *chunk;
	arena_link(arena, chunk, chunk->size);
}

/*
 * With AddressSanitizer, each allocation is a chunk of its exact size. The sanitizer then sees
 * where it ends, and when it is freed. No chunk ever has room, so the inline
 * cell_arena_alloc() needs no test.
 */
static void *arena_add_exact(struct cell_arena *arena, size_t size)
{
	struct cell_arena_chunk *chunk;
	size_t grown;

	if (size > SIZE_MAX / 2 || !arena_chunk_size(arena, size, &grown))
		return NULL;
	chunk = malloc(sizeof *chunk + size);
	if (!chunk)
		return NULL;
	chunk->size = size;
	arena_link(arena, chunk, grown);
	arena->at = arena->end;
	return chunk->data;
}

/* The first chunk stays over resets, so it is an empty one. */
static __attribute__((noinline, cold)) void *arena_grow_exact(struct cell_arena *arena,
							      size_t size)
{
	if (!arena->chunk && !arena_add_exact(arena, 0))
		return NULL;
	return arena_add_exact(arena, size);
}

void *cell_arena_grow(struct cell_arena *arena, size_t size)
{
	size_t need;
	uint8_t *at;

	if (!cell_add(size, CELL_ARENA_ALIGN - 1, &need))
		return NULL;
	need &= ~(size_t)(CELL_ARENA_ALIGN - 1);
	if (!need)
		return arena_nothing;
	if (asan_is_users())
		return arena_grow_exact(arena, size);

	/* A large first allocation must not be what stays over resets. */
	if (!arena->chunk && need > CELL_ARENA_CHUNK - sizeof(struct cell_arena_chunk))
		(void)arena_add(arena, CELL_ARENA_ALIGN);
	if (!arena_add(arena, need))
		return NULL;
	at = arena->at;
	arena->at += need;
	return at;
}

void *cell_arena_calloc(struct cell_arena *arena, size_t n, size_t size)
{
	size_t bytes;
	void *at;

	if (!cell_mul(n, size, &bytes))
		return NULL;
	at = cell_arena_alloc(arena, bytes);
	if (at)
		memset(at, 0, bytes);
	return at;
}

/* The list that has just these LEN bytes; else NULL. */
static struct arena_list *list_find(const struct cell_arena *arena, const void *bytes,
				    size_t len)
{
	for (struct cell_arena_chunk *chunk = arena->chunk; chunk; chunk = chunk->older) {
		size_t at =
			(uintptr_t)bytes - sizeof(struct arena_list) - (uintptr_t)chunk->data;
		struct arena_list *list;

		if (!chunk->lists || at > (size_t)((uint8_t *)chunk->lists - chunk->data) ||
		    at % CELL_ARENA_ALIGN)
			continue;
		list = (void *)(chunk->data + at);
		return list->self == list && list->len == len ? list : NULL;
	}
	return NULL;
}

void *arena_extend(struct cell_arena *arena, const void *bytes, size_t len, const void *more,
		   size_t size)
{
	struct arena_list *list = len ? list_find(arena, bytes, len) : NULL;

	if (!list || list->room - len < size) {
		size_t room = 2 * (len + size);

		list = len > SIZE_MAX / 8 ? NULL
					  : cell_arena_alloc(arena, sizeof *list + room);
		if (!list)
			return NULL;
		*list = (struct arena_list){ list, arena->chunk->lists, len, room };
		arena->chunk->lists = list;
		if (len)
			memcpy(list->data, bytes, len);
	}
	memcpy(list->data + len, more, size);
	list->len += size;
	return list->data;
}

char *cell_arena_strdup(struct cell_arena *arena, const char *text)
{
	return cell_arena_strndup(arena, text, strlen(text));
}

char *cell_arena_strndup(struct cell_arena *arena, const char *bytes, size_t len)
{
	size_t size;
	char *at;

	if (!cell_add(len, 1, &size))
		return NULL;
	at = cell_arena_alloc(arena, size);
	if (!at)
		return NULL;
	if (len)
		memcpy(at, bytes, len);
	at[len] = '\0';
	return at;
}

char *cell_arena_vprintf(struct cell_arena *arena, const char *format, va_list args)
{
	char *text = NULL;
	va_list again;
	int len;

	va_copy(again, args);
	len = vsnprintf(NULL, 0, format, again);
	va_end(again);
	if (len >= 0)
		text = cell_arena_alloc(arena, (size_t)len + 1);
	if (text)
		(void)vsnprintf(text, (size_t)len + 1, format, args);
	return text;
}

char *cell_arena_printf(struct cell_arena *arena, const char *format, ...)
{
	va_list args;
	char *text;

	va_start(args, format);
	text = cell_arena_vprintf(arena, format, args);
	va_end(args);
	return text;
}
