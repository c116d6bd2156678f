/*
 * The files of a new cell: one that serves methods, in a folder of its own or in Cell's
 * source tree, one that provides macros, or an application. Each has a test. Pure.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

/* What the marks in a text stand for. */
struct scaffold_cell {
	const char *name; /* @NAME@ (hello-world), @ID@ (hello_world), @SERVICE@ (HelloWorld),
			     @TITLE@ (HELLO-WORLD) */
	const char *in;   /* @IN@: what the package of its schema is in, "cell." or "" */
	const char *today; /* @TODAY@: as in "May 10, 2026" */
};

struct scaffold_file {
	const char *path; /* below the cell's folder, or the tree's; with marks */
	const char *text; /* with marks */
	mode_t mode;
};

struct scaffold {
	const struct scaffold_file *files;
	size_t n_files;
	/* Of a cell of the tree, else NULL; with marks. */
	const char *row;        /* its line in the table of cells/README.md */
	const char *attributes; /* its section of cell-attributes(7) */
};

extern const struct scaffold scaffold_service;
extern const struct scaffold scaffold_tree;
extern const struct scaffold scaffold_provider;
extern const struct scaffold scaffold_tree_provider;
extern const struct scaffold scaffold_app;

/* Texts that a cell of its own and one of the tree have in common. */
extern const char scaffold_proto[], scaffold_header[], scaffold_main_c[], scaffold_rpc_c[],
	scaffold_manifest[];

/* What follows the first comment of each Makefile: the name, the flags, and where Cell is. */
#define SCAFFOLD_MAKE_SETTINGS                                                               \
	"NAME := @NAME@\n"                                                                   \
	"O := build\n"                                                                       \
	"CFLAGS ?= -O2 -g\n"                                                                 \
	"WARNINGS := -Wall -Wextra\n"                                                        \
	"\n"                                                                                 \
	"CELL_BIN := $(patsubst %/,%,$(dir $(realpath $(shell command -v cell))))\n"         \
	"ifeq ($(CELL_BIN),)\n"                                                              \
	"$(error $$PATH knows no `cell`: add the folder where it is)\n"                      \
	"endif\n"                                                                            \
	"CELL := $(abspath $(CELL_BIN)/..)\n"                                                \
	"CELL_CFLAGS := $(addprefix -I,$(wildcard $(CELL)/include $(CELL)/include/cell/proto $(CELL)/gen))\n"

/*
 * Whether NAME cannot be that of structs and functions in C: a keyword, or a prefix of
 * libcell's own.
 */
bool scaffold_is_taken(const char *name);

/* TEXT, or a path, for CELL; the caller's, or NULL for no memory. */
char *scaffold_fill(const char *text, const struct scaffold_cell *cell);

/*
 * TEXT, which has a table of cells by name, with ROW in its place there; the caller's, or
 * NULL for no table or no memory.
 */
char *scaffold_row_add(const char *text, const char *row);
/* The same for a SECTION of a manual page whose sections are sorted. */
char *scaffold_section_add(const char *text, const char *section);
