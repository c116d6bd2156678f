#include "ids.h"

#include "../subject/catalog.h"
#include "births.h"
#include "state.h"

#include <cell/internal/table/births.h>
#include <cell/internal/text.h>
#include <stdio.h>

static int note_append(struct cell_call *call, const struct history *history,
		       const char *subject, enum note_kind kind, uint64_t token,
		       struct cell_bytes *records)
{
	struct record note =
		keys_record_new(RECORD_KEY, subject, history_first_live(history));

	note.maker = kind;
	note.id = kind == NOTE_WITHDRAWAL ? ~token : token;
	return record_append(cell_arena(call), records, &note, cell_error_slot(call));
}

static int notes_write(struct cell_call *call, struct keys *keys,
		       const struct personal_notes *in)
{
	const enum note_kind kind =
		in->event == PERSONAL_EVENT_WITHDRAWAL ? NOTE_WITHDRAWAL : NOTE_BIRTH;
	struct cell_bytes records = { 0 };
	int err = 0;

	/* A withdrawal is stored even without a majority, as its birth may have been. */
	if (kind == NOTE_BIRTH)
		err = quorum_exchange(call, keys, records, in->subjects, in->n_subjects);
	for (size_t i = 0; !err && i < in->n_subjects; i++) {
		const struct history *history = keys_find(call, keys, in->subjects[i]);

		if (!history)
			return cell_error(call)->code;
		if (history_is_forgotten(history) || births_are_full(history))
			continue;
		if (in->event == PERSONAL_EVENT_BACKFILL && births_count(history))
			continue;
		if (kind == NOTE_WITHDRAWAL && !history_find(history, RECORD_KEY, in->token))
			continue;
		err = note_append(call, history, in->subjects[i], kind, in->token, &records);
	}
	if (err || !records.len)
		return err;
	return quorum_exchange(call, keys, records, in->subjects, in->n_subjects);
}

int ids_read_usage(struct cell_call *call, struct keys *keys, const char *subject,
		   struct id_usage *ret_usage)
{
	const struct history *history = keys_read_subject(call, keys, subject);

	if (!history)
		return cell_error(call)->code;
	ret_usage->evidence = births_evidence(history);
	ret_usage->is_reused = births_count(history) > 1 || births_are_full(history);
	return 0;
}

int ids_confirm(struct cell_call *call, struct keys *keys, const char *subject)
{
	const struct history *history = keys_find(call, keys, subject);
	struct cell_bytes records = { 0 };
	struct record note, notice;
	int err;

	if (!history)
		return cell_error(call)->code;
	if (history_is_forgotten(history) || births_are_full(history))
		return 0;
	/* The birth that stays is a new one, which no failed commit can withdraw. */
	note = keys_record_new(RECORD_KEY, subject, history_first_live(history));
	note.maker = NOTE_BIRTH;
	births_mark_confirmed(&note);
	/* It drops the key from all caches, so that an older program shows its next write. */
	notice = keys_record_new(RECORD_WAIVED, subject, note.generation);
	notice.id = note.id;
	err = record_append(cell_arena(call), &records, &note, cell_error_slot(call))
		      ?: record_append(cell_arena(call), &records, &notice,
				       cell_error_slot(call));
	for (size_t i = 0; !err && i < history->n; i++)
		if (births_include(history, &history->records[i]))
			err = note_append(call, history, subject, NOTE_WITHDRAWAL,
					  history->records[i].id, &records);
	if (err)
		return err;
	return quorum_exchange(call, keys, records, &subject, 1)
		       ?: cell_sleep_ms(call, LEASE_MS);
}

/* The caller needs a table with subjects of that store, as for its hash key. */
static int subject_check(struct cell_call *call, struct keys *keys, const char *subject)
{
	char store[CELL_PERSONAL_SUBJECT_MAX + 1];

	if (!cell_personal_is_subject(subject))
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "a subject must be STORE/KIND:ID");
	(void)snprintf(store, sizeof store, "%.*s", (int)strcspn(subject, "/"), subject);
	return rights_check_caller(call) ?: rights_check_hash(call, keys, store);
}

static int on_probe(struct cell_call *call, void *keys, const struct personal_id *in,
		    struct personal_usage *out)
{
	const struct history *history;
	const int err = subject_check(call, keys, in->subject);

	if (err)
		return err;
	history = keys_find(call, keys, in->subject);
	if (!history)
		return cell_error(call)->code;
	out->is_used = history->n > 0;
	return 0;
}

static bool is_rival(const struct held_table *table, const struct personal_claim *claim)
{
	return table->kind && strcmp(table->kind, claim->kind) == 0 &&
	       strcmp(text_after(table->place, "table "), claim->table) != 0 &&
	       subject_table_claim(table->declared) >= claim->strength;
}

static int on_find_rival(struct cell_call *call, void *, const struct personal_claim *in,
			 struct personal_rival *out)
{
	struct catalog catalog = { 0 };
	const int err = rights_check_caller(call) ?: catalog_read_all(call, &catalog);

	for (size_t i = 0; i < catalog.n; i++)
		out->is_found |= is_rival(&catalog.at[i], in);
	if (catalog.is_partial && !out->is_found)
		return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE,
				 "listing the tables");
	return err;
}

static int on_note(struct cell_call *call, void *keys, const struct personal_notes *in)
{
	int err = 0;

	if ((unsigned)in->event > PERSONAL_EVENT_BACKFILL)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "the event is unknown");
	if (!in->n_subjects || in->n_subjects > PAGE_RECORDS)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "name 1 to %d subjects",
				   PAGE_RECORDS);
	for (size_t i = 0; !err && i < in->n_subjects; i++)
		err = subject_check(call, keys, in->subjects[i]);
	return err ?: notes_write(call, keys, in);
}

static int on_find_forgotten(struct cell_call *call, void *keys,
			     const struct personal_subjects *in, struct personal_fates *out)
{
	int err = 0;

	if (!in->n_subjects || in->n_subjects > PAGE_RECORDS)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "name 1 to %d subjects",
				   PAGE_RECORDS);
	for (size_t i = 0; !err && i < in->n_subjects; i++)
		err = subject_check(call, keys, in->subjects[i]);
	if (!err)
		err = quorum_renew(call, keys);
	for (size_t i = 0; !err && i < in->n_subjects; i++) {
		const struct history *history = keys_find(call, keys, in->subjects[i]);
		struct personal_fate fate = { 0 };
		const struct record *tombstone;

		if (!history)
			return cell_error(call)->code;
		fate.is_forgotten = history_is_forgotten(history);
		tombstone = history_latest(history, RECORD_TOMBSTONE);
		if (tombstone)
			fate.forgotten_us = (int64_t)tombstone->time_ms * 1000;
		err = cell_append(call, out->n_fates, out->fates, fate);
	}
	return err;
}

int ids_serve(struct cell_call *root, struct keys *keys)
{
	static const struct personal_ids_handlers handlers = {
		.probe = on_probe,
		.find_rival = on_find_rival,
		.note = on_note,
		.find_forgotten = on_find_forgotten,
	};

	return cell_serve(root, &personal_ids_service, &handlers, keys);
}
