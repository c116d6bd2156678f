/*
 * A program that is nothing but handlers, on a real node: built from what the macros make,
 * with the main() of libcell-main.a; clients of it made by cell::remote from what it says of
 * itself; what it declares, provisioned before it is ready.
 *
 * $CELL_TOP and $CELL_BUILD say where the tree and its build folder are.
 */
#include "bank.cell.h"
#include "compilers.h"
#include "macro/builtin.h"
#include "scene_fixture.h"
#include "scratch.h"
#include "source.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "shell.h"
#include "test.h"

/* Run a command line in the node's folder, keep what it prints. Returns its exit status. */
#define run(...) shell_run(*scene.node.folder ? scene.node.folder : ".", __VA_ARGS__)

/* What every compiler is told. */
static const char *flags(void)
{
	const char *top = env_or("CELL_TOP", "."), *o = env_or("CELL_BUILD", "build");
	static char text[1024];

	(void)snprintf(text, sizeof text,
		       "-std=gnu2x -Wall -Wextra -Wpedantic -Werror -D_GNU_SOURCE "
		       "$(grep -oE -e '-fsanitize=[a-z]+' '%s/flags') "
		       "-I'%s/core/include' -I'%s/gen'",
		       o, top, o);
	return text;
}

/* COMPILER makes PROGRAM of SOURCES and of ARCHIVES of ours. */
static void build(const char *compiler, const char *program, const char *sources,
		  const char *archives)
{
	int status = run("%s %s -o %s %s -L'%s/lib' %s -l:libcell.a -lev "
			 "-lprotobuf-c -lsodium -linih -lpthread -Wl,--gc-sections,--strip-debug",
			 compiler, flags(), program, sources, env_or("CELL_BUILD", "build"),
			 archives);

	ck_assert_msg(status == 0, "%s", output);
}

/* The bank is compiled once for all tests, and linked by each. */
static char bank_object[] = "/tmp/linked_test.XXXXXX.o";

static void bank_compile(void)
{
	int fd = mkstemps(bank_object, 2);

	ck_assert_int_ge(fd, 0);
	ck_assert_int_eq(close(fd), 0);
	ck_assert_msg(run("gcc %s -c -o %s '%s/tests/lib/bank_expanded.c'", flags(), bank_object,
			  env_or("CELL_TOP", ".")) == 0,
		      "%s", output);
}

static void bank_remove(void)
{
	ck_assert_int_eq(unlink(bank_object), 0);
}

static void bank(const char *more_sources, const char *uses)
{
	char sources[512], manifest[512];

	(void)snprintf(sources, sizeof sources, "%s %s", bank_object, more_sources);
	build("gcc", "bank", sources, "-lcell-main");
	(void)snprintf(manifest, sizeof manifest,
		       "[cell]\nname = bank\nsummary = a bank\nexec = %s/bank\n%s", scene.node.folder,
		       uses);
	file_put(path_in(scene.node.cells, "bank.cell"), manifest);
}

/* --- serving -------------------------------------------------------------------------------- */

TEST_DEFAULTS(.before_all = bank_compile, .after_all = bank_remove, .before = scene_setup,
	      .after = scene_teardown, .timeout_s = 60);

TEST(program_of_handlers_is_a_cell)
{
	struct bank_receipt receipt;
	struct bank_list_cursor all;
	unsigned n = 0;
	int r;

	bank("", "");
	scene_start(&scene);
	scene_join(&scene);
	r = bank_deposit(scene.call, &(struct bank_deposit){ 1, 5 }, &receipt);
	ck_assert_msg(r == 0, "%s", cell_error(scene.call)->text);
	ck_assert_int_eq(bank_deposit(scene.call, &(struct bank_deposit){ 1, 6 }, &receipt), 0);
	ck_assert_int_eq(receipt.balance, 11);
	ck_assert_int_eq(bank_deposit(scene.call, &(struct bank_deposit){ 9, 6 }, &receipt),
			 CELL_NOT_FOUND);
	ck_assert_str_eq(cell_error(scene.call)->text, "no account with id 9");
	all = bank_list(scene.call, &(struct bank_filter){ .has_min_balance = true, .min_balance = 1 });
	while (bank_list_next(&all))
		n++;
	ck_assert_int_eq(bank_list_end(&all), 0);
	ck_assert_uint_eq(n, 1);
}

TEST(node_describes_it_with_its_comments)
{
	bank("", "");
	scene_start(&scene);
	ck_assert_int_eq(run("cell describe bank"), 0);
	ck_assert_has(output, "Deposit");
	ck_assert_has(output, "Put money in.");
	ck_assert_int_eq(run("cell call bank deposit '{\"account\": 2, \"amount\": 7}'"), 0);
	ck_assert_msg(strstr(output, "\"7\"") || strstr(output, " 7"), "%s", output);
}

TEST(stop_function_runs_when_it_drains)
{
	struct bank_receipt receipt;

	bank("", "");
	scene_start(&scene);
	scene_join(&scene);
	ck_assert_int_eq(bank_deposit(scene.call, &(struct bank_deposit){ 1, 5 }, &receipt), 0);
	ck_assert_int_eq(run("cell down"), 0);
	ck_assert_int_eq(test_node_wait(&scene.node), 0);
	ck_assert_int_eq(run("cat '%s/log/bank.log'", scene.node.rundir), 0);
	ck_assert_has(output, "bank: locked");
}

TEST(program_without_handlers_says_why)
{
	scene_start(&scene);
	file_put(path_in(scene.node.folder, "none.c"), "extern int nothing; int nothing;\n");
	build("gcc", "none", "none.c", "-lcell-main");
	ck_assert_int_eq(run("./none"), cell_status_exit_code(CELL_FAILED_PRECONDITION));
	ck_assert_str_eq(output, "none: no handlers linked in; an archive needs --whole-archive\n");
}

/* Handlers in an archive that nothing refers to: whole, they are found. */
TEST(archive_of_handlers_is_linked_whole)
{
	scene_start(&scene);
	ck_assert_msg(run("ar rcs libbank.a %s", bank_object) == 0, "%s", output);
	build("gcc", "lost", "", "-L. -lbank -lcell-main");
	ck_assert_int_eq(run("./lost"), cell_status_exit_code(CELL_FAILED_PRECONDITION));
	ck_assert_str_eq(output, "lost: no handlers linked in; an archive needs --whole-archive\n");
	build("gcc", "found", "", "-L. -Wl,--whole-archive -lbank -Wl,--no-whole-archive -lcell-main");
	ck_assert_int_ne(run("CELL_RUNDIR=/nonexistent ./found"), 0);
	ck_assert_msg(strstr(output, "no node is running here") || strstr(output, "cell up"), "%s",
		      output);
}

/* --- clients -------------------------------------------------------------------------------- */

static const char client[] =
	"#include <stdio.h>\n"
	"\n"
	"int main(void)\n"
	"{\n"
	"\tstruct cell_call *call = cell_open(\"client\");\n"
	"\tstruct shop_receipt receipt;\n"
	"\tstruct shop_report report;\n"
	"\tstruct shop_list_cursor all;\n"
	"\tstruct shop_total_stream total;\n"
	"\tstruct shop_deposit_future later;\n"
	"\tint err = shop_deposit(call, &(struct shop_deposit){ .account = 3, .amount = 40 }, &receipt);\n"
	"\n"
	"\tsetvbuf(stdout, NULL, _IONBF, 0);\n"
	"\tif (err)\n"
	"\t\treturn cell_exit(call, err);\n"
	"\tprintf(\"%lld %s %d\\n\", (long long)receipt.balance, receipt.owner,\n"
	"\t       receipt.status == SHOP_STATUS_OPEN);\n"
	"\tlater = shop_deposit_start(call, &(struct shop_deposit){ .account = 3, .amount = 2 });\n"
	"\terr = shop_deposit_wait(&later, &receipt);\n"
	"\tprintf(\"%lld\\n\", (long long)receipt.balance);\n"
	"\tall = shop_list(call, &(struct shop_filter){ .has_min_balance = true, .min_balance = 1 });\n"
	"\tfor (struct shop_entry *entry; (entry = shop_list_next(&all));)\n"
	"\t\tprintf(\"%u\\n\", entry->account);\n"
	"\terr = err ? err : shop_list_end(&all);\n"
	"\ttotal = shop_total_open(call);\n"
	"\terr = err ? err : shop_total_send(&total, &(struct shop_deposit){ .amount = 5 });\n"
	"\terr = err ? err : shop_total_close(&total, &receipt);\n"
	"\tprintf(\"%lld\\n\", (long long)receipt.balance);\n"
	"\terr = err ? err : shop_write(call, &report);\n"
	"\tif (!err)\n"
	"\t\tprintf(\"%zu %s\\n\", report.n_entries, report.currency);\n"
	"\terr = err ? err : shop_odd(call);\n"
	"\treturn cell_exit(call, err);\n"
	"}\n";

static const char *const compilers[] = { "gcc", "clang-14", "clang-19" };

static const char *expand_remote(const char *attribute)
{
	static struct builtin self;
	struct source *source = source_new("client");
	const char *units, *text;

	source_text(source, "#include <cell/cell.h>\n");
	source_bare(source, attribute);
	text = source_expand(source, scene.call, &cell_builtin, &self, &units);
	ck_assert_msg(text != NULL, "%s", units);
	return text;
}

TEST(remote_makes_a_client_of_what_runs, .times = sizeof compilers / sizeof *compilers)
{
	char *whole;

	if (!has_compiler(compilers[_i]))
		return;
	bank("", "");
	scene_start(&scene);
	scene_join(&scene);
	ck_assert_int_ge(asprintf(&whole, "%s\n%s",
				  expand_remote("cell::remote(shop = \"bank\")"), client), 0);
	ck_assert_ptr_nonnull(strstr(whole, "Put money in."));
	ck_assert_ptr_nonnull(strstr(whole, "From 0 to 3."));
	file_put(path_in(scene.node.folder, "client.c"), whole);
	free(whole);
	/* Only gcc finds more to warn about when it optimizes. */
	build(compilers[_i], "client", _i == 0 ? "-O1 client.c" : "client.c", "");
	ck_assert_int_ne(run("CELL_RUNDIR='%s' ./client", scene.node.rundir), 0);
	ck_assert_str_eq(output, "40 Ada 1\n42\n3\n5\n4 EUR\n"
				 "client: cell.bank.v1.Bank/Odd returned 1\n");
}

/* Of a cell that a .proto file describes, with what that imports; and two in one file. */
TEST(remote_of_two_cells_does_not_clash)
{
	char *whole;

	bank("", "");
	scene_cell(&scene, "trial", "", "");
	scene_start(&scene);
	scene_join(&scene);
	ck_assert_int_ge(asprintf(&whole, "%s\nint main(void) { return 0; }\n",
				  expand_remote("cell::remote(a = \"trial\", b = \"trial\"), "
						"cell::remote(bank = \"bank\")")), 0);
	file_put(path_in(scene.node.folder, "client.c"), whole);
	free(whole);
	build("gcc", "client", "client.c", "");
}

TEST(schema_is_a_state)
{
	struct builtin self = { .n_cells = 0 };
	struct source *source = source_new("client");
	const struct macro_state *states;
	const char *units;
	struct macro_plan plan;
	size_t n;

	bank("", "");
	scene_start(&scene);
	scene_join(&scene);
	source_bare(source, "cell::remote(shop = \"bank\")");
	ck_assert_ptr_nonnull(source_expand(source, scene.call, &cell_builtin, &self, &units));
	ck_assert_int_eq(cell_macro_plan(scene.call, &cell_builtin, &self,
					 source_request(source, ""), &plan), 0);
	ck_assert_str_eq(plan.reads[0], "schema bank");
	ck_assert_str_eq(plan.uses[0].cell, "bank");
	ck_assert_str_eq(plan.uses[0].channel, "app");
	ck_assert_int_eq(cell_builtin.states(scene.call, &self, &states, &n), 0);
	ck_assert_uint_eq(n, 1);
	ck_assert_str_eq(states[0].id, "schema bank");
	ck_assert_uint_eq(states[0].n_digest, 32);
}

/* --- provisioning --------------------------------------------------------------------------- */

static void declare(const char *name)
{
	char text[1024];

	(void)snprintf(text, sizeof text,
		       "#include <cell/cell.h>\n"
		       "static const uint8_t digest[32], body[] = { 1, 2, 3 };\n"
		       "static const struct cell_provision table = {\n"
		       "\t.linked = { CELL_LINKED_PROVISION, sizeof table }, .ns = \"db\",\n"
		       "\t.cell = \"db\", .name = \"%s\", .digest = digest, .body = body,\n"
		       "\t.body_len = sizeof body,\n"
		       "};\n"
		       "CELL_LINK(table_link, table);\n", name);
	file_put(path_in(scene.node.folder, "table.c"), text);
}

static void provider(void)
{
	char program[512], manifest[1024];

	(void)snprintf(manifest, sizeof manifest,
		       "[cell]\nname = db\nsummary = a test's db\nexec = %s\n[macros]\nnamespace = db\n",
		       test_find_program("provider_cell", program));
	file_put(path_in(scene.node.cells, "db.cell"), manifest);
}

static bool log_says(const char *text)
{
	ck_assert_int_eq(run("cat '%s/log/bank.log'", scene.node.rundir), 0);
	return strstr(output, text) != NULL;
}

TEST(declared_is_provisioned_before_ready)
{
	struct bank_receipt receipt;
	int r;

	provider();
	declare("table account");
	bank("table.c", "[uses]\ndb = app macro\n");
	scene_start(&scene);
	ck_assert_int_eq(setenv("CELL_LOG", "info", 1), 0);
	scene_join(&scene);
	r = bank_deposit(scene.call, &(struct bank_deposit){ 1, 5 }, &receipt);
	ck_assert_msg(r == 0, "%s", cell_error(scene.call)->text);
	ck_assert_msg(log_says("made table account of 3 bytes"), "%s", output);
}

static const struct {
	const char *name, *uses, *said;
} refusals[] = {
	{ "table refused", "[uses]\ndb = app macro\n",
	  "provisioning 'table refused' at cell 'db': column 'nick' held values" },
	{ "table account", "", "(the manifest needs \"db = app macro\" under [uses])" },
	{ "table account", "[uses]\ndb = app\n", "(the manifest needs \"db = app macro\" under [uses])" },
};

TEST(refused_provisioning_ends_the_start, .times = sizeof refusals / sizeof *refusals)
{
	struct bank_receipt receipt;

	provider();
	declare(refusals[_i].name);
	bank("table.c", refusals[_i].uses);
	scene_start(&scene);
	scene_join(&scene);
	ck_assert_int_lt(bank_deposit(cell_within_ms(scene.call, 3000),
				      &(struct bank_deposit){ 1, 5 }, &receipt), 0);
	ck_assert_msg(log_says(refusals[_i].said), "%s", output);
}
