/* A message of attributes has its marks apart from its description, among the linked records.
 */
#pragma once

#include <cell/call.h>
#include <cell/codec.h>

/*
 * Replace *MESSAGE, a generated DescriptorProto, by a copy in ARENA whose secret fields have
 * their option. Returns 0 or -ENOMEM.
 */
int cell_topic_mark_secrets(struct cell_bytes *message, struct cell_arena *arena);
