#include "place.h"

#include <cell/internal/fd.h>
#include <cell/internal/memory.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "inside.h"

/* ---- Folders ----------------------------------------------------------------------------
 */

static uint64_t number_of(const char *name)
{
	char *end;
	uint64_t number = strtoull(name, &end, 10);

	return *end || *name < '1' || *name > '9' ? 0 : number;
}

/* The highest number below BELOW; 0 = none. */
static int number_find(const char *dir, uint64_t below, uint64_t *ret_number,
		       struct cell_error *err)
{
	DIR *folder = opendir(dir);
	struct dirent *entry;

	*ret_number = 0;
	if (!folder)
		return cell_fail(err, -errno, "opening '%s': %s", dir, strerror(errno));
	while ((entry = readdir(folder))) {
		uint64_t number = number_of(entry->d_name);

		if (number < below && number > *ret_number)
			*ret_number = number;
	}
	closedir(folder);
	return 0;
}

/* What cannot be removed now is when the store is opened next. */
static void folder_remove(const char *dir, uint64_t number)
{
	struct dirent *entry;
	char path[4096];
	DIR *folder;

	snprintf(path, sizeof path, "%s/%" PRIu64, dir, number);
	folder = opendir(path);
	if (!folder)
		return;
	while ((entry = readdir(folder)))
		if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0)
			(void)unlinkat(dirfd(folder), entry->d_name, 0);
	closedir(folder);
	(void)rmdir(path);
}

/* ---- Places -----------------------------------------------------------------------------
 */

static int place_open(struct kv_place **ret_place, const char *dir, uint64_t number,
		      uint64_t max_bytes, struct cell_error *err)
{
	struct cell_store_options options = { .max_bytes = max_bytes };
	struct kv_place *place = calloc(1, sizeof *place);
	char path[4096];
	int r;

	if (!place || !(place->dir = strdup(dir))) {
		free(place);
		return no_memory(err, "a store");
	}
	place->refs = 1;
	place->number = number;
	snprintf(path, sizeof path, "%s/%" PRIu64, dir, number);
	r = cell_store_open(&place->store, path, &options, err);
	if (r < 0) {
		kv_place_unref(place);
		return r;
	}
	*ret_place = place;
	return 0;
}

static int has_state(struct kv_place *place, struct cell_error *err)
{
	struct cell_store_bytes value;
	struct cell_store_txn txn;
	int r = cell_store_read(place->store, &txn, err);

	if (r < 0)
		return r;
	r = cell_store_get(&txn, kv_state_key, &value, err);
	cell_store_abort(&txn);
	return r;
}

/* Those below NUMBER. */
static int older_remove(const char *dir, uint64_t number, struct cell_error *err)
{
	int r = number_find(dir, number, &number, err);

	while (r == 0 && number) {
		folder_remove(dir, number);
		r = number_find(dir, number, &number, err);
	}
	return r;
}

int kv_place_open(struct kv_place **ret_place, const char *dir, uint64_t max_bytes,
		  struct cell_error *err)
{
	struct kv_place *place = NULL;
	uint64_t number, older;
	int r;

	if (mkdir(dir, 0700) < 0 && errno != EEXIST)
		return cell_fail(err, -errno, "making '%s': %s", dir, strerror(errno));
	r = number_find(dir, UINT64_MAX, &number, err);
	if (r == 0)
		r = place_open(&place, dir, number ? number : 1, max_bytes, err);
	while (r == 0 && (r = number_find(dir, place->number, &older, err)) == 0 && older) {
		r = has_state(place, err);
		if (r != CELL_STORE_ABSENT)
			break;
		/* A snapshot that was not all there. */
		kv_place_remove(place);
		kv_place_unref(place);
		place = NULL;
		r = place_open(&place, dir, older, max_bytes, err);
	}
	if (r == 0)
		r = older_remove(dir, place->number, err);
	if (r < 0) {
		kv_place_unref(place);
		return r;
	}
	*ret_place = place;
	return 0;
}

int kv_place_next(struct kv_place **ret_place, const struct kv_place *place,
		  uint64_t max_bytes, struct cell_error *err)
{
	folder_remove(place->dir, place->number + 1);
	return place_open(ret_place, place->dir, place->number + 1, max_bytes, err);
}

struct kv_place *kv_place_ref(struct kv_place *place)
{
	place->refs++;
	return place;
}

void kv_place_unref(struct kv_place *place)
{
	if (!place || --place->refs > 0)
		return;
	cell_store_close(place->store);
	if (place->is_removed)
		folder_remove(place->dir, place->number);
	free(place->dir);
	free(place);
}

void kv_place_remove(struct kv_place *place)
{
	place->is_removed = true;
}
