/* What a nucleus does because its node is a server. See cell-servers(7). */
#pragma once

#include <stdbool.h>

struct cell_call;
struct core_servers;
struct nucleus;

struct server {
	bool is_server;
	bool has_task;
	bool has_news; /* that the task has not seen */
};

/* The gateway says that the servers may have changed. */
void server_review(struct nucleus *nucleus);

/* Ask cellcore for the names of the servers. */
int servers_get(struct cell_call *call, struct core_servers *ret_servers);
