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
#include <inttypes.h>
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

/* A power cut may damage a file. It then counts as lost. */
struct schema *driver_external_load(struct cell_call *call, const struct table_table_ref *ref)
{
	const char *path = name_path(call, ref->store, ref->name);
	cell_cleanup(schema_freep) struct schema *schema = NULL;
	struct cell_error ignored;
	char *bytes;
	size_t len;

	if (ref->version)
		path = version_path(call, ref->version, "");
	if (path_read(path, BODY_BYTES_MAX, cell_arena(call), &bytes, &len, NULL) < 0 ||
	    schema_new(&schema, (uint8_t *)bytes, len, &ignored) < 0)
		return NULL;
	if (!table_is_external(schema->told) ||
	    strcmp(schema->told->store, ref->store) != 0 ||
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
