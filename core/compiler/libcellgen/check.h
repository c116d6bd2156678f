/*
 * What a .proto file may not say here, and names that would clash in C.
 */
#pragma once

#include <cell/internal/gen.h>

/* Note an error at ORIGIN, in the format of compilers: "file:line:column: text". */
void gen_complain(struct gen_model *model, const struct gen_origin *origin,
		  const char *format, ...) __attribute__((format(printf, 3, 4)));

/* What we have no C for, clashes of members and of method hashes. */
void gen_file_check(struct gen_model *model, const struct gen_file *file);

/* Two fields of M that would be one member in C. */
void gen_members_check(struct gen_model *model, const struct gen_message *m);

/*
 * Give names in C to all that FILE has; those of the files it includes are given before. What
 * would be called like something else is complained of, if code for FILE is wanted.
 */
void gen_file_call(struct gen_model *model, struct gen_file *file,
		   const struct gen_options *options);

/* Mark the messages that may contain themselves. */
void gen_model_find_cycles(struct gen_model *model);
