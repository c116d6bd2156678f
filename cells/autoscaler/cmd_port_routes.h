/* A typed route wins over a service. The deploy says where that may surprise. */
#pragma once

struct command;

/* Warn of such routes in this node's door, if CELL has a part in them. */
void port_routes_warn(struct command *command, const char *cell);
