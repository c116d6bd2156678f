#include "products.h"

#include "../base/disk.h"
#include "../store/digest.h"

#include <cell/cell.h>
#include <cell/internal/manifest.h>
#include <cell/internal/packages.h>

const char *products_manifest(const char *products, const char *manifest)
{
	return string_format("%s/cells/%s/%s", products, package_cell_name(manifest),
			     basename(manifest));
}

/* PATH, which is relative to the manifest, from the top of the package. */
static const char *beside(const struct cell_manifest *manifest, const char *path)
{
	return strchr(manifest->path, '/')
		       ? string_format("%s/%s", path_parent(manifest->path), path)
		       : path;
}

static int collect_program(struct copy *copy, const struct cell_manifest *manifest)
{
	const char *program = manifest->exec[0], *path = beside(manifest, program);
	bool is_command = cell_manifest_is_hosted(manifest) && !strchr(program, '/') &&
			  !path_exists(string_format("%s/%s", copy->from, path));

	if (*program == '/' || is_command)
		return 0;
	if (strstr(string_format("/%s/", program), "/../"))
		return cell_fail(copy->err, CELL_PERMISSION_DENIED,
				 "%s: exec must stay below the manifest's folder",
				 manifest->path);
	return copy_path(copy, path, program);
}

static int collect_cell(struct copy *copy, const char *products, const char *path)
{
	cell_cleanup(cell_manifest_freep) struct cell_manifest *manifest = NULL;
	const char *copied = products_manifest(products, path);
	char *text = NULL;
	size_t len = 0;
	int r;

	copy->to = path_parent(copied);
	r = folder_create(copy->to, copy->err);
	if (r == 0)
		r = copy_path(copy, path, basename(path));
	if (r == 0)
		r = path_read_text(copied, CELL_MANIFEST_MAX, memory_arena(), &text, &len,
				   copy->err);
	if (r == 0)
		r = cell_manifest_parse(&manifest, text, len, path, copy->err);
	if (r == 0)
		r = collect_program(copy, manifest);
	for (size_t i = 0; r == 0 && i < manifest->n_own_files; i++)
		r = copy_path(copy, beside(manifest, manifest->own_files[i]),
			      manifest->own_files[i]);
	return r;
}

/* A folder gives its contents, as with the compiler's -I. */
static int collect_into(struct copy *copy, const char *products, const char *folder,
			const char *path)
{
	bool is_folder = path_exists(string_format("%s/%s/.", copy->from, path));

	copy->to = string_format("%s/%s", products, folder);
	return copy_path(copy, path, is_folder ? "." : basename(path));
}

int products_collect(const struct package *package, const char *built, const char *products,
		     struct cell_error *err)
{
	struct copy copy = { .from = built, .noun = "product", .err = err };
	int r = folder_create(products, err);

	if (r == 0 && package->archive) {
		copy.to = string_format("%s/lib", products);
		r = copy_path(&copy, package->archive, basename(package->archive));
	}
	for (size_t i = 0; r == 0 && i < package->headers.n; i++)
		r = collect_into(&copy, products, "include", package->headers.items[i]);
	for (size_t i = 0; r == 0 && i < package->protos.n; i++)
		r = collect_into(&copy, products, "proto", package->protos.items[i]);
	/* A manifest's `files` may name the manifest and the program again. */
	copy.may_overlap = true;
	for (size_t i = 0; r == 0 && i < package->cells.n; i++)
		r = collect_cell(&copy, products, package->cells.items[i]);
	return r;
}

/* Those of include, lib and proto that PRODUCTS has. */
static struct strings merged_folders(const char *products)
{
	struct strings folders = { 0 };

	for (const struct packages_variable *at = packages_variables; at->name; at++)
		if (path_exists(string_format("%s/%s", products, at->folder)))
			strings_add(&folders, at->folder);
	return folders;
}

int products_merge(struct copy *copy)
{
	struct strings folders = merged_folders(copy->from);
	int r = 0;

	for (size_t i = 0; r == 0 && i < folders.n; i++)
		r = copy_path(copy, folders.items[i], folders.items[i]);
	return r;
}

int products_hash_merged(const char *products, const char **ret_hash, struct cell_error *err)
{
	struct strings folders = merged_folders(products);

	return digest_entries(products, &folders, ret_hash, err);
}

int products_record(const struct package *package, const char *products,
		    struct record *record, struct cell_error *err)
{
	struct strings paths = merged_folders(products);

	for (size_t i = 0; i < package->cells.n; i++)
		strings_add(&paths,
			    string_format("cells/%s",
					  package_cell_name(package->cells.items[i])));
	for (size_t i = 0; i < paths.n; i++) {
		const char *hash;
		int r = digest_path(string_format("%s/%s", products, paths.items[i]), &hash,
				    err);

		if (r < 0)
			return r;
		record_add_product(record, paths.items[i], hash);
	}
	return 0;
}
