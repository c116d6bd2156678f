#include "trouble.h"

#include <stdio.h>
#include <string.h>

static void log_text(enum cell_log_level level, const char *event, const char *text)
{
	char quoted[CELL_ERROR_TEXT_MAX * 2];

	cell_log(level, "member", event, "reason=\"%s\"",
		 cell_log_quote(quoted, sizeof quoted, text));
}

void trouble_set(struct trouble *trouble, enum trouble_kind kind, const char *format, ...)
{
	char text[CELL_ERROR_TEXT_MAX], *kept = trouble->texts[kind];
	va_list args;

	va_start(args, format);
	(void)vsnprintf(text, sizeof text, format, args);
	va_end(args);
	if (strcmp(text, kept) == 0)
		return;
	if (*text)
		log_text(CELL_LOG_ERR, "trouble", text);
	else
		log_text(CELL_LOG_INFO, "trouble_over", kept);
	memcpy(kept, text, strlen(text) + 1);
	cell_set_health(trouble->call, trouble_text(trouble));
}

void trouble_clear(struct trouble *trouble, enum trouble_kind kind)
{
	if (*trouble->texts[kind])
		trouble_set(trouble, kind, "%s", "");
}

const char *trouble_text(const struct trouble *trouble)
{
	if (trouble->fatal.code)
		return trouble->fatal.text;
	for (size_t i = 0; i < TROUBLE_KINDS; i++)
		if (*trouble->texts[i])
			return trouble->texts[i];
	return "";
}

void trouble_fail(struct trouble *trouble, const struct cell_error *err)
{
	if (trouble->fatal.code)
		return;
	trouble->fatal = *err;
	log_text(CELL_LOG_ERR, "failed", err->text);
	cell_loop_stop(trouble->call);
}
