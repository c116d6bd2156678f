#include "keep.h"

#include "made.h"

#include "gateway_alarms.cell.h"

#include <cell/internal/path.h>
#include <cell/internal/text.h>

#define HISTORY_FILE      "gateway/history"
#define HISTORY_MAX_BYTES (1 << 20)
#define MARK_MS           10000

/* A full disk or an older gateway must not fail the backup. */
void keep_mark(struct command *command)
{
	(void)gateway_alarms_mark(cell_within_ms(command_call(command), MARK_MS));
}

bool keep_is_older(struct command *command, const char *statedir)
{
	struct cell_error ignored;
	size_t len;
	char *text;

	if (path_read(command_text(command, "%s/" HISTORY_FILE, statedir), HISTORY_MAX_BYTES,
		      cell_arena(command_call(command)), &text, &len, &ignored) < 0)
		return false;
	return starts_with(text, "lost ") && !starts_with(text, "lost 0\n");
}

static bool is_ours(const struct target *target, const struct place *place, const char *name)
{
	const struct maker own = maker_of_node(target), maker = maker_of_backup(place, name);

	return maker_is_same(&own, &maker);
}

/* Add to LACKS, as names_expired() takes it. A file without a list is like no other. */
static void lack_note(json_t *lacks, const struct place *place, const char *name)
{
	json_auto_t *contents = maker_read_contents(place, name);
	const char *lack = contents ? contents_lacks(place->command, contents) : name;

	if (lack)
		(void)json_object_set_new_nocheck(lacks, name, json_string_nocheck(lack));
}

/* Any server may have saved the mesh. */
static bool is_related(const struct target *target, const char *name)
{
	if (target->options->mesh)
		return name_is_of_mesh(name);
	return name_is_by(name, target->node, false);
}

void keep_find_expired(const struct target *target, const char **names, size_t *n)
{
	const char *newest = target->remote ? target->remote->name : base_name(target->path);
	const char *first = NULL, *last = NULL, *lost = NULL, *made = made_read(target);
	const struct place place = { .command = target->command,
				     .folder = target->folder,
				     .s3 = target->remote ? &target->remote->s3 : NULL,
				     .call = command_call(target->command) };
	json_auto_t *lacks = json_object();
	const char *older = target->older;
	size_t n_ours = 0, n_others = 0;

	if (!target->options->mesh && keep_is_older(target->command, target->statedir))
		older = target->node;
	if (older) {
		backup_warn(
			target->command,
			"--keep removes nothing: %s has the alarm older-state, and an earlier "
			"backup may have its lost data; see Older state in cell-gateway(8)",
			older);
		*n = 0;
		return;
	}
	lack_note(lacks, &place, newest);
	for (size_t i = 0; i < *n; i++) {
		if (strcmp(names[i], newest) == 0)
			continue;
		if (name_is_backup_of(names[i], target->stem) &&
		    is_ours(target, &place, names[i])) {
			if (made && !made_has(made, made_time(target, names[i]))) {
				lost = names[i];
				continue;
			}
			lack_note(lacks, &place, names[i]);
			names[n_ours++] = names[i];
		} else if (is_related(target, names[i])) {
			last = names[i];
			if (!n_others++)
				first = last;
		}
	}
	if (n_others)
		backup_warn(
			target->command,
			"--keep leaves %zu backup%s that this node has not made, or cannot "
			"read: %s%s%s; move or remove old ones by hand",
			n_others, n_others == 1 ? "" : "s", first,
			n_others == 1 ? "" : " to ", n_others == 1 ? "" : last);
	if (lost)
		backup_warn(
			target->command,
			"the node's state may have gone back: --keep leaves the backups that it "
			"does not remember, up to %s; move them away, and restore one only if you "
			"miss its data; see Older state in cell-gateway(8)",
			lost);
	if (lost && strcmp(made_time(target, lost), target->made_before) > 0)
		n_ours = 0;
	*n = names_expired(names, n_ours, target->stem, newest, target->options->keep, lacks);
}

/* The backups of one maker that have one stem. */
struct series {
	const char *newest;
	size_t stem_len;
	struct maker maker;
};

/* A restore may have changed the key, and old backups have no word. So SERIES learns. */
static bool series_take(struct series *series, const struct series *older)
{
	if (series->stem_len != older->stem_len ||
	    strncmp(series->newest, older->newest, series->stem_len) != 0 ||
	    !maker_is_same(&series->maker, &older->maker))
		return false;
	if (older->maker.key.len)
		series->maker.key = older->maker.key;
	if (older->maker.word.len)
		series->maker.word = older->maker.word;
	return true;
}

int keep_find_newest(const struct place *place, const char *const *names, size_t n,
		     const char **ret_name)
{
	struct command *command = place->command;
	struct series *all = command_alloc(command, (n + 1) * sizeof *all);
	json_auto_t *lacks = json_object();
	size_t n_series = 0;

	for (size_t i = n; i--;) {
		struct series next = { .newest = names[i],
				       .stem_len = name_stem_len(names[i]) };
		size_t k = 0;

		if (!next.stem_len)
			continue;
		next.maker = maker_of_backup(place, names[i]);
		lack_note(lacks, place, names[i]);
		while (k < n_series && !series_take(&all[k], &next))
			k++;
		if (k == n_series)
			all[n_series++] = next;
	}
	if (n_series < 2)
		return names_newest(names, n, lacks, ret_name, &command->error);
	for (size_t k = 0; k < n_series; k++)
		backup_warn(command, "the newest backup of one node or mesh is %s",
			    all[k].newest);
	return command_fail(
		command, CELL_INVALID_ARGUMENT,
		"the folder has backups of several nodes or meshes, or some that do not show their maker: add one of these names to the URL");
}
