/* The files of a new cell that provides macros: in its own folder, or in Cell's tree. */
#include "scaffold.h"

static const char main_c[] = "/* @NAME@: provides macros; what they do is in macros.c. */\n"
			     "#include \"macros.h\"\n"
			     "\n"
			     "#include <cell/cell.h>\n"
			     "\n"
			     "int main(void)\n"
			     "{\n"
			     "\tstruct cell_call *call = cell_open(\"@NAME@\");\n"
			     "\tint err = cell_provide_kit(call, &@ID@_kit, NULL);\n"
			     "\n"
			     "\treturn cell_exit(call, err ? err : cell_loop_run(call));\n"
			     "}\n";

static const char macros_h[] = "/* The macros of the namespace @ID@::. */\n"
			       "#pragma once\n"
			       "\n"
			       "#include <cell/kit.h>\n"
			       "\n"
			       "extern const struct cell_kit @ID@_kit;\n";

static const char macros_c[] =
	"/* [[@ID@::slow(\"50ms\")]] on a function. See cell-providers(7). */\n"
	"#include \"macros.h\"\n"
	"\n"
	"static const struct cell_kit_argument slow_arguments[] = {\n"
	"\t{ \"limit\", CELL_KIT_MILLISECONDS, .is_positional = true,\n"
	"\t  .fallback = \"1s\", .min = 1, .doc = \"how long a call may take\" },\n"
	"\t{ 0 },\n"
	"};\n"
	"\n"
	"static const struct cell_kit_macro macros[] = {\n"
	"\t{ .name = \"slow\",\n"
	"\t  .doc = \"Logs a warning for each slow call.\",\n"
	"\t  .arguments = slow_arguments,\n"
	"\t  .wrapper = { .order = CELL_ORDER_TRACE + 10,\n"
	"\t\t       .state = \"struct @ID@_watch\",\n"
	"\t\t       .before = \"@ID@_begin($STATE$, \\\"$NOUN$\\\")\",\n"
	"\t\t       .after = \"@ID@_end($STATE$, $limit$, $RESULT$)\" } },\n"
	"\t{ 0 },\n"
	"};\n"
	"\n"
	"const struct cell_kit @ID@_kit = {\n"
	"\t.ns = \"@ID@\",\n"
	"\t.macros = macros,\n"
	"\t.header = \"<cell/@NAME@.h>\",\n"
	"\t.link = \"-lcell-@NAME@\",\n"
	"};\n";

static const char client_h[] =
	"/* What the wrapper of @ID@::slow calls. */\n"
	"#pragma once\n"
	"\n"
	"#include <stdint.h>\n"
	"\n"
	"struct @ID@_watch {\n"
	"\tconst char *function;\n"
	"\tint64_t began_ms;\n"
	"};\n"
	"\n"
	"/* --- what generated code calls --- */\n"
	"\n"
	"/* Returns 0. After an error the function would not run. */\n"
	"int @ID@_begin(struct @ID@_watch *watch, const char *function);\n"
	"/* ERR is the function's result. Returns it. */\n"
	"int @ID@_end(const struct @ID@_watch *watch, int64_t limit_ms, int err);\n";

static const char client_c[] =
	"#include \"@NAME@.h\"\n"
	"\n"
	"#include <cell/log.h>\n"
	"#include <time.h>\n"
	"\n"
	"static int64_t now_ms(void)\n"
	"{\n"
	"\tstruct timespec now;\n"
	"\n"
	"\t(void)clock_gettime(CLOCK_MONOTONIC, &now);\n"
	"\treturn (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;\n"
	"}\n"
	"\n"
	"int @ID@_begin(struct @ID@_watch *watch, const char *function)\n"
	"{\n"
	"\t*watch = (struct @ID@_watch){ function, now_ms() };\n"
	"\treturn 0;\n"
	"}\n"
	"\n"
	"int @ID@_end(const struct @ID@_watch *watch, int64_t limit_ms, int err)\n"
	"{\n"
	"\tlong long took_ms = now_ms() - watch->began_ms;\n"
	"\n"
	"\tif (took_ms > limit_ms)\n"
	"\t\tcell_log(CELL_LOG_WARN, \"@ID@\", \"slow\", \"function=%s ms=%lld\",\n"
	"\t\t\t watch->function, took_ms);\n"
	"\treturn err;\n"
	"}\n";

static const char manifest[] = "; How @NAME@ is run: cell-manifest(5) has every key.\n"
			       "[cell]\n"
			       "name = @NAME@\n"
			       "summary = Provides the macros of @ID@::\n"
			       "exec = @NAME@\n"
			       "\n"
			       "[limits]\n"
			       "memory = 512M\n"
			       "tasks = 4\n"
			       "\n"
			       "; what stands before the :: of its attributes\n"
			       "[macros]\n"
			       "namespace = @ID@\n";

static const char readme[] =
	"# @NAME@: provides the macros of `@ID@::`\n"
	"\n"
	"`[[@ID@::slow(\"50ms\")]]` on a function logs its slow calls. Change it into what you need;\n"
	"cell-providers(7) explains how.\n"
	"\n"
	"| file | what |\n"
	"|---|---|\n"
	"| `macros.c` | the macros: their arguments and wrappers |\n"
	"| `client/` | the library and the header that the wrappers use |\n"
	"| `main.c` | starts, serves, ends |\n"
	"| `@NAME@.cell` | the manifest: the namespace, what it may use |\n";

/* --- in its own folder ----------------------------------------------------------------- */

static const char makefile[] = SCAFFOLD_MAKEFILE
	"\n"
	"# The test builds this program while the cell runs.\n"
	"TEST_SCRIPTS += test/test.sh\n"
	"$(O)/use: test/use.c all\n"
	"\t$(COMPILE) -I$(O)/include $(LDFLAGS) -L$(O) -o $@ $< $(CELL_LIBS)\n";

static const char use_c[] = "/* A program that uses the macro. */\n"
			    "#include <unistd.h>\n"
			    "\n"
			    "[[@ID@::slow(\"5ms\")]]\n"
			    "static int nap(struct cell_call *call, unsigned ms)\n"
			    "{\n"
			    "\t(void)call;\n"
			    "\treturn usleep(ms * 1000);\n"
			    "}\n"
			    "\n"
			    "int main(void)\n"
			    "{\n"
			    "\tstruct cell_call *call = cell_open(\"use\");\n"
			    "\n"
			    "\treturn cell_exit(call, nap(call, 20));\n"
			    "}\n";

static const char test_sh[] =
	"#!/bin/sh\n"
	"# Runs @NAME@ in a node of its own, and builds and runs a program that uses its macro.\n"
	"set -eu\n"
	"cd \"$(dirname \"$0\")/..\"\n"
	"\n"
	"CELL_RUNDIR=$(mktemp -d)\n"
	"export CELL_RUNDIR\n"
	"trap 'cell -q down; rm -rf \"$CELL_RUNDIR\"' EXIT\n"
	"\n"
	"cell -q up\n"
	"cell -q run .\n"
	"make -s build/use\n"
	"if ! build/use 2>&1 | grep -q 'event=slow function=nap'; then\n"
	"\techo 'not ok: the slow call was not logged' >&2\n"
	"\texit 1\n"
	"fi\n"
	"echo 'ok: @ID@::slow logs a slow call'\n";

static const struct scaffold_file files[] = {
	{ "macros.h", macros_h, 0644 },
	{ "macros.c", macros_c, 0644 },
	{ "main.c", main_c, 0644 },
	{ "client/@NAME@.h", client_h, 0644 },
	{ "client/@NAME@.c", client_c, 0644 },
	{ "@NAME@.cell", manifest, 0644 },
	{ "README.md", readme, 0644 },
	{ "Makefile", makefile, 0644 },
	{ "test/use.c", use_c, 0644 },
	{ "test/test.sh", test_sh, 0755 },
	{ ".gitattributes", "*.sh eol=lf\n", 0644 },
	{ ".gitignore", "/build/\n/.cell/\n/@NAME@\n", 0644 },
};

const struct scaffold scaffold_provider = { files, .n_files = sizeof files / sizeof *files };

/* --- in the tree ----------------------------------------------------------------------- */

static const char test_c[] =
	"/* What the @ID@:: attributes become, and what they refuse. */\n"
	"#include \"@NAME@/macros.h\"\n"
	"\n"
	"#include \"expansion.h\"\n"
	"#include \"test.h\"\n"
	"\n"
	"#define ON(attribute) \"[[\" attribute \"]] int f(struct cell_call *c) { return 0; }\"\n"
	"\n"
	"TEST_EXPANSIONS(slow_takes_a_duration, expansion_kit(&@ID@_kit), \"\",\n"
	"\t{ ON(\"@ID@::slow(\\\"2s\\\")\"), .gives = \"_end(&cell_state, 2000, \" },\n"
	"\t{ ON(\"@ID@::slow(\\\"soon\\\")\"), .refuses = \"whole milliseconds\" });\n";

static const char page[] = ".Dd @TODAY@\n"
			   ".Dt @TITLE@-MACROS 7\n"
			   ".Os\n"
			   ".\\\" task: Write a cell: Log slow calls with @NAME@\n"
			   ".Sh NAME\n"
			   ".Nm @ID@-macros\n"
			   ".Nd log slow calls\n"
			   ".Sh DESCRIPTION\n"
			   "The cell @NAME@ provides one attribute for functions.\n"
			   "Programs include\n"
			   ".In cell/@NAME@.h .\n"
			   ".Bl -tag -width Ds\n"
			   ".It Ic @ID@::slow Ns Pq Ar limit\n"
			   "Log a warning for each call that takes longer than\n"
			   ".Ar limit ,\n"
			   "by default 1s.\n"
			   ".El\n"
			   ".Sh EXAMPLES\n"
			   ".Bd -literal -offset indent\n"
			   "[[@ID@::slow(\"50ms\")]]\n"
			   "static int work(struct cell_call *call) { return 0; }\n"
			   ".Ed\n"
			   ".Sh SEE ALSO\n"
			   ".Xr cell-providers 7 ,\n"
			   ".Xr cell-@NAME@ 8\n";

static const char tree_main_c[] = SCAFFOLD_TREE_MAIN(
	"#include \"macros.h\"\n",
	"\tif (!err)\n"
	"\t\terr = cell_provide_kit(call, &@ID@_kit, NULL);\n");

static const struct scaffold_file tree_files[] = {
	{ "cells/@NAME@/macros.h", macros_h, 0644 },
	{ "cells/@NAME@/macros.c", macros_c, 0644 },
	{ "cells/@NAME@/main.c", tree_main_c, 0644 },
	{ "cells/@NAME@/client/@NAME@.h", client_h, 0644 },
	{ "cells/@NAME@/client/@NAME@.c", client_c, 0644 },
	{ "cells/@NAME@/@NAME@.cell", manifest, 0644 },
	{ "cells/@NAME@/README.md", readme, 0644 },
	{ "man/@ID@-macros.7", page, 0644 },
	{ "tests/unit/@NAME@/macros_test.c", test_c, 0644 },
};

const struct scaffold scaffold_tree_provider = {
	.files = tree_files,
	.n_files = sizeof tree_files / sizeof *tree_files,
	.base = &scaffold_tree_base,
};
