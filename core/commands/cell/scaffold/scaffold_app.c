/*
 * The files of a new application: a service whose messages, handlers and client are plain C
 * with attributes, built by cellc against running cells.
 */
#include "scaffold.h"

static const char header[] =
	"/* What @NAME@ and its callers say to each other. */\n"
	"#pragma once\n"
	"\n"
	"#include <cell/cell.h>\n"
	"\n"
	"/* Put something into an account. */\n"
	"struct [[cell::message]] deposit {\n"
	"\t[[validate::length(1, 64)]]     const char *owner;\n"
	"\t[[validate::range(1, 1000000)]] int64_t     amount;\n"
	"};\n"
	"\n"
	"/* What is in the account then. */\n"
	"struct [[cell::message]] receipt { const char *owner; int64_t balance; };\n"
	"\n"
	"struct [[cell::message]] filter { bool has_min; int64_t min; };\n";

static const char service[] =
	"/* @NAME@: keeps accounts, in memory. No main() is written: libcell-main.a brings one. */\n"
	"#include \"@NAME@.h\"\n"
	"\n"
	"#include <string.h>\n"
	"\n"
	"#define ACCOUNTS_MAX 64\n"
	"\n"
	"/* Its state: one per instance, zero at first; handlers get it if they ask for it. */\n"
	"struct [[cell::service(\"@NAME@\")]] @ID@ {\n"
	"\tsize_t n_accounts;\n"
	"\tstruct { char owner[65]; int64_t balance; } accounts[ACCOUNTS_MAX];\n"
	"};\n"
	"\n"
	"/* Add to an account, which is opened if there is none. */\n"
	"[[cell::handler, validate::checked, telemetry::span, telemetry::counter(\"deposits_total\")]]\n"
	"static int deposit(struct cell_call *call, struct @ID@ *@ID@, const struct deposit *in,\n"
	"\t\t   struct receipt *out)\n"
	"{\n"
	"\tsize_t i = 0;\n"
	"\n"
	"\twhile (i < @ID@->n_accounts && strcmp(@ID@->accounts[i].owner, in->owner) != 0)\n"
	"\t\ti++;\n"
	"\tif (i == ACCOUNTS_MAX)\n"
	"\t\treturn cell_refuse(call, CELL_RESOURCE_EXHAUSTED, \"all %d accounts are taken\", ACCOUNTS_MAX);\n"
	"\tif (i == @ID@->n_accounts)\n"
	"\t\tstrcpy(@ID@->accounts[@ID@->n_accounts++].owner, in->owner); /* its length is checked */\n"
	"\t@ID@->accounts[i].balance += in->amount;\n"
	"\t*out = (struct receipt){ .owner = in->owner, .balance = @ID@->accounts[i].balance };\n"
	"\treturn 0;\n"
	"}\n"
	"\n"
	"/* Every account, or those with enough in it. Sending waits while the caller does not read. */\n"
	"[[cell::handler(idempotent = true)]]\n"
	"static int list(struct cell_call *call, struct @ID@ *@ID@, const struct filter *in,\n"
	"\t\tstruct receipt_sink *out)\n"
	"{\n"
	"\tint err = 0;\n"
	"\n"
	"\tfor (size_t i = 0; !err && !cell_call_is_cancelled(call) && i < @ID@->n_accounts; i++)\n"
	"\t\tif (!in->has_min || @ID@->accounts[i].balance >= in->min)\n"
	"\t\t\terr = receipt_send(out, &(struct receipt){ @ID@->accounts[i].owner,\n"
	"\t\t\t\t\t\t\t\t   @ID@->accounts[i].balance });\n"
	"\treturn err;\n"
	"}\n";

static const char client[] =
	"/* A caller: its functions and structs are made of what the running @NAME@ says of itself. */\n"
	"#include <cell/cell.h>\n"
	"#include <stdio.h>\n"
	"#include <stdlib.h>\n"
	"\n"
	"[[cell::remote(@ID@ = \"@NAME@\")]];\n"
	"\n"
	"[[telemetry::span]]\n"
	"static int put(struct cell_call *call, const char *owner, int64_t amount)\n"
	"{\n"
	"\tstruct @ID@_receipt receipt;\n"
	"\tint err = @ID@_deposit(call, &(struct @ID@_deposit){ .owner = owner, .amount = amount }, &receipt);\n"
	"\n"
	"\tif (!err)\n"
	"\t\tprintf(\"%s has %\" PRId64 \"\\n\", receipt.owner, receipt.balance);\n"
	"\treturn err;\n"
	"}\n"
	"\n"
	"int main(int argc, char **argv)\n"
	"{\n"
	"\tstruct cell_call *call = cell_open(\"@NAME@-client\");\n"
	"\n"
	"\treturn cell_exit(call, put(call, argc > 1 ? argv[1] : \"\", argc > 2 ? atoll(argv[2]) : 0));\n"
	"}\n";

static const char test_c[] =
	"/* The service is linked into this program and stands in for the cell: no node is needed. */\n"
	"#include \"@NAME@.h\"\n"
	"\n"
	"#include <stdio.h>\n"
	"\n"
	"[[cell::remote(@ID@ = \"@NAME@\")]];\n"
	"\n"
	"static int failed;\n"
	"\n"
	"#define EXPECT(claim) \\\n"
	"\t((claim) ? (void)0 : (void)(failed++, printf(\"not ok: line %d: %s\\n\", __LINE__, #claim)))\n"
	"\n"
	"int main(void)\n"
	"{\n"
	"\tstruct cell_call *call = cell_open(\"test\");\n"
	"\tstruct @ID@_receipt receipt;\n"
	"\tstruct @ID@_list_cursor all;\n"
	"\tint n = 0;\n"
	"\n"
	"\tEXPECT(@ID@_deposit(call, &(struct @ID@_deposit){ \"ada\", 5 }, &receipt) == 0);\n"
	"\tEXPECT(@ID@_deposit(call, &(struct @ID@_deposit){ \"ada\", 7 }, &receipt) == 0);\n"
	"\tEXPECT(receipt.balance == 12);\n"
	"\tEXPECT(@ID@_deposit(call, &(struct @ID@_deposit){ \"\", 7 }, &receipt) == CELL_INVALID_ARGUMENT);\n"
	"\tEXPECT(@ID@_deposit(call, &(struct @ID@_deposit){ \"bob\", 1 }, &receipt) == 0);\n"
	"\tall = @ID@_list(call, &(struct @ID@_filter){ .has_min = true, .min = 10 });\n"
	"\tfor (struct @ID@_receipt *item; (item = @ID@_list_next(&all)); n++)\n"
	"\t\tEXPECT(item->balance == 12);\n"
	"\tEXPECT(@ID@_list_end(&all) == 0);\n"
	"\tEXPECT(n == 1);\n"
	"\tcell_close(call);\n"
	"\tputs(failed ? \"not ok\" : \"ok: the service, linked in\");\n"
	"\treturn failed != 0;\n"
	"}\n";

static const char manifest[] =
	"; How @NAME@ is run: cell-manifest(5) has every key.\n"
	"[cell]\n"
	"name = @NAME@\n"
	"summary = Accounts in memory\n"
	"exec = build/@NAME@\n"
	"\n"
	"; whom its code calls: cell build --fix adds what is missing\n"
	"[uses]\n"
	"telemetry = app macro\n"
	"\n"
	"[limits]\n"
	"memory = 512M\n"
	"\n"
	"; how `cell deploy .` runs it:\n"
	"; [deploy]\n"
	"; min = 2\n"
	"; max = 20\n"
	"; strategy = canary\n";

static const char project[] =
	"; What building this project needs: cell-project(5).\n"
	"[project]\n"
	"program = @NAME@\n"
	"\n"
	"[build]\n"
	"cells = validate telemetry\n"
	"\n"
	"; What is switched off leaves no code:\n"
	"; [features]\n"
	"; telemetry = off\n";

static const char test_sh[] =
	"#!/bin/sh\n"
	"# What `cell test` runs last: the service as a cell, and its client.\n"
	"set -eu\n"
	"cd \"$(dirname \"$0\")\"\n"
	"\n"
	"client=${CELL_OUT:-build}/client\n"
	"before=$(\"$client\" ada 1)\n"
	"after=$(\"$client\" ada 1)\n"
	"[ \"${after##* }\" -eq $((${before##* } + 1)) ] || {\n"
	"\techo \"not ok: $before, then $after\" >&2\n"
	"\texit 1\n"
	"}\n"
	"if \"$client\" ada 0 2>/dev/null; then\n"
	"\techo 'not ok: an amount of 0 was taken' >&2\n"
	"\texit 1\n"
	"fi\n"
	"echo 'ok: the service, as a cell'\n";

static const char readme[] =
	"# @NAME@\n"
	"\n"
	"Accounts in memory: a service and a client in plain C with attributes, which running cells\n"
	"expand while it is compiled.\n"
	"\n"
	"    cell build\n"
	"    build/client ada 5\n"
	"    cell describe @NAME@\n"
	"    cell trace last\n"
	"    cell test\n"
	"\n"
	"| file | what |\n"
	"|---|---|\n"
	"| `@NAME@.h` | what it and its callers say to each other |\n"
	"| `@NAME@.c` | the service: its state, its handlers |\n"
	"| `client.c` | a caller, made of what the running cell says of itself |\n"
	"| `test.c` | the service, linked in and called |\n"
	"| `test.sh` | the service, as a cell |\n"
	"| `@NAME@.cell` | the manifest: whom it may call, what it may use |\n"
	"| `.cell/project` | which cells a build needs |\n"
	"| `.cell/*.schema.lock`, `.cell/generated` | what was built with: commit them with `git add .cell` |\n"
	"\n"
	"`cellc -E @NAME@.c`, or `cell expand @NAME@.c`, shows what became of the attributes.\n";

static const char gitignore[] = "/build/\n/.cell/state/\n/.cell/ide/\n";

static const char gdbinit[] =
	"# Step over what attributes expand to, into your own functions: gdb -x .gdbinit build/@NAME@\n"
	"skip -gfi .cell/state/exp/*/*\n";

static const struct scaffold_file files[] = {
	{ "@NAME@.h", header, 0644 },
	{ "@NAME@.c", service, 0644 },
	{ "client.c", client, 0644 },
	{ "test.c", test_c, 0644 },
	{ "@NAME@.cell", manifest, 0644 },
	{ ".cell/project", project, 0644 },
	{ "Makefile", SCAFFOLD_MAKEFILE, 0644 },
	{ "test.sh", test_sh, 0755 },
	{ "README.md", readme, 0644 },
	{ ".gitattributes", "*.sh eol=lf\n", 0644 },
	{ ".gitignore", gitignore, 0644 },
	{ ".gdbinit", gdbinit, 0644 },
};

const struct scaffold scaffold_app = { files, .n_files = sizeof files / sizeof files[0] };
