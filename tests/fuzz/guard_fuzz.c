/* The schema of a hosted program. Its guards are read, or refused with a reason. */
#include "libcell/call/guard.h"

#include <cell/internal/descriptor.h>

#include <guarded.cell.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct runtime rt;
	struct cell_service service = guarded_service;
	struct method_entry entries[16] = { 0 };
	struct cell_error err = { 0 };
	struct part found;

	cell_assert(service.n_methods <= sizeof entries / sizeof *entries);
	service.schema = data;
	service.schema_len = size;
	for (size_t i = 0; i < service.n_methods; i++)
		entries[i].method = &service.methods[i];
	cell_assert(guards_read(&rt, &service, entries, &err) == 0 || *err.text);
	guards_free(&rt);
	/* The reader is safe also in a set that nobody has checked. */
	if (descriptor_lookup(descriptor_of(data, size), DESCRIPTOR_FILE_MESSAGE,
			      "cell.guarded.v1.Ask", &found))
		cell_assert(data <= found.at && found.end <= data + size);
	return 0;
}
