#include "finding.h"

#include <cell/internal/out.h>
#include <cell/internal/text.h>

/* The bytes of the first character; 0 if it is not UTF-8, or if a terminal obeys it. */
static size_t printable_len(const char *text)
{
	uint32_t code;
	size_t len = utf8_read(text, strnlen(text, 4), &code);

	return len && !out_is_obeyed(code) ? len : 0;
}

bool code_is_printable(const char *code)
{
	for (size_t len; *code; code += len) {
		len = *code == '\t' || *code == '\n' ? 1 : printable_len(code);
		if (!len)
			return false;
	}
	return true;
}

/* out_plain() depends on the locale, and a stored text must not. */
static json_t *one_line(const char *text)
{
	char line[FINDING_TEXT_SIZE];
	size_t n = 0;

	while (*text && n + 4 < sizeof line) {
		size_t len = printable_len(text);

		if (len)
			memcpy(line + n, text, len);
		else
			line[n] = strchr("\t\r\n", *text) ? ' ' : '?';
		n += len ?: 1;
		text += len ?: 1;
	}
	return json_stringn(line, n);
}

bool finding_is_in(const json_t *list, const json_t *finding)
{
	for (size_t i = 0; i < json_array_size(list); i++)
		if (json_equal(json_array_get(list, i), finding))
			return true;
	return false;
}

void finding_add(json_t *list, const struct span *span, json_int_t line, const char *text,
		 const char *fix)
{
	json_auto_t *finding = NULL;

	if (line < 1 || line > span->last - span->first + 1) {
		line = span->name - span->first + 1;
		fix = NULL;
	}
	if (fix && (!*fix || !code_is_printable(fix)))
		fix = NULL;
	finding = json_pack("{sI so ss*}", "line", line, "text", one_line(text), "fix", fix);
	if (!finding_is_in(list, finding))
		(void)json_array_append(list, finding);
}
