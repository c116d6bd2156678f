/* The owner's methods, and `cell app remove --data`. */
#include "state.h"

#include <cell/internal/erase.h>
#include <cell/internal/owner.h>
#include <cell/test_node.h>

#define PROBE_MS 5000

static int get_server(struct cell_call *call, void *, struct influx_server *out)
{
	return owner_check(call) ?: store_get_server(call, out);
}

static int get_status(struct cell_call *call, void *self, struct influx_status *out)
{
	struct influx *influx = self;
	struct stream_group_info group = { 0 };
	struct influx_server server;
	int err = get_server(call, influx, &server) ?: store_list_measurements(call, out);

	if (!err && out->n_measurements)
		err = own_topic_get_group(&influx->topic, call, GROUP, &group);
	if (err)
		return err;
	out->waiting_batches = group.lag;
	out->refused_batches = group.dead;
	out->trouble = group.trouble;
	if (*server.url && server_probe(cell_within_ms(call, PROBE_MS), &server) < 0)
		out->trouble = cell_arena_strdup(cell_arena(call), cell_error(call)->text);
	return 0;
}

static int server_check(struct cell_call *call, const struct influx_server *server)
{
	if (!*server->url)
		return 0;
	if (cell_node_need_test(call) == 0)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "a test's node keeps its points in the table");
	if (!*server->database)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "name the database, with --database");
	if (!*server->user != !*server->password_secret)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "give both --user and --password-secret");
	return server_probe(call, server);
}

static int set_server(struct cell_call *call, void *, const struct influx_server *in)
{
	return owner_check(call) ?: server_check(call, in) ?: store_put_server(call, in);
}

/* Points that wait for the table would bring the measurement back. */
static int measurement_drop(struct influx *influx, struct cell_call *call, const char *name)
{
	struct influx_server server;
	int err = store_get_server(call, &server);

	if (!err && !*server.url)
		err = own_topic_flush(&influx->topic, call, GROUP);
	if (err)
		return err;
	return table_drop(call, name) ?: store_forget_measurement(call, name);
}

static int drop(struct cell_call *call, void *influx, const struct influx_measurement *in)
{
	struct influx_measurement known;
	const int err = owner_check(call) ?: store_get_measurement(call, in->name, &known);

	return err ?: measurement_drop(influx, call, in->name);
}

const struct influx_admin_handlers admin_handlers = {
	.get_status = get_status,
	.get_server = get_server,
	.set_server = set_server,
	.drop = drop,
};

static int measurement_erase(struct influx *influx, struct cell_call *call,
			     const struct influx_measurement *it,
			     const struct ops_erasure *in, struct ops_erased *out)
{
	const char *item = cell_arena_printf(cell_arena(call), "measurement %s", it->name);
	struct influx_server server;
	size_t n_erased = 0;
	int err;

	for (size_t i = 0; i < it->n_programs; i++)
		n_erased += erasure_has(in, it->programs[i]);
	if (!n_erased)
		return 0;
	if (n_erased < it->n_programs)
		return erased_add(call, out, item, "other programs have written it");
	err = store_get_server(call, &server);
	if (!err && !in->only_lists)
		err = measurement_drop(influx, call, it->name);
	if (err)
		return err;
	return erased_add(call, out, item, *server.url ? "its points are on InfluxDB" : NULL);
}

static int erase(struct cell_call *call, void *influx, const struct ops_erasure *in,
		 struct ops_erased *out)
{
	struct influx_status all = { 0 };
	int err = erasure_check(call);

	if (err)
		return err;
	/* A disabled celldb must not stop the removal of an application. */
	if (store_list_measurements(call, &all) < 0)
		return erased_add(call, out, "what influx has", "its tables cannot be read");
	for (size_t i = 0; !err && i < all.n_measurements; i++)
		err = measurement_erase(influx, call, &all.measurements[i], in, out);
	return err;
}

const struct ops_eraser_handlers eraser_handlers = { .erase = erase };
