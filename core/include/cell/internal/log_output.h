/*
 * `cell up --foreground` sets this variable. cellcore's stderr is then a pipe that never
 * blocks. The log cell gets it as its own stderr, and copies each cell's lines to it.
 */
#pragma once

#define LOG_OUTPUT_VARIABLE "CELL_LOG_OUTPUT"
