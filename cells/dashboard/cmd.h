/* The files of `cell dashboard` share these declarations. */
#pragma once

#include <cell/internal/http/server.h>
#include <jansson.h>

#define KEY_DIGITS 64

/* From embed.sh: a file's name, then its text; NULL ends the list. */
extern const char *const dashboard_files[];

struct dashboard {
	char key[KEY_DIGITS + 1];
	char *program; /* the path of `cell` */
	json_t *views; /* all dashboard.json files, as one object */
	bool may_write;
	unsigned n_running; /* commands */
};

/* The handler of all requests. USERDATA is the struct dashboard. */
exchange_handler dashboard_serve;
