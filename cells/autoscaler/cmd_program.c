/* Looks into the program of a bundle: its ELF sections, and its schema. */
#include "cmd_check.h"
#include "cmd_statements.h"

#include <cell/config.h>
#include <cell/internal/elf_section.h>
#include <cell/internal/fd.h>
#include <cell/internal/json/schema.h>
#include <cell/internal/path.h>
#include <cell/internal/pidfd.h>
#include <cell/internal/program.h>
#include <cell/internal/subprocess.h>
#include <cell/internal/text.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/unique.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/socket.h>

#define SCHEMA_MAX (16 << 20)
/* Of a program's output, to find its last line. */
#define TAIL_BYTES 1024

/* ---- sections ---- */

/* The different strings of the section NAME. A header puts its own into several objects. */
static int strings_read(struct command *command, const uint8_t *file, size_t len,
			const char *name, const char ***ret_strings)
{
	struct elf_view section = { 0 };
	const char **strings;
	size_t n = 0;
	int r = elf_section_next(file, len, name, &(uint64_t){ 0 }, &section,
				 &command->error);

	if (r < 0)
		return r;
	strings = command_alloc(command, (section.len / 2 + 2) * sizeof *strings);
	for (size_t at = 0, size; at < section.len; at += size + 1) {
		const char *text = (const char *)section.bytes + at;
		bool is_new;

		size = strnlen(text, section.len - at);
		is_new = size > 0;
		for (size_t i = 0; is_new && i < n; i++)
			is_new = strlen(strings[i]) != size ||
				 memcmp(strings[i], text, size) != 0;
		if (is_new)
			strings[n++] = command_text(command, "%.*s", (int)size, text);
	}
	*ret_strings = strings;
	return 0;
}

static int statements_read(struct command *command, const uint8_t *file, size_t len,
			   struct program *program)
{
	struct elf_view constants = { 0 };
	int r = elf_section_next(file, len, ".rodata", &(uint64_t){ 0 }, &constants,
				 &command->error);

	if (r < 0)
		return r;
	program->statements = statements_find(command, &constants);
	return 0;
}

/* A program has the full name of each method that it may call. */
static bool has_method(const void *file, size_t len, const char *name)
{
	return memmem(file, len, name, strlen(name)) != NULL;
}

static bool has_text(const void *file, size_t len, const char *text)
{
	return memmem(file, len, text, strlen(text) + 1) != NULL;
}

/* A program's copy of libcell tells no version, so two constants of its inbox.c decide. */
static bool has_old_inbox(const void *file, size_t len)
{
	return has_text(file, len, "cell_inbox") &&
	       !has_text(file, len, "cell-former-method");
}

int program_read_sections(struct command *command, const char *path, struct program *program)
{
	size_t len = 0;
	cell_cleanup(fd_close) int fd = path_open(path, SIZE_MAX, &len, &command->error);
	void *file;
	int r;

	if (fd < 0 || len == 0)
		return fd < 0 ? fd : 0;
	file = mmap(NULL, len, PROT_READ, MAP_PRIVATE, fd, 0);
	if (file == MAP_FAILED)
		return path_fail(&command->error, -errno, "read", path);
	r = strings_read(command, file, len, POLICY_SECTION, &program->attributes);
	if (r == 0)
		r = strings_read(command, file, len, ELF_SECTION_TABLES, &program->tables);
	if (r == 0)
		r = strings_read(command, file, len, CELL_CONFIG_SECTION, &program->settings);
	if (r == 0)
		r = strings_read(command, file, len, ELF_SECTION_DECLARED,
				 &program->declared);
	if (r == 0)
		r = strings_read(command, file, len, "cell_jobs_signals", &program->signals);
	if (r == 0)
		r = strings_read(command, file, len, ELF_SECTION_NUMBERS, &program->numbers);
	if (r == 0)
		r = strings_read(command, file, len, "cell_stored", &program->stored);
	if (r == 0 && has_text(file, len, SQL_ENGINE))
		r = statements_read(command, file, len, program);
	program->has_old_buckets = has_method(file, len, "cell.blob.v1.Blob/Declare") &&
				   !has_method(file, len, "cell.blob.v1.Blob/Attach");
	program->may_keep_keys = has_text(file, len, "cell_inbox");
	program->has_old_inbox = has_old_inbox(file, len);
	(void)munmap(file, len);
	return r;
}

/* A bundle never changes, so all checks of a deploy share one scan of its program. */
static int sections_get(struct command *command, const char *path, struct program *program)
{
	static struct known {
		struct known *next;
		const char *path;
		struct program program;
	} *all;
	struct known *it;
	int err;

	for (it = all; it; it = it->next) {
		if (strcmp(it->path, path) == 0) {
			*program = it->program;
			return 0;
		}
	}
	err = program_read_sections(command, path, program);
	if (err)
		return err;
	it = command_alloc(command, sizeof *it);
	*it = (struct known){
		.next = all,
		.path = command_text(command, "%s", path),
		.program = *program,
	};
	all = it;
	return 0;
}

/* Whether MANIFEST may call the shipped CELL on CHANNEL, and no user's cell has that name. */
static bool uses_shipped(struct cell_call *call, const struct cell_manifest *manifest,
			 const struct facts *cell, unsigned channel)
{
	struct cell_channels channels = cell_manifest_uses(manifest, cell->name, false);
	struct core_cell_page page = { 0 };

	if (!cell_channels_has(&channels, channel))
		return false;
	if (facts_give_way(cell))
		(void)core_list_cells(call, &(struct core_list_request){ .cell = cell->name },
				      &page);
	return !page.n_cells || !page.cells->of_user;
}

bool program_declares_at(struct cell_call *call, const struct cell_manifest *manifest,
			 const struct facts *engine)
{
	return uses_shipped(call, manifest, engine, CELL_CHANNEL_MACRO);
}

static bool declares_tables(struct command *command, const struct cell_manifest *manifest)
{
	table_engine_each(engine)
		if (program_declares_at(command_call(command), manifest, engine))
			return true;
	return false;
}

static void hosted_tables_read(struct command *command, struct program *program);

int program_read(struct command *command, const struct registry_bundle *bundle,
		 struct program *ret_program)
{
	cell_cleanup(cell_manifest_freep) struct cell_manifest *manifest = NULL;
	const char **none = command_alloc(command, sizeof *none);
	struct program program = { .attributes = none, .tables = none, .declared = none };
	const char *path = bundle->manifest;
	struct core_node_status node;
	int err = core_status(command_call(command), &node);

	if (err)
		return err;
	/* Only `cell app check` reads a program outside the registry. */
	if (*path != '/')
		path = command_text(command, "%s/%s", node.statedir, path);
	err = cell_manifest_parse(&manifest, bundle->manifest_text,
				  strlen(bundle->manifest_text), path, &command->error);
	if (err)
		return err;
	if (!cell_manifest_is_hosted(manifest)) {
		err = sections_get(command, manifest->program, &program);
		if (err)
			return err;
	}
	program.node = node;
	program.manifest = path;
	program.ready_timeout_ms = manifest->ready_timeout_ns / 1000000;
	program.may_open_sealed = uses_shipped(command_call(command), manifest,
					       facts_shipped("security"), CELL_CHANNEL_APP);
	if (cell_manifest_is_hosted(manifest)) {
		program.may_keep_keys = true;
		program.hides_statements = true;
		if (declares_tables(command, manifest))
			hosted_tables_read(command, &program);
	} else {
		program.may_have_tables = declares_tables(command, manifest);
	}
	*ret_program = program;
	return 0;
}

/* ---- the schema ---- */

/* What cellcore gives to cell-sandbox, too. */
static char **environment_make(struct command *command, const struct program *program)
{
	struct core_deployers node = { .conf = "" };
	const char *slash;
	size_t n = 0;
	char **all;

	(void)core_get_deployers(command_call(command), &node);
	slash = strrchr(node.conf, '/');
	while (environ[n])
		n++;
	all = command_alloc(command, (n + 6) * sizeof *all);
	all[0] = command_text(command, "CELL_CONTROL_FD=0");
	all[1] = command_text(command, "CELL_METERED=1");
	all[2] = command_text(command, "CELL_RUNDIR=%s", program->node.rundir);
	all[3] = command_text(command, "CELL_STATEDIR=%s", program->node.statedir);
	all[4] = command_text(command, "CELL_OVERRIDES=%.*s",
			      slash ? (int)(slash - node.conf) : 0, node.conf);
	n = 5;
	/* Without CELL_REPORTS, the sandbox of a sanitized build blocks the search for leaks. */
	for (char **at = environ; *at; at++)
		if (!starts_with(*at, "CELL_") || starts_with(*at, "CELL_REPORTS="))
			all[n++] = *at;
	return all;
}

/* Returns 0, -ETIMEDOUT after it has killed the child, or another -errno. */
static int run_within(const struct subprocess *child, uint64_t timeout_ms)
{
	cell_cleanup(fd_close) int ending = -1;
	int status, r;
	pid_t pid;

	r = subprocess_start(child, &pid);
	if (r < 0)
		return r;
	ending = pidfd_open(pid, 0);
	r = ending < 0 ? -1 : poll(&(struct pollfd){ ending, POLLIN, 0 }, 1, (int)timeout_ms);
	r = r > 0 ? 0 : r == 0 ? -ETIMEDOUT : -errno;
	if (r < 0)
		(void)kill(pid, SIGKILL);
	(void)subprocess_wait(pid, &status);
	return r;
}

/* The program writes its schema to SCHEMA, and all else to OUTPUT. */
static int sandbox_run(struct command *command, const struct program *program, int schema,
		       int output)
{
	const char *group = command_text(command, "describe-%08x", unique_number());
	char *state = command_text(command, "%s/%s", program->node.rundir, group);
	const char *argv[] = { "cell-sandbox",
			       "--cgroup",
			       group,
			       "--state",
			       state,
			       "--keep-fd=0",
			       "--describe",
			       command_text(command, "%d", schema),
			       "--",
			       program->manifest,
			       NULL };
	char *path = program_beside("cell-sandbox");
	struct subprocess child = SUBPROCESS(path, argv);
	int control[2], r;

	if (strcmp(program->node.sandbox, "none") == 0)
		argv[8] = "--no-sandbox";
	if (strcmp(program->node.sandbox, "landlock") == 0)
		argv[8] = "--landlock";
	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, control) < 0) {
		free(path);
		return -errno;
	}
	/* Nobody is at the other end, so each call of the program fails at once. */
	fd_close(&control[1]);
	child.in = control[0];
	child.out = child.err = output;
	child.kept = schema;
	child.environment = environment_make(command, program);
	r = run_within(&child, program->ready_timeout_ms);
	child.argv = (const char *[]){ "cell-sandbox", "--cleanup", "--cgroup", group, NULL };
	(void)subprocess_run(&child, &(int){ 0 });
	(void)path_remove(state, NULL);
	fd_close(&control[0]);
	free(path);
	return r;
}

static const char *last_line(struct command *command, int fd)
{
	char *text = command_alloc(command, TAIL_BYTES), *line;
	off_t len = lseek(fd, 0, SEEK_END);
	ssize_t n = pread(fd, text, TAIL_BYTES, len > TAIL_BYTES ? len - TAIL_BYTES : 0);

	while (n > 0 && text[n - 1] == '\n')
		text[--n] = '\0';
	line = strrchr(text, '\n');
	/* With this event, cell-host only repeats the exit status. */
	if (line && strstr(line, "program_ended")) {
		*line = '\0';
		line = strrchr(text, '\n');
	}
	return line ? line + 1 : text;
}

static int description_make(struct command *command, const struct program *program,
			    struct cell_arena *arena, struct cell_bytes *ret_bytes,
			    struct cell_error *why)
{
	cell_cleanup(fd_close) int output = memfd_create("output", MFD_CLOEXEC);
	cell_cleanup(fd_close) int schema = memfd_create("schema", MFD_CLOEXEC);
	int r = schema < 0 || output < 0 ? -errno
					 : sandbox_run(command, program, schema, output);
	off_t len = lseek(schema, 0, SEEK_END);
	uint8_t *bytes;

	if (len <= 0 && r == -ETIMEDOUT)
		return cell_fail(why, r,
				 "it told no schema within its ready-timeout of %" PRIu64
				 " s",
				 program->ready_timeout_ms / 1000);
	if (len <= 0 && r < 0)
		return cell_fail(why, r, "cannot run cell-sandbox: %s", strerror(-r));
	if (len <= 0 || len > SCHEMA_MAX)
		return cell_fail(why, CELL_UNAVAILABLE,
				 "it tells no schema without its node (its last line: '%s')",
				 last_line(command, output));
	bytes = cell_arena_alloc(arena, (size_t)len);
	if (!bytes || pread(schema, bytes, (size_t)len, 0) != len)
		return cell_fail(why, -EIO, "cannot read its schema");
	*ret_bytes = (struct cell_bytes){ (size_t)len, bytes };
	return 0;
}

/* A bundle never changes, so a command starts each program only once. */
static int description_read(struct command *command, const struct program *program,
			    const struct cell_message_type *type, void *ret_message,
			    struct cell_error *why)
{
	static struct cell_arena arena;
	static struct described {
		struct described *next;
		const char *manifest;
		struct cell_bytes bytes;
		struct cell_error why;
	} * all;
	struct described *it = all;

	while (it && strcmp(it->manifest, program->manifest) != 0)
		it = it->next;
	if (!it) {
		it = cell_arena_calloc(&arena, 1, sizeof *it);
		if (!it || !(it->manifest = cell_arena_strdup(&arena, program->manifest)))
			return no_memory(why, "a schema");
		(void)description_make(command, program, &arena, &it->bytes, &it->why);
		it->next = all;
		all = it;
	}
	if (it->why.code)
		return (*why = it->why).code;
	return message_decode(cell_arena(command_call(command)), type, it->bytes, ret_message,
			      why);
}

int program_describe(struct command *command, const struct program *program,
		     struct ops_schema_report *ret_schema, struct cell_error *why)
{
	int err =
		description_read(command, program, &ops_schema_report_type, ret_schema, why);

	/* It has failed after it listed its items. */
	if (!err && !ret_schema->n_services)
		return cell_fail(why, CELL_UNAVAILABLE,
				 "it tells no schema without its node");
	return err;
}

struct schema *program_schema(struct command *command, const struct program *program)
{
	struct ops_schema_report report;
	struct cell_error why;
	struct schema *schema;

	if (program_describe(command, program, &report, &why) ||
	    schema_parse(&schema, report.file_descriptor_set, report.n_file_descriptor_set,
			 report.services, report.n_services, &why))
		return NULL;
	return schema;
}

int program_list(struct command *command, const struct program *program,
		 struct ops_description *ret_description, struct cell_error *why)
{
	return description_read(command, program, &ops_description_type, ret_description,
				why);
}

/* A program in another language has no sections, so its host lists the tables. */
static void hosted_tables_read(struct command *command, struct program *program)
{
	struct ops_description description;
	struct cell_error why;

	if (program_list(command, program, &description, &why) < 0) {
		command_note(command, "warning: the program's tables are not known: %s",
			     why.text);
		return;
	}
	program->tables = command_alloc(command, (description.n_tables + 1) * sizeof(char *));
	for (size_t i = 0; i < description.n_tables; i++)
		program->tables[i] = description.tables[i];
}
