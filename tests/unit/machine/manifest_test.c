#include <cell/internal/manifest.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "scratch.h"
#include "test.h"

static struct cell_manifest *manifest;
static struct cell_error err;

static void setup(void)
{
	manifest = NULL;
}

static void teardown(void)
{
	cell_manifest_free(manifest);
	manifest = NULL;
}

static int parse_as(const char *path, const char *text)
{
	teardown();
	memset(&err, 0, sizeof err);
	return cell_manifest_parse(&manifest, text, strlen(text), path, &err);
}

static int parse(const char *text)
{
	return parse_as("greeter.cell", text);
}

/* TEXT parses, or the test fails with what was wrong. */
static void parses(const char *text)
{
	ck_assert_ok(parse(text), &err);
}

/* TEXT is refused with exactly this message, after "greeter.cell:". */
static void refuses(const char *text, const char *message)
{
	char whole[CELL_ERROR_TEXT_MAX];

	snprintf(whole, sizeof whole, "greeter.cell:%s", message);
	ck_assert_int_eq(parse(text), CELL_INVALID_ARGUMENT);
	ck_assert_int_eq(err.code, CELL_INVALID_ARGUMENT);
	ck_assert_str_eq(err.text, whole);
	ck_assert_ptr_null(manifest);
}

static bool uses(const char *cell, uint8_t channel)
{
	struct cell_channels set = cell_manifest_uses(manifest, cell, false);

	return cell_channels_has(&set, channel);
}

/* ---- what is accepted ---- */

TEST_DEFAULTS(.before = setup, .after = teardown);

TEST(empty_manifest_has_every_default)
{
	parses("[cell]\n");
	ck_assert_str_eq(manifest->path, "greeter.cell");
	ck_assert_str_eq(manifest->name, "greeter");
	ck_assert_str_eq(manifest->summary, "");
	ck_assert_str_eq(manifest->version, "");
	ck_assert_str_eq(manifest->program, "./greeter");
	ck_assert_uint_eq(manifest->n_exec, 1);
	ck_assert_str_eq(manifest->exec[0], "greeter");
	ck_assert_ptr_null(manifest->exec[1]);
	ck_assert_int_eq(manifest->start, CELL_START_DEMAND);
	ck_assert_int_eq(manifest->restart, CELL_RESTART_ON_FAILURE);
	ck_assert_uint_eq(manifest->instances, 1);
	ck_assert_uint_eq(manifest->max_instances, 16);
	ck_assert_ptr_null(manifest->user);
	ck_assert(!manifest->init);
	ck_assert_uint_eq(manifest->ready_timeout_ns, 10000000000);
	ck_assert_uint_eq(manifest->drain_timeout_ns, 30000000000);
	ck_assert_uint_eq(manifest->stop_timeout_ns, 2000000000);
	ck_assert_uint_eq(manifest->watchdog_ns, 30000000000);
	ck_assert_uint_eq(manifest->n_uses, 0);
	ck_assert(cell_channels_is_empty(&manifest->uses_any));
	ck_assert(!manifest->serves_any_uid);
	ck_assert_uint_eq(manifest->n_serves_uids, 0);
	ck_assert_uint_eq(manifest->n_serves_remotes, 0);
	ck_assert(!manifest->speaks_for_remote);
	ck_assert_uint_eq(manifest->memory_bytes, 512u << 20);
	ck_assert_uint_eq(manifest->cpu_percent, 0);
	ck_assert_uint_eq(manifest->tasks, 64);
	ck_assert_uint_eq(manifest->files, 16384);
	ck_assert_uint_eq(manifest->connections, 4096);
	ck_assert_uint_eq(manifest->payload_bytes, 1u << 30);
	ck_assert_uint_eq(manifest->call_timeout_ns, 30000000000);
	ck_assert_int_eq(manifest->network, CELL_NETWORK_NONE);
	ck_assert(manifest->state);
	ck_assert(manifest->report_denied);
	ck_assert_uint_eq(manifest->n_read_only, 0);
	ck_assert_uint_eq(manifest->n_env, 0);
	ck_assert(!manifest->provides_macros);
	ck_assert_uint_eq(manifest->n_namespaces, 0);
	ck_assert_ptr_null(manifest->log_level);
	ck_assert_uint_eq(manifest->log_rate, 1000);
	ck_assert_uint_eq(manifest->log_size_bytes, 10u << 20);
}

TEST(every_key_of_cell_is_read)
{
	parses("[cell]\n"
	       "name = greeter\n"
	       "summary = says hello: to all = of them\n"
	       "version = 1.2.0-rc1\n"
	       "exec = bin/greet --who \"the whole world\" -v\n"
	       "start = boot\n"
	       "restart = always\n"
	       "instances = 2\n"
	       "max-instances = 3\n"
	       "user = _greeter-1\n"
	       "init = yes\n"
	       "ready-timeout = 250ms\n"
	       "drain-timeout = 0\n"
	       "stop-timeout = 1.5s\n");
	ck_assert_str_eq(manifest->summary, "says hello: to all = of them");
	ck_assert_str_eq(manifest->version, "1.2.0-rc1");
	ck_assert_str_eq(manifest->program, "./bin/greet");
	ck_assert_uint_eq(manifest->n_exec, 4);
	ck_assert_str_eq(manifest->exec[2], "the whole world");
	ck_assert_str_eq(manifest->exec[3], "-v");
	ck_assert_ptr_null(manifest->exec[4]);
	ck_assert_int_eq(manifest->start, CELL_START_BOOT);
	ck_assert_int_eq(manifest->restart, CELL_RESTART_ALWAYS);
	ck_assert_uint_eq(manifest->instances, 2);
	ck_assert_uint_eq(manifest->max_instances, 3);
	ck_assert_str_eq(manifest->user, "_greeter-1");
	ck_assert(manifest->init);
	ck_assert(!manifest->report_denied);
	ck_assert_uint_eq(manifest->ready_timeout_ns, 250000000);
	ck_assert_uint_eq(manifest->drain_timeout_ns, 0);
	ck_assert_uint_eq(manifest->stop_timeout_ns, 1500000000);
	parses("[cell]\nstart = demand\nrestart = never\nuser = 1000\ninit = no\ninstances = 40\n");
	ck_assert_int_eq(manifest->start, CELL_START_DEMAND);
	ck_assert_int_eq(manifest->restart, CELL_RESTART_NEVER);
	ck_assert_str_eq(manifest->user, "1000");
	ck_assert_uint_eq(manifest->max_instances, 40);
}

TEST(program_lies_in_the_folder_of_the_manifest)
{
	ck_assert_int_eq(parse_as("/opt/cells/greeter.cell", "[cell]\n"), 0);
	ck_assert_str_eq(manifest->program, "/opt/cells/greeter");
	ck_assert_int_eq(parse_as("a/greeter.cell", "[cell]\nexec = ../b/x\n"), 0);
	ck_assert_str_eq(manifest->program, "a/../b/x");
	ck_assert_int_eq(parse_as("a/greeter.cell", "[cell]\nexec = /usr/bin/true now\n"), 0);
	ck_assert_str_eq(manifest->program, "/usr/bin/true");
	ck_assert_str_eq(manifest->exec[1], "now");
}

TEST(lines_for_one_cell_add_up)
{
	parses("[uses]\ncelldb = app macro\nlog = ops\ncelldb = app\nlog = app\n");
	ck_assert_uint_eq(manifest->n_uses, 2);
	ck_assert(uses("celldb", 0) && uses("celldb", 3) && !uses("celldb", 2));
	ck_assert(uses("log", 0) && uses("log", 2));
}

TEST(uses_lists_channels_of_cells)
{
	char name[CELL_CHANNEL_NAME_MAX];

	parses("[uses]\n"
	       "celldb = app macro\n"
	       "auth = 0x80, 0xff,255 ops\n"
	       "dht = consensus\n"
	       "txn = all\n");
	ck_assert_uint_eq(manifest->n_uses, 4);
	ck_assert_str_eq(manifest->uses[1].cell, "auth");
	ck_assert_uint_eq(manifest->uses[1].line, 3);
	ck_assert(uses("celldb", 0) && uses("celldb", 3));
	ck_assert(!uses("celldb", 1) && !uses("celldb", 2) && !uses("celldb", 0x80));
	ck_assert(uses("auth", 0x80) && uses("auth", 0xff) && uses("auth", 2));
	ck_assert(!uses("auth", 0) && !uses("auth", 0x81));
	ck_assert(uses("dht", 1) && !uses("dht", 0));
	ck_assert(uses("txn", 0) && uses("txn", 0x40) && uses("txn", 0xff));
	ck_assert(!uses("nucleus", 0));
	ck_assert_str_eq(cell_channel_name(3, name), "macro");
	ck_assert_str_eq(cell_channel_name(0x80, name), "0x80");
}

TEST(star_counts_only_for_the_trusted)
{
	struct cell_channels set;

	parses("[uses]\n* = app ops\nlog = macro\n");
	ck_assert(!uses("greeter", 0));
	set = cell_manifest_uses(manifest, "greeter", true);
	ck_assert(cell_channels_has(&set, 0) && cell_channels_has(&set, 2));
	ck_assert(!cell_channels_has(&set, 3));
	set = cell_manifest_uses(manifest, "log", true);
	ck_assert(cell_channels_has(&set, 0) && cell_channels_has(&set, 3));
}

TEST(serves_names_uids_and_remote_cells)
{
	parses("[serves]\n"
	       "uid = 1000, 1001\n"
	       "remote = node1/teller */log\n"
	       "uid = 0\n"
	       "remote = node2/*\n"
	       "remote = ed25519:Ab/+cd=/x\n"
	       "speaks-for = remote\n");
	ck_assert(cell_manifest_serves_uid(manifest, 1000));
	ck_assert(cell_manifest_serves_uid(manifest, 1001));
	ck_assert(cell_manifest_serves_uid(manifest, 0));
	ck_assert(!cell_manifest_serves_uid(manifest, 1002));
	ck_assert(cell_manifest_serves_remote(manifest, "node1", "teller"));
	ck_assert(!cell_manifest_serves_remote(manifest, "node1", "x"));
	ck_assert(cell_manifest_serves_remote(manifest, "node9", "log"));
	ck_assert(cell_manifest_serves_remote(manifest, "node2", "x"));
	ck_assert(cell_manifest_serves_remote(manifest, "ed25519:Ab/+cd=", "x"));
	ck_assert(manifest->speaks_for_remote);
	parses("[serves]\nuid = any\nspeaks-for = none\n");
	ck_assert(cell_manifest_serves_uid(manifest, 1002));
	ck_assert(!cell_manifest_serves_uid(manifest, UINT32_MAX));
	ck_assert(!manifest->speaks_for_remote);
}

TEST(limits_are_read)
{
	parses("[limits]\nmemory = 64M\ncpu = 150%\ntasks = 10\nfiles = 256\nconnections = 5\n"
	       "payload = 0\ncall-timeout = 1m\n");
	ck_assert_uint_eq(manifest->memory_bytes, 64u << 20);
	ck_assert_uint_eq(manifest->cpu_percent, 150);
	ck_assert_uint_eq(manifest->tasks, 10);
	ck_assert_uint_eq(manifest->files, 256);
	ck_assert_uint_eq(manifest->connections, 5);
	ck_assert_uint_eq(manifest->payload_bytes, 0);
	ck_assert_uint_eq(manifest->call_timeout_ns, 60000000000);
	parses("[limits]\nmemory = none\ncpu = none\ntasks = none\n");
	ck_assert_uint_eq(manifest->memory_bytes, 0);
	ck_assert_uint_eq(manifest->cpu_percent, 0);
	ck_assert_uint_eq(manifest->tasks, 0);
}

TEST(sandbox_macros_and_log_are_read)
{
	parses("[sandbox]\n"
	       "network = host\n"
	       "state = no\n"
	       "report-denied = no\n"
	       "read-only = /opt/data \"/srv/a b\"\n"
	       "env = PGHOST LANG=C.UTF-8 \"GREETING=good day\" _x1\n"
	       "[macros]\n"
	       "namespace = db, sql_2\n"
	       "[log]\n"
	       "level = warn,link=debug\n"
	       "rate = none\n"
	       "size = 1M\n");
	ck_assert_int_eq(manifest->network, CELL_NETWORK_HOST);
	ck_assert(!manifest->state);
	ck_assert(!manifest->report_denied);
	ck_assert_uint_eq(manifest->n_read_only, 2);
	ck_assert_str_eq(manifest->read_only[0], "/opt/data");
	ck_assert_str_eq(manifest->read_only[1], "/srv/a b");
	ck_assert_ptr_null(manifest->read_only[2]);
	ck_assert_uint_eq(manifest->n_env, 4);
	ck_assert_str_eq(manifest->env[0], "PGHOST");
	ck_assert_str_eq(manifest->env[2], "GREETING=good day");
	ck_assert_str_eq(manifest->env[3], "_x1");
	ck_assert(manifest->provides_macros);
	ck_assert_uint_eq(manifest->n_namespaces, 2);
	ck_assert_str_eq(manifest->namespaces[1], "sql_2");
	ck_assert_str_eq(manifest->log_level, "warn,link=debug");
	ck_assert_uint_eq(manifest->log_rate, 0);
	ck_assert_uint_eq(manifest->log_size_bytes, 1u << 20);
}

TEST(macros_without_namespace_means_the_cells_name)
{
	ck_assert_int_eq(parse_as("my-db.cell", "[macros]\n"), 0);
	ck_assert(manifest->provides_macros);
	ck_assert_uint_eq(manifest->n_namespaces, 1);
	ck_assert_str_eq(manifest->namespaces[0], "my_db");
	ck_assert_str_eq(manifest->name, "my-db");
}

TEST(lines_go_on_when_indented)
{
	parses("[cell]\n"
	       "exec = greet\n"
	       "   --one ; with a comment\n"
	       "\n"
	       "\t# and another\n"
	       "\t\"--two three\"\n"
	       "[uses]\n"
	       "celldb = app\n"
	       "  macro\n"
	       "  0x80\n"
	       "[serves]\n"
	       "  uid = 1\n"
	       "  2,3\n");
	ck_assert_uint_eq(manifest->n_exec, 3);
	ck_assert_str_eq(manifest->exec[1], "--one");
	ck_assert_str_eq(manifest->exec[2], "--two three");
	ck_assert(uses("celldb", 0) && uses("celldb", 3) && uses("celldb", 0x80));
	ck_assert_uint_eq(manifest->n_serves_uids, 3);
}

TEST(long_names_are_not_cut)
{
	char name[CELL_NAME_MAX + 1], text[256];

	memset(name, 'a', CELL_NAME_MAX);
	name[CELL_NAME_MAX] = '\0';
	snprintf(text, sizeof text, "[uses]\n%s = app\n ops\n", name);
	parses(text);
	ck_assert(uses(name, 0) && uses(name, 2));
}

TEST(comments_blank_lines_and_crlf_are_fine)
{
	parses("# first\r\n; second\r\n\r\n[cell] ; third\r\nname = greeter ; x\r\n"
	       "summary = gr\xc3\xbc\xc3\x9f dich\r\n[limits]\r\nmemory=8M");
	ck_assert_str_eq(manifest->name, "greeter");
	ck_assert_str_eq(manifest->summary, "gr\xc3\xbc\xc3\x9f dich");
	ck_assert_uint_eq(manifest->memory_bytes, 8u << 20);
}

/* ---- what is refused, and where ---- */

static const struct {
	const char *text;
	const char *message; /* "line:column: text" */
} wrong[] = {
	/* sections and lines */
	{ "\n[limit]\n", "2:2: unknown section [limit]; did you mean [limits]?" },
	{ "[sanbdox]\n", "1:2: unknown section [sanbdox]; did you mean [sandbox]?" },
	{ "  [else where]\n", "1:4: unknown section [else where]; see cell-manifest(5)" },
	{ "[cell\n", "1:1: the section has no ']'" },
	{ "[cell] name = x\n", "1:8: text after the section header" },
	{ "[cell]\n[log]\n[cell]\n", "3:1: section [cell] is on line 1 already" },
	{ "name = greeter\n", "1:1: this line comes before the first section" },
	{ "[cell]\nname greeter\n", "2:1: expected 'key = value', but the line has no '='" },
	{ "[cell]\n = greeter\n", "2:2: no key before the '='" },
	{ "[cell]\nname =\n", "2:7: 'name' has no value" },
	{ "[cell]\nname = ; greeter\n", "2:8: 'name' has no value" },
	{ "[cell]\nname = greeter\n  more\n",
	  "3:3: 'name' takes one value; this line is indented" },
	{ "[cell]\nna\001me = x\n", "2:3: byte 0x01 is not text" },
	{ "[cell]\nsummary = \xc3(\n", "2:11: byte 0xc3 is not text" },
	{ "[cell]\nsummary = \xed\xa0\x80\n", "2:11: byte 0xed is not text" },
	{ "[cell]\nsummary = \xf4\x90\x80\x80\n", "2:11: byte 0xf4 is not text" },
	{ "[cell]\nsummary = \xe2\x82", "2:11: byte 0xe2 is not text" },
	/* keys */
	{ "[limits]\n  memroy = 64M\n", "2:3: unknown key 'memroy'; did you mean 'memory'?" },
	{ "[cell]\nsumary = x\n", "2:1: unknown key 'sumary'; did you mean 'summary'?" },
	{ "[cell]\nmemory = 64M\n", "2:1: 'memory' belongs to section [limits]" },
	{ "[cell]\nresolver = yes\n", "2:1: unknown key 'resolver'; see cell-manifest(5)" },
	{ "[cell]\nname = greeter\nname = greeter\n", "3:1: 'name' is on line 2 already" },
	{ "[cell]\nexec = a\nexec = b\n", "3:1: 'exec' is on line 2 already" },
	/* [cell] */
	{ "[cell]\nname = Greeter\n",
	  "2:8: name: 'Greeter' is not a valid cell name: a letter, then letters, digits "
	  "and '-', lower case, at most 63" },
	{ "[cell]\n\nname = teller\n",
	  "3:1: the file is named for 'greeter', the cell 'teller'; give both one name" },
	{ "[cell]\nversion = a b\n", "2:11: version: 'a b' is not a version such as 1.2.0" },
	{ "[cell]\nexec = \"\" x\n", "2:8: exec: '' is not a program" },
	{ "[cell]\nexec = -v\n", "2:8: exec: '-v' is not a program" },
	{ "[cell]\nexec = bin/\n", "2:8: exec: 'bin/' is not a program" },
	{ "[cell]\nexec = x \"y\n", "2:10: the quote is never closed" },
	{ "[cell]\nstart = boto\n",
	  "2:9: start must be demand, boot or deployed; did you mean 'boot'?" },
	{ "[cell]\nrestart = sometimes\n",
	  "2:11: restart must be on-failure, always or never" },
	{ "[cell]\ninstances = 0\n", "2:13: instances must be a number from 1 to 1024" },
	{ "[cell]\ninstances = two\n", "2:13: instances must be a number from 1 to 1024" },
	{ "[cell]\ninstances = 2%\n", "2:13: instances must be a number from 1 to 1024" },
	{ "[cell]\ninstances = -1\n", "2:13: instances must be a number from 1 to 1024" },
	{ "[cell]\ninstances = 99999999999999999999\n",
	  "2:13: instances must be a number from 1 to 1024" },
	{ "[cell]\ninstances = 4\nmax-instances = 3\n",
	  "3:1: max-instances 3 is less than instances 4" },
	{ "[cell]\nuser = root\n", "2:8: user: a cell may not run as root" },
	{ "[cell]\nuser = 00\n", "2:8: user: a cell may not run as root" },
	{ "[cell]\nuser = a:b\n", "2:8: user: 'a:b' is not a valid user name" },
	{ "[cell]\ninit = maybe\n", "2:8: init must be yes or no" },
	{ "[cell]\nready-timeout = 10\n",
	  "2:17: ready-timeout must be a time from 10ms to 1h; did you mean '10ms' or '10s'?" },
	{ "[cell]\nready-timeout = soon\n",
	  "2:17: ready-timeout must be a time from 10ms to 1h" },
	{ "[cell]\nwatchdog = 0\n", "2:12: watchdog must be a time from 3s to 1d, or none" },
	{ "[cell]\nready-timeout = none\n",
	  "2:17: ready-timeout must be a time from 10ms to 1h" },
	{ "[cell]\nready-timeout = 0\n",
	  "2:17: ready-timeout must be a time from 10ms to 1h" },
	{ "[cell]\nstop-timeout = 2h\n", "2:16: stop-timeout must be a time from 0 to 1h" },
	/* [uses] */
	{ "[uses]\nCellDB = app\n", "2:1: [uses] 'CellDB' is not a valid cell name" },
	{ "[uses]\ncelldb = app marco\n",
	  "2:14: celldb: 'marco' is not a channel; did you mean 'macro'?" },
	{ "[uses]\ncelldb = app\n   apps\n",
	  "3:4: celldb: 'apps' is not a channel; did you mean 'app'?" },
	{ "[uses]\ncelldb = everything\n",
	  "2:10: celldb: 'everything' is not a channel: app, consensus, ops, macro, ticket, "
	  "issue, 0x80 to 0xff or all" },
	{ "[uses]\ncelldb = 0x10\n", "2:10: celldb: channel 0x10 is reserved" },
	{ "[uses]\ncelldb = 0x100\n",
	  "2:10: celldb: '0x100' is not a channel: app, consensus, ops, macro, ticket, "
	  "issue, 0x80 to 0xff or all" },
	{ "[uses]\ncelldb =\n", "2:9: 'celldb' has no value" },
	/* [serves] */
	{ "[serves]\nuid = 1000 alice\n", "2:12: uid: 'alice' is neither a number nor any" },
	{ "[serves]\nuid = 4294967295\n",
	  "2:7: uid: '4294967295' is neither a number nor any" },
	{ "[serves]\nremote = teller\n", "2:10: remote: 'teller' is not node/cell" },
	{ "[serves]\nremote = node1/Teller\n",
	  "2:16: remote: 'Teller' is not a valid cell name" },
	{ "[serves]\nremote = /teller\n", "2:10: remote: '' is not a node" },
	{ "[serves]\nspeaks-for = all\n", "2:14: speaks-for must be none or remote" },
	/* [limits] */
	{ "[limits]\nmemory = 64 M\n",
	  "2:10: memory must be a size from 4M to 1024T, or none; did you mean '64M'?" },
	{ "[limits]\nmemory = 1K\n",
	  "2:10: memory must be a size from 4M to 1024T, or none" },
	{ "[limits]\nmemory = 99999999T\n",
	  "2:10: memory must be a size from 4M to 1024T, or none" },
	{ "[limits]\ncpu = 0\n", "2:7: cpu must be a number from 1 to 100000, or none" },
	{ "[limits]\nfiles = none\n", "2:9: files must be a number from 32 to 1048576" },
	{ "[limits]\npayload = 2G\n", "2:11: payload must be a size from 0 to 1G" },
	/* [sandbox] */
	{ "[sandbox]\nnetwork = hsot\n",
	  "2:11: network must be none or host; did you mean 'host'?" },
	{ "[sandbox]\nread-only = opt\n", "2:13: read-only: 'opt' is not absolute" },
	{ "[sandbox]\nread-only = /opt /root/x\n",
	  "2:18: read-only: '/root/x' is closed to cells" },
	{ "[sandbox]\nenv = A 1B\n", "2:9: env: '1B' is neither NAME nor NAME=VALUE" },
	{ "[sandbox]\nenv = =x\n", "2:7: env: '=x' is neither NAME nor NAME=VALUE" },
	{ "[sandbox]\nenv = LD_PRELOAD=/x.so\n",
	  "2:7: env: LD_PRELOAD would load foreign code" },
	{ "[sandbox]\nenv = CELL_STATEDIR=/\n",
	  "2:7: env: CELL_STATEDIR is set by the runtime" },
	{ "[sandbox]\nhosts = tcp://db\n",
	  "2:9: hosts: 'tcp://db': write it with a port and without a path, like tcp://db.internal:5432" },
	{ "[sandbox]\nhosts = tcp://db:1\nproxy = no\n",
	  "3:1: proxy: a host with tcp:// needs it" },
	{ "[sandbox]\nsecret-env = URL=postgres://ada:password@db\n",
	  "2:14: secret-env: write a variable and the name of a secret, such as DATABASE_URL=database-url; `cell secret set NAME` stores a value" },
	{ "[sandbox]\nsecret-env = A=a A=b\n", "2:18: secret-env: A is listed twice" },
	{ "[sandbox]\nenv = A=1\nsecret-env = A=a\n",
	  "3:1: secret-env: `env` sets A, too; keep one" },
	/* [macros], [log] */
	{ "[macros]\nnamespace = gnu\n", "2:13: namespace: 'gnu' belongs to a compiler" },
	{ "[macros]\nnamespace = my-db\n",
	  "2:13: namespace: 'my-db' is not a valid name: letters, digits and '_', lower case" },
	{ "[log]\nlevel = warn,link=loud\n",
	  "2:19: level: 'loud' is not err, warn, info or debug" },
	{ "[log]\nlevel = =warn\n", "2:10: level: 'warn' is not err, warn, info or debug" },
	{ "[log]\nrate = many\n", "2:8: rate must be a number from 1 to 1000000, or none" },
};

TEST(says_what_is_wrong_and_where, .times = sizeof wrong / sizeof wrong[0])
{
	refuses(wrong[_i].text, wrong[_i].message);
}

TEST(the_first_mistake_is_the_one_reported)
{
	refuses("[cell]\nfoo\nbar = 1\n",
		"2:1: expected 'key = value', but the line has no '='");
	refuses("[cell]\nxyz = 1\nfoo\n", "2:1: unknown key 'xyz'; see cell-manifest(5)");
}

TEST(long_lines_are_an_error_not_cut)
{
	char text[400] = "[cell]\nsummary = ", message[128];

	memset(text + strlen(text), 'x', 190);
	strcat(text, "\n");
	ck_assert_int_eq(parse(text), CELL_INVALID_ARGUMENT);
	snprintf(
		message, sizeof message,
		"greeter.cell:2:199: the line is longer than 198 bytes; continue on an indented line");
	ck_assert_str_eq(err.text, message);
	text[7 + 198] = '\0';
	parses(text);
	ck_assert_uint_eq(strlen(manifest->summary), 188);
}

TEST(long_foreign_words_are_cut_in_messages)
{
	char text[256] = "[cell]\n";

	memset(text + 7, 'q', 150);
	strcpy(text + 157, " = 1\n");
	refuses(text,
		"2:1: unknown key 'qqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqq...'; see cell-manifest(5)");
}

TEST(long_paths_lose_their_front)
{
	char path[200];

	memset(path, 'p', sizeof path);
	strcpy(path + 180, "/greeter.cell");
	ck_assert_int_eq(parse_as(path, "[cel]\n"), CELL_INVALID_ARGUMENT);
	ck_assert_has(err.text, "/greeter.cell:1:2: unknown section [cel]; did you");
	ck_assert_int_eq(strncmp(err.text, "...ppp", 6), 0);
}

TEST(a_text_without_file_must_name_its_cell)
{
	ck_assert_int_eq(parse_as("<deploy>", "[cell]\n"), CELL_INVALID_ARGUMENT);
	ck_assert_str_eq(err.text, "<deploy>:1:1: [cell] has no name");
	ck_assert_int_eq(parse_as("<deploy>", "[cell]\nname = teller\n"), 0);
	ck_assert_str_eq(manifest->name, "teller");
	ck_assert_int_eq(parse_as("Bad Name.cell", "[cell]\n"), CELL_INVALID_ARGUMENT);
	ck_assert_str_eq(err.text, "Bad Name.cell:1:1: 'Bad Name' is not a valid cell name");
}

TEST(too_many_entries_are_refused)
{
	static char text[8192] = "[serves]\nuid = 1\n";
	size_t len = strlen(text);

	for (int i = 0; i < CELL_MANIFEST_LIST_MAX - 1; i++)
		len += (size_t)sprintf(text + len, " %d\n", i);
	parses(text);
	ck_assert_uint_eq(manifest->n_serves_uids, CELL_MANIFEST_LIST_MAX);
	strcat(text, " 7\n");
	refuses(text, "258:2: more than 256 entries");
}

TEST(too_large_manifests_are_refused)
{
	char *text = malloc(CELL_MANIFEST_MAX + 1);

	memset(text, '\n', CELL_MANIFEST_MAX + 1);
	ck_assert_int_eq(cell_manifest_parse(&manifest, text, CELL_MANIFEST_MAX, "a.cell",
					     &err),
			 0);
	teardown();
	ck_assert_int_eq(cell_manifest_parse(&manifest, text, CELL_MANIFEST_MAX + 1, "a.cell",
					     &err),
			 CELL_INVALID_ARGUMENT);
	free(text);
}

TEST(errors_may_be_unwanted)
{
	ck_assert_int_eq(cell_manifest_parse(&manifest, "[x]", 3, "a.cell", NULL),
			 CELL_INVALID_ARGUMENT);
}

/* ---- files ---- */

TEST(reads_files_and_refuses_what_is_none)
{
	char folder[] = "/tmp/manifest_test.XXXXXX", path[64];

	ck_assert_ptr_nonnull(mkdtemp(folder));
	snprintf(path, sizeof path, "%s/greeter.cell", folder);
	ck_assert_int_eq(cell_manifest_read(&manifest, path, &err), -ENOENT);
	ck_assert_ptr_nonnull(strstr(err.text, path));
	file_put(path, "[cell]\nsummary = from a file\n");
	ck_assert_int_eq(cell_manifest_read(&manifest, path, &err), 0);
	ck_assert_str_eq(manifest->summary, "from a file");
	teardown();
	ck_assert_int_eq(cell_manifest_read(&manifest, folder, &err), -EISDIR);
	unlink(path);
	/* An empty FIFO is an empty manifest, not a wait. */
	ck_assert_int_eq(mkfifo(path, 0600), 0);
	ck_assert_int_eq(cell_manifest_read(&manifest, path, &err), 0);
	unlink(path);
	rmdir(folder);
}

/* ---- names, mounts and numbers ---- */

TEST(cell_names_are_lower_case_words)
{
	char name[CELL_NAME_MAX + 2];

	ck_assert(cell_name_is_valid("a"));
	ck_assert(cell_name_is_valid("a-1-b9"));
	ck_assert(!cell_name_is_valid(NULL));
	ck_assert(!cell_name_is_valid(""));
	ck_assert(!cell_name_is_valid("1a"));
	ck_assert(!cell_name_is_valid("-a"));
	ck_assert(!cell_name_is_valid("aB"));
	ck_assert(!cell_name_is_valid("a_b"));
	ck_assert(!cell_name_is_valid("a/b"));
	ck_assert(!cell_name_is_valid("a b"));
	ck_assert(!cell_name_is_valid(".."));
	ck_assert(!cell_name_is_valid("a\xc3\xa4"));
	memset(name, 'z', sizeof name);
	name[CELL_NAME_MAX + 1] = '\0';
	ck_assert(!cell_name_is_valid(name));
	name[CELL_NAME_MAX] = '\0';
	ck_assert(cell_name_is_valid(name));
}

TEST(secrets_are_never_mounted)
{
	static const char *const refused[] = {
		"/",
		"/etc",
		"/etc/shadow",
		"/etc/ssh/key",
		"/proc/1",
		"/sys",
		"/dev/mem",
		"/run/user",
		"/var/run/x",
		"/root",
		"/home",
		"/home/alice",
		"/home/a/.ssh",
		"/opt/.ssh/id",
		"/opt/../root",
		"/opt/..",
		"/opt/.",
		"/opt//x",
		"/opt/./x",
		"/opt/",
		"relative",
		"/var",
		"/var/lib/cell",
		"/boot",
		"/tmp/x",
		"/state/x",
		"/cell",
		"/home/a/.gnupg/x",
		"",
	};
	static const char *const allowed[] = { "/opt",         "/opt/data",  "/srv/x..y",
					       "/home/a/data", "/etc/hosts", "/etc/ssl/certs",
					       "/usr/share",   "/procfs",    "/opt/.sshd" };

	for (size_t i = 0; i < sizeof refused / sizeof refused[0]; i++)
		ck_assert_msg(cell_mount_refusal(refused[i]) != NULL, "%s", refused[i]);
	for (size_t i = 0; i < sizeof allowed / sizeof allowed[0]; i++)
		ck_assert_msg(cell_mount_refusal(allowed[i]) == NULL, "%s: %s", allowed[i],
			      cell_mount_refusal(allowed[i]));
}

TEST(sizes_are_powers_of_1024)
{
	static const struct {
		const char *text;
		uint64_t bytes;
	} right[] = { { "0", 0 },
		      { "512", 512 },
		      { "512B", 512 },
		      { "1K", 1024 },
		      { "1k", 1024 },
		      { "64M", 64ull << 20 },
		      { "64MB", 64ull << 20 },
		      { "64MiB", 64ull << 20 },
		      { "1.5G", 3ull << 29 },
		      { "0.25K", 256 },
		      { "2T", 2ull << 40 },
		      { "18446744073709551615", UINT64_MAX } };
	static const char *const none[] = {
		"",   "M",  "-1",  "+1",  " 1",  "1 ",    "1X",
		"1.", ".5", "1.5", "1KK", "1iB", "1MiBx", "0x10"
	};
	uint64_t bytes;

	for (size_t i = 0; i < sizeof right / sizeof right[0]; i++) {
		ck_assert_int_eq(cell_size_parse(right[i].text, &bytes), 0);
		ck_assert_uint_eq(bytes, right[i].bytes);
	}
	for (size_t i = 0; i < sizeof none / sizeof none[0]; i++)
		ck_assert_msg(cell_size_parse(none[i], &bytes) == -EINVAL, "%s", none[i]);
	ck_assert_int_eq(cell_size_parse("18446744073709551616", &bytes), -ERANGE);
	ck_assert_int_eq(cell_size_parse("16777216T", &bytes), -ERANGE);
}

TEST(times_need_a_unit)
{
	static const struct {
		const char *text;
		uint64_t ns;
	} right[] = { { "0", 0 },
		      { "7ns", 7 },
		      { "3us", 3000 },
		      { "250ms", 250000000 },
		      { "1.5s", 1500000000 },
		      { "2m", 120000000000 },
		      { "2min", 120000000000 },
		      { "1h", 3600000000000 },
		      { "7d", 604800000000000 },
		      { "0.5d", 43200000000000 } };
	static const char *const none[] = { "", "s", "10", "1.5", "-1s", "1 s", "1w", "1ss" };
	uint64_t ns;

	for (size_t i = 0; i < sizeof right / sizeof right[0]; i++) {
		ck_assert_int_eq(cell_duration_parse(right[i].text, &ns), 0);
		ck_assert_uint_eq(ns, right[i].ns);
	}
	for (size_t i = 0; i < sizeof none / sizeof none[0]; i++)
		ck_assert_msg(cell_duration_parse(none[i], &ns) == -EINVAL, "%s", none[i]);
	ck_assert_int_eq(cell_duration_parse("999999999999h", &ns), -ERANGE);
}
