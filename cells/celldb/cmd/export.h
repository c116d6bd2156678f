/* cell db export: export.c reads the tables, and export_file.c writes them. */
#pragma once

#include "cmd.h"

/* An SQLite database that is being filled. Its functions fail with the text in the command.
 */
struct db_export_file;

/* PATH is an empty file. *RET is for db_export_close(), also after an error. */
int db_export_open(struct db_export_file **ret, struct command *command, const char *path,
		   const struct db_table *tables, size_t n);
/* Add VALUES to the table with the index TABLE. */
int db_export_add(struct db_export_file *file, size_t table, const struct value *values);
/* Commit the rows, unless R is an error. Returns the first error. */
int db_export_close(struct db_export_file *file, int r);
