/* `cell test --record` and `--replay`: the hook and the file of one run of a program. */
#include "entry.h"
#include "inside.h"
#include "tape.h"

#include <cell/facts.h>
#include <cell/stand_in.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static enum { OFF, RECORDING, REPLAYING } mode;
static struct tape tape; /* from the project */
static json_t *heard;    /* the entries of a new recording */
static char name[NAME_MAX + 1], path[PATH_MAX];

static int problem(struct cell_error *error)
{
	(void)cell_wrap(error, error->code, "%s %s",
			mode == RECORDING ? "recording" : "replaying", name);
	return cell_test_problem(error);
}

/* --- the hook -------------------------------------------------------------------------- */

/* A test's node has these itself, and their calls are full of random ids. */
static bool is_of_node(const struct cell_outgoing *outgoing)
{
	const char *record = cell_fact(outgoing->cell, outgoing->method, "calls", "record");

	return record && strcmp(record, "no") == 0 && !strchr(outgoing->cell, '@');
}

static bool has_stand_in(const char *cell)
{
	for (const struct cell_linked *const *at = __start_cell_linked;
	     at < __stop_cell_linked; at++) {
		const struct cell_linked_method *it = (const void *)*at;

		if ((*at)->kind == CELL_LINKED_METHOD && strcmp(it->service, cell) == 0 &&
		    !(it->method.flags & CELL_METHOD_NO_STAND_IN))
			return true;
	}
	return false;
}

static bool tape_wants(const struct cell_hook *, struct cell_call *,
		       const struct cell_outgoing *outgoing)
{
	return mode != OFF && !is_of_node(outgoing) && !has_stand_in(outgoing->cell);
}

static int record(struct cell_call *call, struct cell_outgoing *outgoing, json_t *entry)
{
	const int err = cell_outgoing_next(call, outgoing);
	struct cell_error why = { 0 };
	const json_t *earlier;

	/* Whether the loser of a hedge was sent at all is a matter of luck. */
	if (err == CELL_CANCELLED)
		return err;
	if (cell_test_entry_end(entry, call, outgoing, err, &why) < 0)
		(void)problem(&why);
	(void)pthread_mutex_lock(&cell_test_lock);
	/* The earlier request may have an "(any)" that the user wrote. */
	earlier = cell_test_tape_take(&tape, entry, &why);
	if (earlier)
		(void)json_object_set(entry, "request", json_object_get(earlier, "request"));
	(void)json_array_append(heard, entry);
	(void)pthread_mutex_unlock(&cell_test_lock);
	return err;
}

static int replay(struct cell_call *call, struct cell_outgoing *outgoing, json_t *entry)
{
	struct cell_error *error = cell_error_slot(call), why;
	const json_t *recorded;
	bool is_broken;
	int err;

	(void)pthread_mutex_lock(&cell_test_lock);
	recorded = cell_test_tape_take(&tape, entry, &why);
	(void)pthread_mutex_unlock(&cell_test_lock);
	if (!tape.calls)
		(void)cell_fail(&why, CELL_FAILED_PRECONDITION,
				"the file is missing or broken; run: cell test --record");
	if (!recorded) {
		*error = why;
		return problem(error);
	}
	err = cell_test_entry_play(recorded, call, outgoing, &is_broken);
	if (!is_broken)
		return err;
	(void)cell_wrap(error, CELL_FAILED_PRECONDITION, "%s %s", outgoing->cell,
			outgoing->method->name);
	error->code = CELL_FAILED_PRECONDITION;
	return problem(error);
}

static int tape_around(const struct cell_hook *, struct cell_call *call,
		       struct cell_outgoing *outgoing)
{
	json_t *entry = NULL;
	int err;

	if (outgoing->kind == CELL_OUTGOING_STREAM)
		(void)cell_refuse(
			call, CELL_UNIMPLEMENTED,
			"%s %s has a stream or a payload; link a stand-in for that cell",
			outgoing->cell, outgoing->method->name);
	else
		entry = cell_test_entry_new(call, outgoing);
	if (!entry)
		return problem(cell_error_slot(call));
	err = mode == RECORDING ? record(call, outgoing, entry)
				: replay(call, outgoing, entry);
	json_decref(entry);
	return err;
}

/* Inside mocks and faults, which a replay has too. */
static const struct cell_hook tape_hook = { CELL_HOOK_RECORD, .order = 920,
					    .wants = tape_wants, .around = tape_around };
CELL_LINK_HOOK(tape_link, tape_hook);

/* --- the file -------------------------------------------------------------------------- */

/* Each run of a program makes its own file at PATH, which `cell test` reads in the end. */
static int name_choose(const char *marks, struct cell_error *error)
{
	int fd = -1;

	for (unsigned run = 1; fd < 0; run++) {
		(void)snprintf(name, sizeof name, run == 1 ? "%.200s.json" : "%.200s.%u.json",
			       program_invocation_short_name, run);
		(void)snprintf(path, sizeof path, "%s/%s", marks, name);
		fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
		if (fd < 0 && errno != EEXIST)
			return cell_fail(error, -errno, "%s: %s", marks, strerror(errno));
	}
	return close(fd);
}

/* A run that made no call has no file. */
static int tape_load(const char *folder, struct cell_error *error)
{
	char from[PATH_MAX];
	json_error_t why;
	json_t *file;

	(void)snprintf(from, sizeof from, "%s/%s", folder, name);
	if (access(from, F_OK) < 0 && errno == ENOENT)
		return 0;
	file = json_load_file(from, JSON_ALLOW_NUL, &why);
	if (!file)
		return cell_fail(error, CELL_INVALID_ARGUMENT, "line %d: %s", why.line,
				 why.text);
	if (json_integer_value(json_object_get(file, "version")) == TAPE_VERSION)
		tape.calls = json_incref(json_object_get(file, "calls"));
	json_decref(file);
	return json_is_array(tape.calls)
		       ? 0
		       : cell_fail(error, CELL_INVALID_ARGUMENT,
				   "it needs \"version\": %d, and a list \"calls\"",
				   TAPE_VERSION);
}

static int tape_save(struct cell_error *error)
{
	json_t *file = json_pack("{s:i, s:O}", "version", TAPE_VERSION, "calls", heard);
	char temporary[sizeof path + 4];
	FILE *out;
	bool is_written;

	(void)snprintf(temporary, sizeof temporary, "%s.new", path);
	out = fopen(temporary, "we");
	is_written =
		out && json_dumpf(file, out, JSON_INDENT(2)) == 0 && fputc('\n', out) > 0;
	json_decref(file);
	if (out && fclose(out) == 0 && is_written && rename(temporary, path) == 0)
		return 0;
	return cell_fail(error, CELL_INTERNAL, "%s: %s", path, strerror(errno));
}

void cell_test_tape_open(void)
{
	const char *to = getenv("CELL_TEST_RECORD"), *from = getenv("CELL_TEST_REPLAY");
	const char *marks = getenv("CELL_TEST_RUNS");
	struct cell_error error;
	int r;

	if (!marks || !(to || from))
		return;
	mode = to ? RECORDING : REPLAYING;
	r = name_choose(marks, &error);
	heard = to ? json_array() : NULL;
	/* A new recording replaces a broken one. */
	if (r < 0 || (tape_load(to ?: from, &error) < 0 && !to))
		(void)problem(&error);
}

void cell_test_tape_close(void)
{
	struct cell_error error;

	if (mode == RECORDING ? json_array_size(heard) && tape_save(&error) < 0
			      : !cell_test_tape_is_done(&tape, &error))
		(void)problem(&error);
}
