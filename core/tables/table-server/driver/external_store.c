/*
 * The declarations of external tables are files in the state folder, since the database's
 *user may only be allowed to read. A program provisions a lost one again.
 *
 *	external/VERSION          an encoded table.v1.Table
 *	external/VERSION.inserts  empty: a program has tried to insert with it
 *	external/STORE:NAME       the one that was provisioned last, for commands
 */
#include "inside.h"

#include <cell/internal/driver/external.h>
#include <cell/internal/path.h>
#include <cell/internal/state.h>
#include <dirent.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define BODY_BYTES_MAX (1 << 20)

static const char *folder_path(struct cell_call *call)
{
	return cell_arena_printf(cell_arena(call), "%s/external", cell_state_folder()) ?: "";
}

static const char *version_path(struct cell_call *call, uint64_t version, const char *suffix)
{
	return cell_arena_printf(cell_arena(call), "%s/external/%016" PRIx64 "%s",
				 cell_state_folder(), version, suffix)
		       ?: "";
}

static const char *name_path(struct cell_call *call, const char *store, const char *name)
{
	if (!schema_store_is_valid(store) || !schema_name_is_valid(name))
		return "";
	return cell_arena_printf(cell_arena(call), "%s/external/%s:%s", cell_state_folder(),
				 store, name)
		       ?: "";
}

bool driver_external_exists(struct cell_call *call)
{
	return access(folder_path(call), F_OK) == 0;
}

static int file_put(struct cell_call *call, const char *path, struct cell_bytes body)
{
	int r = path_put(path, body.at, body.len, 0600, PUT_ONLY_WRITER);

	return r < 0 ? cell_refuse(call, r, "writing %s: %s", path, strerror(-r)) : 0;
}

int driver_external_save(struct cell_call *call, const struct schema *declared,
			 struct cell_bytes body)
{
	const struct table_table *table = declared->told;

	(void)mkdir(folder_path(call), 0700);
	return file_put(call, version_path(call, declared->version, ""), body)
		       ?: file_put(call, name_path(call, table->store, table->name), body);
}

/* A power cut may damage a file. It then counts as lost, and this returns NULL. */
static struct schema *file_load(struct cell_call *call, const char *path)
{
	cell_cleanup(schema_freep) struct schema *schema = NULL;
	struct cell_error ignored;
	char *bytes;
	size_t len;

	if (path_read(path, BODY_BYTES_MAX, cell_arena(call), &bytes, &len, NULL) < 0 ||
	    schema_new(&schema, (uint8_t *)bytes, len, &ignored) < 0 ||
	    !table_is_external(schema->told))
		return NULL;
	return cell_steal(&schema);
}

struct schema *driver_external_load(struct cell_call *call, const struct table_table_ref *ref)
{
	const char *path = name_path(call, ref->store, ref->name);
	cell_cleanup(schema_freep) struct schema *schema = NULL;

	if (ref->version)
		path = version_path(call, ref->version, "");
	schema = file_load(call, path);
	if (!schema || strcmp(schema->told->store, ref->store) != 0 ||
	    strcmp(schema->told->name, ref->name) != 0 ||
	    (ref->version && schema->version != ref->version))
		return NULL;
	return cell_steal(&schema);
}

void driver_external_note_insert(struct driver_session *s, const struct driver_view *view)
{
	if (view->has_inserted)
		return;
	view->now->has_inserted = true;
	(void)path_put(version_path(s->call, view->schema->version, ".inserts"), "", 0, 0600,
		       PUT_ONLY_WRITER);
}

bool driver_external_inserts(struct cell_call *call, const struct schema *declared)
{
	return access(version_path(call, declared->version, ".inserts"), F_OK) == 0;
}

static int declared_compare(const void *a, const void *b)
{
	const struct external_declared *x = a, *y = b;

	return strcmp(x->store, y->store) ?: strcmp(x->schema, y->schema) ?: strcmp(x->name, y->name);
}

/* Count the version in the file NAME among the *N of *ALL. */
static int version_count(struct cell_call *call, const char *name,
			 struct external_declared **all, size_t *n)
{
	const struct cell_arena_mark mark = cell_mark(call);
	cell_cleanup(schema_freep) struct schema *schema =
		file_load(call, version_path(call, strtoull(name, NULL, 16), ""));
	struct external_declared it = { .n_versions = 1 };

	cell_rewind(call, mark);
	if (!schema)
		return 0;
	it.store = cell_arena_strdup(cell_arena(call), schema->told->store);
	it.schema = cell_arena_strdup(cell_arena(call), schema->told->schema);
	it.name = cell_arena_strdup(cell_arena(call), external_table_name(schema->told));
	it.table = cell_arena_strdup(cell_arena(call), schema->told->name);
	if (!it.store || !it.schema || !it.name || !it.table)
		return no_memory(cell_error_slot(call), "the tables");
	for (size_t i = 0; i < *n; i++) {
		if (declared_compare(&(*all)[i], &it) == 0) {
			(*all)[i].n_versions++;
			return 0;
		}
	}
	return cell_append(call, *n, *all, it);
}

int driver_external_list(struct cell_call *call, struct external_declared **ret,
			 size_t *ret_n)
{
	DIR *folder = opendir(folder_path(call));
	struct external_declared *all = NULL;
	size_t n = 0;
	int r = 0;

	if (!folder && errno != ENOENT)
		return cell_refuse(call, -errno, "reading %s", folder_path(call));
	for (const struct dirent *it; !r && folder && (it = readdir(folder));)
		if (!it->d_name[strspn(it->d_name, "0123456789abcdef")])
			r = version_count(call, it->d_name, &all, &n);
	if (folder)
		(void)closedir(folder);
	if (r)
		return r;
	if (n)
		qsort(all, n, sizeof *all, declared_compare);
	*ret = all;
	*ret_n = n;
	return 0;
}
