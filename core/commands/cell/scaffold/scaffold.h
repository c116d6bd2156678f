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
	const struct scaffold *base; /* whose files it has as well, or NULL */
};

extern const struct scaffold scaffold_service;
extern const struct scaffold scaffold_tree_base; /* what each cell of the tree has */
extern const struct scaffold scaffold_tree;
extern const struct scaffold scaffold_provider;
extern const struct scaffold scaffold_tree_provider;
extern const struct scaffold scaffold_app;

/* Texts that a cell of its own and one of the tree have in common. */
extern const char scaffold_proto[], scaffold_header[], scaffold_rpc_c[], scaffold_manifest[];

/* The main.c of a cell of the tree. It has INCLUDES, and runs the statements MORE. */
#define SCAFFOLD_TREE_MAIN(includes, more) \
	"/* @NAME@: starts, serves and ends. */\n" \
	"#include \"@NAME@.h\"\n" \
	"\n" \
	"#include \"@NAME@.cell.h\"\n" \
	includes \
	"#include \"metrics.h\"\n" \
	"\n" \
	"#include <cell/cell.h>\n" \
	"\n" \
	"int main(void)\n" \
	"{\n" \
	"\tstruct @ID@ @ID@ = { 0 };\n" \
	"\tstruct cell_call *call = cell_open(\"@NAME@\");\n" \
	"\tint err = cell_serve(call, &@ID@_service, &@ID@_handlers, &@ID@);\n" \
	"\n" \
	"\tif (!err)\n" \
	"\t\terr = @ID@_metrics_serve(call, &@ID@);\n" \
	more \
	"\tif (!err)\n" \
	"\t\terr = cell_loop_run(call);\n" \
	"\treturn cell_exit(call, err);\n" \
	"}\n"

/* The Makefile of each project in C. core/compiler/cellc/cell.mk has the rules. */
#define SCAFFOLD_MAKEFILE                                                                    \
	"# Cell's rules find the sources; see cell-make(7).\n"                               \
	"\n"                                                                                 \
	"# Libraries, by their names for pkg-config: PKGS = libxml-2.0 zlib\n"               \
	"PKGS =\n"                                                                           \
	"\n"                                                                                 \
	"# C++ files, and the folders that have some; see cell-cxx(7).\n"                    \
	"CXX_SOURCES = *.cc *.cpp src lib tests\n"                                           \
	"\n"                                                                                 \
	"include $(shell cellc --makefile)\n"

/*
 * Whether NAME cannot be that of structs and functions in C: a keyword, or a prefix of
 * libcell's own.
 */
bool scaffold_is_taken(const char *name);

/* TEXT, or a path, for CELL; the caller's, or NULL for no memory. */
char *scaffold_fill(const char *text, const struct scaffold_cell *cell);
