/*
 * A copy of a node or mesh holds back what would leave it; see cell-restore(1).
 *
 * cellcore keeps the mark, and starts no cell with a network that it does not know to be
 * safe. Those that it starts ask here before they send: `[copy] part` in cell-facts(5).
 */
#pragma once

#include <cell/cell.h>
#include <held.cell.h>
#include <string.h>

/* In the state directory. Backups have it. It is one line: the text of the mark. */
#define HELD_FOLDER "backup.shipped"
#define HELD_FILE   HELD_FOLDER "/held"

#define HELD_COPY         "copy"
#define HELD_EGRESS       "egress"
#define HELD_SCHEDULES    "schedules"
#define HELD_CERTIFICATES "certificates"
#define HELD_NETWORK      "network"
#define HELD_PARTS                                                                           \
	"mail payments chain " HELD_EGRESS " " HELD_SCHEDULES " " HELD_CERTIFICATES          \
	" " HELD_NETWORK
#define HELD_ALL       HELD_COPY " " HELD_PARTS
#define HELD_TEXT_SIZE 256

/* The servers share the text as the setting of this cell. */
#define HELD_SETTING "nucleus"

/* A part follows. */
#define HELD_RELEASE "cell restore --release "
/* A cell whose work is held asks again so often. */
#define HELD_POLL_MS 2000

/* Whether the TEXT of a mark has WORD. Pure. */
static inline bool held_has(const char *text, const char *word)
{
	while (*(text += strspn(text, " "))) {
		const size_t len = strcspn(text, " ");

		if (len == strlen(word) && memcmp(text, word, len) == 0)
			return true;
		text += len;
	}
	return false;
}

/* Ask cellcore. The results lie in CALL. One of an earlier release has no mark. */
static inline int held_read(struct cell_call *call, struct held_mark *ret_mark)
{
	static struct cell_ref core = { .cell = "core" };
	const int err = cell_invoke(call, &core, &held_methods[0],
				    &(struct common_empty){ 0 }, ret_mark);

	if (err != CELL_UNIMPLEMENTED)
		return err;
	*ret_mark = (struct held_mark){ .text = "" };
	return 0;
}

/* Mark this node. CELL_UNIMPLEMENTED: cellcore has an earlier release. */
static inline int held_write(struct cell_call *call, const char *text)
{
	static struct cell_ref core = { .cell = "core" };

	return cell_invoke(call, &core, &held_methods[1], &(struct held_mark){ .text = text },
			   &(struct common_empty){ 0 });
}

/* Whether this node holds PART. After an error, send nothing. */
static inline int held_ask(struct cell_call *call, const char *part, bool *ret_is_held)
{
	struct held_mark mark;
	const int err = held_read(call, &mark);

	if (!err)
		*ret_is_held = held_has(mark.text, part);
	return err;
}

/* CELL_FAILED_PRECONDITION with advice, if it does. */
static inline int held_check(struct cell_call *call, const char *part)
{
	bool is_held = true;
	const int err = held_ask(call, part, &is_held);

	if (err || !is_held)
		return err;
	return cell_refuse(call, CELL_FAILED_PRECONDITION,
			   "this is a copy, which holds %s; to end that, run: " HELD_RELEASE
			   "%s",
			   part, part);
}
