#include "cmd_password.h"

#include <cell/internal/memory.h>
#include <signal.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

/* Longer than any password, so that the cell names the limit. */
#define LINE_MAX_BYTES 4096

static struct termios usual_modes;

static void on_signal(int number)
{
	(void)tcsetattr(STDIN_FILENO, TCSAFLUSH, &usual_modes);
	(void)raise(number);
}

static int line_read(struct command *command, FILE *file, const char **ret_line)
{
	char *line = cell_arena_calloc(cell_arena(command_call(command)), LINE_MAX_BYTES, 1);
	size_t len = 0;

	if (!line || !file)
		return no_memory(&command->error, "a password");
	for (int c; len < LINE_MAX_BYTES - 1 && (c = getc(file)) != EOF && c != '\n';)
		line[len++] = (char)c;
	if (len == 0)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "no password on standard input");
	if (strlen(line) != len)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "the password has a NUL byte");
	*ret_line = line;
	return 0;
}

static int terminal_ask(struct command *command, const char *user, const char **ret_password)
{
	static const int signals[] = { SIGINT, SIGQUIT, SIGTERM, SIGHUP };
	const struct sigaction restore = { .sa_handler = on_signal,
					   .sa_flags = (int)SA_RESETHAND };
	struct termios silent = usual_modes;
	const char *again = "";
	int err;

	for (size_t i = 0; i < sizeof signals / sizeof *signals; i++)
		(void)sigaction(signals[i], &restore, NULL);
	silent.c_lflag = (silent.c_lflag & ~(tcflag_t)ECHO) | ECHONL;
	if (tcsetattr(STDIN_FILENO, TCSAFLUSH, &silent) < 0)
		return command_fail(command, -errno, "cannot turn the terminal's echo off");
	out_print(&command->err, OUT_PLAIN, "New password for %s: ", user);
	err = line_read(command, stdin, ret_password);
	if (!err) {
		out_print(&command->err, OUT_PLAIN, "The same again: ");
		err = line_read(command, stdin, &again);
	}
	(void)tcsetattr(STDIN_FILENO, TCSAFLUSH, &usual_modes);
	if (!err && strcmp(*ret_password, again) != 0)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "the two passwords differ");
	return err;
}

int password_read(struct command *command, const char *user, const char **ret_password)
{
	FILE *input;
	int err;

	if (tcgetattr(STDIN_FILENO, &usual_modes) == 0)
		return terminal_ask(command, user, ret_password);
	input = command_input(false);
	err = line_read(command, input, ret_password);
	if (!err && getc(input) != EOF)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "the password must be one line of at most 1024 bytes");
	return err;
}
