#include "chain.h"

#include <cell/internal/clock.h>
#include <cell/internal/path.h>

/* The times of files come from a coarser clock. */
#define SLACK_MS 2000

static json_t *cursor_of(const struct saving *saving)
{
	return json_object_get(saving->contents, "cursor");
}

static int after_read(struct saving *saving)
{
	const int fd = saving->part->file;

	if (lseek(fd, 0, SEEK_SET) == 0)
		saving->after = json_loadfd(fd, 0, NULL);
	if (!saving->after)
		return command_fail(saving->command, CELL_INVALID_ARGUMENT,
				    "the leader has sent no cursor");
	if (ftruncate(fd, 0) < 0 || lseek(fd, 0, SEEK_SET) < 0)
		return path_fail(&saving->command->error, -errno, "write in", spool_folder());
	return 0;
}

int cursor_begin(struct saving *saving)
{
	json_t *releases;
	int r;

	if (!saving->tells_cursor)
		return 0;
	r = chain_releases(saving->command, &releases);
	if (r < 0)
		return r;
	(void)json_object_set_new(saving->contents, "cursor",
				  json_pack("{s:{}, s:{}, s:o, s:{s:I, s:I}}", "cells",
					    "anew", "releases", releases, "mark", "time_ms",
					    (json_int_t)clock_ms(CLOCK_REALTIME), "boot_ms",
					    (json_int_t)clock_ms(CLOCK_BOOTTIME)));
	if (!saving->part->is_round)
		return 0;
	(void)json_object_set_new(saving->contents, "round", json_object());
	return after_read(saving);
}

void cursor_set(struct saving *saving, const char *key, json_t *value)
{
	(void)json_object_set_new(cursor_of(saving), key, value);
}

struct cell_bytes cursor_of_cell(struct saving *saving, const char *cell)
{
	const char *digits = show_text(json_object_get(saving->after, "cells"), cell);
	const size_t room = strlen(digits) / 2;
	uint8_t *bytes = command_alloc(saving->command, room + 1);
	size_t len;

	if (sodium_hex2bin(bytes, room, digits, strlen(digits), NULL, &len, NULL) < 0)
		len = 0;
	return (struct cell_bytes){ .len = len, .at = bytes };
}

void cursor_note(struct saving *saving, const char *cell, const struct backup_piece *piece)
{
	const size_t size = 2 * piece->cursor.len + 1;

	if (piece->is_anew)
		(void)json_object_set_new(json_object_get(cursor_of(saving), "anew"), cell,
					  json_true());
	if (piece->cursor.len)
		(void)json_object_set_new(
			json_object_get(cursor_of(saving), "cells"), cell,
			json_string(sodium_bin2hex(command_alloc(saving->command, size), size,
						   piece->cursor.at, piece->cursor.len)));
}

/* If the clock was set back, new files look older than the mark. The boot time shows that. */
int64_t cursor_since_ms(const struct saving *saving)
{
	const json_t *mark =
		json_object_get(json_object_get(saving->after, "marks"), saving->node.node);
	const int64_t boot_ms = (int64_t)clock_ms(CLOCK_BOOTTIME);
	const int64_t mark_ms = (int64_t)show_number(mark, "time_ms");
	int64_t age_ms = boot_ms - (int64_t)show_number(mark, "boot_ms"), since_ms;

	if (!mark)
		return 0;
	if (age_ms < 0)
		age_ms = boot_ms;
	since_ms = (int64_t)clock_ms(CLOCK_REALTIME) - age_ms;
	return (since_ms < mark_ms ? since_ms : mark_ms) - SLACK_MS;
}
