#include "inventory.h"

#include "../base/text.h"
#include "../package/rights.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <limits.h>
#include <sodium.h>
#include <stdlib.h>

/* A few bytes can stand for a large struct. */
#define DECODED_MAX_BYTES ((size_t)96 << 20)

#define refuse(err, ...)  cell_fail(err, CELL_PERMISSION_DENIED, __VA_ARGS__)
#define invalid(err, ...) cell_fail(err, CELL_INVALID_ARGUMENT, __VA_ARGS__)

void piece_hash(const void *bytes, size_t len, uint8_t ret_hash[static PIECE_HASH_BYTES])
{
	(void)crypto_generichash(ret_hash, PIECE_HASH_BYTES, bytes, len, NULL, 0);
}

bool piece_matches(const struct piece *piece, const void *bytes)
{
	uint8_t hash[PIECE_HASH_BYTES];

	piece_hash(bytes, piece->place.size_bytes, hash);
	return memcmp(hash, piece->hash, sizeof hash) == 0;
}

static bool is_text(const char *text)
{
	return strlen(text) <= TREE_PATH_MAX && (!text[0] || text_is_printable(text));
}

/* Whether PATH only leads down: none of its names is "", "." or "..". */
static bool leads_down(const char *path)
{
	for (;; path++) {
		size_t len = strcspn(path, "/");

		if (len > NAME_MAX || (len <= 2 && strspn(path, ".") == len))
			return false;
		path += len;
		if (!*path)
			return true;
	}
}

bool path_is_system(const char *path)
{
	return (text_after(path, "/usr/") || text_after(path, "/bin/") ||
		text_after(path, "/lib/") || text_after(path, "/lib64/")) &&
	       leads_down(path + 1);
}

static int check_link(const struct registry_entry *entry, struct cell_error *err)
{
	const struct tree_entry link = { entry->path, TREE_LINK, NULL, strlen(entry->target),
					 entry->target };

	if (!is_text(entry->target))
		return invalid(err, "the link '%.100s' has an invalid target", entry->path);
	if (path_is_system(entry->target) || !tree_link_fault(&link))
		return 0;
	if (strstr(entry->path, "/bin/python"))
		return refuse(err,
			      "the link '%.40s' leads to '%.60s', which servers lack; make that "
			      "environment again with /usr/bin/python3 -m venv",
			      entry->path, entry->target);
	return refuse(
		err,
		"the link '%.70s' leads to '%.70s'; a link must be relative and stay in "
		"the cell's folder, or point into /usr",
		entry->path, entry->target);
}

int entry_check(const struct registry_entry *entry, struct cell_error *err)
{
	bool is_file = entry->mode == TREE_FILE || entry->mode == TREE_PROGRAM;
	uint64_t n_pieces = (entry->size_bytes + PIECE_BYTES - 1) / PIECE_BYTES;
	char shown[100];

	if (!is_text(entry->path))
		return invalid(err,
			       "the path '%s' is too long, or has a control character or "
			       "invalid UTF-8",
			       cell_log_quote(shown, sizeof shown, entry->path));
	if (!leads_down(entry->path))
		return refuse(err, "the path '%.100s' is not below the cell's folder",
			      entry->path);
	if (!is_file && entry->mode != TREE_FOLDER && entry->mode != TREE_LINK)
		return invalid(err, "'%.100s' is not a file, a folder or a link",
			       entry->path);
	if (entry->size_bytes > (is_file ? BUNDLE_MAX_BYTES : 0) ||
	    entry->n_hashes != n_pieces * PIECE_HASH_BYTES)
		return invalid(err, "'%.100s' has an invalid size", entry->path);
	return entry->mode == TREE_LINK ? check_link(entry, err) : 0;
}

static int by_path(const void *path, const void *entry)
{
	return strcmp(path, ((const struct registry_entry *)entry)->path);
}

const struct registry_entry *inventory_find(const struct registry_inventory *content,
					    const char *path)
{
	return content->n_entries ? bsearch(path, content->entries, content->n_entries,
					    sizeof *content->entries, by_path)
				  : NULL;
}

static int check_place(const struct registry_inventory *content, size_t i,
		       struct cell_error *err)
{
	const char *path = content->entries[i].path, *slash = strrchr(path, '/');
	const char *rest = text_after(path, content->cell);
	const struct registry_entry *parent;
	char folder[TREE_PATH_MAX + 1];

	if (i > 0 && strcmp(content->entries[i - 1].path, path) >= 0)
		return invalid(err, "'%.100s' occurs twice, or is out of order", path);
	/* The second would claim that somebody has signed the cell. */
	if (rest && (strcmp(rest, ".cell") == 0 || strcmp(rest, ".cell.signer") == 0))
		return refuse(err, "the name '%s' is reserved", path);
	if (!slash)
		return 0;
	*(char *)mempcpy(folder, path, (size_t)(slash - path)) = '\0';
	parent = inventory_find(content, folder);
	return parent && parent->mode == TREE_FOLDER
		       ? 0
		       : refuse(err, "'%.100s' is not in a folder of the bundle", path);
}

static int add_pieces(struct inventory *inventory, const struct registry_entry *entry,
		      struct cell_error *err)
{
	const uint8_t *hash = entry->hashes;

	inventory->size_bytes += entry->size_bytes;
	if (inventory->size_bytes > BUNDLE_MAX_BYTES)
		return cell_fail(err, CELL_RESOURCE_EXHAUSTED,
				 "the bundle is too large; the limit is %d GiB",
				 (int)(BUNDLE_MAX_BYTES >> 30));
	for (uint64_t at = 0; at < entry->size_bytes; at += PIECE_BYTES) {
		uint64_t left = entry->size_bytes - at;
		uint32_t size = (uint32_t)(left < PIECE_BYTES ? left : PIECE_BYTES);

		array_add(inventory->pieces, inventory->n_pieces,
			  (struct piece){ { entry->path, at, size }, hash });
		hash += PIECE_HASH_BYTES;
	}
	return 0;
}

/* A command's or a library's name, or its path. */
static bool is_system_name(const char *name)
{
	return is_text(name) && (!strchr(name, '/') || path_is_system(name));
}

static bool needs_are_valid(const struct registry_inventory *content)
{
	bool ok = is_text(content->architecture) && is_system_name(content->interpreter) &&
		  is_text(content->interpreter_version) &&
		  content->n_libraries <= INVENTORY_NEEDS_MAX;

	for (size_t i = 0; ok && i < content->n_libraries; i++) {
		const struct registry_library *library = &content->libraries[i];

		ok = is_system_name(library->name) &&
		     library->n_versions + library->n_folders <= INVENTORY_NEEDS_MAX;
		for (size_t j = 0; ok && j < library->n_versions; j++)
			ok = is_text(library->versions[j]);
		for (size_t j = 0; ok && j < library->n_folders; j++)
			ok = is_text(library->folders[j]) &&
			     path_is_system(library->folders[j]);
	}
	return ok;
}

/* The parser refuses a manifest whose name is not that of its file. */
static int manifest_of(const struct registry_inventory *content,
		       struct cell_manifest **ret_manifest, struct cell_error *err)
{
	return cell_manifest_parse(ret_manifest, (const char *)content->manifest ?: "",
				   content->n_manifest, string_concat(content->cell, ".cell"),
				   err);
}

static int check_head(const struct registry_inventory *content, struct cell_error *err)
{
	cell_cleanup(cell_manifest_freep) struct cell_manifest *manifest = NULL;
	const char *program;
	int r;

	if (content->format != INVENTORY_FORMAT)
		return invalid(err, "the bundle has format %u; upgrade Cell on this node",
			       content->format);
	if (!cell_name_is_valid(content->cell) || !needs_are_valid(content))
		return invalid(err, "the bundle has an invalid name or need");
	if (content->n_entries > INVENTORY_ENTRIES_MAX)
		return cell_fail(err, CELL_RESOURCE_EXHAUSTED,
				 "the bundle has too many files; the limit is %d",
				 INVENTORY_ENTRIES_MAX);
	r = manifest_of(content, &manifest, err);
	if (r < 0)
		return r;
	program = text_after(manifest->exec[0], "./") ?: manifest->exec[0];
	if (!leads_down(program) && !path_is_system(program))
		return refuse(
			err,
			"the program '%.100s' is neither below the cell's folder nor in "
			"/usr; change exec in %s.cell",
			program, content->cell);
	return 0;
}

int inventory_parse(struct cell_bytes bytes, struct inventory *ret_inventory,
		    struct cell_error *err)
{
	struct inventory inventory = { .bytes = bytes };
	const struct registry_inventory *content = &inventory.content;
	struct cell_arena *arena = memory_arena();
	size_t limit_bytes = arena->limit_bytes;
	int r;

	if (bytes.len > INVENTORY_MAX_BYTES)
		return cell_fail(
			err, CELL_RESOURCE_EXHAUSTED,
			"the bundle's list of files is too long; the limit is %zu MiB",
			INVENTORY_MAX_BYTES >> 20);
	arena->limit_bytes = arena->held_bytes + DECODED_MAX_BYTES;
	r = message_decode(arena, &registry_inventory_type, bytes, &inventory.content, NULL);
	arena->limit_bytes = limit_bytes;
	r = r < 0 || !content->format ? invalid(err, "the bundle's inventory is damaged")
				      : check_head(content, err);
	for (size_t i = 0; r == 0 && i < content->n_entries; i++) {
		r = entry_check(&content->entries[i], err);
		if (r == 0)
			r = check_place(content, i, err);
		if (r == 0)
			r = add_pieces(&inventory, &content->entries[i], err);
	}
	if (r < 0)
		return r;
	inventory.hash = text_hash(bytes.at, bytes.len);
	*ret_inventory = inventory;
	return 0;
}

int inventory_describe(const struct inventory *inventory, struct registry_bundle *ret_bundle,
		       struct cell_error *err)
{
	cell_cleanup(cell_manifest_freep) struct cell_manifest *manifest = NULL;
	const struct registry_inventory *content = &inventory->content;
	struct strings rights;
	size_t len;
	int r = manifest_of(content, &manifest, err);

	if (r < 0)
		return r;
	rights = rights_of_bundle(manifest);
	*ret_bundle = (struct registry_bundle){
		.hash = string_copy(inventory->hash),
		.cell = string_copy(content->cell),
		.manifest = string_format("registry/bundles/%s/%s.cell",
					  strchr(inventory->hash, ':') + 1, content->cell),
		.manifest_text = string_decode((const char *)content->manifest ?: "",
					       content->n_manifest, &len),
		.rights = rights.items,
		.n_rights = rights.n,
		.size_bytes = inventory->size_bytes,
	};
	return 0;
}
