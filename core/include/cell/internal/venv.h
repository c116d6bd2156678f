/* Scripts of a Python virtual environment, which name their interpreter by a fixed path. */
#pragma once

#include <limits.h>
#include <stdbool.h>

/*
 * Whether PATH is such a script. If so, RET is the path of the `python` beside it, which must
 * run it wherever the environment has moved. Blocks.
 */
bool venv_python_of(const char *path, char ret[static PATH_MAX]);

/* As execvp(3), but that `python` runs such a script. */
void venv_execvp(char *const *argv);
