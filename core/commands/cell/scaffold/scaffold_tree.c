/*
 * The files of a new cell of this source tree: what any new cell has, in their places here,
 * and its facts, command, metrics, page and first tests.
 */
#include "scaffold.h"

static const char cmd_c[] =
	"/* cell @NAME@: asks the cell @NAME@ to say something back. See cell-@NAME@(8). */\n"
	"#include \"@NAME@.cell.h\"\n"
	"\n"
	"#include <cell/cell.h>\n"
	"#include <cell/internal/show.h>\n"
	"\n"
	"static const struct opts_argument arguments[] = {\n"
	"\t{ \"TEXT\", .help = \"what to say (hello)\", .is_optional = true },\n"
	"\t{ 0 },\n"
	"};\n"
	"\n"
	"static const struct opts_example examples[] = {\n"
	"\t{ \"cell @NAME@ hi\", \"say hi\" },\n"
	"\t{ 0 },\n"
	"};\n"
	"\n"
	"static const struct opts_command table = {\n"
	"\t.name = \"cell @NAME@\",\n"
	"\t.summary = \"say back what it is told\",\n"
	"\t.examples = examples,\n"
	"\t.arguments = arguments,\n"
	"\t.has_json = true,\n"
	"};\n"
	"\n"
	"static int echo(struct command *command, const char *text)\n"
	"{\n"
	"\tstatic const struct show how = {\n"
	"\t\t.columns = { { .key = \"number\" }, { \"text\", .may_shrink = true } },\n"
	"\t};\n"
	"\tstruct @ID@_echo_request in = { .text = text };\n"
	"\n"
	"\treturn show_method(command, &@ID@_ref, &@ID@_service, \"Echo\", &in, &how);\n"
	"}\n"
	"\n"
	"int main(int argc, char **argv)\n"
	"{\n"
	"\tstruct command command;\n"
	"\tconst char *text;\n"
	"\n"
	"\tif (!command_begin(&command, &table, argc, argv, NULL))\n"
	"\t\treturn command.exit_code;\n"
	"\ttext = command_arg(&command, 0);\n"
	"\treturn command_end(&command, echo(&command, text ? text : \"hello\"));\n"
	"}\n";

static const char test_c[] =
	"/* What @NAME@ answers, without a node. */\n"
	"#include \"@NAME@/@NAME@.h\"\n"
	"\n"
	"#include \"@NAME@.cell.h\"\n"
	"#include \"test.h\"\n"
	"\n"
	"#include <cell/cell.h>\n"
	"\n"
	"static struct @ID@ self;\n"
	"static struct @ID@_echo_reply reply;\n"
	"\n"
	"static int echo(struct cell_call *call, const char *text, uint32_t count)\n"
	"{\n"
	"\tstruct @ID@_echo_request request = { .text = text, .count = count };\n"
	"\n"
	"\treturn @ID@_handlers.echo(call, &self, &request, &reply);\n"
	"}\n"
	"\n"
	"TEST(says_a_text_as_often_as_asked)\n"
	"{\n"
	"\tstruct cell_call *call = cell_open(\"test\");\n"
	"\n"
	"\tck_assert_int_eq(echo(call, \"hi\", 2), 0);\n"
	"\tck_assert_str_eq(reply.text, \"hihi\");\n"
	"\tck_assert_int_eq(echo(call, \"hi\", 0), 0);\n"
	"\tck_assert_str_eq(reply.text, \"hi\");\n"
	"\tck_assert_uint_eq(reply.number, 2);\n"
	"\tcell_close(call);\n"
	"}\n"
	"\n"
	"TEST(refuses_an_empty_text)\n"
	"{\n"
	"\tstruct cell_call *call = cell_open(\"test\");\n"
	"\n"
	"\tck_assert_int_eq(echo(call, \"\", 1), CELL_INVALID_ARGUMENT);\n"
	"\tcell_close(call);\n"
	"}\n";

static const char page[] = ".Dd @TODAY@\n"
			   ".Dt CELL-@TITLE@ 8\n"
			   ".Os\n"
			   ".\\\" task: Write a cell: Have @NAME@ say something back\n"
			   ".Sh NAME\n"
			   ".Nm cell-@NAME@\n"
			   ".Nd say back what it is told\n"
			   ".Sh SYNOPSIS\n"
			   ".Nm cell @NAME@\n"
			   ".Op Fl -json\n"
			   ".Op Ar text\n"
			   ".Sh DESCRIPTION\n"
			   "@NAME@ is a cell that says back what it is told.\n"
			   ".Pp\n"
			   "The command\n"
			   ".Nm\n"
			   "has it say\n"
			   ".Ar text ,\n"
			   "or hello.\n"
			   "The cell is started if it does not run.\n"
			   ".Bl -tag -width Ds\n"
			   ".It Fl -json\n"
			   "Print\n"
			   ".Li text\n"
			   "and\n"
			   ".Li number .\n"
			   ".El\n"
			   ".Pp\n"
			   "The options that all commands take are in\n"
			   ".Xr cell 1 .\n"
			   ".Ss Methods\n"
			   "On the app channel, package\n"
			   ".Li cell.@ID@.v1 ,\n"
			   "service\n"
			   ".Li @SERVICE@ :\n"
			   ".Bl -tag -width Ds\n"
			   ".It Echo\n"
			   "The text, so many times.\n"
			   "Idempotent.\n"
			   "INVALID_ARGUMENT if it is empty.\n"
			   ".It EchoMany\n"
			   "The same, one reply after the other.\n"
			   ".El\n"
			   ".Ss When it dies\n"
			   "Nothing is kept: the number of replies begins again at 1.\n"
			   ".Sh FILES\n"
			   ".Bl -tag -width Ds -compact\n"
			   ".It Pa cells/@NAME@/@NAME@.cell\n"
			   "the manifest\n"
			   ".It Pa proto/@NAME@.proto\n"
			   "the contract\n"
			   ".El\n"
			   ".Sh EXIT STATUS\n"
			   "That of all commands; see\n"
			   ".Xr cell 1 .\n"
			   ".Sh EXAMPLES\n"
			   ".Bd -literal -offset indent\n"
			   "$ cell @NAME@ hi\n"
			   "NUMBER  TEXT\n"
			   "     1  hi\n"
			   ".Ed\n"
			   ".Sh SEE ALSO\n"
			   ".Xr cell 1 ,\n"
			   ".Xr cell-call 1 ,\n"
			   ".Xr libcell 3\n";

static const char page_of_command[] = ".so man8/cell-@NAME@.8\n";

static const char readme[] =
	"# @NAME@: says back what it is told\n"
	"\n"
	"    cell @NAME@ hi\n"
	"    cell call @NAME@ echo '{\"text\": \"hi\", \"count\": 3}'\n"
	"\n"
	"| file | what |\n"
	"|---|---|\n"
	"| `../../proto/@NAME@.proto` | its contract: what can be asked, and what is answered |\n"
	"| `@NAME@.cell` | its manifest: how it is started, whom it may call, its limits |\n"
	"| `@NAME@.facts` | what the rest of Cell must know of it: cell-facts(5) |\n"
	"| `main.c` | starts, serves, ends |\n"
	"| `rpc.c` | the answers, one function per method |\n"
	"| `metrics.c` | its own metrics |\n"
	"| `cmd.c` | the command `cell @NAME@` |\n"
	"\n"
	"**Knows** how many replies this instance has given. **Speaks** on the app channel; calls nobody.\n"
	"**Keeps** nothing: when it dies the count begins again at 1.\n";

static const char facts[] =
	"; What the rest of Cell must know of @NAME@: cell-facts(5) has every key.\n"
	"[cell]\n"
	"status = preview\n"
	"preview-reason = It is new.\n"
	"\n"
	"[verbs]\n"
	"@NAME@ = use\n"
	"\n"
	"; A backup drains the cell, and saves its state folder. Rules for single files:\n"
	"[backup-files]\n"
	"key = *.key  the keys of @NAME@\n"
	"\n"
	"[calls]\n"
	"record = no\n";

static const char metrics_h[] =
	"/* The metrics of @NAME@. */\n"
	"#pragma once\n"
	"\n"
	"struct cell_call;\n"
	"struct @ID@;\n"
	"\n"
	"/* Serve Metrics.Collect. Returns as cell_serve(). */\n"
	"int @ID@_metrics_serve(struct cell_call *call, struct @ID@ *@ID@);\n";

static const char metrics_c[] =
	"#include \"metrics.h\"\n"
	"\n"
	"#include \"@NAME@.h\"\n"
	"\n"
	"#include <cell/internal/samples.h>\n"
	"\n"
	"static int collect(struct cell_call *call, void *self, struct ops_sample_list *out)\n"
	"{\n"
	"\tconst struct @ID@ *@ID@ = self;\n"
	"\tstruct samples samples;\n"
	"\tint err = samples_begin(&samples, call, out);\n"
	"\n"
	"\tif (err)\n"
	"\t\treturn err;\n"
	"\tSAMPLE(&samples, COUNTER, \"@ID@_replies_total\", \"Replies given.\", @ID@->replies);\n"
	"\treturn samples.err;\n"
	"}\n"
	"\n"
	"int @ID@_metrics_serve(struct cell_call *call, struct @ID@ *@ID@)\n"
	"{\n"
	"\tstatic const struct ops_metrics_handlers handlers = { .collect = collect };\n"
	"\n"
	"\treturn cell_serve(call, &ops_metrics_service, &handlers, @ID@);\n"
	"}\n";

static const char story[] =
	"#!/usr/bin/env bats\n"
	"# @NAME@ on a node, as its user sees it.\n"
	"\n"
	"load \"$CELL_TOP/tests/lib/node\"\n"
	"\n"
	"setup() { node_start; }\n"
	"teardown() { node_stop; }\n"
	"\n"
	"@test \"says back what it is told, and counts its replies\" {\n"
	"\t[ \"$(cell @NAME@ --json hi | jq -r .text)\" = hi ]\n"
	"\tcell -q run telemetry\n"
	"\tuntil_so 60 eval 'cell telemetry metrics --json | grep -q cell_@ID@_replies_total'\n"
	"}\n";

static const struct scaffold_file base_files[] = {
	{ "proto/@NAME@.proto", scaffold_proto, 0644 },
	{ "cells/@NAME@/@NAME@.facts", facts, 0644 },
	{ "cells/@NAME@/@NAME@.h", scaffold_header, 0644 },
	{ "cells/@NAME@/rpc.c", scaffold_rpc_c, 0644 },
	{ "cells/@NAME@/metrics.h", metrics_h, 0644 },
	{ "cells/@NAME@/metrics.c", metrics_c, 0644 },
	{ "cells/@NAME@/cmd.c", cmd_c, 0644 },
	{ "man/cell-@NAME@.8", page, 0644 },
	{ "man/cell-@NAME@.1", page_of_command, 0644 },
	{ "tests/unit/@NAME@/rpc_test.c", test_c, 0644 },
	{ "tests/integration/@NAME@/@NAME@.bats", story, 0644 },
};

const struct scaffold scaffold_tree_base = {
	.files = base_files,
	.n_files = sizeof base_files / sizeof *base_files,
};

static const struct scaffold_file files[] = {
	{ "cells/@NAME@/@NAME@.cell", scaffold_manifest, 0644 },
	{ "cells/@NAME@/main.c", SCAFFOLD_TREE_MAIN("", ""), 0644 },
	{ "cells/@NAME@/README.md", readme, 0644 },
};

const struct scaffold scaffold_tree = {
	.files = files,
	.n_files = sizeof files / sizeof *files,
	.base = &scaffold_tree_base,
};
