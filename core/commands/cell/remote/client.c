/*
 * The user's side of --env. It asks each server a harmless question first, and then sends the
 * command to one of them, once. So a command that may have run is never repeated.
 */
#include <cell/internal/remote.h>

#include "known.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/subprocess.h>
#include <cell/internal/text.h>
#include <fcntl.h>
#include <pwd.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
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
	int signal;                     /* that has ended it; or 0 */
	char known[IDENTITY_TEXT_SIZE]; /* the key in the file env->known; or "" */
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
	const char *app = cell_arena_printf(&session->arena, REMOTE_APP_PREFIX "%s",
					    session->env->app ?: "");

	if (app)
		app = remote_word_encode(&session->arena, app);
	if (!sender || !app)
		return NULL;
	strbuf_put(&line, "cell " REMOTE_OPTION " %s :%s %s %s :--env :%s", mode, env, sender,
		   app, env);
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

/* IN, OUT and ERR are as in struct subprocess. Returns the exit code, or -errno. */
static int ssh_run(struct session *session, const struct app_server *server, const char *line,
		   int in, int out, int err)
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
	ssh.err = err;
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

struct question {
	char *const *words; /* after `cell` */
	bool hides_errors;
};

/* *ret_answer is the output, in the session's arena. Returns as ssh_run(). */
static int server_ask(struct session *session, const struct app_server *server,
		      struct question question, const char **ret_answer)
{
	cell_cleanup(fd_close) int null = open("/dev/null", O_RDWR | O_CLOEXEC);
	cell_cleanup(fd_close) int out = memfd_create("answer", MFD_CLOEXEC);
	struct stat status;
	char *answer;
	int code;

	if (null < 0 || out < 0)
		return -errno;
	code = ssh_run(session, server, line_make(session, REMOTE_RUN, question.words), null,
		       out, question.hides_errors ? null : -1);
	if (code)
		return code;
	if (fstat(out, &status) < 0)
		return -errno;
	answer = cell_arena_calloc(&session->arena, (size_t)status.st_size + 1, 1);
	if (!answer)
		return -ENOMEM;
	if (pread(out, answer, (size_t)status.st_size, 0) < 0)
		return -errno;
	*ret_answer = answer;
	return 0;
}

/* The text after the first KEY in JSON, or "". The program `cell` links no parser. */
static const char *json_after(const char *json, const char *key)
{
	const char *at = strstr(json, key);

	if (!at)
		return "";
	at += strlen(key);
	return at + strspn(at, " \"");
}

enum membership {
	MEMBERSHIP_MESH,        /* it knows other nodes, or we have not learnt otherwise */
	MEMBERSHIP_LONE_SERVER, /* it is the only node of its mesh */
	MEMBERSHIP_NONE,
};

/* What a server has said of its node. */
struct probe {
	const struct app_server *server;
	bool answers;
	bool has_wrong_key; /* its gateway has the alarm other-key */
	enum membership membership;
	char key[IDENTITY_TEXT_SIZE]; /* "" if its gateway does not answer */
};

/* JSON is the output of `cell gateway --json`. */
static enum membership membership_read(const char *json)
{
	if (!starts_with(json_after(json, "\"members\":"), "0"))
		return MEMBERSHIP_MESH;
	if (starts_with(json_after(json, "\"server\":"), "true"))
		return MEMBERSHIP_LONE_SERVER;
	return MEMBERSHIP_NONE;
}

/* 0 if the node of PROBE's server answers. Returns as ssh_run(). */
static int server_probe(struct session *session, struct probe *probe)
{
	static char ps[] = "ps", quiet[] = "-q", gateway[] = "gateway", json[] = "--json";
	const struct question status = { .words = (char *const[]){ gateway, json, NULL } };
	const struct question cells = { .words = (char *const[]){ ps, quiet, NULL } };
	const char *answer = "";
	int code = server_ask(session, probe->server, status, &answer);

	if (code == 0) {
		probe->membership = membership_read(answer);
		probe->has_wrong_key =
			starts_with(json_after(answer, "\"other_key\":"), "true");
		(void)known_key_take(json_after(answer, "\"key\":"), probe->key);
	}
	/* Otherwise the node may still answer, without its gateway. */
	if (code <= 0 || code == EXIT_SSH || session->signal)
		return code;
	return server_ask(session, probe->server, cells, &answer);
}

/* The answers, and the first server of each kind or NULL. */
struct survey {
	struct probe *probes; /* of the servers that were asked */
	size_t n_probes;
	const struct probe *member;
	const struct probe *lone_server;
	const struct probe *in_no_mesh;
	const struct probe *with_cell; /* but its node does not answer */
	bool has_unanswered;
};

/*
 * Ask the servers in turn, until one is a member of a mesh. Without a known key only the
 * other servers can show that it is the wrong mesh, so ask them all. Returns 0 or -errno.
 */
static int survey_make(struct session *session, struct survey *survey)
{
	const struct app_env *env = session->env;

	survey->probes = cell_arena_calloc(&session->arena, env->n_servers + 1,
					   sizeof *survey->probes);
	if (!survey->probes)
		return -ENOMEM;
	for (size_t i = 0; i < env->n_servers && !(survey->member && *session->known); i++) {
		struct probe *probe = &survey->probes[survey->n_probes++];
		int code;

		probe->server = &env->servers[i];
		code = server_probe(session, probe);
		if (code < 0)
			return code;
		if (session->signal)
			return 0;
		probe->answers = code == 0;
		if (!probe->answers) {
			survey->has_unanswered = true;
			if (!survey->with_cell && has_run(code))
				survey->with_cell = probe;
			say(session, "%s %s", probe->server->url, failure_text(code));
		} else if (survey->member) {
			continue;
		} else if (probe->membership == MEMBERSHIP_MESH) {
			survey->member = probe;
		} else if (probe->membership == MEMBERSHIP_LONE_SERVER) {
			survey->lone_server = survey->lone_server ?: probe;
		} else {
			survey->in_no_mesh = survey->in_no_mesh ?: probe;
			if (env->n_servers > 1)
				say(session, "%s is in no mesh", probe->server->url);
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
			 const struct probe **ret_chosen)
{
	const struct probe *lone = survey->lone_server ?: survey->in_no_mesh;
	const struct probe *chosen = survey->member ?: lone ?: survey->with_cell;
	const char *env = session->env->name;

	if (!chosen) {
		say(session, "no server of %s answers, so nothing was done", env);
		return EXIT_UNREACHABLE;
	}
	if (survey->member && survey->lone_server) {
		say(session,
		    "%s is alone in its mesh, and %s is in another, so nothing was done; take "
		    "the wrong one out of `servers` in [env %s], and see " REPLACING,
		    lone->server->url, chosen->server->url, env);
		return EXIT_FAILURE;
	}
	if (survey->member && lone)
		say(session, "if %s has lost its state, see " REPLACING, lone->server->url);
	if (chosen == lone && !*session->known && survey->has_unanswered)
		say(session,
		    "warning: %s knows no other node; if it has lost its state, this command "
		    "does not reach %s; see " REPLACING,
		    lone->server->url, env);
	*ret_chosen = chosen;
	return 0;
}

/* ---- whether it is the environment ---- */

/* `cell deploy` has a name of its own, and its first argument is no verb. */
static bool is_health(const struct session *session)
{
	return strcmp(session->command->name, "cell") == 0 &&
	       strcmp(command_arg(session->command, 0), "health") == 0;
}

/* The JSON after the '[' of the node's list of applications. NULL if it does not say. */
static const char *applications_ask(struct session *session, const struct probe *probe)
{
	static char app[] = "app", list[] = "list", json[] = "--json";
	const struct question question = { .words = (char *const[]){ app, list, json, NULL },
					   .hides_errors = true };
	const char *answer = "";

	if (server_ask(session, probe->server, question, &answer))
		return NULL;
	return text_after(json_after(answer, "\"apps\":"), "[");
}

static bool has_application(struct session *session, const struct probe *probe)
{
	const char *applications = applications_ask(session, probe);

	return applications && *applications != ']';
}

/* The JSON of all nodes that have been in PROBE's mesh. Returns as ssh_run(). */
static int members_ask(struct session *session, const struct probe *probe,
		       const char **ret_members)
{
	static char gateway[] = "gateway", trust[] = "trust", all[] = "--all",
		    json[] = "--json";
	const struct question question = { .words = (char *const[]){ gateway, trust, all,
								     json, NULL } };

	return server_ask(session, probe->server, question, ret_members);
}

/* Refuse a node whose mesh has never had the known key. Returns as ssh_run(). */
static int mesh_check(struct session *session, const struct probe *probe)
{
	const char *answer = "", *url = probe->server->url;
	int code;

	if (!*session->known || !probe->answers || strcmp(probe->key, session->known) == 0)
		return 0;
	code = members_ask(session, probe, &answer);
	if (code < 0 || session->signal)
		return code;
	/* The command may be the one that mends the gateway. */
	if (code > 0 && !*probe->key) {
		say(session, "warning: without its gateway, %s cannot show that it runs %s",
		    url, session->env->name);
		return 0;
	}
	if (code > 0) {
		say(session, "%s does not list its mesh, so nothing was done", url);
		return EXIT_UNREACHABLE;
	}
	if (strstr(answer, session->known))
		return 0;
	say(session,
	    "%s is not in the mesh that ran %s, so nothing was done; if it has lost its state, "
	    "see cell-restore(1) and " REPLACING
	    "; to take it for %s from now on, run: rm %s",
	    url, session->env->name, session->env->name,
	    shell_word(&session->arena, session->env->known));
	return is_health(session) ? EXIT_UNHEALTHY : EXIT_FAILURE;
}

/*
 * Without a known key, refuse if a server outside CHOSEN's mesh may be the environment: it
 * has other members, or an application. Returns 0, -errno or an exit code.
 */
static int rivals_check(struct session *session, const struct survey *survey,
			const struct probe *chosen)
{
	const char *members = NULL;

	if (*session->known || !*chosen->key)
		return 0;
	for (size_t i = 0; i < survey->n_probes; i++) {
		const struct probe *other = &survey->probes[i];
		int code;

		if (!*other->key || strcmp(other->key, chosen->key) == 0)
			continue;
		code = members ? 0 : members_ask(session, chosen, &members);
		if (code < 0 || session->signal)
			return code;
		if (code > 0) {
			say(session, "%s does not list its mesh, so nothing was done",
			    chosen->server->url);
			return EXIT_UNREACHABLE;
		}
		if (strstr(members, other->key))
			continue;
		if (other->membership != MEMBERSHIP_MESH && !has_application(session, other))
			continue;
		say(session,
		    "%s and %s are not in one mesh, so nothing was done; take the wrong one out "
		    "of `servers` in [env %s], and see " REPLACING,
		    chosen->server->url, other->server->url, session->env->name);
		return is_health(session) ? EXIT_UNHEALTHY : EXIT_FAILURE;
	}
	return 0;
}

/* Refuse a first deploy to a lone node while a silent server may have the application. */
static int silence_check(struct session *session, const struct survey *survey,
			 const struct probe *chosen)
{
	const char *env = session->env->name;

	if (*session->known || !survey->has_unanswered ||
	    chosen->membership == MEMBERSHIP_MESH || has_application(session, chosen))
		return 0;
	say(session,
	    "%s runs no application, and a server that does not answer may run %s, so nothing "
	    "was done; start that server, or take it out of `servers` in [env %s]",
	    chosen->server->url, env, env);
	return EXIT_FAILURE;
}

/* Refuse a deploy to a node that may have founded a second mesh. */
static int alarm_check(struct session *session, const struct probe *chosen)
{
	if (!chosen->has_wrong_key)
		return 0;
	say(session,
	    "%s has the alarm \"callers expect another key\", so nothing was done; if it has "
	    "lost its state, see " REPLACING
	    "; else run there: cell gateway dismiss other-key",
	    chosen->server->url);
	return EXIT_FAILURE;
}

/*
 * A lone node without an application is new or has been emptied. The project may lack the
 * file that tells which, so a first deploy goes on. But neither node is a healthy
 * environment.
 */
static int emptiness_check(struct session *session, const struct probe *probe)
{
	const char *applications;

	if (probe->membership == MEMBERSHIP_MESH)
		return 0;
	if (!is_health(session) && (*session->known || session->env->n_servers > 1))
		return 0;
	applications = applications_ask(session, probe);
	if (!applications || *applications != ']')
		return 0;
	say(session,
	    "%s knows no other node, and runs no application; if it has lost its state, see "
	    "cell-restore(1)",
	    probe->server->url);
	if (!is_health(session))
		return 0;
	say(session, "so %s is not healthy; if it is new, run: cell deploy --env %s",
	    session->env->name, session->env->name);
	return EXIT_UNHEALTHY;
}

/* Machines may still be joined or installed anew, until one of them runs an application. */
static void mesh_remember(struct session *session, const struct probe *probe)
{
	const struct app_env *env = session->env;
	int r;

	if (*session->known || !*probe->key || !has_application(session, probe))
		return;
	r = known_write(env->known, probe->key);
	if (r < 0)
		say(session, "warning: cannot write %s (%s), so a new mesh would pass for %s",
		    env->known, strerror(-r), env->name);
	else if (!session->command->opts.common.quiet)
		say(session, "wrote %s, which identifies the mesh of %s; commit it",
		    env->known, env->name);
}

/* ---- running ---- */

/* Returns 0, -errno, or an exit code after it has said why the command may not run. */
static int server_find(struct session *session, bool is_deploy,
		       const struct probe **ret_chosen)
{
	struct survey survey = { 0 };
	struct cell_error why;
	int code;

	if (known_read(session->env->known, session->known, &why) < 0) {
		say(session, "%s", why.text);
		return EXIT_FAILURE;
	}
	code = survey_make(session, &survey);
	if (code || session->signal)
		return code;
	code = server_choose(session, &survey, ret_chosen);
	if (code)
		return code;
	code = mesh_check(session, *ret_chosen);
	if (code || session->signal)
		return code;
	code = rivals_check(session, &survey, *ret_chosen);
	if (!code && !session->signal && is_deploy)
		code = alarm_check(session, *ret_chosen)
			       ?: silence_check(session, &survey, *ret_chosen);
	if (code || session->signal)
		return code;
	return emptiness_check(session, *ret_chosen);
}

static int session_run(struct session *session, char *const *words, int files)
{
	const char *line =
		line_make(session, files < 0 ? REMOTE_RUN : REMOTE_WITH_FILES, words);
	const struct probe *chosen = NULL;
	const struct app_server *server;
	int code = server_find(session, files >= 0, &chosen);

	if (session->signal)
		return 128 + session->signal;
	if (code)
		return code;
	server = chosen->server;
	if (server != session->env->servers || session->command->opts.common.verbose)
		say(session, "the command runs on %s", server->url);
	code = ssh_run(session, server, line, files, -1, -1);
	if (code == 0)
		mesh_remember(session, chosen);
	else if (code == EXIT_SSH)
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
