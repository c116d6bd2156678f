/* A written test may use these headers, and all that its function's source declares. */
#pragma once

#include <assert.h>
#include <cell/cell.h>
#include <float.h>
#include <limits.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
