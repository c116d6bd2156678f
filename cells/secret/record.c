#include "record.h"

#include "grants.h"

#include <cell/internal/memory.h>
#include <cell/internal/text.h>

#define ALNUM             "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
#define invalid(err, ...) cell_fail(err, CELL_INVALID_ARGUMENT, __VA_ARGS__)

int record_check_name(const char *name, struct cell_error *err)
{
	return cell_name_is_valid(name)
		       ? 0
		       : invalid(err,
				 "a secret's name has up to 63 lower-case letters, digits "
				 "and hyphens, such as stripe-key");
}

static bool is_word(const char *text, const char *characters, size_t max)
{
	return *text && !text[strspn(text, characters)] && strlen(text) <= max;
}

bool record_is_node(const char *name)
{
	return is_word(name, ALNUM "-_.", CELL_NAME_MAX);
}

/* MOUNT/PATH#FIELD. It becomes part of a URL. */
static bool is_in_vault(const char *place)
{
	size_t len = strspn(place, ALNUM "-_./@+=:");
	const char *slash = memchr(place, '/', len);

	return slash && slash > place && place[len - 1] != '/' && place[len] == '#' &&
	       !strstr(place, "..") &&
	       is_word(place + len + 1, ALNUM "-_./@+=: ", PLACE_MAX) &&
	       strlen(place) <= PLACE_MAX;
}

static int place_check(const struct secret_record *record, struct cell_error *err)
{
	switch (record->source) {
	case SECRET_SOURCE_FILE:
		return record->n_value || record->is_removed
			       ? 0
			       : invalid(err, "the value is empty");
	case SECRET_SOURCE_SYSTEMD:
		return is_word(record->place, ALNUM "-_.", PLACE_MAX)
			       ? 0
			       : invalid(err,
					 "a credential's name has letters, digits and - _ .");
	case SECRET_SOURCE_VAULT:
		return is_in_vault(record->place)
			       ? 0
			       : invalid(err,
					 "write a place in Vault as MOUNT/PATH#FIELD, such as "
					 "secret/shop#stripe");
	case SECRET_SOURCE_NODE:
		return record_is_node(record->place) ? 0
						     : invalid(err, "a copy needs its node");
	default: return invalid(err, "unknown source");
	}
}

int record_check(const struct secret_record *record, struct cell_error *err)
{
	if (record->n_value > VALUE_MAX_BYTES)
		return invalid(err, "a value has at most %d KiB", VALUE_MAX_BYTES >> 10);
	if (record->n_cells > GRANTS_MAX || record->n_nodes + record->n_leaving > GRANTS_MAX)
		return invalid(err, "a secret has at most %d cells, and as many nodes",
			       GRANTS_MAX);
	for (size_t i = 0; i < record->n_cells; i++)
		if (!cell_name_is_valid(record->cells[i]))
			return invalid(err,
				       "a cell's name has lower-case letters, digits and "
				       "hyphens; name other nodes with --node");
	for (size_t i = 0; i < record->n_nodes; i++)
		if (!record_is_node(record->nodes[i]))
			return invalid(err, "a node's name has letters, digits and - _ .");
	return record_check_name(record->name, err) ?: place_check(record, err);
}

bool names_change(const char *const **list, size_t *n, const char *name, bool adds,
		  struct cell_arena *arena)
{
	const char **fresh = cell_arena_calloc(arena, *n + 1, sizeof *fresh);
	size_t kept = 0;

	if (!fresh)
		return false;
	for (size_t i = 0; i < *n; i++)
		if (strcmp((*list)[i], name) != 0)
			fresh[kept++] = (*list)[i];
	if (adds)
		fresh[kept++] = name;
	strings_sort(fresh, kept);
	*list = fresh;
	*n = kept;
	return true;
}

static bool node_change(struct secret_record *record, const char *node, bool grants,
			bool forces, struct cell_arena *arena)
{
	return names_change(&record->nodes, &record->n_nodes, node, grants, arena) &&
	       names_change(&record->leaving, &record->n_leaving, node, !grants && !forces,
			    arena);
}

static int grants_edit(struct secret_record *record, const struct secret_edit *edit,
		       struct cell_arena *arena, struct cell_error *err)
{
	bool ok = true;

	if (edit->n_cells > GRANTS_MAX || edit->n_nodes > GRANTS_MAX)
		return invalid(err, "a secret has at most %d cells, and as many nodes",
			       GRANTS_MAX);
	/* A typo must not look like a revocation. */
	for (size_t i = 0; edit->revokes && i < edit->n_cells; i++)
		if (!strings_have(record->cells, record->n_cells, edit->cells[i]))
			return cell_fail(err, CELL_NOT_FOUND,
					 "%s is not granted to cell '%.63s'", record->name,
					 edit->cells[i]);
	for (size_t i = 0; edit->revokes && i < edit->n_nodes; i++)
		if (!strings_have(record->nodes, record->n_nodes, edit->nodes[i]) &&
		    !strings_have(record->leaving, record->n_leaving, edit->nodes[i]))
			return cell_fail(err, CELL_NOT_FOUND,
					 "%s is not granted to node '%.63s'", record->name,
					 edit->nodes[i]);
	for (size_t i = 0; ok && i < edit->n_cells; i++)
		ok = names_change(&record->cells, &record->n_cells, edit->cells[i],
				  !edit->revokes, arena);
	for (size_t i = 0; ok && i < edit->n_nodes; i++)
		ok = node_change(record, edit->nodes[i], !edit->revokes, edit->forces, arena);
	return ok ? 0 : no_memory(err, "grants");
}

static int remove_all(struct secret_record *record, bool forces, struct cell_arena *arena,
		      struct cell_error *err)
{
	while (record->n_nodes)
		if (!node_change(record, record->nodes[0], false, false, arena))
			return no_memory(err, "grants");
	*record = (struct secret_record){ .name = record->name,
					  .place = "",
					  .changed_ms = record->changed_ms,
					  .n_leaving = forces ? 0 : record->n_leaving,
					  .leaving = record->leaving,
					  .is_removed = true,
					  .is_shared = record->is_shared,
					  .granted_ms = record->granted_ms };
	return 0;
}

int record_edit(struct secret_record *record, const struct secret_edit *edit,
		struct cell_arena *arena, struct cell_error *err)
{
	if (edit->removes)
		return remove_all(record, edit->forces, arena, err);
	if (record->source == SECRET_SOURCE_NODE)
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "%s is a copy; change it on node %s, or first run: "
				 "cell secret remove %s",
				 record->name, record->place, record->name);
	if (edit->sets && edit->source == SECRET_SOURCE_NODE)
		return invalid(err, "only another node makes a copy");
	if (record->is_shared && edit->sets &&
	    (edit->source != SECRET_SOURCE_FILE || edit->is_local))
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "all servers share %s; to keep it on this node only, first "
				 "run: cell secret remove %s",
				 record->name, record->name);
	if (edit->shares && record->source != SECRET_SOURCE_FILE)
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "%s comes from Vault or systemd; set it so on each server",
				 record->name);
	record->is_shared |= edit->shares;
	if (edit->sets) {
		bool is_file = edit->source == SECRET_SOURCE_FILE;

		if (record->is_removed)
			record->n_cells = 0;
		record->is_removed = false;
		record->source = edit->source;
		record->place = is_file ? "" : edit->place;
		record->value = edit->value;
		record->n_value = is_file ? edit->n_value : 0;
	}
	return grants_edit(record, edit, arena, err) ?: record_check(record, err);
}

static uint64_t time_after(uint64_t before_ms, uint64_t now_ms)
{
	return now_ms > before_ms ? now_ms : before_ms + 1;
}

int record_stamp(struct secret_record *record, const struct secret_record *before,
		  const struct secret_edit *edit, uint64_t now_ms, struct cell_arena *arena, struct cell_error *err)
{
	bool is_fresh =
		edit->removes || before->is_removed || (edit->shares && !before->is_shared);

	if (is_fresh || edit->sets)
		record->changed_ms = time_after(before->changed_ms, now_ms);
	if (!is_fresh && !edit->n_cells)
		return 0;
	record->granted_ms = time_after(before->granted_ms, now_ms);
	return grants_note(record, is_fresh ? NULL : before, edit, arena, err);
}

/* At the same time, the removal wins, or else the greater value. */
static bool has_newer_value(const struct secret_record *a, const struct secret_record *b)
{
	if (a->changed_ms != b->changed_ms)
		return a->changed_ms > b->changed_ms;
	if (a->is_removed || b->is_removed)
		return !b->is_removed;
	if (a->n_value != b->n_value)
		return a->n_value > b->n_value;
	return a->n_value && memcmp(a->value, b->value, a->n_value) > 0;
}

int record_merge(struct secret_record *record, const struct secret_record *theirs,
		 struct cell_arena *arena, struct cell_error *err)
{
	bool takes_value = has_newer_value(theirs, record);
	const int r = grants_merge(record, theirs, arena, err);

	if (r < 0)
		return r;
	if (takes_value) {
		record->changed_ms = theirs->changed_ms;
		record->is_removed = theirs->is_removed;
		record->is_kept = theirs->is_kept;
		record->value = theirs->value;
		record->n_value = theirs->is_removed ? 0 : theirs->n_value;
	}
	while (record->is_removed && record->n_nodes)
		if (!node_change(record, record->nodes[0], false, false, arena))
			return no_memory(err, "grants");
	return takes_value || r > 0;
}

size_t value_trimmed_len(const uint8_t *value, size_t len)
{
	size_t end = len;

	if (!end || value[--end] != '\n')
		return len;
	end -= end && value[end - 1] == '\r';
	for (size_t i = 0, n; i < end; i += n) {
		n = utf8_read((const char *)value + i, end - i, NULL);
		if (!n || (value[i] < ' ' && value[i] != '\t'))
			return len;
	}
	return end;
}

struct cell_bytes value_trim(struct cell_bytes value)
{
	bool has_mark = value.len >= 3 && memcmp(value.at, "\xef\xbb\xbf", 3) == 0;

	for (size_t i = 3, n; has_mark && i < value.len; i += n) {
		n = utf8_read((const char *)value.at + i, value.len - i, NULL);
		has_mark = n && value.at[i];
	}
	if (has_mark)
		value = (struct cell_bytes){ .at = value.at + 3, .len = value.len - 3 };
	value.len = value_trimmed_len(value.at, value.len);
	return value;
}
