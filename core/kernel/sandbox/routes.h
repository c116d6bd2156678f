/*
 * The routing rules of a cell with a proxy. The addresses of its hosts are local ones, so a
 * server of the program that listens on all addresses would get their other ports.
 */
#pragma once

#include <cell/error.h>

struct cell_manifest;

/*
 * In this network namespace, let TCP reach such an address only on a port that the manifest
 * lists. Returns 0, or -errno with a text in ERR.
 */
int routes_restrict(const struct cell_manifest *manifest, struct cell_error *err);
