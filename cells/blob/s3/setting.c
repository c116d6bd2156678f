#include "s3.h"

#include <cell/internal/encode.h>
#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <stdio.h>

#define SETTING_FILE "s3"
/* No backup has it. */
#define CONFIRMED_FILE "s3-confirmed"
#define FILE_MAX_BYTES 4096

static const char *path_of(const struct blob *blob, const char *name, char path[PATH_MAX])
{
	(void)snprintf(path, PATH_MAX, "%s/%s", blob->state, name);
	return path;
}

int s3_setting_read(const struct blob *blob, struct cell_call *call,
		    struct blob_s3_setting *ret)
{
	char path[PATH_MAX], *bytes;
	struct cell_error why;
	struct stat status;
	size_t len;
	int r = path_read(path_of(blob, SETTING_FILE, path), FILE_MAX_BYTES, cell_arena(call),
			  &bytes, &len, &why);

	if (r == -ENOENT) {
		*ret = (struct blob_s3_setting){ .url = "", .secret = "" };
		return 0;
	}
	if (r < 0)
		return cell_refuse(call, r, "%s", why.text);
	r = message_decode(cell_arena(call), &blob_s3_setting_type,
			   (struct cell_bytes){ .len = len, .at = (uint8_t *)bytes }, ret,
			   &why);
	if (r < 0 || !*ret->url)
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"'%s' is damaged; remove it, and set the URL again with `cell blob s3`",
			path);
	if (!ret->changed_us && stat(path, &status) == 0)
		ret->changed_us =
			status.st_mtim.tv_sec * 1000000 + status.st_mtim.tv_nsec / 1000;
	ret->is_restored = !path_exists(path_of(blob, CONFIRMED_FILE, path));
	return 0;
}

int s3_setting_write(const struct blob *blob, struct cell_call *call,
		     const struct blob_s3_setting *setting)
{
	/* Servers with the same setting must have the same file, so it has no time. */
	const struct blob_s3_setting stored = { .url = setting->url,
						.secret = setting->secret,
						.off = setting->off };
	const struct cell_bytes bytes =
		message_encode(cell_arena(call), &blob_s3_setting_type, &stored);
	struct cell_error *err = cell_error_slot(call);
	char path[PATH_MAX];
	int r;

	if (!*setting->url)
		return path_remove(path_of(blob, SETTING_FILE, path), err);
	if (!bytes.at)
		return no_memory(err, "a setting");
	r = path_write(path_of(blob, SETTING_FILE, path), bytes.at, bytes.len, err);
	/* A drill may turn S3 off. It must still delete nothing there. */
	if (r < 0 || setting->off)
		return r;
	return path_write(path_of(blob, CONFIRMED_FILE, path), "", 0, err);
}

int s3_setting_open(struct cell_call *call, const struct blob_s3_setting *setting,
		    struct s3 *ret)
{
	int err;

	if (!*setting->url)
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"an object is on S3, but this node has no URL; see `cell blob s3`");
	err = s3_location_parse(&ret->location, setting->url, cell_arena(call),
				cell_error_slot(call));
	return err ?: s3_key_fetch(call, setting->secret, &ret->key);
}
