/* The methods of proto/egress.proto and egress_tcp.proto. */
#include "egress.h"

#include "dial.h"

#include "core.cell.h"

#include <cell/cell.h>
#include <cell/internal/facts.h>
#include <cell/internal/held.h>
#include <cell/internal/http/tunnel.h>
#include <cell/internal/manifest.h>
#include <cell/internal/memory.h>
#include <cell/internal/mesh_setting.h>
#include <stdlib.h>
#include <unistd.h>

#define MIB ((uint64_t)1 << 20)
/* A whole reply must fit into a message, with its headers. */
#define WHOLE_MAX_BYTES (15 * MIB)
/* For one cell, so that it cannot starve the others. */
#define RUNNING_MAX    256
#define TUNNELS_MAX    1000
#define HELD_MAX_BYTES (128 * MIB)

struct caller {
	struct caller *next;
	struct egress_caller counts;
	unsigned tunnels;
	char cell[CELL_NAME_MAX + 1];
};

struct job {
	struct exchange exchange;
	struct egress_caller *counts;
	struct egress_reply_sink *sink; /* NULL: the body is collected */
	uint8_t *body;
	size_t len, room;
};

static struct egress_caller *counts_of(struct egress *egress, const char *cell)
{
	struct caller **at = &egress->callers;

	while (*at && strcmp((*at)->cell, cell) != 0)
		at = &(*at)->next;
	if (!*at && (*at = calloc(1, sizeof **at)))
		(*at)->counts.cell = strncpy((*at)->cell, cell, CELL_NAME_MAX);
	return *at ? &(*at)->counts : NULL;
}

void egress_deinit(struct egress *egress)
{
	for (struct caller *next; egress->callers; egress->callers = next) {
		next = egress->callers->next;
		free(egress->callers);
	}
}

/* Replace HOSTS with those that the servers share for CELL, if this node follows them. */
static int shared_hosts_take(struct cell_call *call, const char *cell,
			     struct core_hosts *hosts)
{
	struct config_setting setting;
	char *words, *word;
	int err = mesh_setting_get(call, cell, &setting);

	if (err || !setting.serial)
		return err;
	words = cell_arena_strdup(cell_arena(call), setting.used);
	if (!words)
		return no_memory(cell_error_slot(call), "the hosts of %s", cell);
	*hosts = (struct core_hosts){ 0 };
	while (!err && (word = strtok_r(words, " ", &words)))
		err = cell_append(call, hosts->n_hosts, hosts->hosts, word);
	return err;
}

/* A copy sends only for its owner, and for the cells whose servers are its own. */
static int copy_check(struct cell_call *call)
{
	const char *part = facts_get(facts_of_caller(call), "copy", "part");

	if (cell_call_peer(call)->is_outside)
		return 0;
	return held_check(call, part ?: HELD_EGRESS);
}

/* cellcore is asked each time, so a changed manifest counts at once. */
static int rules_ask(struct cell_call *call, struct rules *ret_rules)
{
	const struct cell_peer *peer = cell_call_peer(call);
	struct core_hosts hosts = { 0 };
	int err = 0;

	if (*peer->principal || (peer->is_outside && !peer->is_owner))
		return cell_refuse(
			call, CELL_PERMISSION_DENIED,
			"egress serves only the cells and the owner of its own node");
	if (!peer->is_outside)
		err = core_get_hosts(call,
				     &(struct core_hosts_request){ peer->cell,
								   peer->instance },
				     &hosts);
	if (err)
		return cell_wrap(cell_error_slot(call), err, "asking cellcore for the hosts");
	if (facts_have(facts_of_caller(call), "settings", "kind", "hosts"))
		err = shared_hosts_take(call, facts_of_caller(call)->name, &hosts);
	*ret_rules = (struct rules){ peer->is_outside, hosts.hosts, hosts.n_hosts };
	return err;
}

static int take(struct exchange *exchange, const uint8_t *bytes, size_t len)
{
	struct job *job = cell_container_of(exchange, struct job, exchange);

	if (job->sink && len && exchange->request.hides_reply)
		return egress_reply_send(job->sink,
					 &(struct egress_reply){ .n_hidden_body = len,
								 .hidden_body = bytes });
	if (job->sink)
		return egress_reply_send(job->sink,
					 len ? &(struct egress_reply){ .n_body = len,
								       .body = bytes }
					     : &exchange->reply);
	if (!len)
		return 0;
	if (job->len + len > job->room) {
		size_t more = job->room + len;
		uint8_t *body;

		if (job->counts->held_bytes + more > HELD_MAX_BYTES)
			return cell_refuse(
				exchange->call, CELL_RESOURCE_EXHAUSTED,
				"this cell fetches too much at once; use Download");
		body = realloc(job->body, job->room + more);
		if (!body)
			return no_memory(cell_error_slot(exchange->call), "a reply");
		job->body = body;
		job->room += more;
		job->counts->held_bytes += more;
	}
	memcpy(job->body + job->len, bytes, len);
	job->len += len;
	return 0;
}

static int job_run(struct egress *egress, struct job *job)
{
	struct exchange *exchange = &job->exchange;
	struct egress_request *request = &exchange->request;
	struct cell_call *call = exchange->call;
	const char *method = request->n_body || exchange->source ? "POST" : "GET";
	int err;

	if (job->counts->running > RUNNING_MAX)
		return cell_refuse(call, CELL_RESOURCE_EXHAUSTED,
				   "a cell may have %d requests at once", RUNNING_MAX);
	if (!job->sink && request->limit_bytes > WHOLE_MAX_BYTES)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "limit_bytes is above 15 MiB; use Download");
	request->limit_bytes = request->limit_bytes ?: job->sink ? 1024 * MIB : 8 * MIB;
	/* An upload's first item does not last. */
	request->method = cell_arena_strdup(cell_arena(call),
					    *request->method ? request->method : method);
	if (!request->method)
		return no_memory(cell_error_slot(call), "a request");
	err = request_check(request, cell_error_slot(call));
	if (err)
		return err;
	err = rules_ask(call, &exchange->rules) ?: copy_check(call);
	if (err)
		return err;
	return proxy_read(call, &exchange->proxy) ?: web_run(egress->web, exchange);
}

/* Run JOB for the request IN. OUT is NULL if it has a sink. */
static int serve(struct cell_call *call, struct egress *egress, struct job *job,
		 const struct egress_request *in, struct egress_reply *out)
{
	const struct cell_peer *peer = cell_call_peer(call);
	int err;

	job->exchange.call = call;
	job->exchange.cell = peer->is_outside ? "" : peer->cell;
	job->exchange.request = *in;
	job->exchange.take = take;
	job->counts = counts_of(egress, job->exchange.cell);
	if (!job->counts)
		return no_memory(cell_error_slot(call), "a caller");
	job->counts->requests++;
	job->counts->running++;
	err = job_run(egress, job);
	if (!err && out) {
		*out = job->exchange.reply;
		out->n_body = job->len;
		out->body = (const uint8_t *)cell_arena_strndup(cell_arena(call),
								(const char *)job->body ?: "",
								job->len);
		err = out->body ? 0 : no_memory(cell_error_slot(call), "a reply");
	}
	free(job->body);
	job->counts->held_bytes -= job->room;
	job->counts->running--;
	job->counts->denied += err == CELL_PERMISSION_DENIED;
	job->counts->failed += err && err != CELL_PERMISSION_DENIED;
	return err;
}

static int fetch(struct cell_call *call, void *self, const struct egress_request *in,
		 struct egress_reply *out)
{
	return serve(call, self, &(struct job){ 0 }, in, out);
}

static int fetch_hidden(struct cell_call *call, void *self,
			const struct egress_hidden_request *in,
			struct egress_hidden_reply *out)
{
	struct egress_reply *reply = cell_arena_calloc(cell_arena(call), 1, sizeof *reply);

	if (!in->request)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "the request is missing");
	out->reply = reply;
	return reply ? fetch(call, self, in->request, reply)
		     : no_memory(cell_error_slot(call), "a reply");
}

static int download(struct cell_call *call, void *self, const struct egress_request *in,
		    struct egress_reply_sink *out)
{
	return serve(call, self, &(struct job){ .sink = out }, in, NULL);
}

static int upload(struct cell_call *call, void *self, struct egress_request_source *in,
		  struct egress_reply *out)
{
	const struct egress_request *first = egress_request_recv(in);

	return first ? serve(call, self, &(struct job){ .exchange.source = in }, first, out)
		     : cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "an upload begins with a request");
}

static int list_callers(struct cell_call *call, void *self, struct egress_callers *out)
{
	const struct egress *egress = self;
	struct egress_caller *all;
	size_t n = 0;

	if (!cell_call_peer(call)->is_owner)
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "only the node's owner may ask");
	for (const struct caller *at = egress->callers; at; at = at->next)
		n++;
	out->callers = all = cell_arena_calloc(cell_arena(call), n, sizeof *all);
	if (!all)
		return no_memory(cell_error_slot(call), "%zu callers", n);
	for (const struct caller *at = egress->callers; at; at = at->next)
		all[out->n_callers++] = at->counts;
	return 0;
}

const struct egress_handlers egress_handlers = { fetch, download, upload, list_callers,
						 fetch_hidden };

/* ---- TCP ---- */

static int target_read(struct cell_call *call, struct cell_stream *stream,
		       struct egress_target *ret_target)
{
	const struct port_bytes *first = cell_stream_recv(stream);
	uint8_t *copy = first ? cell_arena_alloc(cell_arena(call), first->n_data + 1) : NULL;

	if (!copy)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "the target is missing");
	memcpy(copy, first->data, first->n_data);
	return egress_target_type.decode(ret_target, copy, first->n_data, 0,
					     cell_arena(call), cell_error_slot(call));
}

/* The owner's connection is for a cell's command. So it has that cell's hosts, and is held. */
static int dial_prepare(struct dial *dial, const struct egress_target *target)
{
	struct cell_call *call = dial->call;
	int err = rules_ask(call, &dial->rules);

	if (err)
		return err;
	if (dial->rules.allow_all)
		dial->rules = (struct rules){ .words = target->hosts, .n = target->n_hosts };
	err = dial_aim(dial, target->host, target->port) ?: held_check(call, HELD_EGRESS);
	return err ?: proxy_read(call, &dial->proxy);
}

static int tunnel_serve(struct dial *dial, struct cell_stream *stream)
{
	struct tunnel tunnel = { 0 };
	int fd = -1, err = dial_run(dial, &fd);

	if (err)
		return err;
	/* An address that failed before this one has left its error. */
	*cell_error_slot(dial->call) = (struct cell_error){ 0 };
	err = cell_stream_send(stream, &(struct port_bytes){ 0 });
	if (err) {
		(void)close(fd);
		return err;
	}
	err = tunnel_run(&tunnel, dial->call, stream, fd);
	return err ? cell_wrap(cell_error_slot(dial->call), err, "%s", dial->word) : 0;
}

static int tcp_connect(struct cell_call *call, void *self, struct port_bytes_source *in,
		       struct port_bytes_sink *)
{
	const struct cell_peer *peer = cell_call_peer(call);
	struct cell_stream *stream = (struct cell_stream *)in;
	struct egress_caller *counts = counts_of(self, peer->is_outside ? "" : peer->cell);
	struct egress_target target;
	struct dial dial = { .call = call };
	struct caller *caller;
	int err;

	if (!counts)
		return no_memory(cell_error_slot(call), "a caller");
	caller = cell_container_of(counts, struct caller, counts);
	if (caller->tunnels == TUNNELS_MAX)
		return cell_refuse(call, CELL_RESOURCE_EXHAUSTED,
				   "a cell may have %d connections on one node", TUNNELS_MAX);
	caller->tunnels++;
	counts->requests++;
	err = target_read(call, stream, &target);
	if (!err) {
		dial.cell = peer->is_outside ? target.cell : peer->cell;
		err = dial_prepare(&dial, &target) ?: tunnel_serve(&dial, stream);
	}
	caller->tunnels--;
	counts->denied += err == CELL_PERMISSION_DENIED;
	counts->failed += err && err != CELL_PERMISSION_DENIED;
	return err;
}

const struct egress_tcp_handlers egress_tcp_handlers = { .connect = tcp_connect };
