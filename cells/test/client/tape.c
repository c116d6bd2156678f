#include "tape.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* In a recording, it stands for any value. */
#define ANY       "(any)"
#define PATH_SIZE 96
/* Of two values, the message shows so many bytes before they part, and so many in all. */
#define SHOWN_BEFORE 20
#define SHOWN        56

static const char *text_at(const json_t *entry, const char *name)
{
	return json_string_value(json_object_get(entry, name)) ?: "";
}

/* --- differences ----------------------------------------------------------------------- */

static bool say_values(const char *path, const json_t *old, const json_t *new,
		       struct cell_error *why)
{
	char *texts[] = { json_dumps(old, JSON_ENCODE_ANY | JSON_ENSURE_ASCII),
			  json_dumps(new, JSON_ENCODE_ANY | JSON_ENSURE_ASCII) };
	const char *a = texts[0] ?: "nothing", *b = texts[1] ?: "nothing";
	size_t same = 0;

	while (a[same] && a[same] == b[same])
		same++;
	same = same > SHOWN_BEFORE ? same - SHOWN_BEFORE : 0;
	(void)cell_fail(why, CELL_FAILED_PRECONDITION, "%s was %s%.*s, and is now %s%.*s",
			path, same ? "..." : "", SHOWN, a + same, same ? "..." : "", SHOWN,
			b + same);
	free(texts[0]);
	free(texts[1]);
	return true;
}

/* Either may be NULL. A message of this run has limited depth, and so has this. */
static bool differs(const char *path, json_t *old, json_t *new, struct cell_error *why)
{
	char inner[PATH_SIZE];
	const char *name;
	json_t *value;

	if (strcmp(json_string_value(old) ?: "", ANY) == 0 || old == new)
		return false;
	if (json_is_array(old) && json_is_array(new)) {
		for (size_t i = 0; i < json_array_size(old) || i < json_array_size(new);
		     i++) {
			(void)snprintf(inner, sizeof inner, "%s[%zu]", path, i);
			if (differs(inner, json_array_get(old, i), json_array_get(new, i),
				    why))
				return true;
		}
		return false;
	}
	if (!json_is_object(old) || !json_is_object(new))
		return !json_equal(old, new) && say_values(path, old, new, why);
	for (int side = 0; side < 2; side++)
		json_object_foreach(side ? new : old, name, value) {
			if (side && json_object_get(old, name))
				continue;
			(void)snprintf(inner, sizeof inner, "%s.%s", path, name);
			if (differs(inner, json_object_get(old, name),
				    json_object_get(new, name), why))
				return true;
		}
	return false;
}

static const json_t *taken_at(const struct tape *tape, size_t i)
{
	const json_t *entry = json_array_get(tape->taken, i);

	return json_is_null(entry) ? NULL : entry;
}

/* Keys may be random. But calls that shared one must still do so, and no others. */
static bool key_differs(const struct tape *tape, const json_t *old, const json_t *new,
			struct cell_error *why)
{
	const char *was = text_at(old, "key"), *is = text_at(new, "key");

	if (!*was != !*is)
		return say_values("the idempotency key", json_object_get(old, "key"),
				  json_object_get(new, "key"), why);
	for (size_t i = 0; *was && i < json_array_size(tape->calls); i++) {
		const bool was_same =
			strcmp(was, text_at(json_array_get(tape->calls, i), "key")) == 0;

		if (!taken_at(tape, i) ||
		    was_same == (strcmp(is, text_at(taken_at(tape, i), "key")) == 0))
			continue;
		(void)cell_fail(why, CELL_FAILED_PRECONDITION,
				"the idempotency key %s that of call %zu",
				was_same ? "is no longer" : "is now", i + 1);
		return true;
	}
	return false;
}

/* --- taking ---------------------------------------------------------------------------- */

static bool is_candidate(const struct tape *tape, size_t i, const json_t *entry)
{
	const json_t *old = json_array_get(tape->calls, i);

	return !taken_at(tape, i) &&
	       strcmp(text_at(old, "cell"), text_at(entry, "cell")) == 0 &&
	       strcmp(text_at(old, "method"), text_at(entry, "method")) == 0;
}

static void take(struct tape *tape, size_t i, json_t *entry)
{
	if (!tape->taken)
		tape->taken = json_array();
	while (json_array_size(tape->taken) <= i &&
	       json_array_append_new(tape->taken, json_null()) == 0)
		continue;
	(void)json_array_set(tape->taken, i, entry);
}

const json_t *cell_test_tape_take(struct tape *tape, json_t *entry, struct cell_error *why)
{
	const size_t n = json_array_size(tape->calls);
	struct cell_error later;
	size_t first = n;

	for (size_t i = 0; i < n; i++) {
		struct cell_error *said = first == n ? why : &later;
		json_t *old = json_array_get(tape->calls, i);

		if (!is_candidate(tape, i, entry))
			continue;
		if (!differs("request", json_object_get(old, "request"),
			     json_object_get(entry, "request"), said) &&
		    !key_differs(tape, old, entry, said)) {
			take(tape, i, entry);
			return old;
		}
		first = first < i ? first : i;
	}
	if (first == n) {
		(void)cell_fail(why, CELL_FAILED_PRECONDITION,
				"the recording has no further call of %s %s",
				text_at(entry, "cell"), text_at(entry, "method"));
		return NULL;
	}
	take(tape, first, entry); /* so that it is not also reported as left over */
	(void)cell_wrap(why, CELL_FAILED_PRECONDITION, "call %zu, %s %s", first + 1,
			text_at(entry, "cell"), text_at(entry, "method"));
	return NULL;
}

bool cell_test_tape_is_done(const struct tape *tape, struct cell_error *why)
{
	size_t n_left = 0, first = 0;

	for (size_t i = json_array_size(tape->calls); i-- > 0;)
		if (!taken_at(tape, i)) {
			n_left++;
			first = i;
		}
	if (n_left)
		(void)cell_fail(why, CELL_FAILED_PRECONDITION,
				"%zu recorded %s not made; the first is call %zu, %s %s",
				n_left, n_left == 1 ? "call was" : "calls were", first + 1,
				text_at(json_array_get(tape->calls, first), "cell"),
				text_at(json_array_get(tape->calls, first), "method"));
	return n_left == 0;
}
