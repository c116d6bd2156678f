/* The marks of a message of attributes are linked records, apart from its description. */
#pragma once

#include <cell/call.h>
#include <cell/codec.h>

/*
 * Replace *MESSAGE, a generated DescriptorProto, by a copy in ARENA with the options of
 * secret and personal data. Returns 0 or -ENOMEM.
 */
int cell_topic_mark_secrets(struct cell_bytes *message, struct cell_arena *arena);
