#include "shared.h"

#include "../index/snapshot.h"
#include "package.h"

#include <string.h>

struct registry_indexes shared_of_indexes(const struct indexes *indexes)
{
	struct registry_indexes_index *items = memory_alloc(indexes->n * sizeof *items);

	for (size_t i = 0; i < indexes->n; i++) {
		const struct snapshot *snapshot = indexes->items[i].snapshot;

		items[i].name = indexes->items[i].name;
		items[i].snapshot = (const uint8_t *)snapshot->start;
		items[i].n_snapshot = (size_t)(snapshot->end - snapshot->start);
	}
	return (struct registry_indexes){ .indexes = items, .n_indexes = indexes->n };
}

struct registry_source shared_of_source(const char *tag, const struct tree *tree)
{
	struct registry_source_file *files = memory_alloc(tree->n * sizeof *files);

	for (size_t i = 0; i < tree->n; i++)
		files[i] = (struct registry_source_file){
			.path = tree->entries[i].path,
			.mode = tree->entries[i].kind,
			.content = (const uint8_t *)tree->entries[i].content,
			.n_content = tree->entries[i].size_bytes,
		};
	return (struct registry_source){ .tag = (const uint8_t *)tag,
					 .n_tag = strlen(tag),
					 .files = files,
					 .n_files = tree->n };
}

static const char *text_of(const uint8_t *bytes, size_t len)
{
	return len ? string_copy_n((const char *)bytes, len) : "";
}

int shared_to_indexes(const struct registry_indexes *message, struct indexes *ret_indexes,
		      struct cell_error *err)
{
	struct indexes indexes = { 0 };

	for (size_t i = 0; i < message->n_indexes; i++) {
		const struct registry_indexes_index *item = &message->indexes[i];
		const struct index index = {
			.name = item->name,
			.address = "",
			.snapshot = snapshot_parse(text_of(item->snapshot, item->n_snapshot),
						   item->n_snapshot),
		};

		if (!package_name_is_valid(index.name) || !index.snapshot)
			return cell_fail(err, CELL_DATA_LOSS, "a shared index is damaged");
		array_add(indexes.items, indexes.n, index);
	}
	*ret_indexes = indexes;
	return 0;
}

int shared_to_source(const struct registry_source *message, const struct release *release,
		     struct tag *ret_tag, struct tree *ret_tree, struct cell_error *err)
{
	struct tree tree = { 0 };
	int r = release_verify(release, text_of(message->tag, message->n_tag), ret_tag, err);

	for (size_t i = 0; r == 0 && i < message->n_files && i <= TREE_ENTRIES_MAX; i++) {
		const struct registry_source_file *file = &message->files[i];

		array_add(tree.entries, tree.n,
			  (struct tree_entry){ file->path, file->mode, NULL, file->n_content,
					       text_of(file->content, file->n_content) });
	}
	if (r == 0)
		r = tree_check(&tree, err);
	if (r == 0)
		r = tree_check_links(&tree, err);
	if (r == 0 && strcmp(tree_hash(&tree), release->tree_hash) != 0)
		return cell_fail(err, CELL_DATA_LOSS,
				 "the shared files of %s %s differ from the signed tree",
				 release->name, release->version);
	*ret_tree = tree;
	return r;
}
