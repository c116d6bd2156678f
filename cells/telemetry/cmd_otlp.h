/* `cell telemetry otlp`, which has options of its own. */
#pragma once

/* Its main function. */
int cmd_otlp(int argc, char **argv);
