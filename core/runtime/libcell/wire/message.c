#include <cell/message.h>

#include <cell/internal/fnv.h>

uint32_t cell_method_hash(const char *full_name)
{
	uint32_t hash = fnv32_text(full_name);

	return hash ? hash : 1;
}
