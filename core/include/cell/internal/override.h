/* For commands that let a cell reach a server, by an override of its manifest. */
#pragma once

#include <cell/call.h>

/* Ranges let the one listed name have a private address. They open no other server. */
#define OVERRIDE_PRIVATE_HOSTS                                                               \
	"hosts = 10.0.0.0/8 100.64.0.0/10 127.0.0.0/8 172.16.0.0/12 192.168.0.0/16\n"        \
	"hosts = ::1/128 fc00::/7\n"

/* The path of NAME, such as "secret.cell.d/vault.conf". It lives in CALL. Asks cellcore. */
int override_find(struct cell_call *call, const char *name, const char **ret_path);

/* Write TEXT to PATH, or remove that if TEXT is NULL. Then start the shipped CELL anew.
 * Waits. */
int override_apply(struct cell_call *call, const char *cell, const char *path,
		   const char *text);

/*
 * On a server, give the hosts of CELL's overrides to all servers. Without ADDS_HOST that
 * happens only if they share them already. A failure is a note with the next step. Waits.
 */
struct command;
void override_share(struct command *command, const char *cell, bool adds_host);

/* On a server, let CELL reach the shared hosts again after a restore. Waits. */
int override_resume(struct command *command, const char *cell);

/* Whether SERVER, which is HOST or HOST:PORT, is on this machine. */
bool server_is_local(const char *server);
