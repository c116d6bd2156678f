#include "saves.h"

#include "../../compiler/cellc/util/writer.h"

#include <cell/cell.h>
#include <cell/internal/build_sources.h>
#include <cell/internal/clock.h>
#include <cell/internal/fnv.h>
#include <cell/internal/path.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

/* Only its time tells the change of a larger file. */
#define HASHED_MAX_BYTES (4 << 20)
/* The coarsest file systems count in steps of 2 s. */
#define TICK_MAX_MS 2000

struct source_state {
	const char *name;
	int64_t modified_ns;
	uint64_t hash; /* 0: not known */
};

static int64_t modified_ns(const char *name)
{
	struct stat status;

	return stat(name, &status) == 0 ? (int64_t)time_ns(status.st_mtim) : 0;
}

static uint64_t content_hash(const char *name)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	char *bytes;
	size_t len;

	if (path_read(name, HASHED_MAX_BYTES, &arena, &bytes, &len, NULL) < 0)
		return 0;
	return fnv64(FNV64_BASIS, bytes, len);
}

static int by_name(const void *a, const void *b)
{
	const struct source_state *left = a, *right = b;

	return strcmp(left->name, right->name);
}

static bool source_note(void *userdata, const char *name)
{
	struct saves *saves = userdata;
	struct source_state *state = must_add(saves->arena, saves->before, saves->n_before);

	state->name = must_printf(saves->arena, "%s", name);
	state->modified_ns = modified_ns(name);
	state->hash = content_hash(name);
	return false;
}

void saves_begin(struct saves *saves, struct cell_arena *arena)
{
	*saves = (struct saves){ .arena = arena,
				 .began_ns = (int64_t)clock_ns(CLOCK_REALTIME) };
	(void)build_sources_each(".", source_note, source_note, saves);
	(void)build_step_sources_each(".", source_note, saves);
	if (saves->n_before)
		qsort(saves->before, saves->n_before, sizeof *saves->before, by_name);
}

static const struct source_state *state_find(const struct saves *saves, const char *name)
{
	const struct source_state key = { .name = name };

	if (!saves->n_before)
		return NULL;
	return bsearch(&key, saves->before, saves->n_before, sizeof key, by_name);
}

static bool has_changed(const struct saves *saves, const char *name)
{
	const struct source_state *before = state_find(saves, name);

	if (!before)
		return modified_ns(name) > saves->began_ns;
	if (modified_ns(name) == before->modified_ns)
		return false;
	/* Some Makefiles write the same header in each build. */
	return !before->hash || content_hash(name) != before->hash;
}

/* Returns its new time, or 0. */
static int64_t touch(const char *name)
{
	return utimensat(AT_FDCWD, name, NULL, 0) == 0 ? modified_ns(name) : 0;
}

static bool source_touch(void *userdata, const char *name)
{
	struct saves *saves = userdata;
	int64_t now_ns;

	if (!has_changed(saves, name))
		return false;
	now_ns = touch(name);
	if (saves->changed)
		return false;
	saves->changed = must_printf(saves->arena, "%s", name);
	/* make's last output may have this very time, so wait for the next one. */
	for (unsigned i = 0; now_ns && i < TICK_MAX_MS && touch(name) == now_ns; i++)
		(void)usleep(1000);
	return false;
}

/* A new file in another folder is the build's own output. */
static bool known_source_touch(void *saves, const char *name)
{
	return state_find(saves, name) && source_touch(saves, name);
}

const char *saves_touch(struct saves *saves)
{
	(void)build_sources_each(".", source_touch, known_source_touch, saves);
	(void)build_step_sources_each(".", source_touch, saves);
	return saves->changed;
}
