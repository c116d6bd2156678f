#include <cell/internal/crash_line.h>

#include <cell/internal/out.h>

#define STACK_KEY " stack=\""
#define BETWEEN   " < "

void crash_line_print(const struct out *out, const char *text)
{
	const char *key = crash_line_is(text) ? strstr(text, STACK_KEY) : NULL;
	const char *frame = key ? key + strlen(STACK_KEY) : NULL;
	const char *end = frame ? strrchr(frame, '"') : NULL;

	if (!end) {
		out_print(out, OUT_PLAIN, "%s\n", text);
		return;
	}
	/* The id of a trace may follow the stack. */
	out_print(out, OUT_PLAIN, "%.*s%s\n", (int)(key - text), text, end + 1);
	while (frame < end) {
		const char *next = strstr(frame, BETWEEN);

		if (!next || next > end)
			next = end;
		out_print(out, OUT_PLAIN, "    %.*s\n", (int)(next - frame), frame);
		if (next == end)
			break;
		frame = next + strlen(BETWEEN);
	}
}
