/* The programs of this folder are silent if all is well. */
#pragma once

#include <cell/cell.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct cell_call *call;

#define CHECK(claim)                                                                         \
	do {                                                                                 \
		if (!(claim)) {                                                              \
			printf("line %d: %s\n", __LINE__, cell_error(call)->text);           \
			exit(1);                                                             \
		}                                                                            \
	} while (0)
