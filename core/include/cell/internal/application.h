/*
 * What a deployed cell knows of its application; see cell-app(5). Pure.
 *
 * `cell deploy` adds these variables to [sandbox] env of the manifest in each bundle. So they
 * are signed, they go back with a rollback, and nodes of every release accept them. A
 * program finds them in its environment. The message Application of proto/deploy.proto
 * repeats them for readers that have no bundle.
 */
#pragma once

/* The application's name. A cell that is deployed alone has none. */
#define APP_NAME_VARIABLE "CELL_APP"
/* The first `host` of its environment, if it has one. The front door reads [deploy] host. */
#define APP_HOST_VARIABLE "CELL_APP_HOST"
/* "yes" if the application has `private = yes`. */
#define APP_PRIVATE_VARIABLE "CELL_APP_PRIVATE"
/* One for each name under `shares`: CELL_APP_SHARES_0 has the first. */
#define APP_SHARES_PREFIX "CELL_APP_SHARES_"
/* One for each setting: CELL_CONFIG_PAGE_SIZE has the value of `config.page-size`. */
#define APP_CONFIG_PREFIX "CELL_CONFIG_"
