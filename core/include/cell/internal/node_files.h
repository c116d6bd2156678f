/* The limits of proto/node_files.proto. */
#pragma once

#define NODE_FILE_PART_BYTES 3072
/* Enough for a cloud's bundle of certificates. */
#define NODE_FILE_MAX_BYTES (256 * 1024)
/* So many names of that length fit in a packet. */
#define NODE_FILES_MAX     16
#define NODE_FILE_NAME_MAX 128
