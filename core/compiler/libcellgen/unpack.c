/* Decodes a descriptor set that another process has sent. */
#include <cell/internal/descriptor.h>
#include <cell/internal/gen.h>

Google__Protobuf__FileDescriptorSet *gen_set_unpack(const uint8_t *bytes, size_t len)
{
	/* protobuf-c recurses without a limit. */
	if (!descriptor_is_valid(descriptor_of(bytes, len)))
		return NULL;
	return google__protobuf__file_descriptor_set__unpack(&gen_allocator, len, bytes);
}
