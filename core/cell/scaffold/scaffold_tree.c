/*
 * The files of a new cell of this source tree: what any new cell has, in their places here,
 * and its command, page and first test.
 */
#include "scaffold.h"

#include <stdio.h>
#include <string.h>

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
	"| `main.c` | starts, serves, ends |\n"
	"| `rpc.c` | the answers, one function per method |\n"
	"| `cmd.c` | the command `cell @NAME@` |\n"
	"\n"
	"**Knows** how many replies this instance has given. **Speaks** on the app channel; calls nobody.\n"
	"**Keeps** nothing: when it dies the count begins again at 1.\n";

static const struct scaffold_file files[] = {
	{ "proto/@NAME@.proto", scaffold_proto, 0644 },
	{ "cells/@NAME@/@NAME@.cell", scaffold_manifest, 0644 },
	{ "cells/@NAME@/@NAME@.h", scaffold_header, 0644 },
	{ "cells/@NAME@/main.c", scaffold_main_c, 0644 },
	{ "cells/@NAME@/rpc.c", scaffold_rpc_c, 0644 },
	{ "cells/@NAME@/cmd.c", cmd_c, 0644 },
	{ "cells/@NAME@/README.md", readme, 0644 },
	{ "man/cell-@NAME@.8", page, 0644 },
	{ "man/cell-@NAME@.1", page_of_command, 0644 },
	{ "tests/unit/@NAME@/rpc_test.c", test_c, 0644 },
};

const struct scaffold scaffold_tree = {
	files,
	sizeof files / sizeof files[0],
	.row = "| [@NAME@](@NAME@/) | nothing | calls in flight fail with UNAVAILABLE, idempotent "
	       "ones go to the next instance; the next call starts one |\n",
};

char *scaffold_row_add(const char *text, const char *row)
{
	const char *at = strstr(text, "\n| [");
	char *all;

	if (!at)
		return NULL;
	for (at++; strncmp(at, "| [", 3) == 0 && strcmp(at, row) < 0; at += *at == '\n')
		at += strcspn(at, "\n");
	return asprintf(&all, "%.*s%s%s", (int)(at - text), text, row, at) < 0 ? NULL : all;
}

char *scaffold_section_add(const char *text, const char *section)
{
	const char *at = strstr(text, "\n.Ss ");
	char *all;

	while (at && strncmp(at, "\n.Sh ", 5) != 0 &&
	       (strncmp(at, "\n.Ss ", 5) != 0 || strcmp(at + 1, section) < 0))
		at = strchr(at + 1, '\n');
	if (!at++)
		return NULL;
	return asprintf(&all, "%.*s%s%s", (int)(at - text), text, section, at) < 0 ? NULL
										   : all;
}
