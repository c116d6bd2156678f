/* `cell telemetry metrics`, and the lines that connect other tools. */
#pragma once

struct command;

/* Its main function. ARGV[0] is the word `metrics`. */
int cmd_metrics(int argc, char **argv);

/* Tell people how Prometheus and Grafana get this node's metrics. */
int cmd_metrics_connect(struct command *command);
