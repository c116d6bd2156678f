/* cell dashboard: a local page that shows what the commands' --json shows. */
#include "cmd.h"

#include <cell/cell.h>
#include <cell/internal/command.h>
#include <cell/internal/endpoint.h>
#include <cell/internal/fd.h>
#include <cell/internal/program.h>
#include <cell/internal/subprocess.h>
#include <fcntl.h>
#include <limits.h>
#include <sodium.h>
#include <sys/signalfd.h>

struct options {
	uint64_t port;
	bool write, link;
};

static const struct opts_option options[] = {
	{ 'w', "write", OPTS_FLAG, offsetof(struct options, write),
	  .help = "let the page call methods" },
	{ 'p', "port", OPTS_NUMBER, offsetof(struct options, port), .value = "PORT",
	  .help = "listen at this port of 127.0.0.1 (a free one)", .max = UINT16_MAX },
	{ 'l', "link", OPTS_FLAG, offsetof(struct options, link),
	  .help = "print the page's address with its key, and open no browser" },
	{ 0 },
};

static const struct opts_example examples[] = {
	{ "cell dashboard", "watch the mesh in a browser" },
	{ "cell dashboard --link --port 7400", "on a server, behind ssh -L" },
	{ 0 },
};

static const struct opts_command table = {
	.name = "cell dashboard",
	.summary = "show the mesh on a local web page",
	.examples = examples,
	.options = options,
};

static int dashboard_init(struct dashboard *dashboard, struct command *command)
{
	uint8_t key[KEY_DIGITS / 2];

	randombytes_buf(key, sizeof key);
	(void)sodium_bin2hex(dashboard->key, sizeof dashboard->key, key, sizeof key);
	dashboard->program = program_beside("cell");
	if (!dashboard->program)
		return command_fail(command, -ENOENT, "%s has no program cell",
				    program_folder());
	dashboard->views = json_object();
	for (const char *const *file = dashboard_files; *file; file += 2)
		if (strcmp(*file, "dashboard.json") == 0 &&
		    json_object_update_new(dashboard->views, json_loads(file[1], 0, NULL)) <
			    0)
			return command_fail(command, -EINVAL,
					    "a dashboard.json is no JSON object");
	return 0;
}

/* Every user can read a browser's arguments, so it gets the key from a file of mode 0600. */
static int browser_open(struct command *command, const char *url, const char *key,
			char path[static PATH_MAX])
{
	const char *argv[] = { "xdg-open", path, NULL };
	struct subprocess browser = SUBPROCESS(NULL, argv);
	cell_cleanup(fd_close) int fd = -1;
	sigset_t none;
	pid_t pid;

	(void)snprintf(path, PATH_MAX, "%s/cell-dashboard-XXXXXX.html",
		       getenv("XDG_RUNTIME_DIR") ?: getenv("TMPDIR") ?: "/tmp");
	fd = mkostemps(path, strlen(".html"), O_CLOEXEC);
	if (fd < 0 ||
	    dprintf(fd,
		    "<!doctype html><meta http-equiv=refresh content='0;url=%s/#key=%s'>\n",
		    url, key) < 0)
		return command_fail(command, -errno, "writing %s: %s", path, strerror(errno));
	printf("file://%s\n", path);
	(void)sigemptyset(&none);
	browser.blocked = &none;
	browser.closes_others = browser.leads_group = true;
	if (!(getenv("DISPLAY") || getenv("WAYLAND_DISPLAY")) ||
	    subprocess_start(&browser, &pid) < 0)
		command_note(command, "open this file in a browser; over SSH, use --link");
	return 0;
}

static int serve(struct command *command, const struct options *o,
		 struct dashboard *dashboard)
{
	struct endpoint at =
		endpoint_v4((const uint8_t[]){ 127, 0, 0, 1 }, (uint16_t)o->port);
	cell_cleanup(fd_close) int signals = -1;
	struct http_server *server;
	char path[PATH_MAX] = "";
	const char *url;
	sigset_t set;
	size_t n;
	int err;

	(void)sigemptyset(&set);
	(void)sigaddset(&set, SIGINT);
	(void)sigaddset(&set, SIGTERM);
	(void)sigaddset(&set, SIGHUP);
	(void)sigprocmask(SIG_BLOCK, &set, NULL);
	signals = signalfd(-1, &set, SFD_CLOEXEC);
	if (signals < 0)
		return command_fail(command, -errno, "waiting for signals: %s",
				    strerror(errno));
	err = http_server_open_at(&server, command_call(command), &at, dashboard_serve,
				  dashboard);
	if (err)
		return err;
	url = *http_server_urls(server, &n);
	command_note(command, "serving %s%s; Ctrl-C ends it", url,
		     o->write ? "" : ", read-only");
	if (o->link)
		printf("%s/#key=%s\n", url, dashboard->key);
	else
		err = browser_open(command, url, dashboard->key, path);
	(void)fflush(stdout);
	err = err ?: cell_wait_readable(command_call(command), signals);
	if (*path)
		(void)unlink(path);
	http_server_close(server);
	return err;
}

int main(int argc, char **argv)
{
	struct dashboard dashboard = { 0 };
	struct options o = { 0 };
	struct command command;
	int err;

	if (!command_begin(&command, &table, argc, argv, &o))
		return command.exit_code;
	dashboard.may_write = o.write;
	err = dashboard_init(&dashboard, &command) ?: serve(&command, &o, &dashboard);
	json_decref(dashboard.views);
	free(dashboard.program);
	return command_end(&command, err);
}
