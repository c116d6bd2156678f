#include "history.h"

#define history_walk(it, history)                                                            \
	for (const struct record *it = (history)->records;                                   \
	     it && it < (history)->records + (history)->n; it++)

const struct record *history_find(const struct history *history, enum record_kind kind,
				  uint64_t id)
{
	history_walk(it, history)
	{
		if (it->kind == kind && it->id == id)
			return it;
	}
	return NULL;
}

static bool is_later(const struct record *a, const struct record *b)
{
	if (a->generation != b->generation)
		return a->generation > b->generation;
	return a->id > b->id;
}

const struct record *history_latest(const struct history *history, enum record_kind kind)
{
	const struct record *latest = NULL;

	history_walk(it, history)
	{
		if (it->kind == kind && (!latest || is_later(it, latest)))
			latest = it;
	}
	return latest;
}

static enum record_kind original_kind(const struct record *record)
{
	return record->kind == RECORD_ERASED ? RECORD_KEY : record->kind;
}

bool history_has(const struct history *history, const struct record *record)
{
	history_walk(it, history)
	{
		if (original_kind(it) == original_kind(record) && it->id == record->id &&
		    it->generation == record->generation)
			return true;
	}
	return false;
}

bool history_lacks(const struct history *history, const struct record *record)
{
	if (record->kind == RECORD_HASH_KEY)
		return !history_find(history, record->kind, record->id);
	if (record->kind != RECORD_KEY && record->kind != RECORD_TOMBSTONE)
		return false;
	return record->generation >= history_first_live(history) &&
	       !history_has(history, record);
}

bool history_began_after(const struct history *history, const struct record *tombstone)
{
	bool erases = false;

	history_walk(it, history)
	{
		if (it->kind != RECORD_KEY || it->generation > tombstone->generation)
			continue;
		if (it->time_ms <= tombstone->time_ms)
			return false;
		erases = true;
	}
	return erases;
}

uint32_t history_first_live(const struct history *history)
{
	uint32_t first = 0;

	history_walk(it, history)
	{
		if ((it->kind == RECORD_TOMBSTONE || it->kind == RECORD_ERASED) &&
		    it->generation >= first)
			first = it->generation + 1;
	}
	return first;
}

bool history_is_forgotten(const struct history *history)
{
	const struct record *key = history_latest(history, RECORD_KEY);

	return (key ? key->generation : 0) < history_first_live(history);
}

const struct record *history_key_of(const struct history *history, uint64_t maker)
{
	const uint32_t first_live = history_first_live(history);

	history_walk(it, history)
	{
		if (it->kind == RECORD_KEY && it->maker == maker &&
		    it->generation >= first_live)
			return it;
	}
	return NULL;
}

const struct record *history_hash_key(const struct history *history)
{
	const struct record *key = history_latest(history, RECORD_HASH_KEY);

	if (!key)
		return NULL;
	history_walk(it, history)
	{
		if (it->kind == key->kind && it->generation == key->generation &&
		    it->slot < key->slot)
			key = it;
	}
	return key;
}

bool history_has_two_hash_keys(const struct history *history)
{
	const struct record *key = history_latest(history, RECORD_HASH_KEY);

	if (!key)
		return false;
	history_walk(it, history)
	{
		if (it->kind == key->kind && it->generation == key->generation &&
		    it->id != key->id)
			return true;
	}
	return false;
}

const struct record *history_missing(const struct history *history)
{
	history_walk(it, history)
	{
		if (it->kind != RECORD_EXPECTED ||
		    it->generation < history_first_live(history))
			continue;
		if (!it->id && history_hash_key(history))
			continue;
		if (!history_find(history, RECORD_KEY, it->id) &&
		    !history_find(history, RECORD_HASH_KEY, it->id) &&
		    !history_find(history, RECORD_WAIVED, it->id))
			return it;
	}
	return NULL;
}
