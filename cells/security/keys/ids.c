/*
 * A note is stored as a key that seals nothing. So each release copies, saves and erases it.
 * Its `maker` counts up: an odd number is a delete, and the next one withdraws it.
 */
#include "ids.h"

#include "state.h"

#include <stdio.h>

/* The makers of real keys are digests of 64 bits. */
#define NOTES_MAX 65536

static uint64_t notes_count(const struct history *history)
{
	const uint32_t first_live = history_first_live(history);
	uint64_t n = 0;

	for (size_t i = 0; i < history->n; i++) {
		const struct record *it = &history->records[i];

		if (it->kind == RECORD_KEY && it->generation >= first_live &&
		    it->maker < NOTES_MAX && it->maker > n)
			n = it->maker;
	}
	return n;
}

static bool was_deleted(const struct history *history)
{
	return notes_count(history) % 2 == 1;
}

static int notes_write(struct cell_call *call, struct keys *keys, const char *const *subjects,
		       size_t n, bool is_deleted)
{
	struct cell_bytes records = { 0 };
	int err = quorum_exchange(call, keys, records, subjects, n);

	for (size_t i = 0; !err && i < n; i++) {
		const struct history *history = keys_find(call, keys, subjects[i]);
		struct record note;

		if (!history)
			return cell_error(call)->code;
		if (history_is_forgotten(history) || was_deleted(history) == is_deleted)
			continue;
		note = keys_record_new(RECORD_KEY, subjects[i], history_first_live(history));
		note.maker = notes_count(history) + 1;
		err = record_append(cell_arena(call), &records, &note, cell_error_slot(call));
	}
	if (err || !records.len)
		return err;
	return quorum_exchange(call, keys, records, subjects, n);
}

int ids_was_deleted(struct cell_call *call, struct keys *keys, const char *subject,
		    bool *ret_was_deleted)
{
	const struct history *history;
	const int err = quorum_read(call, keys, subject);

	if (err)
		return err;
	history = keys_find(call, keys, subject);
	if (!history)
		return cell_error(call)->code;
	*ret_was_deleted = was_deleted(history);
	return 0;
}

int ids_confirm(struct cell_call *call, struct keys *keys, const char *subject)
{
	return notes_write(call, keys, &subject, 1, false);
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

static int on_note_deleted(struct cell_call *call, void *keys,
			   const struct personal_id_list *in)
{
	int err = 0;

	if (!in->n_subjects || in->n_subjects > PAGE_RECORDS)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "name 1 to %d subjects",
				   PAGE_RECORDS);
	for (size_t i = 0; !err && i < in->n_subjects; i++)
		err = subject_check(call, keys, in->subjects[i]);
	return err ?: notes_write(call, keys, in->subjects, in->n_subjects, true);
}

int ids_serve(struct cell_call *root, struct keys *keys)
{
	static const struct personal_ids_handlers handlers = { .probe = on_probe,
							       .note_deleted =
								       on_note_deleted };

	return cell_serve(root, &personal_ids_service, &handlers, keys);
}
