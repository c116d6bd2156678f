/*
 * Tells readers of each request. The server calls us only while somebody reads, so requests
 * cost nothing more at other times. No request waits for a reader.
 */
#include "door.h"
#include "files/reload.h"
#include "rest/plan.h"
#include "route/host.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/http/server.h>
#include <cell/internal/manifest.h>
#include <cell/internal/memory.h>
#include <stdio.h>

/* A reader that is further behind misses requests. */
#define QUEUE_MAX 256

struct entry {
	char method[24], path[512], cell[CELL_NAME_MAX + 1];
	unsigned status;
	uint64_t took_ns;
};

struct reader {
	struct list in_door;
	struct cell_event has_entries;
	uint64_t n_added, n_taken;
	struct entry queue[QUEUE_MAX];
};

/* The client chooses these bytes, and a text field must be UTF-8. A long TEXT is cut. */
static void text_escape(char *out, size_t size, const char *text)
{
	size_t len = 0;

	for (; *text && len + sizeof "%XX" <= size; text++) {
		unsigned char byte = (unsigned char)*text;

		if (byte > ' ' && byte < 0x7f)
			out[len++] = (char)byte;
		else
			len += (size_t)snprintf(out + len, size - len, "%%%02X", byte);
	}
	out[len] = '\0';
}

static bool has_secret_in_path(const struct route *route)
{
	if (route->kind != ROUTE_REST)
		return false;
	for (size_t i = 0; i < route->plan->in.n_bindings; i++) {
		const struct rest_binding *binding = &route->plan->in.bindings[i];

		if (binding->place == REST_PATH && binding->field->is_secret)
			return true;
	}
	return false;
}

/*
 * The route of the request, or NULL. Under a wrong method the path is as secret as under the
 * right one, so any method's route will do.
 */
static const struct route *route_find(const struct route_table *table,
				      const struct exchange *exchange)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct reach reach = { .table = table, .is_on_site_port = exchange->is_on_site_port };
	struct match match = { 0 };
	int r;

	/* The server may have refused the request before it had these. */
	if (!exchange->host || *exchange->path != '/')
		return NULL;
	reach.host = route_host_find(table, exchange->host);
	r = reach_match(&reach, exchange->method, exchange->path, &arena, &match);
	if (r == 0 && match.route->kind != ROUTE_FILES)
		return match.route;
	if ((r == 0 || r == ROUTE_WRONG_VERB) && match.allow) {
		char verb[16];

		(void)snprintf(verb, sizeof verb, "%.*s", (int)strcspn(match.allow, ","),
			       match.allow);
		r = reach_match(&reach, verb, exchange->path, &arena, &match);
	}
	return r == 0 ? match.route : NULL;
}

static void on_request(const struct exchange *exchange, unsigned status, uint64_t took_ns,
		       void *userdata)
{
	struct door *door = userdata;
	const struct route *route = route_find(door->table, exchange);
	struct entry entry = { .status = status, .took_ns = took_ns };
	const char *path = exchange->path;
	struct reader *reader;

	if (route && route->kind == ROUTE_FILES && reload_is_asked(exchange))
		return;
	if (route)
		text_escape(entry.cell, sizeof entry.cell, route->cell->ref.cell);
	if (route && has_secret_in_path(route))
		path = route->path;
	text_escape(entry.path, sizeof entry.path, path);
	text_escape(entry.method, sizeof entry.method,
		    exchange->is_head ? "HEAD" : exchange->method);
	list_walk(reader, &door->readers, struct reader, in_door) {
		reader->queue[reader->n_added++ % QUEUE_MAX] = entry;
		cell_event_set(&reader->has_entries);
	}
}

static int entry_send(struct reader *reader, struct http_served_request_sink *out)
{
	uint64_t missed = 0;
	struct entry entry;

	if (reader->n_added - reader->n_taken > QUEUE_MAX)
		missed = reader->n_added - reader->n_taken - QUEUE_MAX;
	reader->n_taken += missed;
	/* A copy, because the queue moves on while the send waits. */
	entry = reader->queue[reader->n_taken++ % QUEUE_MAX];
	return http_served_request_send(out, &(struct http_served_request){
						     .method = entry.method,
						     .path = entry.path,
						     .cell = entry.cell,
						     .status = entry.status,
						     .took_ns = entry.took_ns,
						     .missed = missed,
					     });
}

int feed_send(struct door *door, struct cell_call *call, struct http_served_request_sink *out)
{
	struct reader *reader = cell_arena_calloc(cell_arena(call), 1, sizeof *reader);
	int err = 0;

	if (!reader)
		return no_memory(cell_error_slot(call), "a queue of requests");
	list_append(&door->readers, &reader->in_door);
	http_server_observe(door->server, on_request);
	cell_idle_begin(call);
	while (!err) {
		if (reader->n_taken < reader->n_added)
			err = entry_send(reader, out);
		else
			err = cell_event_wait(call, &reader->has_entries);
	}
	cell_idle_end(call);
	list_unlink(&reader->in_door);
	/* When the cell ends, the server is closed before its handlers are cancelled. */
	if (door->server && list_is_empty(&door->readers))
		http_server_observe(door->server, NULL);
	return err;
}
