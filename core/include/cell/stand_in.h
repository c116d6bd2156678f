/* For generated code. See cell/linked.h. */
#pragma once

/*
 * A flag of a linked method that may come from a header. Clients include that too, so such a
 * method alone does not make its service a stand-in.
 */
#define CELL_METHOD_NO_STAND_IN 0x20000u
