/* Answers the page: its files, and the output of the commands that the views declare. */
#include "cmd.h"
#include "guard.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/subprocess.h>
#include <cell/internal/text.h>
#include <fcntl.h>
#include <sodium.h>
#include <sys/mman.h>

/* A command ends at either limit, and the page shows what it has printed by then. */
#define RUN_MS     10000
#define OUTPUT_MAX (8u << 20)
/* A browser has six connections, so this is enough for several. */
#define RUNNING_MAX 32

#define POLICY                                                                               \
	"default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; "      \
	"img-src data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "       \
	"require-trusted-types-for 'script'"

static void file_send(struct cell_call *call, struct exchange *exchange, const char *name)
{
	const char *type = len_before(name, ".html")  ? "text/html; charset=utf-8"
			   : len_before(name, ".css") ? "text/css"
			   : len_before(name, ".js")  ? "text/javascript"
						      : NULL;
	const char *const *file = dashboard_files;

	while (*file && strcmp(*file, name) != 0)
		file += 2;
	if (type && *file)
		(void)exchange_reply(call, exchange, 200, type, file[1], strlen(file[1]));
	else
		exchange_refuse(call, exchange, 404, "the dashboard has no such file");
}

/* Send HEAD, which it takes, as one line, and then REST. */
static int reply_send(struct cell_call *call, struct exchange *exchange, json_t *head,
		      const struct strbuf *rest)
{
	char *line = rest->failed ? NULL : json_dumps(head, JSON_COMPACT);
	int r = line ? exchange_begin(call, exchange, 200, "application/x-ndjson",
				      strlen(line) + 1 + rest->len)
		     : -ENOMEM;

	r = r ?: exchange_write(call, exchange, line, strlen(line));
	r = r ?: exchange_write(call, exchange, "\n", 1);
	r = r ?: exchange_write(call, exchange, rest->text ?: "", rest->len);
	if (r == 0)
		exchange_end(exchange);
	free(line);
	json_decref(head);
	return r;
}

/* False if a limit came before the end, or the browser went. */
static bool output_read(struct cell_call *call, int fd, struct strbuf *output)
{
	struct cell_call *within = cell_within_ms(call, RUN_MS);
	char bytes[8192];

	while (output->len < OUTPUT_MAX && cell_wait_readable(within, fd) == 0) {
		ssize_t n = read(fd, bytes, sizeof bytes);

		if (n <= 0)
			return n == 0;
		strbuf_add(output, bytes, (size_t)n);
	}
	return false;
}

static int program_run(struct cell_call *call, struct exchange *exchange,
		       struct subprocess *program, const char *input)
{
	cell_cleanup(fd_close) int in = memfd_create("stdin", MFD_CLOEXEC);
	cell_cleanup(fd_close) int err = memfd_create("stderr", MFD_CLOEXEC);
	struct strbuf output = strbuf_new(cell_arena(call));
	char said[2048] = "";
	int out[2], status = 0, r;
	bool is_whole;
	pid_t pid;

	if (in < 0 || err < 0 || fd_write_all_at(in, input, strlen(input), 0) < 0 ||
	    pipe2(out, O_CLOEXEC) < 0)
		return -errno;
	program->in = in;
	program->out = out[1];
	program->err = err;
	r = subprocess_start(program, &pid);
	fd_close(&out[1]);
	is_whole = r == 0 && output_read(call, out[0], &output);
	fd_close(&out[0]);
	if (r < 0)
		return r;
	if (!is_whole)
		(void)kill(pid, SIGKILL);
	/* A command closes its output only by ending, so this returns at once. */
	(void)subprocess_wait(pid, &status);
	(void)!pread(err, said, sizeof said - 1, 0);
	return reply_send(call, exchange,
			  json_pack("{s:i, s:b, s:o*}", "exit", subprocess_code(status),
				    "cut", !is_whole, "error", json_string(said)),
			  &output);
}

static void view_run(struct cell_call *call, struct exchange *exchange,
		     struct dashboard *dashboard, const json_t *view, const json_t *values)
{
	const char *line = json_string_value(json_object_get(view, "run"));
	const char *argv[GUARD_WORDS_MAX];
	struct subprocess program = SUBPROCESS(dashboard->program, argv);
	sigset_t none;
	int r;

	if (!line)
		return exchange_refuse(call, exchange, 404, "no cell declares this view");
	if (json_is_true(json_object_get(view, "writes")) && !dashboard->may_write)
		return exchange_refuse(call, exchange, 403,
				       "the dashboard is read-only; start it with --write");
	if (!json_is_object(values) || !guard_command(argv, line, values, cell_arena(call)))
		return exchange_refuse(call, exchange, 400,
				       "these values do not fit the view");
	if (dashboard->n_running == RUNNING_MAX)
		return exchange_refuse(call, exchange, 503, "too many commands run already");
	(void)sigemptyset(&none);
	program.blocked = &none;
	program.closes_others = true;
	dashboard->n_running++;
	r = program_run(call, exchange, &program,
			json_string_value(json_object_get(values, "stdin")) ?: "");
	dashboard->n_running--;
	if (r < 0 && !exchange_has_begun(exchange))
		exchange_refuse(call, exchange, 500, "running cell: %s", strerror(-r));
}

void dashboard_serve(struct cell_call *call, struct exchange *exchange, void *userdata)
{
	struct dashboard *dashboard = userdata;
	const char *key = exchange_header(exchange, "cell-key") ?: "";
	const char *name = exchange->path + 1;
	const uint8_t *body;
	json_t *values;
	size_t len;

	exchange_add_header(exchange, "content-security-policy", POLICY);
	exchange_add_header(exchange, "x-content-type-options", "nosniff");
	exchange_add_header(exchange, "cache-control", "no-store");
	if (!guard_is_local(exchange->host, exchange_header(exchange, "origin")))
		return exchange_refuse(call, exchange, 403,
				       "Host must be loopback, and Origin must match it");
	if (strcmp(exchange->method, "GET") == 0)
		return file_send(call, exchange, *name ? name : "index.html");
	if (strlen(key) != KEY_DIGITS || sodium_memcmp(key, dashboard->key, KEY_DIGITS) != 0)
		return exchange_refuse(
			call, exchange, 403,
			"the key is wrong; open the file that cell dashboard names");
	if (!*name) {
		(void)reply_send(call, exchange,
				 json_pack("{s:b, s:O}", "write", dashboard->may_write,
					   "views", dashboard->views),
				 &(struct strbuf){ 0 });
	} else if (exchange_read_all(call, exchange, &body, &len) == 0) {
		values = json_loadb((const char *)body, len, 0, NULL);
		view_run(call, exchange, dashboard, json_object_get(dashboard->views, name),
			 values);
		json_decref(values);
	}
}
