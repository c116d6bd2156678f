#include "index.h"

#include "../package/package.h"
#include "config.h"
#include "mirror.h"

#include <cell/internal/guess.h>

int index_check_name(const char *name, struct cell_error *err)
{
	if (package_name_is_valid(name))
		return 0;
	return cell_fail(err, CELL_INVALID_ARGUMENT,
			 "the name '%.70s' %s; use a-z, 0-9 and '-', and start with a letter",
			 name, name[0] == '-' ? "looks like an option" : "is invalid");
}

int index_open(struct index *index, enum index_freshness freshness, struct cell_error *err)
{
	struct mirror mirror = mirror_of(index->address);
	struct cell_error why = { 0 };
	bool may_be_old;
	int r;

	index->snapshot = mirror_snapshot(&mirror);
	if (freshness == INDEX_OFFLINE && !index->snapshot)
		return cell_fail(
			err, CELL_UNAVAILABLE,
			"the index '%s' is not in the cache; run once without --offline",
			index->name);
	may_be_old = freshness == INDEX_RECENT && index->snapshot;
	if (freshness == INDEX_OFFLINE ||
	    (may_be_old && mirror_is_recent(&mirror, index->snapshot)))
		return 0;

	r = mirror_refresh(&mirror, &index->snapshot, &why);
	if (may_be_old && (r == CELL_UNAVAILABLE || r == CELL_DEADLINE_EXCEEDED)) {
		index->warning = string_format("using an old copy of the index '%s': %s",
					       index->name, why.text);
		return 0;
	}
	return r < 0 ? cell_fail(err, r, "index '%s': %s", index->name, why.text) : 0;
}

int indexes_open_named(struct indexes *ret_indexes, const char *name,
		       enum index_freshness freshness, struct cell_error *err)
{
	struct indexes indexes;
	int r = indexes_read(&indexes, err);

	if (r == 0 && !indexes.n)
		r = cell_fail(
			err, CELL_FAILED_PRECONDITION,
			"you have no index (run: cell registry index add NAME ADDRESS; --create makes a new one in a folder)");
	if (r == 0)
		r = indexes_select(&indexes, name, err);
	for (size_t i = 0; r == 0 && i < indexes.n; i++)
		r = index_open(&indexes.items[i], freshness, err);
	if (r == 0)
		*ret_indexes = indexes;
	return r;
}

int indexes_open(struct indexes *ret_indexes, enum index_freshness freshness,
		 struct cell_error *err)
{
	return indexes_open_named(ret_indexes, NULL, freshness, err);
}

static int fail_unknown(const struct indexes *indexes, const char *name,
			struct cell_error *err)
{
	struct guess guess = { .word = name };
	struct strings places = { 0 };

	for (size_t i = 0; i < indexes->n; i++) {
		size_t n;
		const struct snapshot_row *rows = snapshot_search(indexes->items[i].snapshot,
								  &(struct strings){ 0 }, &n);

		for (size_t k = 0; k < n; k++)
			guess_try(&guess, rows[k].name);
		strings_add(&places, indexes->items[i].name);
	}
	return cell_fail(err, CELL_NOT_FOUND, "no package '%s' in the index '%s'%s", name,
			 strings_join(&places, "' or '"),
			 guess.best ? string_format(" (did you mean '%s'?)", guess.best)
				    : "");
}

int indexes_find(const struct indexes *indexes, const char *index_name, const char *name,
		 const struct index **ret_index, struct listing *ret_listing,
		 struct cell_error *err)
{
	struct indexes selected = *indexes;
	const struct index *found = NULL;
	struct listing listing;
	int r = index_check_name(name, err);

	if (r == 0)
		r = indexes_select(&selected, index_name, err);
	if (r < 0)
		return r;
	for (size_t i = 0; i < selected.n; i++) {
		const struct index *index = &selected.items[i];

		r = snapshot_find(index->snapshot, name, &listing, err);
		if (r == CELL_NOT_FOUND)
			continue;
		if (r < 0)
			return cell_wrap(err, r, "the cache is damaged; remove %s",
					 mirror_of(index->address).snapshot_path);
		if (found)
			return cell_fail(
				err, CELL_ALREADY_EXISTS,
				"the indexes '%s' and '%s' both have '%s'; choose with --index, or with 'from INDEX' in " PACKAGE_FILE,
				found->name, index->name, name);
		found = index;
	}
	if (!found)
		return err ? fail_unknown(&selected, name, err) : CELL_NOT_FOUND;
	*ret_index = found;
	*ret_listing = listing;
	return 0;
}
