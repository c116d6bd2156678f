/* `cell trace`, the other name of `cell telemetry`. */
#pragma once

/* Its main function. */
int cmd_trace(int argc, char **argv);
