#include "report.h"

#include "client/runner.h"

#include <cell/internal/text.h>
#include <stdlib.h>

/* The first "FILE:LINE" of TEXT that lies in SPAN, as a finding's line; or 0. */
static json_int_t line_find(const char *text, const char *file, const struct span *span)
{
	for (const char *at = strstr(text, file); at; at = strstr(at + 1, file)) {
		const char *end = at + strlen(file);
		unsigned long line;

		if (*end != ':' || (at > text && !strchr("/ \n", at[-1])))
			continue;
		line = strtoul(end + 1, NULL, 10);
		if (line >= span->first && line <= span->last)
			return (json_int_t)(line - span->first) + 1;
	}
	return 0;
}

void report_read_analyzer(const char *output, const char *file, const struct span *span,
			  json_t *list)
{
	static const char marker[] = ": warning: ";
	char warning[FINDING_TEXT_SIZE] = "", text[4096];
	bool is_own = false;
	json_int_t line = 0;

	/* Notes follow their warning, and list its path in order. */
	while (*output) {
		size_t len = strcspn(output, "\n");
		const char *message;

		(void)snprintf(text, sizeof text, "%.*s", (int)len, output);
		output += len + (output[len] == '\n');
		message = strstr(text, marker);
		if (message) {
			if (line)
				finding_add(list, span, line, warning, NULL);
			(void)snprintf(warning, sizeof warning, "%s",
				       message + strlen(marker));
			line = line_find(text, file, span);
			is_own = line > 0;
		} else if (*warning && !is_own) {
			line = line_find(text, file, span) ?: line;
		}
	}
	if (line)
		finding_add(list, span, line, warning, NULL);
}

/* Addresses differ between runs, and findings are committed. */
static void addresses_remove(char *text)
{
	for (char *at = strstr(text, " 0x"); at; at = strstr(at, " 0x")) {
		const char *end = at + 3 + strspn(at + 3, "0123456789abcdef");

		memmove(at, end, strlen(end) + 1);
	}
}

/* The exit status has decided that the test failed. OUTPUT only words the cause. */
static void cause_write(char *cause, size_t size, const char *output, int status)
{
	static const struct {
		const char *after, *until, *label;
	} forms[] = {
		{ ": runtime error: ", "\n", "" },
		{ "SUMMARY: AddressSanitizer: ", " \n", "" },
		{ ": Assertion ", "\n", "assertion " },
	};

	for (size_t i = 0; i < sizeof forms / sizeof *forms; i++) {
		const char *at = strstr(output, forms[i].after);
		size_t len;

		if (!at)
			continue;
		at += strlen(forms[i].after);
		len = strcspn(at, forms[i].until);
		if (len && at[len - 1] == '.')
			len--;
		(void)snprintf(cause, size, "%s%.*s", forms[i].label, (int)len, at);
		addresses_remove(cause);
		return;
	}
	if (WIFSIGNALED(status))
		(void)snprintf(cause, size, "it is killed by signal %d", WTERMSIG(status));
	else
		(void)snprintf(cause, size, "it exits with status %d", WEXITSTATUS(status));
}

void report_read_failure(const json_t *result, const char *file, const struct span *span,
			 json_t *list)
{
	const char *output = json_string_value(json_object_get(result, "output")) ?: "";
	const char *input = json_string_value(json_object_get(result, "input")) ?: "";
	json_int_t outcome = json_integer_value(json_object_get(result, "outcome"));
	char cause[FINDING_TEXT_SIZE / 2], text[FINDING_TEXT_SIZE];

	if (outcome == RUNNER_TOO_SLOW)
		(void)snprintf(cause, sizeof cause, "it computes for more than %d s",
			       RUNNER_CPU_S);
	else if (outcome == RUNNER_TOO_LARGE)
		(void)snprintf(cause, sizeof cause, "it uses more than %d MiB",
			       RUNNER_MEMORY_MIB);
	else
		cause_write(cause, sizeof cause, output,
			    (int)json_integer_value(json_object_get(result, "status")));
	(void)snprintf(text, sizeof text, "%s%s%s", cause, *input ? ", with " : "", input);
	finding_add(list, span, line_find(output, file, span), text, NULL);
}
