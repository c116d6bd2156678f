#include "scaffold.h"

#include <cell/internal/text.h>
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

const char scaffold_proto[] =
	"// What @NAME@ can be asked. Comments here are shown by `cell describe @NAME@`.\n"
	"syntax = \"proto3\";\n"
	"package @IN@@ID@.v1;\n"
	"\n"
	"// Times, durations, JSON values and more: import \"google/protobuf/timestamp.proto\"; and so on,\n"
	"// as cell-message(7) lists them.\n"
	"\n"
	"service @SERVICE@ {\n"
	"  // Say the text back, COUNT times. INVALID_ARGUMENT if the text is empty.\n"
	"  rpc Echo(EchoRequest) returns (EchoReply) { option idempotency_level = IDEMPOTENT; }\n"
	"\n"
	"  // The same, one reply after the other.\n"
	"  rpc EchoMany(EchoRequest) returns (stream EchoReply) {}\n"
	"}\n"
	"\n"
	"message EchoRequest {\n"
	"  string text = 1;\n"
	"  uint32 count = 2; // 0 = once\n"
	"}\n"
	"\n"
	"message EchoReply {\n"
	"  string text = 1;\n"
	"  uint64 number = 2; // of this instance's replies\n"
	"}\n";

const char scaffold_header[] =
	"/* What an instance of @NAME@ knows, and the table of its handlers. */\n"
	"#pragma once\n"
	"\n"
	"#include <stdint.h>\n"
	"\n"
	"struct @ID@_handlers;\n"
	"\n"
	"struct @ID@ {\n"
	"\tuint64_t replies; /* given so far */\n"
	"};\n"
	"\n"
	"/* One function per method of @NAME@.proto; they take a struct @ID@ as `self`. */\n"
	"extern const struct @ID@_handlers @ID@_handlers;\n";

static const char main_c[] =
	"/* @NAME@: everything it does for others is in rpc.c. */\n"
	"#include \"@NAME@.h\"\n"
	"\n"
	"#include \"@NAME@.cell.h\"\n"
	"\n"
	"#include <cell/cell.h>\n"
	"\n"
	"int main(void)\n"
	"{\n"
	"\tstruct @ID@ @ID@ = { 0 };\n"
	"\tstruct cell_call *call = cell_open(\"@NAME@\");\n"
	"\tint err = cell_serve(call, &@ID@_service, &@ID@_handlers, &@ID@);\n"
	"\n"
	"\t/* Says ready, serves until told to stop, then finishes what is in flight. */\n"
	"\treturn cell_exit(call, err ? err : cell_loop_run(call));\n"
	"}\n";

const char scaffold_rpc_c[] =
	"/* The methods of @NAME@.proto, in its order. */\n"
	"#include \"@NAME@.h\"\n"
	"\n"
	"#include \"@NAME@.cell.h\"\n"
	"\n"
	"#include <cell/cell.h>\n"
	"#include <string.h>\n"
	"\n"
	"#define COUNT_MAX 1000\n"
	"\n"
	"static int request_check(struct cell_call *call, const struct @ID@_echo_request *in)\n"
	"{\n"
	"\tif (!*in->text)\n"
	"\t\treturn cell_refuse(call, CELL_INVALID_ARGUMENT, \"there is no text to say\");\n"
	"\tif (in->count > COUNT_MAX)\n"
	"\t\treturn cell_refuse(call, CELL_INVALID_ARGUMENT, \"%\" PRIu32 \" times, limit %d\",\n"
	"\t\t\t\t   in->count, COUNT_MAX);\n"
	"\treturn 0;\n"
	"}\n"
	"\n"
	"/* The text COUNT times, in the call's memory: nobody frees it. */\n"
	"static int echo(struct cell_call *call, void *self, const struct @ID@_echo_request *in,\n"
	"\t\tstruct @ID@_echo_reply *out)\n"
	"{\n"
	"\tstruct @ID@ *@ID@ = self;\n"
	"\tsize_t len = strlen(in->text), count = in->count ? in->count : 1;\n"
	"\tint err = request_check(call, in);\n"
	"\tchar *text;\n"
	"\n"
	"\tif (err)\n"
	"\t\treturn err;\n"
	"\ttext = cell_arena_alloc(cell_arena(call), len * count + 1);\n"
	"\tif (!text)\n"
	"\t\treturn cell_refuse(call, CELL_RESOURCE_EXHAUSTED, \"no memory for the reply\");\n"
	"\tfor (size_t i = 0; i < count; i++)\n"
	"\t\tmemcpy(text + i * len, in->text, len);\n"
	"\ttext[len * count] = '\\0';\n"
	"\t*out = (struct @ID@_echo_reply){ .text = text, .number = ++@ID@->replies };\n"
	"\treturn 0;\n"
	"}\n"
	"\n"
	"static int echo_many(struct cell_call *call, void *self, const struct @ID@_echo_request *in,\n"
	"\t\t     struct @ID@_echo_reply_sink *out)\n"
	"{\n"
	"\tstruct @ID@ *@ID@ = self;\n"
	"\tuint32_t count = in->count ? in->count : 1;\n"
	"\tint err = request_check(call, in);\n"
	"\n"
	"\t/* Sending waits while the client does not read; the process goes on serving. */\n"
	"\tfor (uint32_t i = 0; !err && i < count; i++) {\n"
	"\t\tstruct @ID@_echo_reply reply = { .text = in->text, .number = ++@ID@->replies };\n"
	"\n"
	"\t\terr = @ID@_echo_reply_send(out, &reply);\n"
	"\t}\n"
	"\treturn err;\n"
	"}\n"
	"\n"
	"const struct @ID@_handlers @ID@_handlers = {\n"
	"\t.echo = echo,\n"
	"\t.echo_many = echo_many,\n"
	"};\n";

const char scaffold_manifest[] = "; How @NAME@ is run: cell-manifest(5) has every key.\n"
				 "[cell]\n"
				 "name = @NAME@\n"
				 "summary = Says back what it is told\n"
				 "exec = @NAME@\n"
				 "\n"
				 "; the cells it may call, and on which channels:\n"
				 "; [uses]\n"
				 "; greeter = app\n"
				 "\n"
				 "; programs of other nodes that may call it, as NODE/CELL:\n"
				 "; [serves]\n"
				 "; remote = */*\n"
				 "\n"
				 "[limits]\n"
				 "memory = 512M\n"
				 "tasks = 4\n"
				 "\n"
				 "; how `cell deploy .` runs it:\n"
				 "; [deploy]\n"
				 "; min = 2\n"
				 "; max = 20\n"
				 "; strategy = canary\n";

static const char test_sh[] =
	"#!/bin/sh\n"
	"# Starts a node of its own, runs @NAME@ in it, and calls every method.\n"
	"set -eu\n"
	"cd \"$(dirname \"$0\")\"\n"
	"\n"
	"CELL_RUNDIR=$(mktemp -d)\n"
	"export CELL_RUNDIR\n"
	"trap 'cell -q down; rm -rf \"$CELL_RUNDIR\"' EXIT\n"
	"\n"
	"# expect WANTED COMMAND...: the command prints just that\n"
	"expect() {\n"
	"\twanted=$1\n"
	"\tshift\n"
	"\tgot=$(\"$@\")\n"
	"\t[ \"$got\" = \"$wanted\" ] || {\n"
	"\t\techo \"not ok: $*: got $got, wanted $wanted\" >&2\n"
	"\t\texit 1\n"
	"\t}\n"
	"\techo \"ok: $*\"\n"
	"}\n"
	"\n"
	"cell -q up\n"
	"cell -q run .\n"
	"expect '{\"text\":\"hi\",\"number\":\"1\"}' cell call @NAME@ echo '{\"text\": \"hi\"}'\n"
	"expect '{\"text\":\"hihi\",\"number\":\"2\"}' cell call @NAME@ echo '{\"text\": \"hi\", \"count\": 2}'\n"
	"expect '{\"text\":\"hi\",\"number\":\"3\"}' cell call @NAME@ echo_many '{\"text\": \"hi\"}'\n"
	"if cell call @NAME@ echo '{}' 2>/dev/null; then\n"
	"\techo 'not ok: an empty text was taken' >&2\n"
	"\texit 1\n"
	"fi\n"
	"echo 'ok: an empty text is refused'\n";

static const char readme[] =
	"# @NAME@\n"
	"\n"
	"A cell that says back what it is told. Change `@NAME@.proto` and `rpc.c` into what you need.\n"
	"\n"
	"    make\n"
	"    cell up\n"
	"    cell run .\n"
	"    cell describe @NAME@\n"
	"    cell call @NAME@ echo '{\"text\": \"hello\", \"count\": 3}'\n"
	"    make test\n"
	"\n"
	"| file | what |\n"
	"|---|---|\n"
	"| `@NAME@.proto` | what it can be asked |\n"
	"| `rpc.c` | the answers, one function per method |\n"
	"| `main.c` | starts, serves, ends |\n"
	"| `@NAME@.cell` | the manifest: whom it may call, what it may use |\n"
	"| `test.sh` | runs it in a node of its own |\n";

static const char gitignore[] = "/build/\n/.cell/state/\n/@NAME@\n";

static const struct scaffold_file files[] = {
	{ "@NAME@.proto", scaffold_proto, 0644 },
	{ "@NAME@.h", scaffold_header, 0644 },
	{ "main.c", main_c, 0644 },
	{ "rpc.c", scaffold_rpc_c, 0644 },
	{ "@NAME@.cell", scaffold_manifest, 0644 },
	{ "Makefile", SCAFFOLD_MAKEFILE, 0644 },
	{ "test.sh", test_sh, 0755 },
	{ "README.md", readme, 0644 },
	{ ".gitattributes", "*.sh eol=lf\n", 0644 },
	{ ".gitignore", gitignore, 0644 },
};

const struct scaffold scaffold_service = { files, .n_files = sizeof files / sizeof files[0] };

bool scaffold_is_taken(const char *name)
{
	static const char *const words[] = {
		"auto",    "bool",     "break",  "case",     "cell",     "char",     "common",
		"const",   "continue", "core",   "default",  "do",       "double",   "else",
		"enum",    "extern",   "false",  "float",    "for",      "goto",     "if",
		"inline",  "int",      "long",   "ops",      "register", "restrict", "return",
		"short",   "signed",   "sizeof", "static",   "struct",   "switch",   "true",
		"typedef", "typeof",   "union",  "unsigned", "void",     "volatile", "while",
	};

	return strings_have(words, sizeof words / sizeof words[0], name);
}

enum mark { NAME, ID, SERVICE, TITLE, IN, TODAY, MARKS };

static void name_spell(FILE *out, const char *name, enum mark mark)
{
	bool raise = mark == SERVICE;

	for (; *name; name++) {
		if (mark == SERVICE && *name == '-')
			raise = true;
		else if (mark == ID && *name == '-')
			fputc('_', out);
		else {
			fputc(raise || mark == TITLE ? toupper((unsigned char)*name) : *name,
			      out);
			raise = false;
		}
	}
}

char *scaffold_fill(const char *text, const struct scaffold_cell *cell)
{
	static const char *const marks[MARKS] = { "@NAME@",  "@ID@", "@SERVICE@",
						  "@TITLE@", "@IN@", "@TODAY@" };
	char *filled = NULL;
	size_t size;
	FILE *out = open_memstream(&filled, &size);

	while (out && *text) {
		enum mark mark = NAME;

		while (mark < MARKS && strncmp(text, marks[mark], strlen(marks[mark])) != 0)
			mark++;
		if (mark == MARKS)
			fputc(*text, out);
		else if (mark == IN || mark == TODAY)
			fputs(mark == IN ? cell->in : cell->today, out);
		else
			name_spell(out, cell->name, mark);
		text += mark < MARKS ? strlen(marks[mark]) : 1;
	}
	if (!out || fclose(out) != 0) {
		free(filled);
		return NULL;
	}
	return filled;
}
