/* The program and the cell both make their features here. Stored models depend on the values.
 */
#include "ml.h"

#include <float.h>
#include <string.h>

uint32_t cell_ml_number(double value)
{
	uint32_t bits;
	float narrow;

	if (!(value >= -FLT_MAX && value <= FLT_MAX))
		return CELL_ML_ABSENT;
	narrow = (float)value;
	memcpy(&bits, &narrow, sizeof bits);
	return bits;
}

uint32_t cell_ml_enum(int32_t value)
{
	return (uint32_t)value;
}

/* FNV-1a. */
uint32_t cell_ml_text(const char *text, size_t max)
{
	uint32_t hash = 0x811c9dc5;

	if (!text || !max || !*text)
		return CELL_ML_ABSENT;
	for (size_t i = 0; i < max && text[i]; i++)
		hash = (hash ^ (uint8_t)text[i]) * 0x01000193;
	return hash;
}
