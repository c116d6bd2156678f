#include "problems.h"

void problems_add(struct problems *problems, int code, const char *text)
{
	problems->code = problems->code ?: code;
	strings_add(&problems->texts, text);
}

bool problems_check(struct problems *problems, int r, const struct cell_error *err)
{
	if (r < 0)
		problems_add(problems, r, string_copy(err->text));
	return r >= 0;
}
