/* A cell.lock that parses is written back without loss, and is safe to resolve. */
#include "registry/resolve/chain.h"
#include "registry/resolve/resolve.h"

#include <cell/cell.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static int lookup(void *userdata, const char *index, const char *name, const char **ret_index,
		  struct listing *ret_listing, struct cell_error *err)
{
	(void)userdata, (void)index, (void)ret_index, (void)ret_listing;
	return cell_fail(err, CELL_NOT_FOUND, "%s", name);
}

static void use(struct lock lock)
{
	const struct release *last = &lock.pins[lock.n - 1]->release;
	struct dependency dependency = { .name = last->name, .version = last->version };
	const struct package root = { .dependencies = &dependency, .n_dependencies = 1 };
	struct resolution resolution = {
		.root = &root, .root_label = "", .before = lock, .lookup = lookup
	};
	const char *text = lock_encode(&lock);
	struct cell_error err;

	cell_assert(lock_decode(text, strlen(text), "l", &lock, &err) == 0);
	cell_assert(strcmp(lock_encode(&lock), text) == 0);
	if (resolve(&resolution, &lock, &err) == 0)
		cell_assert(chains_find(&root, &lock, lock.pins[0]).n > 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct lock lock;

	if (lock_decode((const char *)data, size, "l", &lock, NULL) == 0 && lock.n)
		use(lock);
	memory_release();
	return 0;
}
