/* The mark of a copy holds a whole queue, whatever its tables say. A process has one queue.
 */
#include <cell/internal/due_queue.h>

#include <cell/internal/due_health.h>
#include <cell/internal/facts.h>
#include <cell/internal/held.h>
#include <stdio.h>

static char release[HELD_TEXT_SIZE]; /* the command; "" unless the mark holds the queue */
static bool is_watched;

/* NULL if the cell has none. */
static const char *part_of(const struct due_queue *queue)
{
	return facts_get(facts_shipped(queue->cell), "copy", "part");
}

static void release_task(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	const struct due_queue *queue = userdata;
	bool is_held = true;

	cell_idle_begin(call);
	while (is_held && cell_sleep_ms(call, HELD_POLL_MS) == 0) {
		(void)held_ask(call, part_of(queue), &is_held);
		cell_rewind(call, mark);
	}
	cell_idle_end(call);
	is_watched = false;
	if (queue->wake)
		cell_event_set(queue->wake);
}

int due_copy_is_held(const struct due_queue *queue, struct cell_call *call, bool *ret_is_held)
{
	const char *part = part_of(queue);
	bool is_held = false;
	const int err = part ? held_ask(call, part, &is_held) : 0;

	if (err)
		return err;
	*ret_is_held = is_held;
	*release = '\0';
	if (!is_held)
		return 0;
	(void)snprintf(release, sizeof release, HELD_RELEASE "%s", part);
	if (!is_watched)
		is_watched = cell_spawn_task(queue->root, release_task,
					     (void *)(uintptr_t)queue) == 0;
	return 0;
}

int due_copy_check(const struct due_queue *queue, struct cell_call *call)
{
	return part_of(queue) ? held_check(call, part_of(queue)) : 0;
}

const struct due_words *due_copy_words(const struct due_words *words)
{
	static struct due_words changed;

	if (!*release)
		return words;
	changed = *words;
	changed.release = release;
	return &changed;
}
