#include "server.h"

#include "secret.cell.h"

#include <cell/internal/file.h>
#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <cell/internal/state.h>

/* Slow readers leave so many links to commits and to short reads. */
#define LINKS_SHORT 2

/* For a node whose state folder is new each time, as that of `cell test`. */
#define URI_VARIABLE "CELL_MONGO_URI"

/* ---- settings ---- */

static int password_fetch(struct cell_call *call, struct conf *conf)
{
	struct secret_value secret;
	char *password;
	bool is_set;
	int r = secret_get(call, &(struct secret_name){ conf->password_secret }, &secret);

	if (r)
		return cell_wrap(cell_error_slot(call),
				 r == CELL_UNAVAILABLE ? r : CELL_UNAUTHENTICATED,
				 "no password for MongoDB");
	password = cell_arena_strndup(cell_arena(call), (const char *)secret.value,
				      secret.n_value);
	if (!password)
		return no_memory(cell_error_slot(call), "a password");
	is_set = mongoc_uri_set_password(conf->uri, password);
	explicit_bzero(password, secret.n_value);
	if (!is_set)
		return cell_refuse(call, CELL_UNAUTHENTICATED,
				   "secret '%s' is not UTF-8 text", conf->password_secret);
	return 0;
}

static int settings_read(struct cell_call *call, struct server *server)
{
	struct cell_error *err = cell_error_slot(call);
	char path[512], text[CONF_TEXT_MAX];
	const char *uri = getenv(URI_VARIABLE), *source = "mongo.conf";
	struct stat status = { 0 };
	ssize_t len;
	int r;

	(void)snprintf(path, sizeof path, "%s/mongo.conf", cell_state_folder());
	len = stat(path, &status) < 0 ? -errno : file_read_text(path, text, sizeof text);
	if (len == -ENOENT && uri) {
		(void)snprintf(text, sizeof text, "uri = %s", uri);
		len = (ssize_t)strlen(text);
		source = URI_VARIABLE;
	}
	server->has_settings = len != -ENOENT;
	if (!server->has_settings)
		return cell_fail(
			err, CELL_FAILED_PRECONDITION,
			"no MongoDB is set: write `uri = mongodb://HOST/DATABASE` into "
			"mongo.shipped/mongo.conf of the node's state folder; see cell-mongo(8)");
	if (len == sizeof text - 1)
		len = -EFBIG;
	if (len < 0)
		return path_fail(err, (int)len, "read", source);
	conf_deinit(&server->conf);
	r = conf_parse(&server->conf, source, text, (size_t)len, err);
	explicit_bzero(text, sizeof text);
	if (r)
		return r;
	if (mongoc_uri_get_password(server->conf.uri) && (status.st_mode & 077))
		return cell_fail(
			err, CELL_PERMISSION_DENIED,
			"mongo.conf has a password, and others may read it: chmod 600");
	return *server->conf.password_secret ? password_fetch(call, &server->conf) : 0;
}

/* ---- libmongoc's pool; these run on threads ---- */

/* libmongoc ignores a server that is in no replica set. Only here do we learn of it. */
static void on_heartbeat(const mongoc_apm_server_heartbeat_succeeded_t *event)
{
	struct server *server = mongoc_apm_server_heartbeat_succeeded_get_context(event);
	const bson_t *hello = mongoc_apm_server_heartbeat_succeeded_get_reply(event);
	bson_iter_t at;

	pthread_mutex_lock(&server->lock);
	server->unfit.code = fault_judge_server(hello, &server->unfit);
	if (doc_find(hello, "electionId", &at) && BSON_ITER_HOLDS_OID(&at) &&
	    !bson_oid_equal(bson_iter_oid(&at), &server->election)) {
		server->election = *bson_iter_oid(&at);
		server->elections.n++;
	}
	pthread_mutex_unlock(&server->lock);
}

struct opening {
	struct server *server;
	bson_error_t error;
};

static int pool_open(void *userdata)
{
	struct opening *opening = userdata;
	struct server *server = opening->server;
	mongoc_apm_callbacks_t *callbacks;

	server->pool = mongoc_client_pool_new_with_error(server->conf.uri, &opening->error);
	if (!server->pool)
		return CELL_UNAVAILABLE;
	(void)mongoc_client_pool_set_error_api(server->pool, MONGOC_ERROR_API_VERSION_2);
	/* The links are counted here. */
	mongoc_client_pool_max_size(server->pool, UINT32_MAX);
	callbacks = mongoc_apm_callbacks_new();
	mongoc_apm_set_server_heartbeat_succeeded_cb(callbacks, on_heartbeat);
	(void)mongoc_client_pool_set_apm_callbacks(server->pool, callbacks, server);
	mongoc_apm_callbacks_destroy(callbacks);
	return 0;
}

static int pool_close(void *userdata)
{
	struct server *server = userdata;

	for (struct link *link; (link = server->idle);) {
		server->idle = link->next;
		link_free(link);
	}
	mongoc_client_pool_destroy(cell_steal(&server->pool));
	server->unfit.code = 0;
	return 0;
}

void server_init(struct server *server)
{
	*server = (struct server){ .lock = PTHREAD_MUTEX_INITIALIZER };
	mongoc_init();
	/* Its lines may quote the URI, and each failure also comes as an error. */
	mongoc_log_set_handler(NULL, NULL);
}

void server_deinit(struct server *server)
{
	(void)pool_close(server);
	conf_deinit(&server->conf);
	mongoc_cleanup();
}

/* ---- links ---- */

static int link_take(struct cell_call *call, struct server *server, bool is_long,
		     struct link **ret)
{
	struct link *link = server->idle;
	int r = link ? 0
		     : link_new(&link, server->pool, server->conf.uri, cell_error_slot(call));

	if (r)
		return r;
	server->idle = link->next;
	server->n_busy++;
	server->n_long += is_long;
	link->call = call;
	link->elections = &server->elections;
	link->is_long = is_long;
	link->has_failed = false;
	*ret = link;
	return 0;
}

void server_give(struct server *server, struct link *link)
{
	if (!link)
		return;
	link_abort(link);
	if (link->has_failed)
		server->is_ready = false;
	link->next = server->idle;
	server->idle = link;
	server->n_busy--;
	server->n_long -= link->is_long;
	condition_wake(&server->returned);
}

static int primary_check(struct server *server, struct link *link)
{
	cell_cleanup(doc_freep) bson_t *hello = NULL;
	int r = link_run(link, LINK_ADMIN, BCON_NEW("isMaster", BCON_INT32(1)), &hello);

	if (!r)
		r = fault_judge_server(hello, cell_error_slot(link->call));
	if (r)
		return r;
	(void)snprintf(server->primary, sizeof server->primary,
		       "%s, replica set %s, database %s", doc_text(hello, "me"),
		       doc_text(hello, "setName"), mongoc_uri_get_database(link->uri));
	return link_catch_up(link);
}

static int probe(struct cell_call *call, struct server *server)
{
	struct opening opening = { .server = server };
	struct link *link = NULL;
	int r = server->pool ? 0 : settings_read(call, server);

	if (r)
		return r;
	if (!server->pool && thread_run(call, pool_open, &opening))
		return cell_refuse(call, CELL_UNAVAILABLE, "uri of mongo.conf: %s",
				   opening.error.message);
	r = link_take(call, server, false, &link) ?: primary_check(server, link);
	server_give(server, link);
	if (!r)
		return 0;
	pthread_mutex_lock(&server->lock);
	if (server->unfit.code)
		r = cell_refuse(call, server->unfit.code, "%s", server->unfit.text);
	pthread_mutex_unlock(&server->lock);
	if (!server->n_busy)
		(void)thread_run(call, pool_close, server);
	return r;
}

/* It has a task of its own, so that no caller's deadline ends it. */
static void probe_task(struct cell_call *call, void *userdata)
{
	struct server *server = userdata;
	int r = probe(call, server);

	server->trouble = *cell_error_slot(call);
	server->trouble.code = r;
	server->is_ready = !r;
	server->is_probing = false;
	condition_wake(&server->probed);
}

static int probe_await(struct cell_call *call, struct server *server)
{
	int r = 0;

	if (!server->is_probing) {
		r = cell_spawn_task(call, probe_task, server);
		server->is_probing = !r;
	}
	if (!r)
		r = condition_wait(&server->probed, call);
	if (!r && server->trouble.code)
		r = cell_refuse(call, server->trouble.code, "%s", server->trouble.text);
	return r;
}

static bool has_room(const struct server *server, bool is_long)
{
	if (is_long && server->n_long + LINKS_SHORT >= server->conf.pool)
		return false;
	return server->n_busy < server->conf.pool;
}

int server_take_extra(struct cell_call *call, struct server *server, struct link **ret)
{
	return link_take(call, server, false, ret);
}

int server_take(struct cell_call *call, struct server *server, bool is_long,
		struct link **ret)
{
	int r = 0;

	while (!r) {
		if (!server->is_ready || server->elections.n_caught_up != server->elections.n)
			r = probe_await(call, server);
		else if (!has_room(server, is_long))
			r = condition_wait(&server->returned, call);
		else
			return link_take(call, server, is_long, ret);
	}
	return r;
}
