#include "errors.h"

#include <cell/error.h>
#include <cell/internal/text.h>
#include <stdio.h>

#define MESSAGE_MAX_BYTES 300

static bool errors_have(const struct gql_errors *errors, struct gql_location location,
			const char *message)
{
	for (size_t i = 0; i < errors->n; i++) {
		const struct gql_error *error = &errors->items[i];

		if (error->location.line == location.line &&
		    error->location.column == location.column &&
		    strcmp(error->message, message) == 0)
			return true;
	}
	return false;
}

/* End TEXT behind its last whole character. */
static void cut_at_character(char *text)
{
	size_t left = strlen(text), n;

	while (left && (n = utf8_read(text, left, NULL))) {
		text += n;
		left -= n;
	}
	*text = '\0';
}

int gql_errors_add(struct gql_errors *errors, struct gql_location location,
		   const char *format, ...)
{
	char message[MESSAGE_MAX_BYTES];
	va_list args;

	if (errors->n == GQL_ERRORS_MAX)
		return CELL_INVALID_ARGUMENT;
	va_start(args, format);
	(void)vsnprintf(message, sizeof message, format, args);
	va_end(args);
	cut_at_character(message);
	if (errors_have(errors, location, message))
		return CELL_INVALID_ARGUMENT;
	errors->items[errors->n++] = (struct gql_error){
		.message = cell_arena_strdup(errors->arena, message)
				   ?: "The request is invalid.",
		.location = location,
	};
	return CELL_INVALID_ARGUMENT;
}
