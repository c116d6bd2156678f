#include "length.h"

#include <cell/internal/text.h>
#include <string.h>

static bool command_names(const char *const *command, const char *name)
{
	for (; *command; command++)
		if (strstr(*command, name))
			return true;
	return false;
}

bool length_is_needed(const char *said, const char *const *command, const char *server)
{
	/* WSGIServer is Python's own, which `manage.py runserver` uses. */
	static const char *const servers[] = { "gunicorn", "WSGIServer/", "Werkzeug/",
					       "Cheroot/", "waitress",    NULL };

	if (said)
		return strcmp(said, "yes") == 0;
	if (command_names(command, "wsgi"))
		return true;
	/* gunicorn also has workers that take streams, and their replies say so. */
	if (server &&
	    (strcmp(server, "gunicorn/asgi") == 0 || strcmp(server, "uvicorn") == 0))
		return false;
	for (const char *const *name = servers; server && *name; name++)
		if (starts_with(server, *name))
			return true;
	return command_names(command, "gunicorn") || command_names(command, "manage.py");
}
