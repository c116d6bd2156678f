/* `cell dev` is a second name of the program cell-build, which saves 400 KiB. */
#pragma once

/* Its main(). */
int dev_main(int argc, char **argv);
