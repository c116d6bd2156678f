/*
 * Lock files and plan files are committed, so they come from whoever sent a change, and from
 * merges. What is accepted must be written as it can be read again, to the same text.
 */
#include "cellc/lock/answer.h"
#include "cellc/lock/pack.h"

#include "cellc/expand/accept.h"

#include <cell/cell.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void try_lock(const char *text, size_t len, struct cell_arena *arena)
{
	struct cell_error err = { .code = 0 };
	struct lock lock, again;
	const char *written;

	if (lock_parse(&lock, "db", text, len, "x.lock", arena, &err) < 0) {
		cell_assert(strncmp(err.text, "x.lock:", 7) == 0);
		return;
	}
	written = lock_text(&lock, arena);
	cell_assert(lock_parse(&again, "db", written, strlen(written), "again", arena,
			       &err) == 0);
	cell_assert(strcmp(lock_text(&again, arena), written) == 0);
	for (size_t i = 0; i < lock.n_uses; i++) {
		cell_assert(strlen(lock.uses[i].key) == 64 &&
			    strlen(lock.uses[i].plan) == 64);
		cell_assert(
			lock_find_use(&again, lock.uses[i].file, lock.uses[i].declaration));
	}
	lock_keep_uses(&again, "bank.c", NULL, 0);
	lock_trim_states(&again, arena);
	lock_set_kept(&again, "bank.c", "struct:a", NULL, 0, arena);
	(void)lock_text(&again, arena);
}

/* However little of it is looked into, the text stays what it is. */
static void try_about(const char *text, size_t len, struct cell_arena *arena)
{
	const char *const files[] = { "bank.c" }, *const names[] = { "struct:account" };
	struct lock_about about = lock_about(files, 1, names, 1, arena);
	struct cell_error err = { .code = 0 };
	struct lock all, part;

	if (lock_parse(&all, "db", text, len, "x.lock", arena, &err) < 0)
		return;
	text = lock_text(&all, arena);
	cell_assert(lock_parse_about(&part, "db", &about, text, strlen(text), "x.lock", arena,
				     &err) == 0);
	cell_assert(strcmp(lock_text(&part, arena), text) == 0);
}

static void try_plan(const char *text, size_t len, struct cell_arena *arena)
{
	struct cell_error err = { .code = 0 };
	struct answer answer, again;
	const char *written;

	if (answer_parse(&answer, text, len, "x.plan", arena, &err) < 0) {
		cell_assert(strncmp(err.text, "x.plan:", 7) == 0);
		return;
	}
	for (size_t i = 0; i < answer.code.n_pieces; i++)
		cell_assert(accept_path(answer.paths[i]) && strlen(answer.hashes[i]) == 64);
	for (size_t i = 0; i < answer.code.n_files; i++)
		cell_assert(accept_path(answer.code.files[i].path));
	for (size_t i = 0; i < answer.plan.n_link; i++)
		cell_assert(accept_link(answer.plan.link[i]));
	written = answer_text(&answer, arena);
	cell_assert(answer_parse(&again, written, strlen(written), "again", arena, &err) ==
		    0);
	cell_assert(strcmp(answer_text(&again, arena), written) == 0);
}

/* The input is a lock, too: it says which files are in use. */
static void try_pack(const char *text, size_t len, struct cell_arena *arena)
{
	struct pack_uses uses = { 0 };
	struct pack pack;

	if (pack_parse(&pack, text, len, arena, NULL) < 0)
		return;
	pack_uses_add(&uses, cell_arena_strndup(arena, text, len), arena);
	for (size_t i = 0; i < pack.n; i++)
		(void)pack_get(&pack, pack.files[i].path, arena);
	(void)pack_text(&pack, &uses, arena);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct cell_arena arena;

	cell_arena_init(&arena, 0);
	try_lock((const char *)data, size, &arena);
	try_about((const char *)data, size, &arena);
	try_plan((const char *)data, size, &arena);
	try_pack((const char *)data, size, &arena);
	cell_arena_deinit(&arena);
	return 0;
}
