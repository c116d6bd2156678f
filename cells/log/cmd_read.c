/* How cell logs reads: one log cell, or those of all nodes. */
#include "cmd.h"

#include "core.cell.h"
#include "nucleus.cell.h"

#include <cell/internal/array.h>
#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>

/* A log cell that went away is asked again for as long as a start may take. */
#define FOLLOW_LOST_NS  (10 * SECOND_NS)
#define FOLLOW_PAUSE_MS 200
/* One of several nodes may be away for longer. */
#define FOLLOW_LONG_PAUSE_MS 2000
/* No attempt to reach another node takes longer: this one did. */
#define FOLLOW_STAYED_NS (5 * SECOND_NS)

int log_of(struct cell_call *call, const struct place *place, struct cell_call **ret_log)
{
	struct core_node_status status = { .log = "log" };
	int err = place->node ? 0 : core_status(call, &status);

	if (err)
		return err;
	/* A cell `log` may be known all the same: started now, it would have no lines. */
	if (!status.log[0])
		return cell_refuse(
			call, CELL_NOT_FOUND,
			"this node has no log cell (node.conf: log = log); without one "
			"cells write to log/ in the run directory");
	*ret_log = cell_to(call, place_name(call, place, status.log), 0);
	return 0;
}

/* ---- as it comes ----------------------------------------------------------- */

/* Who follows one log. */
struct follower {
	struct command *command;
	struct place place;
	struct log_query query; /* what is still wanted */
	const char *shown_node; /* before each line, or NULL */
	/* One of several: he never gives up, and says when he ends all the same. */
	unsigned *n_left;
	int done_fd;
};

/* Print what comes, and want what is behind it. *RET_CAME: there was something. */
static int follow_once(struct follower *follower, struct cell_call *call, bool *ret_came)
{
	const struct log_query query = follower->query;
	struct log_follow_cursor lines;
	const struct log_line *line;
	struct cell_call *log;
	int err = log_of(call, &follower->place, &log), end;

	*ret_came = false;
	if (err)
		return err;
	lines = log_follow(log, &query);
	while (!err && (line = log_follow_next(&lines))) {
		err = line_show(follower->command, follower->shown_node, line);
		follower->query.since_ns = line->at_ns + 1;
		follower->query.lines = 0;
		*ret_came = true;
	}
	end = log_follow_end(&lines);
	return err ? err : end;
}

/*
 * A log cell that died is back soon, and has read its files again: go on behind what was
 * seen. So is another node whose link was lost.
 */
static int follow(struct follower *follower, struct cell_call *call)
{
	uint64_t give_up_ns = 0;
	int err = 0;

	while (!err) {
		struct cell_arena_mark mark = cell_mark(call);
		uint64_t began_ns = clock_ns(CLOCK_MONOTONIC);
		bool has_come, is_late;

		err = follow_once(follower, call, &has_come);
		if (err != CELL_UNAVAILABLE)
			return err;
		if (!give_up_ns || has_come ||
		    clock_ns(CLOCK_MONOTONIC) - began_ns > FOLLOW_STAYED_NS) {
			give_up_ns = clock_ns(CLOCK_MONOTONIC) + FOLLOW_LOST_NS;
			if (follower->place.node)
				command_note(follower->command, "%s: %s; trying again",
					     follower->place.node, cell_error(call)->text);
		}
		is_late = clock_ns(CLOCK_MONOTONIC) >= give_up_ns;
		if (is_late && !follower->n_left)
			return err;
		cell_rewind(call, mark);
		err = cell_sleep_ms(call, is_late ? FOLLOW_LONG_PAUSE_MS : FOLLOW_PAUSE_MS);
	}
	return err;
}

/* ---- what there is --------------------------------------------------------- */

/* Nothing was said here: perhaps because the cell runs elsewhere, or there is none. */
static int none_explain(struct command *command, const struct place *place)
{
	struct cell_call *call = command_call(command);
	const char *elsewhere = NULL;

	if (place->cell[0] && !place->node) {
		int err = place_check_cell(call, place->cell);

		if (err)
			return err;
		elsewhere = place_elsewhere(call, place->cell);
	}
	if (elsewhere)
		command_note(command,
			     "no lines match on this node (for another node: cell logs %s)",
			     elsewhere);
	else
		command_note(command, "no lines match");
	return 0;
}

static int find(struct command *command, const struct place *place,
		const struct log_query *query)
{
	struct log_find_cursor lines;
	const struct log_line *line;
	struct cell_call *log;
	uint64_t n = 0;
	int err = log_of(command_call(command), place, &log), end;

	if (err)
		return err;
	lines = log_find(log, query);
	for (; !err && (line = log_find_next(&lines)); n++)
		err = line_show(command, NULL, line);
	end = log_find_end(&lines);
	if (err || end)
		return err ? err : end;
	return n == 0 ? none_explain(command, place) : 0;
}

int log_read(struct command *command, const struct place *place,
	     const struct log_query *query, bool is_followed)
{
	struct follower follower = { .command = command, .place = *place, .query = *query };
	struct cell_call *call = command_call(command);
	int err;

	if (!is_followed)
		return find(command, place, query);
	err = place->cell[0] && !place->node ? place_check_cell(call, place->cell) : 0;
	return err ? err : follow(&follower, call);
}

/* ---- all nodes ------------------------------------------------------------- */

/* Lines of several nodes, to be put in order. */
struct kept_line {
	struct log_line line;
	const char *node;
};

struct kept {
	struct kept_line *lines;
	size_t n, size;
};

static int keep(struct kept *kept, const char *node, const struct log_line *line)
{
	struct kept_line *copy;

	if (!array_reserve(kept->lines, kept->size, kept->n + 1))
		return -ENOMEM;
	copy = &kept->lines[kept->n];
	*copy = (struct kept_line){ *line, node };
	copy->line.cell = strdup(line->cell);
	copy->line.text = strdup(line->text);
	kept->n++;
	return copy->line.cell && copy->line.text ? 0 : -ENOMEM;
}

static void kept_free(struct kept *kept)
{
	for (size_t i = 0; i < kept->n; i++) {
		free((char *)kept->lines[i].line.cell);
		free((char *)kept->lines[i].line.text);
	}
	free(kept->lines);
}

static int by_time(const void *a, const void *b)
{
	const struct log_line *x = &((const struct kept_line *)a)->line;
	const struct log_line *y = &((const struct kept_line *)b)->line;

	if (x->at_ns != y->at_ns)
		return x->at_ns < y->at_ns ? -1 : 1;
	return x->number < y->number ? -1 : x->number > y->number;
}

/* What FOLLOWER's node has; from then on it wants what is behind that. */
static int find_there(struct follower *follower, struct kept *kept)
{
	struct cell_call *call = command_call(follower->command);
	const struct log_query query = follower->query;
	struct log_find_cursor lines;
	const struct log_line *line;
	struct cell_call *log;
	int err = log_of(call, &follower->place, &log), end;

	if (err)
		return err;
	lines = log_find(log, &query);
	follower->query.lines = 0;
	while (!err && (line = log_find_next(&lines))) {
		follower->query.since_ns = line->at_ns + 1;
		err = keep(kept, follower->shown_node, line);
	}
	end = log_find_end(&lines);
	return err ? cell_refuse(call, err, "no memory for %zu lines", kept->n) : end;
}

static int show_kept(struct command *command, struct kept *kept, size_t last)
{
	size_t from = last && kept->n > last ? kept->n - last : 0;
	int err = 0;

	if (kept->n)
		qsort(kept->lines, kept->n, sizeof kept->lines[0], by_time);
	for (size_t i = from; !err && i < kept->n; i++)
		err = line_show(command, kept->lines[i].node, &kept->lines[i].line);
	return err;
}

static void on_follow(struct cell_call *call, void *userdata)
{
	struct follower *follower = userdata;

	if (follow(follower, call) && !cell_call_is_cancelled(call))
		command_note(follower->command, "%s: %s", follower->shown_node,
			     cell_error(call)->text);
	--*follower->n_left;
	(void)eventfd_write(follower->done_fd, 1);
}

/* Until nobody follows any more. */
static int follow_all(struct command *command, struct follower *followers, size_t n)
{
	struct cell_call *call = command_call(command);
	int done_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK), err = 0;
	unsigned n_left = 0;

	if (done_fd < 0)
		return command_fail(command, -errno, "eventfd: %s", strerror(errno));
	for (size_t i = 0; !err && i < n; i++) {
		followers[i].n_left = &n_left;
		followers[i].done_fd = done_fd;
		err = cell_spawn_task(call, on_follow, &followers[i]);
		n_left += !err;
	}
	while (!err && n_left) {
		eventfd_t ignored;

		err = cell_wait_readable(call, done_fd);
		(void)eventfd_read(done_fd, &ignored);
	}
	/* Those that go on cannot be told to stop: they end with the process. */
	command->keeps_call = n_left > 0;
	return err;
}

int log_read_all(struct command *command, const struct log_query *query, bool is_followed)
{
	struct cell_call *call = command_call(command);
	struct follower *followers;
	struct nucleus_node_list nodes;
	struct kept kept = { 0 };
	size_t n = 0;
	int err = nucleus_nodes(call, &nodes);

	if (err)
		return err;
	followers = cell_arena_calloc(cell_arena(call), nodes.n_nodes, sizeof *followers);
	if (!followers)
		return no_memory(cell_error_slot(call), "%zu nodes", nodes.n_nodes);
	for (size_t i = 0; i < nodes.n_nodes; i++) {
		const char *node = nodes.nodes[i].name;
		int r;

		followers[n] = (struct follower){ .command = command,
						  .place = { .node = node },
						  .query = *query,
						  .shown_node = node };
		r = find_there(&followers[n], &kept);
		/* Who is away now may be back: then it is followed, which says so itself. */
		n += !r || r == CELL_UNAVAILABLE;
		if (r && !(is_followed && r == CELL_UNAVAILABLE))
			command_note(command, "%s: %s", node, cell_error(call)->text);
	}
	err = show_kept(command, &kept, query->lines);
	if (!err && kept.n == 0 && query->cell[0])
		err = place_check_cell(call, query->cell);
	if (!err && !is_followed && kept.n == 0)
		command_note(command, "no lines match");
	kept_free(&kept);
	return err || !is_followed ? err : follow_all(command, followers, n);
}
