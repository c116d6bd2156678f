#include "versions.h"

#include <cell/internal/encode.h>
#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <cell/internal/state.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#define VERSIONS_FILE  "versions"
#define FILE_MAX_BYTES (1 << 20)

static const char *file_path(char out[static PATH_MAX])
{
	(void)snprintf(out, PATH_MAX, "%s/" VERSIONS_FILE, cell_state_folder());
	return out;
}

static int list_read(struct cell_call *call, struct security_versioned_list *ret_list)
{
	char path[PATH_MAX], *bytes;
	size_t len;
	int err;

	*ret_list = (struct security_versioned_list){ 0 };
	if (!path_exists(file_path(path)))
		return 0;
	err = path_read(path, FILE_MAX_BYTES, cell_arena(call), &bytes, &len,
			cell_error_slot(call));
	if (err)
		return err;
	if (message_decode(cell_arena(call), &security_versioned_list_type,
			   (struct cell_bytes){ .at = (uint8_t *)bytes, .len = len },
			   ret_list, NULL) < 0)
		return cell_refuse(
			call, CELL_DATA_LOSS,
			"'%s' is damaged; check your buckets, and run `cell security versions --deleted`",
			path);
	return 0;
}

bool versions_have(const struct security_versioned_list *list, const char *url)
{
	for (size_t i = 0; i < list->n_files; i++)
		if (strcmp(list->files[i].url, url) == 0)
			return true;
	return false;
}

static int list_add(struct cell_call *call, struct security_versioned_list *list,
		    const char *url)
{
	struct cell_bytes bytes;
	char path[PATH_MAX];
	int r;

	if (versions_have(list, url))
		return 0;
	r = cell_append(call, list->n_files, list->files,
			(struct security_versioned){ .url = url });
	if (r < 0)
		return r;
	bytes = message_encode(cell_arena(call), &security_versioned_list_type, list);
	if (!bytes.at)
		return no_memory(cell_error_slot(call), "a list of key files");
	r = path_put(file_path(path), bytes.at, bytes.len, 0600,
		     PUT_SYNC | PUT_SYNC_NAME | PUT_ONLY_WRITER);
	return r < 0 ? path_fail(cell_error_slot(call), r, "write", path) : 0;
}

int versions_change(struct cell_call *call, const struct security_versions_request *request,
		    struct security_versioned_list *ret_list)
{
	char path[PATH_MAX];
	int err = 0;

	if (request->are_deleted)
		err = path_remove(file_path(path), cell_error_slot(call));
	if (!err)
		err = list_read(call, ret_list);
	if (err || !*request->add)
		return err;
	return list_add(call, ret_list, request->add);
}

int versions_report(struct cell_call *call, struct security_report *report)
{
	struct security_versioned_list list;
	int err = list_read(call, &list);

	for (size_t i = 0; !err && i < list.n_files; i++) {
		const char *line = cell_arena_printf(
			cell_arena(call),
			"the older versions of %s, which undo this forget: delete them; see cell-s3(7)",
			list.files[i].url);

		if (!line)
			return no_memory(cell_error_slot(call), "a report");
		err = cell_append(call, report->n_not_covered, report->not_covered, line);
	}
	return err;
}

int versions_check(struct cell_call *call, struct keys *keys)
{
	struct security_versioned_list list;
	struct forgotten first;
	int err = list_read(call, &list);

	if (err || !list.n_files)
		return err;
	err = keys_next_forgotten(call, keys, &(uint32_t){ 0 }, &first);
	if (err || !first.subject)
		return err;
	return cell_refuse(
		call, CELL_FAILED_PRECONDITION,
		"a bucket keeps older versions of the key file, which undo forgets; back up with --keys FILE, "
		"delete those that `cell security versions` lists, and run `cell security versions --deleted`");
}
