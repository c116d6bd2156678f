/*
 * The user's side of --env. It asks each server a harmless question first, and then sends the
 * command to one of them, once. So a command that may have run is never repeated.
 */
#include <cell/internal/remote.h>

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/subprocess.h>
#include <cell/internal/text.h>
#include <fcntl.h>
#include <pwd.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/utsname.h>
#include <sys/wait.h>
#include <unistd.h>

/* Exit codes: of cell(1), of shells, and of ssh(1) for its own failures. */
#define EXIT_USAGE       2
#define EXIT_UNREACHABLE 4
#define EXIT_NO_COMMAND  127
#define EXIT_SSH         255

#define SSH_WORDS_MAX 24

#define REPLACING "Replacing a server in cell-servers(7)"

static const int ending_signals[] = { SIGINT, SIGTERM, SIGHUP };

struct session {
	struct command *command;
	const struct app_env *env;
	struct cell_arena arena;
	int signal; /* that has ended it; or 0 */
};

__attribute__((format(printf, 2, 3))) static void say(const struct session *session,
						      const char *format, ...)
{
	const struct command *command = session->command;
	va_list args;

	fprintf(command->err.file, "%s: ", command->name);
	va_start(args, format);
	out_printv(&command->err, OUT_PLAIN, format, args);
	va_end(args);
	fputc('\n', command->err.file);
}

/* The encoded word that names our user for the audit trail. NULL without memory. */
static const char *sender_word(struct cell_arena *arena)
{
	const struct passwd *account = getpwuid(getuid());
	struct utsname machine = { 0 };
	const char *word;

	(void)uname(&machine);
	word = cell_arena_printf(arena, REMOTE_SENDER_PREFIX "%s@%s",
				 account ? account->pw_name : "?", machine.nodename);
	return word ? remote_word_encode(arena, word) : NULL;
}

/* The line for the server's shell. NULL without memory. */
static const char *line_make(struct session *session, const char *mode, char *const *words)
{
	struct strbuf line = strbuf_new(&session->arena);
	const char *sender = sender_word(&session->arena), *env = session->env->name;

	if (!sender)
		return NULL;
	strbuf_put(&line, "cell " REMOTE_OPTION " %s :%s %s :--env :%s", mode, env, sender,
		   env);
	for (; *words; words++) {
		const char *word = remote_word_encode(&session->arena, *words);

		if (!word)
			return NULL;
		strbuf_put(&line, " %s", word);
	}
	return strbuf_text(&line);
}

/* As with git, $CELL_SSH is a line for the shell, to which ssh's arguments are added. */
static void argv_make(const struct app_server *server, bool wants_terminal, const char *line,
		      const char *argv[static SSH_WORDS_MAX])
{
	const char *own = getenv("CELL_SSH");
	size_t n = 0;

	if (own && *own) {
		argv[n++] = "sh";
		argv[n++] = "-c";
		argv[n++] = "eval \"exec $CELL_SSH\" '\"$@\"'";
	}
	argv[n++] = "ssh";
	argv[n++] = wants_terminal ? "-t" : "-T";
	argv[n++] = "-oConnectTimeout=10";
	argv[n++] = "-oServerAliveInterval=15";
	argv[n++] = "-oLogLevel=ERROR";
	if (server->user) {
		argv[n++] = "-l";
		argv[n++] = server->user;
	}
	if (server->port) {
		argv[n++] = "-p";
		argv[n++] = server->port;
	}
	argv[n++] = "--";
	argv[n++] = server->host;
	argv[n++] = line;
	argv[n] = NULL;
}

/* Run SSH, and pass on the signals that would end us. Returns its exit code, or -errno. */
static int ssh_wait(struct session *session, struct subprocess ssh)
{
	sigset_t awaited, before;
	int status = 0, r;
	pid_t pid;

	(void)sigemptyset(&awaited);
	(void)sigaddset(&awaited, SIGCHLD);
	for (size_t i = 0; i < sizeof ending_signals / sizeof *ending_signals; i++) {
		struct sigaction action;

		/* Under nohup(1), SIGHUP stays ignored. */
		if (sigaction(ending_signals[i], NULL, &action) == 0 &&
		    action.sa_handler != SIG_IGN)
			(void)sigaddset(&awaited, ending_signals[i]);
	}
	(void)signal(SIGCHLD, SIG_DFL);
	(void)sigprocmask(SIG_BLOCK, &awaited, &before);
	ssh.blocked = &before;
	r = subprocess_start(&ssh, &pid);
	while (r == 0) {
		int number = sigwaitinfo(&awaited, NULL);

		if (number > 0 && number != SIGCHLD) {
			session->signal = number;
			(void)kill(pid, SIGTERM);
		}
		if (waitpid(pid, &status, WNOHANG) == pid)
			break;
	}
	(void)sigprocmask(SIG_SETMASK, &before, NULL);
	if (session->signal)
		return 128 + session->signal;
	return r < 0 ? r : subprocess_code(status);
}

/* IN and OUT are as in struct subprocess. Returns the exit code, or -errno. */
static int ssh_run(struct session *session, const struct app_server *server, const char *line,
		   int in, int out)
{
	bool wants_terminal = in < 0 && isatty(STDIN_FILENO) && isatty(STDOUT_FILENO) &&
			      isatty(STDERR_FILENO);
	const char *argv[SSH_WORDS_MAX];
	struct subprocess ssh = SUBPROCESS(NULL, argv);

	if (!line)
		return -ENOMEM;
	argv_make(server, wants_terminal, line, argv);
	ssh.in = in;
	ssh.out = out;
	return ssh_wait(session, ssh);
}

/* ---- which server ---- */

/* Whether `cell ps` has run at all, by its exit CODE. */
static bool has_run(int code)
{
	return code != EXIT_USAGE && code <= EXIT_UNHEALTHY;
}

static const char *failure_text(int code)
{
	if (code == EXIT_NO_COMMAND)
		return "has no `cell` in its PATH";
	if (code == EXIT_USAGE)
		return "has a release of Cell without --env; upgrade it";
	return has_run(code) ? "has no node that answers" : "does not answer";
}

/* Ask SERVER `cell WORDS...`, and write the answer to OUT. Returns as ssh_run(). */
static int server_ask(struct session *session, const struct app_server *server,
		      char *const *words, int out)
{
	cell_cleanup(fd_close) int null = open("/dev/null", O_RDWR | O_CLOEXEC);

	if (null < 0)
		return -errno;
	return ssh_run(session, server, line_make(session, REMOTE_RUN, words), null,
		       out < 0 ? null : out);
}

/* Whether the first KEY in JSON has VALUE. The program `cell` links no parser. */
static bool json_has(const char *json, const char *key, const char *value)
{
	const char *at = strstr(json, key);

	if (!at)
		return false;
	at += strlen(key);
	return starts_with(at + strspn(at, " "), value);
}

enum membership {
	MEMBERSHIP_MESH,        /* it knows other nodes, or we have not learnt otherwise */
	MEMBERSHIP_LONE_SERVER, /* it is the only node of its mesh */
	MEMBERSHIP_NONE,
};

/* FD has the output of `cell gateway --json`. */
static enum membership membership_read(int fd)
{
	char json[4096] = "";

	if (pread(fd, json, sizeof json - 1, 0) < 0 || !json_has(json, "\"members\":", "0"))
		return MEMBERSHIP_MESH;
	if (json_has(json, "\"server\":", "true"))
		return MEMBERSHIP_LONE_SERVER;
	return MEMBERSHIP_NONE;
}

/* 0 if the node of SERVER answers. Returns as ssh_run(). */
static int server_probe(struct session *session, const struct app_server *server,
			enum membership *ret_membership)
{
	static char ps[] = "ps", quiet[] = "-q", gateway[] = "gateway", json[] = "--json";
	cell_cleanup(fd_close) int answer = memfd_create("answer", MFD_CLOEXEC);
	int code;

	*ret_membership = MEMBERSHIP_MESH;
	if (answer < 0)
		return -errno;
	code = server_ask(session, server, (char *const[]){ gateway, json, NULL }, answer);
	if (code == 0)
		*ret_membership = membership_read(answer);
	/* Otherwise the node may still answer, without its gateway. */
	if (code <= 0 || code == EXIT_SSH || session->signal)
		return code;
	return server_ask(session, server, (char *const[]){ ps, quiet, NULL }, -1);
}

/* True only if the node of SERVER says so. */
static bool has_no_application(struct session *session, const struct app_server *server)
{
	static char app[] = "app", list[] = "list", json[] = "--json";
	cell_cleanup(fd_close) int answer = memfd_create("answer", MFD_CLOEXEC);
	char text[64] = "";

	if (answer < 0 ||
	    server_ask(session, server, (char *const[]){ app, list, json, NULL }, answer))
		return false;
	return pread(answer, text, sizeof text - 1, 0) > 0 &&
	       json_has(text, "\"apps\":", "[]");
}

/* One machine needs no mesh. If it has no application either, it is new or has been emptied. */
static void note_no_mesh(struct session *session, const struct app_server *server)
{
	if (session->env->n_servers > 1)
		say(session, "%s is in no mesh", server->url);
	else if (has_no_application(session, server))
		say(session,
		    "%s is in no mesh, and runs no application; if it has lost its state, "
		    "see " REPLACING,
		    server->url);
}

/* The first server of each kind, or NULL. */
struct survey {
	const struct app_server *member;
	const struct app_server *lone_server;
	const struct app_server *in_no_mesh;
	const struct app_server *with_cell; /* but its node does not answer */
	bool has_unanswered;
};

/* Ask the servers in turn, until one is a member of a mesh. Returns 0 or -errno. */
static int survey_make(struct session *session, struct survey *survey)
{
	const struct app_env *env = session->env;

	for (size_t i = 0; i < env->n_servers && !survey->member; i++) {
		const struct app_server *server = &env->servers[i];
		enum membership membership;
		int code = server_probe(session, server, &membership);

		if (code < 0)
			return code;
		if (session->signal)
			return 0;
		if (code > 0) {
			survey->has_unanswered = true;
			if (!survey->with_cell && has_run(code))
				survey->with_cell = server;
			say(session, "%s %s", server->url, failure_text(code));
		} else if (membership == MEMBERSHIP_MESH) {
			survey->member = server;
		} else if (membership == MEMBERSHIP_LONE_SERVER) {
			survey->lone_server = survey->lone_server ?: server;
		} else {
			survey->in_no_mesh = survey->in_no_mesh ?: server;
			note_no_mesh(session, server);
		}
	}
	return 0;
}

/*
 * A node that knows no other may have lost its state, so it comes after the members of a
 * mesh. If no node answers, the first server that has Cell: the command may be `cell up`.
 * Returns 0, or an exit code after it has said why there is none.
 */
static int server_choose(const struct session *session, const struct survey *survey,
			 const struct app_server **ret_server)
{
	const struct app_server *lone = survey->lone_server ?: survey->in_no_mesh;
	const struct app_server *server = survey->member ?: lone ?: survey->with_cell;
	const char *env = session->env->name;

	if (!server) {
		say(session, "no server of %s answers, so nothing was done", env);
		return EXIT_UNREACHABLE;
	}
	if (survey->member && survey->lone_server) {
		say(session,
		    "%s is alone in its mesh, and %s is in another, so nothing was done; take "
		    "the wrong one out of `servers` in [env %s], and see " REPLACING,
		    lone->url, server->url, env);
		return EXIT_FAILURE;
	}
	if (survey->member && lone)
		say(session, "if %s has lost its state, see " REPLACING, lone->url);
	if (server == lone && survey->has_unanswered)
		say(session,
		    "warning: %s knows no other node; if it has lost its state, this command "
		    "does not reach %s; see " REPLACING,
		    lone->url, env);
	*ret_server = server;
	return 0;
}

static int session_run(struct session *session, char *const *words, int files)
{
	const char *line =
		line_make(session, files < 0 ? REMOTE_RUN : REMOTE_WITH_FILES, words);
	const struct app_server *server = NULL;
	struct survey survey = { 0 };
	int code = survey_make(session, &survey);

	if (session->signal)
		return 128 + session->signal;
	if (code == 0)
		code = server_choose(session, &survey, &server);
	if (code)
		return code;
	if (server != session->env->servers || session->command->opts.common.verbose)
		say(session, "the command runs on %s", server->url);
	code = ssh_run(session, server, line, files, -1);
	if (code == EXIT_SSH)
		say(session,
		    "the connection to %s has failed; the command may have run, so it was "
		    "not repeated",
		    server->url);
	else if (code > 0 && has_run(code))
		say(session, "that was on %s; to run another command there, add --env %s",
		    server->url, session->env->name);
	return code;
}

int remote_run(struct command *command, const struct app_env *env, char *const *words,
	       int files)
{
	struct session session = { .command = command, .env = env };
	int code = session_run(&session, words, files);

	if (code < 0)
		say(&session, "cannot run ssh: %s%s", strerror(-code),
		    code == -ENOENT ? "; install the package openssh-client" : "");
	cell_arena_deinit(&session.arena);
	return code < 0 ? 1 : code;
}
