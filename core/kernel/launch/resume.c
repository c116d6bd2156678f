#include "resume.h"

#include "../cellcore/connect.h"
#include "../cellcore/link.h"
#include "../cellcore/spawn.h"
#include "../cellcore/watch.h"
#include "activate.h"
#include "catalog.h"
#include "dialer.h"
#include "revisions.h"

#include <cell/bytes.h>
#include <cell/internal/fd.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>

/* Raise the version with every change of what is written below. */
#define TABLE_MAGIC   0x6c6c6543u
#define TABLE_VERSION 8
/* The first with deployments. */
#define TABLE_VERSION_REVISIONS 8
/* The first with what cellcore remembers of ends, and with threads and memory limits. */
#define TABLE_VERSION_ENDS 7
/* The first with `no_rings` and connect.sock. */
#define TABLE_VERSION_STREAMS 6
/* The oldest that is read. It has no permits. */
#define TABLE_VERSION_MIN 4
/* A table of 1,000 cells has about a megabyte. */
#define TABLE_MAX (256u * 1024 * 1024)

/*
 * Each record has one function that both writes and reads it, depending on IS_WRITING. Writer
 * and reader are on the same machine, so bytes are copied as they are.
 */
struct table {
	struct launch *launch;
	uint32_t version;
	bool is_writing;
	bool failed;
	struct cell_reader in;
	uint8_t *out;
	size_t len, size;
	int *fds; /* to keep open across exec */
	size_t n_fds, fds_size;
};

/* ---- fields --------------------------------------------------------------------------- */

static bool table_grow(struct table *table, size_t len)
{
	size_t size = table->size ? table->size : 65536;
	uint8_t *out;

	while (size - table->len < len)
		size *= 2;
	if (size == table->size)
		return true;
	out = size <= TABLE_MAX ? realloc(table->out, size) : NULL;
	if (!out) {
		table->failed = true;
		return false;
	}
	table->out = out;
	table->size = size;
	return true;
}

static void field_bytes(struct table *table, void *bytes, size_t len)
{
	const uint8_t *at;

	if (table->failed)
		return;
	if (table->is_writing) {
		if (!table_grow(table, len))
			return;
		memcpy(table->out + table->len, bytes, len);
		table->len += len;
		return;
	}
	at = cell_read_bytes(&table->in, len);
	if (at)
		memcpy(bytes, at, len);
	else
		table->failed = true;
}

/* A descriptor: it must stay open over exec, and be close-on-exec again after it. */
static void field_fd(struct table *table, int fd)
{
	if (table->failed || fd < 0)
		return;
	if (!table->is_writing) {
		table->failed = fcntl(fd, F_SETFD, FD_CLOEXEC) < 0;
		return;
	}
	if (table->n_fds == table->fds_size) {
		size_t size = table->fds_size ? 2 * table->fds_size : 64;
		int *fds = realloc(table->fds, size * sizeof *fds);

		table->failed = !fds;
		if (!fds)
			return;
		table->fds = fds;
		table->fds_size = size;
	}
	table->fds[table->n_fds++] = fd;
}

struct field {
	void *at;
	size_t size;
	enum { FIELD_PLAIN, FIELD_TEXT, FIELD_FD } kind;
};

/* clang-format off */
#define F(member)  { &(member), sizeof(member), FIELD_PLAIN }
#define FD(member) { &(member), sizeof(member), FIELD_FD }
/* Text in an array. It is always terminated after reading. */
#define TEXT(array) { (array), sizeof(array), FIELD_TEXT }
/* clang-format on */

#define FIELDS(table, ...)                                                                   \
	fields_pass((table), (const struct field[]){ __VA_ARGS__ },                          \
		    sizeof((const struct field[]){ __VA_ARGS__ }) / sizeof(struct field))

static void fields_pass(struct table *table, const struct field *fields, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		field_bytes(table, fields[i].at, fields[i].size);
		if (fields[i].kind == FIELD_TEXT)
			((char *)fields[i].at)[fields[i].size - 1] = 0;
		else if (fields[i].kind == FIELD_FD)
			field_fd(table, *(const int *)fields[i].at);
	}
}

/* True comes before each record, false after the last. Returns MORE, or what was read. */
static bool field_more(struct table *table, bool more)
{
	FIELDS(table, F(more));
	return more && !table->failed;
}

/* Run PASS to write each WANTED ENTRY of a list, or with ENTRY NULL to read each record. */
#define RECORDS(table, entry, head, type, member, wanted, pass)                              \
	do {                                                                                 \
		if ((table)->is_writing)                                                     \
			list_walk(entry, head, type, member)                                 \
				if ((wanted) && field_more(table, true))                     \
					pass;                                                \
		entry = NULL;                                                                \
		while (field_more(table, false))                                             \
			pass;                                                                \
	} while (0)

/* ---- records -------------------------------------------------------------------------- */

static void table_head(struct table *table)
{
	struct launch *launch = table->launch;
	struct kernel *kernel = &launch->daemon.kernel;
	uint32_t magic = TABLE_MAGIC, version = TABLE_VERSION;

	FIELDS(table, F(magic), F(version));
	table->version = version;
	if (magic != TABLE_MAGIC || version < TABLE_VERSION_MIN || version > TABLE_VERSION)
		table->failed = true;
	FIELDS(table, TEXT(launch->daemon.conf.node), F(launch->started_ns),
	       F(launch->generation), FD(launch->daemon.listener),
	       F(launch->listener_is_systemd), FD(launch->rundir.lock),
	       F(launch->daemon.cgroups.version), F(launch->daemon.cgroups.controllers),
	       TEXT(launch->daemon.cgroups.path), F(kernel->next_instance),
	       F(kernel->next_link), F(kernel->next_change), F(kernel->granted),
	       F(kernel->refused), F(kernel->boot_stage), F(kernel->is_booting),
	       F(kernel->random));
	launch->generation += !table->is_writing;
}

static void table_supervise(struct table *table, struct supervise *supervise)
{
	FIELDS(table, F(supervise->streak), F(supervise->n_recent), F(supervise->recent_ns));
	if (table->version >= TABLE_VERSION_ENDS)
		FIELDS(table, F(supervise->was_ready));
}

static void table_revision(struct table *table, struct kernel_cell *cell,
			   struct kernel_revision *revision)
{
	uint64_t number = revision ? revision->number : 0;
	char path[PATH_MAX] = "";

	if (revision)
		(void)snprintf(path, sizeof path, "%s", revision->path);
	FIELDS(table, F(number), TEXT(path));
	if (!table->is_writing && !table->failed)
		revision = revisions_restore(table->launch, cell, number, path);
	table->failed |= !revision;
	if (revision)
		FIELDS(table, F(revision->restarts), F(revision->is_listed));
}

static void table_deployment(struct table *table, struct kernel_cell *cell)
{
	struct kernel_revision *revision;

	FIELDS(table, F(cell->has_deployment), F(cell->shed_ms), F(cell->ended_revision));
	RECORDS(table, revision, &cell->revisions, struct kernel_revision, in_cell, true,
		table_revision(table, cell, revision));
	if (!table->is_writing && cell->has_deployment)
		catalog_deployed(table->launch, cell);
}

/* INSTANCE's revision, by its place in the cell's list, from 1. */
static void field_revision(struct table *table, struct kernel_instance *instance)
{
	struct kernel_revision *revision;
	uint32_t place = 0, n = 0;

	list_walk(revision, &instance->cell->revisions, struct kernel_revision, in_cell) {
		n++;
		if (revision == instance->revision)
			place = n;
	}
	FIELDS(table, F(place));
	table->failed |= place > n;
	list_walk(revision, &instance->cell->revisions, struct kernel_revision, in_cell)
		if (place > 0 && --place == 0)
			instance->revision = revision;
}

static void table_cell(struct table *table, struct kernel_cell *cell)
{
	char name[CELL_NAME_MAX + 1] = "";
	int listener = -1;

	if (table->is_writing) {
		memcpy(name, cell->name, sizeof name);
		listener = activate_listener(table->launch, cell);
	}
	FIELDS(table, TEXT(name), FD(listener));
	if (!table->is_writing && !table->failed) {
		catalog_lookup(&table->launch->daemon, name);
		cell = cell_name_is_valid(name)
			       ? kernel_cell_add(&table->launch->daemon.kernel, name)
			       : NULL;
		table->failed = !cell;
	}
	if (table->failed)
		return;
	table_supervise(table, &cell->supervise);
	FIELDS(table, TEXT(cell->reason), F(cell->restarts), F(cell->was_booted));
	if (table->version >= TABLE_VERSION_ENDS)
		FIELDS(table, F(cell->was_retired));
	if (table->version >= TABLE_VERSION_REVISIONS)
		table_deployment(table, cell);
	if (!table->is_writing)
		catalog_adopt_listener(table->launch, cell, listener);
}

/* A cell, by its name. When reading, the cell must have been read before. */
static struct kernel_cell *field_cell(struct table *table, struct kernel_cell *cell)
{
	char name[CELL_NAME_MAX + 1] = "";

	if (table->is_writing)
		memcpy(name, cell->name, sizeof name);
	FIELDS(table, TEXT(name));
	if (table->is_writing || table->failed)
		return cell;
	cell = kernel_cell_find(&table->launch->daemon.kernel, name);
	table->failed |= !cell;
	return cell;
}

/* Of an instance, or (NULL) of one that has ended and is being cleaned up. */
static void table_spawn(struct table *table, struct spawn *spawn,
			struct kernel_instance *instance)
{
	if (!table->is_writing)
		spawn = table->failed ? NULL : spawn_add(&table->launch->daemon, instance);
	table->failed |= !spawn;
	if (!spawn)
		return;
	FIELDS(table, F(spawn->pid), FD(spawn->pidfd), FD(spawn->cell_pidfd), FD(spawn->log),
	       FD(spawn->status), F(spawn->is_logged), TEXT(spawn->name), TEXT(spawn->cell),
	       F(spawn->id), TEXT(spawn->cgroup.path));
	if (table->version >= TABLE_VERSION_ENDS)
		FIELDS(table, FD(spawn->log_end), F(spawn->metered_bytes));
	if (table->is_writing)
		return;
	spawn->cgroup.root = table->launch->daemon.cgroups;
	spawn_watch(spawn);
}

static void table_instance(struct table *table, struct kernel_instance *instance)
{
	struct kernel_cell *cell =
		field_cell(table, table->is_writing ? instance->cell : NULL);
	uint64_t id = table->is_writing ? instance->id : 0;
	bool has_spawn = table->is_writing && instance->userdata;
	unsigned work;

	FIELDS(table, F(id));
	if (!table->is_writing && !table->failed) {
		instance = kernel_instance_add(&table->launch->daemon.kernel, cell, id);
		table->failed = !instance;
	}
	if (table->failed)
		return;
	/* The next program asks each instance that has a pulse for a sign of life. */
	work = instance->work | (instance->has_pulse ? KERNEL_WORK_ASK : 0);
	FIELDS(table, F(instance->state), F(instance->ending), F(instance->has_process),
	       F(instance->was_asked_to_end), F(instance->changed), F(instance->deadline_ns),
	       F(work), F(instance->drain_ns), F(instance->started_ns), F(instance->ready_ns),
	       F(instance->granted));
	table_supervise(table, &instance->supervise);
	FIELDS(table, TEXT(instance->reason), F(instance->pid), F(instance->uid),
	       F(instance->takes_streams), F(has_spawn));
	if (table->version > TABLE_VERSION_MIN)
		FIELDS(table, F(instance->permit), F(instance->gives_permits));
	if (table->version >= TABLE_VERSION_STREAMS)
		FIELDS(table, F(instance->no_rings));
	if (table->version >= TABLE_VERSION_REVISIONS)
		field_revision(table, instance);
	if (has_spawn)
		table_spawn(table, table->is_writing ? instance->userdata : NULL, instance);
	instance->has_pulse = work & KERNEL_WORK_ASK;
	if (table->is_writing)
		return;
	instance->work = work;
	kernel_instance_restore(&table->launch->daemon.kernel, instance);
}

/* An instance that was read before, by its id; 0: none. */
static struct kernel_instance *field_instance(struct table *table,
					      const struct kernel_instance *instance)
{
	uint64_t id = instance ? instance->id : 0;
	struct kernel_instance *found;

	FIELDS(table, F(id));
	if (table->is_writing || id == 0)
		return NULL;
	list_walk(found, &table->launch->daemon.kernel.instances, struct kernel_instance,
		  in_all)
		if (found->id == id)
			return found;
	table->failed = true;
	return NULL;
}

static void table_watch(struct table *table, struct process *process, struct watch *watch)
{
	if (!table->is_writing) {
		watch = table->failed ? NULL : calloc(1, sizeof *watch);
		table->failed |= !watch;
		if (!watch)
			return;
		list_append(&process->watches, &watch->in_process);
		process->n_watches++;
	}
	FIELDS(table, TEXT(watch->cell), F(watch->seen), F(watch->since), F(watch->call_id));
}

static void table_packet(struct table *table, struct process *process, struct packet *packet)
{
	uint8_t bytes[FRAME_HEADER_SIZE + CELL_CONTROL_BODY_MAX];
	uint32_t len = packet ? (uint32_t)packet->len : 0,
		 n_fds = packet ? (uint32_t)packet->n_fds : 0;
	int fds[SOCK_FDS_MAX];

	FIELDS(table, F(len), F(n_fds));
	if (len > sizeof bytes || n_fds > SOCK_FDS_MAX)
		table->failed = true;
	if (table->failed)
		return;
	field_bytes(table, packet ? packet->bytes : bytes, len);
	for (uint32_t i = 0; i < n_fds; i++)
		FIELDS(table, FD(*(packet ? &packet->fds[i] : &fds[i])));
	if (!packet && !table->failed)
		table->failed = !process_requeue(process, bytes, len, fds, n_fds);
}

/* IS_ASKER: it is the connection that gets INSTANCE's orders. */
static struct process *process_restore(struct table *table, int fd,
				       struct kernel_instance *instance, uint32_t uid,
				       bool is_attached, bool is_asker)
{
	struct kernel_asker *before = instance ? instance->asker : NULL;
	struct daemon *daemon = &table->launch->daemon;
	struct process *process = NULL;
	struct cell_error err = { 0 };

	if (table->failed)
		return NULL;
	table->failed =
		(is_attached && instance
			 ? process_attach(daemon, fd, instance, &process, &err)
			 : process_new(daemon, fd, instance, uid, &process, &err)) < 0;
	if (process && instance)
		instance->asker = is_asker ? &process->asker : before;
	return process;
}

static void table_process(struct table *table, struct process *process)
{
	int fd = process ? process->fd : -1;
	uint32_t uid = process ? process->asker.uid : 0;
	const struct kernel_instance *own = process ? process->asker.instance : NULL;
	struct kernel_instance *instance = field_instance(table, own);
	bool is_attached = process && process->is_attached;
	bool is_asker = !own || own->asker == &process->asker;
	struct watch *watch;
	struct packet *packet;

	FIELDS(table, F(uid), FD(fd));
	if (table->version >= TABLE_VERSION_ENDS)
		FIELDS(table, F(is_attached), F(is_asker));
	if (!table->is_writing)
		process = process_restore(table, fd, instance, uid, is_attached, is_asker);
	if (!process)
		return;
	FIELDS(table, F(process->standing), F(process->nonce), F(process->next_call_id));
	if (!table->is_writing && !instance && process->standing != PROCESS_WELCOME)
		process_unproven(process);
	RECORDS(table, watch, &process->watches, struct watch, in_process, true,
		table_watch(table, process, watch));
	RECORDS(table, packet, &process->outgoing, struct packet, in_outgoing, true,
		table_packet(table, process, packet));
}

/* A control connection by its socket's number, which stays the same. */
static struct process *field_process(struct table *table, const struct kernel_asker *asker)
{
	int fd = asker ? process_of(asker)->fd : -1;
	struct process *process;

	FIELDS(table, F(fd));
	if (table->is_writing || fd < 0)
		return NULL;
	list_walk(process, &table->launch->daemon.processes, struct process, in_daemon)
		if (process->fd == fd)
			return process;
	table->failed = true;
	return NULL;
}

static void table_link(struct table *table, struct kernel_link *link)
{
	struct kernel *kernel = &table->launch->daemon.kernel;
	struct kernel_instance *server = field_instance(table, link ? link->server : NULL);
	struct process *client = field_process(table, link ? link->client : NULL);
	bool is_stream = link && link->is_stream, client_closed = link && link->client_closed;
	char owner[QUOTA_OWNER_MAX] = "";
	uint64_t id = link ? link->id : 0;
	struct quota *quota;

	if (link)
		memcpy(owner, link->quota->owner, sizeof owner);
	FIELDS(table, F(id), F(is_stream), F(client_closed), TEXT(owner));
	if (table->is_writing || table->failed)
		return;
	/* The kind of the owner may be unknown by now, so the general limits apply. */
	quota = strncmp(owner, "node:", 5) == 0
			? kernel_quota_node(kernel, owner + 5)
			: quota_ref(&kernel->quotas, owner,
				    settings_limits(kernel->conf, owner,
						    &kernel->conf->limits));
	if (quota)
		link = link_add(kernel, id, client ? &client->asker : NULL, server, quota,
				is_stream);
	if (!link) {
		table->failed = true;
	} else {
		link->client_closed = client_closed;
		server->n_links -= client_closed;
	}
	quota_unref(quota);
}

static struct kernel_request *request_restore(struct table *table, struct process *process,
					      const char *cell, int stream, uint32_t uid)
{
	struct kernel_request *request;

	if (table->failed)
		return NULL;
	if (stream >= 0) {
		request = stream_request(&table->launch->daemon, cell, stream, uid);
	} else {
		request = calloc(1, sizeof *request);
		if (request) {
			request->asker = &process->asker;
			request->stream = -1;
			memcpy(request->cell_name, cell, sizeof request->cell_name);
		}
	}
	table->failed = !request;
	return request;
}

/*
 * A retire has its drain time here, and a connect has flags. Programs that know no flags
 * write 0 and ignore them. So the version is the same, and a downgrade works.
 */
static void field_drain_or_flags(struct table *table, struct kernel_request *request)
{
	bool *const flags[] = { &request->wants_shipped, &request->as_namesake,
				&request->has_no_namesake };
	const size_t n = sizeof flags / sizeof flags[0];
	uint64_t bits = 0;

	if (request->order != KERNEL_CONNECT) {
		FIELDS(table, F(request->drain_ns));
		return;
	}
	for (size_t i = 0; i < n; i++)
		bits |= (uint64_t)*flags[i] << i;
	FIELDS(table, F(bits));
	for (size_t i = 0; i < n; i++)
		*flags[i] = (bits >> i) & 1;
}

/* A request names its control connection, or brings its own stream socket. */
static void table_request(struct table *table, struct kernel_request *request,
			  bool is_resolving)
{
	struct kernel *kernel = &table->launch->daemon.kernel;
	int stream = request ? request->stream : -1;
	uint32_t uid = request ? request->asker->uid : 0;
	struct process *process =
		field_process(table, request && stream < 0 ? request->asker : NULL);
	struct kernel_instance *instance;
	char cell[CELL_NAME_MAX + 1] = "";

	if (request)
		memcpy(cell, request->cell_name, sizeof cell);
	FIELDS(table, TEXT(cell), F(uid), FD(stream));
	if (!table->is_writing) {
		table->failed |= !process && stream < 0;
		request = request_restore(table, process, cell, stream, uid);
	}
	if (!request)
		return;
	FIELDS(table, F(request->order), F(request->resolve_id), F(request->call_id),
	       F(request->deadline_ns), F(request->instance_id), F(request->no_spawn),
	       F(request->deadline_after_ns), F(request->was_resolved), F(request->excluded),
	       F(request->n_excluded), TEXT(request->node), TEXT(request->as_node),
	       TEXT(request->as_cell), F(request->is_observer), F(request->only_if_none));
	field_drain_or_flags(table, request);
	FIELDS(table, F(request->kill), F(request->channels));
	if (table->version >= TABLE_VERSION_STREAMS)
		FIELDS(table, F(request->no_rings));
	if (table->version >= TABLE_VERSION_REVISIONS)
		FIELDS(table, F(request->is_paused));
	instance =
		field_instance(table, request->order == KERNEL_CONNECT || request->instance_id
					      ? NULL
					      : request->instance);
	FIELDS(table, F(is_resolving));
	if (table->is_writing)
		return;
	request->instance = instance;
	broker_restore(kernel, request, is_resolving ? NULL : kernel_cell_add(kernel, cell));
}

static void table_dialer(struct table *table, struct dialer *dialer)
{
	int fd = dialer ? dialer->fd : -1;
	uint32_t uid = dialer ? dialer->uid : 0;

	FIELDS(table, FD(fd), F(uid));
	if (!table->is_writing && !table->failed && fd >= 0)
		dialer = dialer_new(table->launch, fd, uid);
	table->failed |= !dialer;
	if (dialer)
		FIELDS(table, TEXT(dialer->line));
}

static void table_dialers(struct table *table)
{
	struct launch *launch = table->launch;
	int listener = activate_listener(launch, NULL);
	struct dialer *dialer;

	if (table->version >= TABLE_VERSION_STREAMS) {
		FIELDS(table, FD(listener));
		RECORDS(table, dialer, &launch->dialers, struct dialer, in_daemon, true,
			table_dialer(table, dialer));
	}
	if (!table->is_writing && !table->failed)
		launch->by_name = activate_open(launch, NULL, listener);
}

/* ---- the whole ------------------------------------------------------------------------ */

static void table_links(struct table *table)
{
	struct kernel_instance *instance;
	struct kernel_link *link;

	if (table->is_writing)
		list_walk(instance, &table->launch->daemon.kernel.instances,
			  struct kernel_instance, in_all)
			list_walk(link, &instance->served, struct kernel_link, in_server)
				if (field_more(table, true))
					table_link(table, link);
	while (field_more(table, false))
		table_link(table, NULL);
}

static void table_requests(struct table *table)
{
	struct kernel *kernel = &table->launch->daemon.kernel;
	struct kernel_request *request;

	for (size_t i = 0; table->is_writing && i < kernel->n_cells; i++)
		list_walk(request, &kernel->cells[i]->waiting, struct kernel_request, in_wait)
			if (field_more(table, true))
				table_request(table, request, false);
	RECORDS(table, request, &kernel->resolving, struct kernel_request, in_wait, true,
		table_request(table, request, true));
}

/* The whole table. Each record comes after those it refers to. ASKER waits for CALL_ID. */
static void table_pass(struct table *table, uint64_t *call_id, struct process **asker)
{
	struct launch *launch = table->launch;
	struct kernel *kernel = &launch->daemon.kernel;
	struct kernel_instance *instance;
	struct process *process;
	struct spawn *spawn;

	table_head(table);
	for (size_t i = 0;
	     table->is_writing && i < kernel->n_cells && field_more(table, true); i++)
		table_cell(table, kernel->cells[i]);
	while (field_more(table, false))
		table_cell(table, NULL);
	RECORDS(table, instance, &kernel->instances, struct kernel_instance, in_all,
		instance->state != KERNEL_GONE, table_instance(table, instance));
	RECORDS(table, spawn, &launch->daemon.spawns, struct spawn, in_daemon,
		!spawn->instance, table_spawn(table, spawn, NULL));
	RECORDS(table, process, &launch->daemon.processes, struct process, in_daemon, true,
		table_process(table, process));
	table_links(table);
	table_requests(table);
	table_dialers(table);
	FIELDS(table, F(*call_id));
	*asker = field_process(table, *asker ? &(*asker)->asker : NULL);
}

/* Move the table into a memfd that survives exec. Returns it, or -errno. */
static int table_memfd(struct table *table)
{
	int fd = table->failed ? -1 : memfd_create("cellcore table", 0);
	int r = table->failed ? -ENOMEM
		: fd < 0      ? -errno
			      : fd_write_all(fd, table->out, table->len);

	free(table->out);
	if (r == 0)
		return fd;
	fd_close(&fd);
	return r;
}

int resume_write_head(struct launch *launch)
{
	struct table table = { .launch = launch, .is_writing = true };

	table_head(&table);
	free(table.fds);
	return table_memfd(&table);
}

int resume_write(struct launch *launch, struct resume_asker asker,
		 struct resume_fds *ret_kept)
{
	struct table table = { .launch = launch, .is_writing = true };

	table_pass(&table, &asker.call_id, &asker.process);
	*ret_kept = (struct resume_fds){ table.fds, table.n_fds };
	return table_memfd(&table);
}

int resume_check(int fd, struct cell_error *err)
{
	uint32_t head[2];

	if (pread(fd, head, sizeof head, 0) != (ssize_t)sizeof head || head[0] != TABLE_MAGIC)
		return cell_fail(err, -EPROTO, "descriptor %d has no table", fd);
	if (head[1] < TABLE_VERSION_MIN || head[1] > TABLE_VERSION)
		return cell_fail(err, -EPROTO,
				 "the table has version %u, this cellcore reads %d",
				 (unsigned)head[1], TABLE_VERSION);
	return 0;
}

int resume_take(struct launch *launch, int fd, struct resume_asker *asker,
		struct cell_error *err)
{
	struct table table = { .launch = launch };
	struct stat st;
	void *bytes;
	int r;

	r = resume_check(fd, err);
	if (r < 0)
		return r;
	if (fstat(fd, &st) < 0 || st.st_size > TABLE_MAX)
		return cell_fail(err, -EPROTO, "descriptor %d has no table", fd);
	bytes = mmap(NULL, (size_t)st.st_size, PROT_READ, MAP_PRIVATE, fd, 0);
	if (bytes == MAP_FAILED)
		return cell_fail(err, -errno, "mapping the table: %s", strerror(errno));
	table.in = cell_reader(bytes, (size_t)st.st_size);
	launch->is_resuming = true;
	table_pass(&table, &asker->call_id, &asker->process);
	table.failed |= !cell_reader_is_done(&table.in);
	launch->is_resuming = false;
	(void)munmap(bytes, (size_t)st.st_size);
	(void)close(fd);
	if (table.failed)
		return cell_fail(err, -EPROTO, "the table is corrupt");
	/* Ended instances are not in the table, so watchers that missed one start over. */
	launch->daemon.kernel.forgotten = launch->daemon.kernel.next_change;
	launch->daemon.pumped = DAEMON_PUMP_AGAIN;
	launch->daemon.log_is_behind = true;
	kernel_due(&launch->daemon.kernel, 1);
	return 0;
}
