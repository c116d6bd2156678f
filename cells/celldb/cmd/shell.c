/*
 * cell db on a terminal, without a word more: asks for one command after the other. Each is a
 * process of its own, as if it had been typed in a shell, so Ctrl-C ends it and not us.
 */
#include "sql.h"

#include <cell/cell.h>
#include <dlfcn.h>
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define PROMPT    "cell db> "
#define GO_ON     "     ..> "
#define WORDS_MAX 1024

/* Lines can be edited, and called back, where libedit is installed: ssh(1) comes with it. */
struct editor {
	char *(*read)(const char *prompt);
	void (*remember)(const char *line);
};

static struct editor editor_find(void)
{
	void *library = dlopen("libedit.so.2", RTLD_NOW);
	struct editor editor = { 0 };

	if (library) {
		/* Without it, libedit drops every character that is not ASCII. */
		out_locale_load();
		*(void **)&editor.read = dlsym(library, "readline");
		*(void **)&editor.remember = dlsym(library, "add_history");
	}
	return editor.read && editor.remember ? editor : (struct editor){ 0 };
}

/* The next line, for free(); NULL at the end. */
static char *line_read(const struct editor *editor, const char *prompt)
{
	char *line = NULL;
	size_t size = 0;

	if (editor->read) {
		line = editor->read(prompt);
		if (line && *line)
			editor->remember(line);
		return line;
	}
	fputs(prompt, stdout);
	(void)fflush(stdout);
	if (getline(&line, &size, stdin) < 0) {
		clearerr(stdin);
		free(line);
		return NULL;
	}
	line[strcspn(line, "\n")] = '\0';
	return line;
}

/* The program that we are, with these words. */
static int run(struct command *command, char **words)
{
	pid_t pid = fork();
	int status;

	if (pid < 0)
		return command_fail(command, -errno, "starting a command: %s",
				    strerror(errno));
	if (pid == 0) {
		(void)signal(SIGINT, SIG_DFL);
		(void)execv("/proc/self/exe", words);
		_exit(127);
	}
	while (waitpid(pid, &status, 0) < 0 && errno == EINTR)
		;
	/* Behind ^C, which the terminal shows. */
	if (WIFSIGNALED(status))
		(void)fputc('\n', stderr);
	return 0;
}

/*
 * Words as a shell has them: blanks part them, unless they are in quotes or behind a
 * backslash. They stay in LINE. How many; -1 if a quote is open.
 */
static int split(char *line, char **words)
{
	char *out = line, quote = '\0';
	int n = 0;

	while (n < WORDS_MAX) {
		line += strspn(line, " \t\r\n");
		if (!*line)
			break;
		words[n++] = out;
		for (; *line && (quote || !strchr(" \t\r\n", *line)); line++) {
			if (quote ? *line == quote : *line == '"' || *line == '\'')
				quote = quote ? '\0' : *line;
			else if (*line == '\\' && quote != '\'' && line[1])
				*out++ = *++line;
			else
				*out++ = *line;
		}
		line += *line != '\0';
		*out++ = '\0';
	}
	words[n] = NULL;
	return quote ? -1 : n;
}

/* "help scan" is what is "scan --help" in a shell. */
static void help_turn(char **words, int n)
{
	static char help[] = "--help";

	words[0] = n > 1 ? words[1] : help;
	words[1] = n > 1 ? help : NULL;
	words[2] = NULL;
}

static bool is_end(const char *word)
{
	return strcmp(word, "exit") == 0 || strcmp(word, "quit") == 0 ||
	       strcmp(word, "\\q") == 0;
}

/* Read on until *LINE has a semicolon. False if the user gives up. */
static bool statement_read(const struct editor *editor, char **line)
{
	while (!db_sql_end(*line)) {
		char *more = line_read(editor, GO_ON), *all = NULL;

		if (!more || asprintf(&all, "%s\n%s", *line, more) < 0) {
			free(more);
			return false;
		}
		free(more);
		free(*line);
		*line = all;
	}
	return true;
}

/* The statement in LINE, with or without "sql" before it. NULL if it is a command. */
static char *statement_of(char *line)
{
	const char *start = db_sql_keyword(line, "sql") ?: line;

	return db_sql_begins(start) ? line + (start - line) : NULL;
}

/* Not an option such as --json. */
static bool is_comment(const char *text)
{
	return strncmp(text + strspn(text, " \t"), "-- ", 3) == 0;
}

/* Take out of a command LINE what people type from habit with SQL. */
static void habits_drop(struct command *command, char *line)
{
	const char *end = db_sql_end(line), *deleted = db_sql_keyword(line, "delete");

	if (is_comment(line)) {
		*line = '\0';
	} else if (end && (db_sql_keyword(line, "insert") ||
			   (deleted && db_sql_keyword(deleted, "from")) ||
			   (db_sql_keyword(line, "update") && strcasestr(line, " set ")))) {
		command_note(
			command,
			"not run: SQL only reads here; write with sql --write 'STATEMENT', or see "
			" 'help put', 'help update' and 'help delete'");
		*line = '\0';
	} else if (end && !end[1] &&
		   (db_sql_keyword(line, "describe") || end == line + strcspn(line, " ;"))) {
		line[end - line] = '\0';
	}
}

/* Run the statements in *LINE. Other words behind a semicolon are its options and values. */
static int statements_run(struct command *command, const struct editor *editor, char **line,
			  char **words)
{
	static char verb[] = "sql";
	int r = 0;

	while (r == 0 && statement_of(*line)) {
		char *rest;

		if (!statement_read(editor, line)) {
			command_note(command, "not run: a statement ends with a semicolon");
			break;
		}
		rest = *line + (db_sql_end(*line) - *line);
		words[1] = verb;
		words[2] = statement_of(*line);
		words[3] = NULL;
		*rest++ = '\0';
		if (is_comment(rest) && !strchr(words[2], '$'))
			*rest = '\0';
		if (db_sql_begins(rest)) {
			r = run(command, words);
			memmove(*line, rest, strlen(rest) + 1);
		} else if (split(rest, words + 3) < 0) {
			command_note(command, "a quote is not closed");
			break;
		} else {
			return run(command, words);
		}
	}
	return r;
}

int db_shell(struct command *command)
{
	static char name[] = "cell-db";
	struct editor editor = editor_find();
	char *words[WORDS_MAX + 5] = { name };
	char *line;
	int r = 0;

	command_note(command, "type commands without 'cell db', such as 'scan account', or "
			      "SELECT …; 'help' lists them, Ctrl-D ends");
	/* Ctrl-C is for the command that runs. */
	(void)signal(SIGINT, SIG_IGN);
	while (r == 0 && (line = line_read(&editor, PROMPT))) {
		bool ends;
		int n = 0;

		if (statement_of(line)) {
			r = statements_run(command, &editor, &line, words);
		} else {
			habits_drop(command, line);
			n = split(line, words + 1);
		}
		ends = n > 0 && is_end(words[1]);
		if (n < 0)
			command_note(command, "a quote is not closed");
		if (n > 0 && strcmp(words[1], "help") == 0)
			help_turn(words + 1, n);
		if (n > 0 && !ends)
			r = run(command, words);
		free(line);
		if (ends)
			return 0;
	}
	fputc('\n', stdout);
	return r;
}
