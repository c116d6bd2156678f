#include "chance.h"

#include <math.h>

uint64_t draw_state;

double chance_wait(uint64_t *state)
{
	return -log(1 - chance(state));
}

double chance_normal(uint64_t *state)
{
	double size = sqrt(2 * chance_wait(state));

	return size * cos(2 * M_PI * chance(state));
}

uint64_t draw_bits(void)
{
	return chance_bits(&draw_state);
}

uint64_t draw(uint64_t n)
{
	return chance_below(&draw_state, n);
}

bool draw_percent(double percent)
{
	return chance(&draw_state) * 100 < percent;
}

void draw_bytes(void *bytes, size_t len)
{
	for (size_t i = 0; i < len; i++)
		((uint8_t *)bytes)[i] = (uint8_t)(draw_bits() >> 56);
}
