/* Which servers get a length with each request body. */
#include "cell-host/port/length.h"
#include "test.h"

#define COMMAND(...) ((const char *const[]){ __VA_ARGS__, NULL })

TEST(knows_a_wsgi_server_by_its_command)
{
	ck_assert(length_is_needed(NULL, COMMAND(".venv/bin/gunicorn", "app:site"), NULL));
	ck_assert(length_is_needed(NULL, COMMAND("uwsgi", "site.ini"), NULL));
	ck_assert(length_is_needed(NULL, COMMAND("python3", "manage.py", "runserver"), NULL));
	ck_assert(length_is_needed(NULL, COMMAND("uvicorn", "site.wsgi:app"), "uvicorn"));
	ck_assert(!length_is_needed(NULL, COMMAND("node", "server.js"), NULL));
}

TEST(knows_one_behind_a_script_by_its_reply)
{
	const char *const *script = COMMAND("sh", "start");

	ck_assert(length_is_needed(NULL, script, "gunicorn"));
	ck_assert(length_is_needed(NULL, script, "gunicorn/19.9.0"));
	ck_assert(length_is_needed(NULL, script, "WSGIServer/0.2 CPython/3.11.2"));
	ck_assert(length_is_needed(NULL, script, "Werkzeug/3.1.3 Python/3.11.2"));
	ck_assert(!length_is_needed(NULL, script, "BaseHTTP/0.6 Python/3.11.2"));
	ck_assert(!length_is_needed(NULL, script, ""));
}

TEST(leaves_streams_to_the_asgi_workers_of_gunicorn)
{
	ck_assert(!length_is_needed(NULL, COMMAND("gunicorn", "app:site"), "gunicorn/asgi"));
	ck_assert(!length_is_needed(NULL, COMMAND("gunicorn", "app:site"), "uvicorn"));
}

TEST(lets_the_manifest_overrule_the_guess)
{
	ck_assert(length_is_needed("yes", COMMAND("sh", "start"), "uvicorn"));
	ck_assert(!length_is_needed("no", COMMAND("gunicorn", "site.wsgi"), "gunicorn"));
}
