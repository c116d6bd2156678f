/*
 * An application's calls stay on their node, and spill over to other nodes while the
 * instances here are busy. Instances shed their connections, so a cell in use is looked up
 * about once a second. Only these lookups start a measurement, and an idle cell causes none.
 */
#pragma once

#include "../nucleus.h"

/*
 * The REACH_US of pick() for a new connection from the cell CALLER; 0 if it must stay here.
 * Starts a task if a measurement is due. Never waits.
 */
uint64_t spill_reach_us(struct holding *holding, const char *caller);
