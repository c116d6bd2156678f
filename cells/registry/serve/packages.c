/*
 * Serves what the owner has shared. The folder `shared` has the file `indexes`, and a Source
 * for each release, named by the hash of its tag. Each is an encoded message, and is read
 * anew for each call: so the cell holds nothing while it is idle.
 */
#include "registry.h"

#include "../base/disk.h"
#include "../index/search.h"
#include "../package/shared.h"
#include "../resolve/resolve.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <fcntl.h>
#include <stdio.h>

#define SHARED    "/shared"
#define STAGED    "/shared.new"
#define INDEXES   "indexes"
#define WORDS_MAX 64

struct query {
	const struct registry *registry;
	enum question question;
	const void *in;
	void *out;
	struct registry_indexes shared;
	struct indexes indexes;
};

static int shared_read(const struct query *query, const char *name,
		       const struct cell_message_type *type, void *message,
		       struct cell_error *err)
{
	const char *path = string_concat(query->registry->state, SHARED "/", name);
	char *bytes;
	size_t len;
	int r = path_read(path, SHARED_MAX_BYTES, memory_arena(), &bytes, &len, err);

	if (r == 0 &&
	    message_decode(memory_arena(), type,
			   (struct cell_bytes){ .at = (uint8_t *)bytes, .len = len }, message,
			   NULL) < 0)
		return cell_fail(err, CELL_DATA_LOSS,
				 "%s is damaged; run: cell registry share", path);
	return r;
}

static const char *or_null(const char *text)
{
	return text[0] ? text : NULL;
}

static int on_lookup(void *userdata, const char *index, const char *name,
		     const char **ret_index, struct listing *ret_listing,
		     struct cell_error *err)
{
	const struct query *query = userdata;
	const struct index *found;
	int r = indexes_find(&query->indexes, index, name, &found, ret_listing, err);

	if (r == 0)
		*ret_index = found->name;
	return r;
}

static struct registry_release release_of(const struct release *release, const char *index)
{
	struct registry_package_name *needs = memory_alloc(release->n_needs * sizeof *needs);

	for (size_t i = 0; i < release->n_needs; i++)
		needs[i] = (struct registry_package_name){ release->needs[i].name,
							   release->needs[i].version,
							   release->needs[i].index };
	return (struct registry_release){ .name = release->name,
					  .version = release->version,
					  .index = index,
					  .signer = release->signer,
					  .tree_hash = release->tree_hash,
					  .tag_hash = release->tag_hash,
					  .is_offered = release_is_offered(release),
					  .needs = needs,
					  .n_needs = release->n_needs };
}

static int search(const struct query *query, struct cell_error *err)
{
	const struct registry_search_request *in = query->in;
	struct registry_package *items;
	struct hits hits;

	if (in->n_words > WORDS_MAX)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "search for at most %d words",
				 WORDS_MAX);
	hits = indexes_search(&query->indexes,
			      &(struct strings){ (const char **)in->words, in->n_words });
	items = memory_alloc(hits.n * sizeof *items);
	for (size_t i = 0; i < hits.n; i++)
		items[i] =
			(struct registry_package){ .name = hits.items[i].row.name,
						   .version = hits.items[i].row.version,
						   .index = hits.items[i].index,
						   .summary = hits.items[i].row.summary,
						   .keywords = hits.items[i].row.keywords };
	*(struct registry_packages *)query->out =
		(struct registry_packages){ .packages = items, .n_packages = hits.n };
	return 0;
}

static struct registry_package package_of(const struct listing *listing, const char *index)
{
	const struct release *latest = listing_latest(listing);
	size_t n = listing->n_releases;
	struct registry_release *releases = memory_alloc(n * sizeof *releases);

	for (size_t i = 0; i < n; i++)
		releases[n - 1 - i] = release_of(&listing->releases[i], index);
	return (struct registry_package){ .name = listing->name,
					  .version = latest ? latest->version : "",
					  .index = index,
					  .summary = listing->summary,
					  .keywords = listing->keywords,
					  .license = listing->license,
					  .address = listing->address,
					  .releases = releases,
					  .n_releases = n };
}

static int select_all(struct query *query, const struct release *release, const char *index,
		      struct cell_error *err)
{
	struct dependency wanted = { release->name, release->version, index, 0 };
	const struct package root = { .dependencies = &wanted, .n_dependencies = 1 };
	struct resolution resolution = {
		.root = &root, .root_label = "request", .lookup = on_lookup, .userdata = query
	};
	struct registry_releases *out = query->out;
	struct registry_release *items = NULL;
	struct lock lock = { 0 };
	int r = resolve(&resolution, &lock, err);

	for (size_t i = 0; r == 0 && i < lock.n; i++)
		array_add(items, out->n_releases,
			  release_of(&lock.pins[i]->release, lock.pins[i]->index));
	out->releases = items;
	return r;
}

static int read_source(const struct query *query, const struct release *release,
		       struct cell_error *err)
{
	struct tree tree;
	struct tag tag;
	int r = shared_read(query, release->tag_hash, &registry_source_type, query->out, err);

	if (r == -ENOENT)
		return cell_fail(err, CELL_NOT_FOUND,
				 "node %s does not share %s %s; add %s@%s to `cell registry "
				 "share` there",
				 query->registry->node, release->name, release->version,
				 release->name, release->version);
	return r < 0 ? r : shared_to_source(query->out, release, &tag, &tree, err);
}

static int answer_by_name(struct query *query, struct cell_error *err)
{
	const struct registry_package_name *in = query->in;
	const struct release *release;
	struct listing listing;
	const char *index;
	int r = on_lookup(query, or_null(in->index), in->name, &index, &listing, err);

	if (r != 0)
		return r;
	if (query->question == ASK_SHOW) {
		*(struct registry_package *)query->out = package_of(&listing, index);
		return 0;
	}
	/* A yanked release still serves those who have locked it. */
	release =
		query->question == ASK_SOURCE ? listing_release(&listing, in->version) : NULL;
	if (!release)
		r = listing_choose(&listing, or_null(in->version), &release, err);
	if (r != 0)
		return r;
	return query->question == ASK_SOURCE ? read_source(query, release, err)
					     : select_all(query, release, index, err);
}

static int job_answer(void *userdata, struct cell_error *err)
{
	struct query *query = userdata;
	int r = shared_read(query, INDEXES, &registry_indexes_type, &query->shared, err);

	if (r == -ENOENT || (r == 0 && !query->shared.n_indexes))
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "node %s shares no index; run there: cell registry share",
				 query->registry->node);
	if (r == 0 && query->question == ASK_INDEXES) {
		*(struct registry_indexes *)query->out = query->shared;
		return 0;
	}
	if (r == 0)
		r = shared_to_indexes(&query->shared, &query->indexes, err);
	if (r < 0)
		return r;
	return query->question == ASK_SEARCH ? search(query, err)
					     : answer_by_name(query, err);
}

int packages_ask(struct registry *registry, struct cell_call *call, enum question question,
		 const void *in, void *out)
{
	struct query query = {
		.registry = registry, .question = question, .in = in, .out = out
	};

	return work_run(registry, call, cell_arena(call), job_answer, &query);
}

/* ---- Share: into a new folder, which then takes the place of the old one ---- */

struct delivery {
	const char *state;
	const struct registry_shared *item;
};

static int job_store(void *userdata, struct cell_error *err)
{
	const struct delivery *delivery = userdata;
	const struct registry_source *source = delivery->item->source;
	const char *staged = string_concat(delivery->state, STAGED);
	const char *name = source ? text_hash(source->tag, source->n_tag) : INDEXES;
	struct cell_bytes bytes;
	int r = source ? 0 : path_remove(staged, err);

	if (!source == !delivery->item->indexes)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "an item has indexes or a source");
	bytes = source ? message_encode(memory_arena(), &registry_source_type, source)
		       : message_encode(memory_arena(), &registry_indexes_type,
					delivery->item->indexes);
	if (!bytes.at)
		return cell_fail(err, -ENOMEM, "no memory for %s", name);
	return r < 0 ? r
		     : path_write(string_concat(staged, "/", name), bytes.at, bytes.len, err);
}

static int job_switch(void *userdata, struct cell_error *err)
{
	const char *state = ((const struct delivery *)userdata)->state;
	const char *staged = string_concat(state, STAGED),
		   *shared = string_concat(state, SHARED);

	if (!path_exists(string_concat(staged, "/" INDEXES)))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "the first item must have the indexes");
	if (renameat2(AT_FDCWD, staged, AT_FDCWD, shared, RENAME_EXCHANGE) == 0)
		return folder_sync(state, err) ?: path_remove(staged, err);
	return path_remove(shared, err) ?: path_rename(staged, shared, err);
}

int packages_share(struct registry *registry, struct cell_call *call,
		   struct registry_shared_source *in)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena scratch = { 0 };
	struct delivery delivery = { .state = registry->state };
	int err = 0;

	if (registry->is_sharing)
		return cell_refuse(call, CELL_ABORTED, "another command is sharing packages");
	registry->is_sharing = true;
	while (!err && (delivery.item = registry_shared_recv(in))) {
		err = work_run(registry, call, &scratch, job_store, &delivery);
		cell_arena_reset(&scratch);
	}
	if (!err)
		err = cell_call_is_cancelled(call)
			      ? CELL_CANCELLED
			      : work_run(registry, call, &scratch, job_switch, &delivery);
	registry->is_sharing = false;
	return err;
}
