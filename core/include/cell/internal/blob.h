/* Values that are any bytes: how commands read them, print them, and write them as JSON. */
#pragma once

#include <cell/internal/command.h>

/*
 * TEXT; if that is NULL, at most MAX bytes of FILE; if that is NULL or "-", of stdin. They live
 * as long as the command's call.
 */
int blob_read(struct command *command, const char *text, const char *file, size_t max,
	      const uint8_t **ret_bytes, size_t *ret_len);

/* The exact bytes. On a terminal they are escaped, and end with a newline. */
void blob_print(struct command *command, const uint8_t *bytes, size_t len);
/* As one field of a line: tabs and newlines are escaped in pipes, too. */
void blob_print_field(struct command *command, const uint8_t *bytes, size_t len);

/* UTF-8 without a NUL goes under NAME, anything else under BASE64_NAME. */
void blob_json_set(json_t *object, const char *name, const char *base64_name,
		   const uint8_t *bytes, size_t len);
