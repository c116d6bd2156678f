/* The decimal that a double stands for. Pure. */
#pragma once

#include <cell/decimal.h>
#include <stdio.h>
#include <stdlib.h>

/* The one with the fewest digits that gives REAL again. Returns as cell_decimal_parse(). */
static inline int decimal_from_real(double real, cell_decimal *ret)
{
	char text[40];

	for (int digits = 15; digits <= 17; digits++) {
		(void)snprintf(text, sizeof text, "%.*g", digits, real);
		if (strtod(text, NULL) == real)
			break;
	}
	return cell_decimal_parse(text, ret);
}
