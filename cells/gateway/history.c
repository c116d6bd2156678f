#include "history.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LINE_MAX_BYTES 96

bool history_lacks(const struct history *history, uint64_t mark)
{
	if (!history->n_runs || mark < history->runs[0].first)
		return false;
	for (size_t i = 0; i < history->n_runs; i++)
		if (mark >= history->runs[i].first && mark <= history->runs[i].last)
			return false;
	return true;
}

void history_begin_run(struct history *history, uint64_t floor, uint32_t random)
{
	struct history_run *runs = history->runs;
	uint64_t first;

	if (history->n_runs && runs[history->n_runs - 1].last > floor)
		floor = runs[history->n_runs - 1].last;
	if (history->n_runs == HISTORY_RUNS) {
		history->n_runs--;
		memmove(runs, runs + 1, history->n_runs * sizeof *runs);
	}
	first = floor + HISTORY_GAP + random;
	runs[history->n_runs++] = (struct history_run){ .first = first, .last = first };
}

/* n_seen if KEY is not there. */
static size_t seen_find(const struct history *history, const uint8_t key[IDENTITY_KEY_SIZE])
{
	size_t i = 0;

	while (i < history->n_seen &&
	       memcmp(history->seen[i].key, key, IDENTITY_KEY_SIZE) != 0)
		i++;
	return i;
}

uint64_t history_seen(const struct history *history, const uint8_t key[IDENTITY_KEY_SIZE])
{
	const size_t i = seen_find(history, key);

	return i < history->n_seen ? history->seen[i].mark : 0;
}

void history_see(struct history *history, const struct roster *roster,
		 const uint8_t key[IDENTITY_KEY_SIZE], uint64_t mark)
{
	size_t i = seen_find(history, key);

	if (i == ROSTER_MAX) {
		i = 0;
		while (i < ROSTER_MAX - 1 && roster_find(roster, history->seen[i].key))
			i++;
	}
	if (i == history->n_seen)
		history->n_seen++;
	memcpy(history->seen[i].key, key, IDENTITY_KEY_SIZE);
	history->seen[i].mark = mark;
}

/* ---- the file ---- */

char *history_print(const struct history *history)
{
	char *text = malloc((4 + history->n_runs + history->n_seen) * LINE_MAX_BYTES);
	char *at = text, key[IDENTITY_TEXT_SIZE];

	if (!text)
		return NULL;
	at += sprintf(at,
		      "lost %" PRIu64 "\nfounded %" PRIu64 "\ndialled %" PRIu64
		      "\ndismissed %" PRIu64 "\n",
		      history->lost_mark, history->founded_ns, history->dialled_ns,
		      history->dismissed_ns);
	for (size_t i = 0; i < history->n_runs; i++)
		at += sprintf(at, "run %" PRIu64 " %" PRIu64 "\n", history->runs[i].first,
			      history->runs[i].last);
	for (size_t i = 0; i < history->n_seen; i++) {
		identity_print(key, history->seen[i].key);
		at += sprintf(at, "seen %s %" PRIu64 "\n", key, history->seen[i].mark);
	}
	return text;
}

/* The next word of *LINE. */
static bool number_take(char **line, uint64_t *ret_number)
{
	const char *word = strsep(line, " ");

	if (!word || !*word || word[strspn(word, "0123456789")])
		return false;
	*ret_number = strtoull(word, NULL, 10);
	return true;
}

static bool run_take(struct history *history, char **line)
{
	struct history_run run;

	if (history->n_runs == HISTORY_RUNS || !number_take(line, &run.first) ||
	    !number_take(line, &run.last))
		return false;
	history->runs[history->n_runs++] = run;
	return true;
}

static bool seen_take(struct history *history, char **line)
{
	const char *key = strsep(line, " ");
	struct history_seen seen;
	struct cell_error ignored;

	if (history->n_seen == ROSTER_MAX || !key ||
	    identity_parse(seen.key, key, &ignored) < 0 || !number_take(line, &seen.mark))
		return false;
	history->seen[history->n_seen++] = seen;
	return true;
}

static bool line_take(struct history *history, char *line)
{
	const char *kind = strsep(&line, " ");

	if (strcmp(kind, "run") == 0)
		return run_take(history, &line);
	if (strcmp(kind, "seen") == 0)
		return seen_take(history, &line);
	if (strcmp(kind, "lost") == 0)
		return number_take(&line, &history->lost_mark);
	if (strcmp(kind, "founded") == 0)
		return number_take(&line, &history->founded_ns);
	if (strcmp(kind, "dialled") == 0)
		return number_take(&line, &history->dialled_ns);
	if (strcmp(kind, "dismissed") == 0)
		return number_take(&line, &history->dismissed_ns);
	return !*kind;
}

int history_parse(struct history *history, char *text, struct cell_error *err)
{
	for (unsigned n = 1; text; n++)
		if (!line_take(history, strsep(&text, "\n")))
			return cell_fail(err, CELL_DATA_LOSS,
					 "%u: this line is damaged; remove the file", n);
	return 0;
}
