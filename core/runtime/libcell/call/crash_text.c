#include "crash_text.h"

#include <cell/log.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* Bytes of one name or path. So all that comes before the stack always fits. */
#define VALUE_MAX 256
/* A frame has two of those. */
#define FRAME_TEXT_MAX (2 * VALUE_MAX + 64)
#define FRAMES_SHOWN   20
/* cellc gives this prefix to a function that has wrappers. */
#define BODY_PREFIX "cell_body_"

#define NO_DEBUG_DATA                                                                        \
	"no debug data: if this is your code, build it with -g and do not strip it"

static bool starts_with(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* ---- whose frame it is ---- */

/* Whether cellc has made FILE of an attribute. */
static bool is_expansion(const char *file)
{
	return file && strstr(file, ".cell/state/");
}

/* Whether FILE is the system's, or a part of Cell's libraries or of their generated code. */
static bool is_library_source(const char *file)
{
	static const char *const starts[] = {
		"/usr/include/",
		"/usr/lib/",
		"core/runtime/libcell",
		"core/runtime/linked/",
		"core/runtime/machine/",
		"core/runtime/provider/",
		"core/runtime/table-client/",
	};
	static const char *const parts[] = { "/include/cell/", ".cell.c", ".cell.h",
					     "/libsanitizer/" };

	/* Cell's build names its own folder ".". */
	if (starts_with(file, "./"))
		file += 2;
	for (size_t i = 0; i < sizeof starts / sizeof starts[0]; i++)
		if (starts_with(file, starts[i]))
			return true;
	for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++)
		if (strstr(file, parts[i]))
			return true;
	return starts_with(file, "cells/") && strstr(file, "/client/");
}

static bool has_users_line(const struct crash_frame *frame)
{
	return frame->file && !is_expansion(frame->file) && !is_library_source(frame->file);
}

/* Without debug data, only a name tells libcell.a's functions from the user's. */
static bool may_be_users(const struct crash_frame *frame)
{
	if (!frame->is_in_program || frame->file)
		return false;
	return !frame->function || !starts_with(frame->function, "cell_") ||
	       starts_with(frame->function, BODY_PREFIX);
}

/* The innermost frame that the user has written, or else the innermost of all. */
static size_t place_find(const struct crash_stack *stack)
{
	for (size_t i = 0; i < stack->n_frames; i++)
		if (has_users_line(&stack->frames[i]))
			return i;
	/* Then the program has debug data, and the user's function was inlined into this one.
	 */
	for (size_t i = 0; i < stack->n_frames; i++)
		if (is_expansion(stack->frames[i].file))
			return i;
	for (size_t i = 0; i < stack->n_frames; i++)
		if (may_be_users(&stack->frames[i]))
			return i;
	return 0;
}

/* How many frames are of interest: the event loop around a handler is not. */
static size_t frames_count(const struct crash_stack *stack)
{
	for (size_t n = stack->n_frames; n > 0; n--)
		if (has_users_line(&stack->frames[n - 1]))
			return n;
	return stack->n_frames;
}

bool cell_crash_is_assertion(const struct crash_stack *stack)
{
	for (size_t i = 0; i < stack->n_frames; i++) {
		const char *function = stack->frames[i].function;

		if (function && (starts_with(function, "__assert_fail") ||
				 starts_with(function, "cell_assert_failed")))
			return true;
	}
	return false;
}

/* ---- text ---- */

struct text {
	char *at;
	size_t len;
};

/* Adds all of it or nothing, and keeps room for the end of the stack. */
static bool text_add(struct text *text, const char *before, const char *value,
		     const char *after)
{
	size_t len = strlen(before) + strlen(value) + strlen(after);

	if (text->len + len + sizeof " < ...\"" > CRASH_TEXT_MAX)
		return false;
	(void)stpcpy(stpcpy(stpcpy(text->at + text->len, before), value), after);
	text->len += len;
	return true;
}

static const char *base_name(const char *path)
{
	const char *slash = strrchr(path, '/');

	return slash ? slash + 1 : path;
}

static const char *function_name(char out[static VALUE_MAX], const struct crash_frame *frame)
{
	const char *name = frame->function ? frame->function : "?";

	if (starts_with(name, BODY_PREFIX))
		name += strlen(BODY_PREFIX);
	return cell_log_quote(out, VALUE_MAX, name);
}

/* "bank.c:12", or without debug data "bank+0x11a9". */
static const char *location(char out[static VALUE_MAX + 24], const struct crash_frame *frame,
			    bool is_whole)
{
	const char *path = frame->file ? frame->file : frame->object;
	size_t len;

	if (!path)
		return "?";
	if (!is_whole || !frame->file || strlen(path) > VALUE_MAX / 2)
		path = base_name(path);
	len = strlen(cell_log_quote(out, VALUE_MAX, path));
	if (frame->file)
		(void)snprintf(out + len, 24, ":%d", frame->line);
	else
		(void)snprintf(out + len, 24, "+%#" PRIxPTR, frame->offset);
	return out;
}

static void place_add(struct text *text, const struct crash_frame *frame)
{
	char value[VALUE_MAX + 24];

	(void)text_add(text, " function=", function_name(value, frame), "");
	(void)text_add(text, " at=\"", location(value, frame, true), "\"");
	if (may_be_users(frame))
		(void)text_add(text, " hint=\"", NO_DEBUG_DATA, "\"");
}

static bool frames_are_same(const struct crash_frame *a, const struct crash_frame *b)
{
	if (a->function != b->function || a->file != b->file)
		return false;
	return a->file ? a->line == b->line : a->offset == b->offset;
}

static bool frame_add(struct text *text, const char *before, const struct crash_frame *frame,
		      bool repeats)
{
	char name[VALUE_MAX], place[VALUE_MAX + 24], whole[FRAME_TEXT_MAX];

	(void)snprintf(whole, sizeof whole, "%s (%s)", function_name(name, frame),
		       location(place, frame, false));
	return text_add(text, before, whole, repeats ? " repeated" : "");
}

/* The frames from FIRST on, but for the wrappers around the user's frame at PLACE. */
static void stack_add(struct text *text, const struct crash_stack *stack, size_t first,
		      size_t place)
{
	const struct crash_frame *frames = stack->frames;
	size_t end = frames_count(stack), i = first;

	(void)text_add(text, " stack=\"", "", "");
	for (unsigned shown = 0; i < end && shown < FRAMES_SHOWN; shown++) {
		size_t next = i + 1;

		while (next < end && frames_are_same(&frames[i], &frames[next]))
			next++;
		if (!frame_add(text, shown ? " < " : "", &frames[i], next > i + 1))
			break;
		i = next;
		while (i > place && i < end && is_expansion(frames[i].file))
			i++;
	}
	(void)stpcpy(text->at + text->len, i < end ? " < ...\"" : "\"");
}

void cell_crash_text(char out[static CRASH_TEXT_MAX], const struct crash_facts *facts)
{
	const struct crash_stack *stack = facts->stack;
	size_t place = place_find(stack);
	struct text text = { .at = out };
	char value[VALUE_MAX];

	if (facts->signal)
		(void)text_add(&text, "signal=SIG", facts->signal, " ");
	(void)text_add(&text, "reason=\"", facts->reason, "\"");
	if (facts->method)
		(void)text_add(&text,
			       " method=", cell_log_quote(value, sizeof value, facts->method),
			       "");
	if (stack->n_frames == 0)
		return;
	place_add(&text, &stack->frames[place]);
	/* Without a signal, the innermost frames are the sanitizer's and ours. */
	stack_add(&text, stack, facts->signal ? 0 : place, place);
}
