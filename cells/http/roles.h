/* The service of proto/http_roles.proto. */
#pragma once

struct cell_call;
struct door;

int roles_serve(struct door *door, struct cell_call *call);
