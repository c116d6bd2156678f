/*
 * A program that uses <cell/personal.h>. It takes one order as its arguments, or one from
 * each line of stdin. It prints one line for each value, or "STATUS: TEXT".
 *
 *   seal|new SUBJECT TEXT    the envelope; `new` is for a new person
 *   open ENVELOPE            the text, or "(forgotten)"
 *   hash STORE TEXT          in hexadecimal
 *   many PREFIX N            envelopes of PREFIX1 to PREFIXN, each with its subject as text
 *   check FILE               open such envelopes, and count the whole and the forgotten ones
 */
#include <cell/cell.h>
#include <cell/personal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LINE_BYTES 1024

static struct cell_bytes bytes_of(const char *text)
{
	return (struct cell_bytes){ .at = (const uint8_t *)text, .len = strlen(text) };
}

static int seal(struct cell_call *call, const char *subject, unsigned flags, const char *text)
{
	struct cell_bytes sealed;
	int err = cell_personal_seal(call, subject, flags, bytes_of(text), &sealed);

	if (!err)
		puts((const char *)sealed.at);
	return err;
}

static int open_one(struct cell_call *call, const char *sealed)
{
	struct cell_bytes text;
	int err = cell_personal_open(call, bytes_of(sealed), &text);

	if (!err)
		puts(text.at ? (const char *)text.at : "(forgotten)");
	return err;
}

static int hash(struct cell_call *call, const char *store, const char *text)
{
	uint8_t bytes[CELL_PERSONAL_HASH_BYTES];
	int err = cell_personal_hash(call, store, "test", bytes_of(text), bytes);

	if (err)
		return err;
	for (size_t i = 0; i < sizeof bytes; i++)
		printf("%02x", bytes[i]);
	puts("");
	return 0;
}

static int many(struct cell_call *call, const char *prefix, size_t total)
{
	static const char *subjects[CELL_PERSONAL_BATCH_MAX];
	const struct cell_arena_mark mark = cell_mark(call);
	int err = 0;

	for (size_t id = 0; !err && id < total; cell_rewind(call, mark)) {
		size_t n = 0;

		while (n < CELL_PERSONAL_BATCH_MAX && id < total)
			subjects[n++] =
				cell_arena_printf(cell_arena(call), "%s%zu", prefix, ++id);
		err = cell_personal_prepare_seal(call, subjects, n, 0);
		for (size_t i = 0; !err && i < n; i++)
			err = seal(call, subjects[i], 0, subjects[i]);
	}
	return err;
}

struct counts {
	size_t whole, forgotten;
};

static int batch_check(struct cell_call *call, FILE *file, struct counts *counts)
{
	static struct cell_bytes sealed[CELL_PERSONAL_BATCH_MAX];
	char line[LINE_BYTES];
	size_t n = 0;
	int err;

	while (n < CELL_PERSONAL_BATCH_MAX && fgets(line, sizeof line, file))
		sealed[n++] = bytes_of(
			cell_arena_strndup(cell_arena(call), line, strcspn(line, "\n")));
	err = cell_personal_prepare_open(call, sealed, n);
	for (size_t i = 0; !err && i < n; i++) {
		struct cell_personal_label label;
		struct cell_bytes text;

		err = cell_personal_open(call, sealed[i], &text);
		if (err)
			return err;
		if (!text.at)
			counts->forgotten++;
		else if (cell_personal_peek(sealed[i], &label))
			counts->whole += strcmp(label.subject, (const char *)text.at) == 0;
	}
	return err;
}

static int check(struct cell_call *call, const char *path)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct counts counts = { 0 };
	FILE *file = fopen(path, "re");
	int err = 0;

	if (!file)
		return cell_refuse(call, CELL_NOT_FOUND, "cannot read '%s'", path);
	for (; !err && !feof(file); cell_rewind(call, mark))
		err = batch_check(call, file, &counts);
	(void)fclose(file);
	if (!err)
		printf("%zu whole, %zu forgotten\n", counts.whole, counts.forgotten);
	return err;
}

static int order_run(struct cell_call *call, const char *verb, const char *a, const char *b)
{
	int err;

	if (strcmp(verb, "seal") == 0)
		err = seal(call, a, 0, b);
	else if (strcmp(verb, "new") == 0)
		err = seal(call, a, CELL_PERSONAL_NEW, b);
	else if (strcmp(verb, "open") == 0)
		err = open_one(call, a);
	else if (strcmp(verb, "hash") == 0)
		err = hash(call, a, b);
	else if (strcmp(verb, "many") == 0)
		err = many(call, a, strtoul(b, NULL, 10));
	else if (strcmp(verb, "check") == 0)
		err = check(call, a);
	else
		err = cell_refuse(call, CELL_INVALID_ARGUMENT, "unknown order '%s'", verb);
	if (err)
		printf("%s: %s\n", cell_status_name(err), cell_error(call)->text);
	(void)fflush(stdout);
	return err;
}

int main(int argc, char **argv)
{
	struct cell_call *call = cell_open("sealer");
	char line[LINE_BYTES];
	int err = 0;

	if (argc > 2)
		err = order_run(call, argv[1], argv[2], argv[3] ?: "");
	while (argc == 1 && fgets(line, sizeof line, stdin)) {
		const char *verb = strtok(line, " \n") ?: "";
		const char *a = strtok(NULL, " \n") ?: "";

		err = order_run(call, verb, a, strtok(NULL, "\n") ?: "");
	}
	/* As a cell, it stays, so that its log can be read. */
	if (getenv("CELL_CONTROL_FD"))
		err = cell_loop_run(call);
	cell_close(call);
	return err != 0;
}
