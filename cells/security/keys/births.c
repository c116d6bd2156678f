#include "births.h"

/* Each use of a subject reads all its records. */
#define NOTES_MAX 128

static uint64_t exempt_id(const struct record *key)
{
	return record_digest(key->secret, sizeof key->secret);
}

/* A record has no spare member. This id is as hard to guess as a random one. */
void births_exempt_key(struct record *key)
{
	key->id = exempt_id(key);
}

static bool is_live(const struct history *history, const struct record *record)
{
	return record->kind == RECORD_KEY &&
	       record->generation >= history_first_live(history);
}

bool births_include(const struct history *history, const struct record *record)
{
	return is_live(history, record) && record->maker != NOTE_WITHDRAWAL &&
	       record->id != exempt_id(record) &&
	       !history_find(history, RECORD_KEY, ~record->id);
}

const struct record *births_find_old_key(const struct history *history, uint64_t maker)
{
	for (size_t i = 0; i < history->n; i++)
		if (history->records[i].maker == maker &&
		    births_include(history, &history->records[i]))
			return &history->records[i];
	return NULL;
}

size_t births_count(const struct history *history)
{
	uint64_t noted_ms = UINT64_MAX, unnoted_ms = UINT64_MAX;
	size_t n = 0;

	for (size_t i = 0; i < history->n; i++) {
		const struct record *it = &history->records[i];
		uint64_t *first_ms = it->maker == NOTE_BIRTH ? &noted_ms : &unnoted_ms;

		if (!births_include(history, it))
			continue;
		n += it->maker == NOTE_BIRTH;
		if (it->time_ms < *first_ms)
			*first_ms = it->time_ms;
	}
	/* The keys of older programs count once, if they came before the first note. */
	return n + (unnoted_ms < noted_ms);
}

static uint64_t confirmed_id(const struct record *note)
{
	return exempt_id(note) ^ 1;
}

void births_mark_confirmed(struct record *note)
{
	note->id = confirmed_id(note);
}

enum birth_evidence births_evidence(const struct history *history)
{
	enum birth_evidence evidence = BIRTH_UNSEEN;

	for (size_t i = 0; i < history->n; i++) {
		const struct record *it = &history->records[i];

		/* The note of a row from before the mark has the id 0. */
		if (!it->id || !births_include(history, it))
			continue;
		if (it->maker != NOTE_BIRTH)
			return BIRTH_OLD_WRITER;
		if (it->id == confirmed_id(it))
			evidence = BIRTH_CONFIRMED;
		else if (evidence == BIRTH_UNSEEN)
			evidence = BIRTH_NOTED;
	}
	return evidence;
}

bool births_are_full(const struct history *history)
{
	size_t n = 0;

	for (size_t i = 0; i < history->n; i++)
		n += history->records[i].maker <= NOTE_WITHDRAWAL &&
		     is_live(history, &history->records[i]);
	return n >= NOTES_MAX;
}
