#include "plan.h"

#include <cell/internal/show.h>
#include <cell/internal/text.h>

#define TAR_BLOCK_BYTES 512

bool json_array_has(const json_t *array, const json_t *value)
{
	for (size_t i = 0; i < json_array_size(array); i++)
		if (json_equal(json_array_get(array, i), value))
			return true;
	return false;
}

static bool names_node(const char *word, const char *node)
{
	return word[0] == '@' && strcmp(word + 1, node) == 0;
}

bool without_has_node(const struct opts_list *without, const char *node)
{
	for (size_t i = 0; i < without->n; i++)
		if (names_node(without->items[i], node))
			return true;
	return false;
}

/* ---- saving ---- */

/* Each member has copies of what is replicated. This node's copies need not travel. */
struct server *plan_main(struct server *servers, size_t n, const char *own)
{
	struct server *chosen = NULL;

	for (size_t i = 0; i < n; i++)
		if (json_flag(servers[i].answer, "is_member") &&
		    (!chosen || strcmp(servers[i].name, own) == 0))
			chosen = &servers[i];
	return chosen;
}

/* The list has the place of each node's backup, so a restore need not unpack the file. */
uint64_t plan_offset(uint64_t bytes, uint64_t end)
{
	const uint64_t padding = -bytes % TAR_BLOCK_BYTES;

	return end - padding - bytes;
}

void plan_note_cache(json_t *contents, const char *cell, bool is_cache)
{
	if (!json_object_get(contents, "caches"))
		(void)json_object_set_new(contents, "caches", json_object());
	contents = json_object_get(contents, "caches");
	if (!json_is_false(json_object_get(contents, cell)))
		(void)json_object_set_new(contents, cell, json_boolean(is_cache));
}

void plan_add_node(json_t *contents, const char *node, bool is_main, const json_t *part,
		   uint64_t bytes, uint64_t end)
{
	json_t *left_out = json_object_get(contents, "left_out");
	json_t *row =
		json_pack("{s:s, s:b, s:I, s:I}", "node", node, "is_main", is_main, "offset",
			  (json_int_t)plan_offset(bytes, end), "bytes", (json_int_t)bytes);
	json_t *home = json_object_get(part, "home");
	const char *cell;
	json_t *is_cache;
	size_t i;

	json_object_foreach(json_object_get(part, "caches"), cell, is_cache)
		plan_note_cache(contents, cell, json_is_true(is_cache));
	if (home) {
		(void)json_object_set(row, "home", home);
		(void)json_object_set(contents, "home", home);
	}
	(void)json_array_append_new(json_object_get(contents, "nodes"), row);
	json_array_foreach(json_object_get(part, "cells"), i, row) {
		json_t *copy = json_copy(row);

		(void)json_object_set_new(copy, "cell",
					  json_sprintf("%s@%s", show_text(row, "cell"),
						       node));
		(void)json_array_append_new(json_object_get(contents, "cells"), copy);
	}
	json_array_foreach(json_object_get(part, "left_out"), i, row)
		if (!json_array_has(left_out, row))
			(void)json_array_append(left_out, row);
	(void)json_array_extend(json_object_get(contents, "programs"),
				json_object_get(part, "programs"));
}

static const json_t *gap_find(const json_t *contents)
{
	const json_t *row;
	size_t i;

	json_array_foreach(json_object_get(contents, "left_out"), i, row)
		if (json_flag(row, "is_gap"))
			return row;
	return NULL;
}

const char *plan_gap(const json_t *contents)
{
	const json_t *row = gap_find(contents);

	return row ? show_text(row, "what") : NULL;
}

const char *plan_gap_advice(const json_t *contents)
{
	return json_string_value(json_object_get(gap_find(contents), "advice"));
}

bool plan_is_of_one_region(const json_t *contents)
{
	return json_object_get(contents, "home") && plan_other_region(contents);
}

const char *plan_other_region(const json_t *contents)
{
	const json_t *row;
	size_t i;

	json_array_foreach(json_object_get(contents, "left_out"), i, row) {
		const char *region = text_after(show_text(row, "name"), LEFT_OUT_REGION);

		if (region)
			return region;
	}
	return NULL;
}

json_t *plan_wanted(json_t *offered, const json_t *offer)
{
	char *letters = calloc(json_array_size(offer) + 1, 1);
	json_t *wanted;

	if (!letters)
		return NULL;
	for (size_t i = 0; i < json_array_size(offer); i++) {
		const char *hash = json_string_value(json_array_get(offer, i));

		letters[i] = hash && json_object_get(offered, hash) ? 'n' : 'y';
		if (hash)
			(void)json_object_set_new(offered, hash, json_true());
	}
	wanted = json_string(letters);
	free(letters);
	return wanted;
}

const char *plan_moved(json_t *before, json_t *after)
{
	const char *old, *now;
	json_t *value;

	json_object_foreach(before, old, value) {
		if (json_object_get(after, old))
			continue;
		json_object_foreach(after, now, value)
			if (strcmp(strchrnul(old, ' '), strchrnul(now, ' ')) == 0)
				return old;
	}
	return NULL;
}

bool plan_share_a_server(json_t *a, json_t *b)
{
	const char *node;
	json_t *key;

	json_object_foreach(a, node, key)
		if (json_equal(key, json_object_get(b, node)))
			return true;
	return false;
}

/* ---- restoring ---- */

/* Until its first round, a new chain has only its base. The old one goes on meanwhile. */
static uint64_t chain_reach_ms(const json_t *head, uint64_t to_ms)
{
	const uint64_t last_ms = show_number(head, "last_ms");

	if (to_ms < show_number(head, "base_ms"))
		return 0;
	if (to_ms < show_number(head, "first_ms"))
		return show_number(head, "base_ms");
	return last_ms < to_ms ? last_ms : to_ms;
}

json_t *plan_chain(const json_t *heads, uint64_t to_ms, json_t **ret_rival)
{
	json_t *head, *best = NULL;
	uint64_t best_ms = 0;
	size_t i;

	json_array_foreach(heads, i, head) {
		const uint64_t reach_ms = chain_reach_ms(head, to_ms);

		if (!reach_ms || reach_ms < best_ms)
			continue;
		if (reach_ms == best_ms &&
		    show_number(head, "base_ms") < show_number(best, "base_ms"))
			continue;
		best = head;
		best_ms = reach_ms;
	}
	*ret_rival = NULL;
	json_array_foreach(heads, i, head)
		if (best && head != best &&
		    chain_reach_ms(head, to_ms) >= show_number(best, "base_ms") &&
		    !plan_share_a_server(json_object_get(head, "servers"),
					 json_object_get(best, "servers")))
			*ret_rival = head;
	return best;
}

/* WORD is a value of --without. */
static int without_check(const json_t *nodes, const char *word, struct cell_error *err)
{
	const json_t *row;
	size_t i;

	json_array_foreach(nodes, i, row) {
		if (!names_node(word, show_text(row, "node")))
			continue;
		if (!json_flag(row, "is_main"))
			return 0;
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "%s has the replicated tables: leave out another node",
				 word);
	}
	return cell_fail(err, CELL_NOT_FOUND,
			 "--without takes @NODE of a saved node, not '%s'", word);
}

static struct server *server_named(struct server *servers, size_t n, const char *name)
{
	for (size_t i = 0; i < n; i++)
		if (strcmp(servers[i].name, name) == 0)
			return &servers[i];
	return NULL;
}

/* The first server that has no saved node yet. */
static struct server *server_vacant(struct server *servers, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (!servers[i].saved)
			return &servers[i];
	return NULL;
}

/* The saved node ROW has rows that must stay in their region. */
static int home_assign(struct server *servers, size_t n, const json_t *row,
		       struct cell_error *err)
{
	const char *node = show_text(row, "node"), *home = show_text(row, "home");
	const struct server *namesake = server_named(servers, n, node);

	for (struct server *server = servers; server < servers + n; server++) {
		const bool is_free = namesake ? server == namesake : !server->saved;

		if (is_free && strcmp(show_text(server->answer, "region"), home) == 0) {
			server->saved = row;
			return 0;
		}
	}
	return cell_fail(
		err, CELL_FAILED_PRECONDITION,
		"the backup has rows whose home is '%s': the server that replaces %s needs region=%s in `labels` of its node.conf",
		home, node, home);
}

int plan_assign(struct server *servers, size_t n, const json_t *nodes,
		const struct opts_list *without, struct server **ret_main,
		struct cell_error *err)
{
	const json_t *row;
	size_t i;

	for (i = 0; i < without->n; i++) {
		int r = without_check(nodes, without->items[i], err);

		if (r < 0)
			return r;
	}
	json_array_foreach(nodes, i, row) {
		struct server *namesake = server_named(servers, n, show_text(row, "node"));

		if (namesake && !without_has_node(without, namesake->name))
			namesake->saved = row;
	}
	json_array_foreach(nodes, i, row)
		if (json_object_get(row, "home") && home_assign(servers, n, row, err) < 0)
			return CELL_FAILED_PRECONDITION;
	json_array_foreach(nodes, i, row) {
		const char *node = show_text(row, "node");
		struct server *server = server_vacant(servers, n);

		if (without_has_node(without, node) || server_named(servers, n, node) ||
		    json_object_get(row, "home"))
			continue;
		if (!server)
			return cell_fail(
				err, CELL_FAILED_PRECONDITION,
				"the backup has %zu nodes, and this mesh %zu server%s: add "
				"servers, or leave out the local state of a node with "
				"--without @NODE",
				json_array_size(nodes), n, n == 1 ? "" : "s");
		server->saved = row;
	}
	for (i = 0; i < n; i++)
		if (json_flag(servers[i].saved, "is_main")) {
			*ret_main = &servers[i];
			return 0;
		}
	return cell_fail(err, CELL_DATA_LOSS,
			 "the backup has no node with the replicated tables");
}

int plan_progress(const struct server *servers, size_t n, const char *id,
		  struct cell_error *err)
{
	const struct server *occupied = NULL;
	bool has_begun = false;

	for (size_t i = 0; i < n; i++) {
		const json_t *answer = servers[i].answer;
		const char *begun = show_text(answer, "id");

		if (json_flag(answer, "is_whole") && strcmp(begun, id) == 0)
			return PLAN_DATA_IS_WHOLE;
		if (json_flag(answer, "is_whole"))
			return cell_fail(err, CELL_FAILED_PRECONDITION,
					 "the restore of %s is not finished: run it again",
					 begun);
		has_begun |= *begun != '\0';
		if (!occupied && json_object_get(answer, "has"))
			occupied = &servers[i];
	}
	if (has_begun || !occupied)
		return 0;
	return cell_fail(err, CELL_ALREADY_EXISTS,
			 "%s has %s already; a mesh is restored only on new servers",
			 occupied->name, show_text(occupied->answer, "has"));
}
