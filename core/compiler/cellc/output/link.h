/*
 * The link step. It reads the ELF notes of all inputs and refuses objects that disagree on
 * a type's layout, a table or a service. Then it compiles each generated translation unit
 * once, and links.
 */
#pragma once

#include "../cmdline/compiler.h"
#include "elf_note.h"

/*
 * The namespace whose references are checked. A table on a server, such as PostgreSQL, may
 * refer to one that no program declares.
 */
#define LINK_TABLES "db"

struct link {
	struct cell_arena *arena;
	struct link_note {
		struct elf_note note;
		const char *where; /* "libbank.a(deposit.o)" */
		bool is_member;    /* of an archive: the linker may leave it out */
		bool is_reported;
	} * notes;                 /* one of each kind and name */
	size_t n_notes;
	size_t n_units, n_libraries;
	struct link_archived *archived; /* see link_omitted.h */
	size_t n_archived;
	struct elf_note repeated; /* a handler that two objects have; its kind is 0 if none */
	const char *repeated_first; /* the file of the first one */
	bool is_quiet;              /* print no warnings */
	bool runs_no_steps;         /* the build has none of cell.mk's build steps */
	const char *mark;           /* an option that the link needs, or NULL */
	struct cell_error *err;
	const char *file, *member; /* that is read now */
};

/* Map the regular file PATH. NULL if it is empty, or cannot be read. */
const uint8_t *link_file_map(const char *path, size_t *ret_len);

/*
 * Call FN for the file PATH, or for each member if it is an archive, also a thin one.
 * Returns 0, or the first other result of FN. The bytes stay mapped.
 */
int link_objects_each(const char *path, elf_object_fn *fn, void *userdata,
		      struct cell_arena *arena);

/*
 * Read the notes of what LINE links. OBJECTS has for each of its inputs the object that
 * stands for it, or NULL: the input itself; it may be NULL. Files that cannot be read are
 * left to the linker to complain about.
 *
 * Returns 0, CELL_FAILED_PRECONDITION if two objects disagree (ERR names both),
 * CELL_ALREADY_EXISTS if they declare one thing differently, CELL_NOT_FOUND for a reference
 * to a table that the program does not declare, or -errno. It prints the places of
 * declarations that differ, and the changes of tables that wait for the program's start.
 */
int link_read(struct link *ret, const struct command_line *line, const char *const *objects,
	      struct cell_arena *arena, struct cell_error *err);

/*
 * Whether the user's own words and the mark are all that is needed.
 */
bool link_is_plain(const struct link *link);

/*
 * Compile the units and link: LINE with OBJECTS in place of inputs, the units, and the
 * libraries asked for. *RET_STATUS is that of the first step that failed, or 0. Temporary
 * files are in folders of process_folder(). Returns 0, CELL_NOT_FOUND if the link failed and
 * a provider's library is missing, CELL_ALREADY_EXISTS if it failed and two objects have one
 * handler, or -errno.
 */
int link_run(const struct link *link, const struct command_line *line,
	     const struct compiler *compiler, const char *const *objects, int *ret_status);
