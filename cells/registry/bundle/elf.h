/* What a program or a shared library asks of the loader, by elf(5). */
#pragma once

#include "../base/memory.h"

struct elf_need {
	const char *library; /* its name, or the loader's path */
	const char *version; /* of symbols; NULL: only the library */
};

struct elf {
	const char *architecture;
	/* The rest is read only if the file has this machine's word size and byte order. */
	struct elf_need *needs;
	size_t n_needs;
	struct strings versions; /* those that it defines */
	const char *runpath;     /* folders with ':' between them, or "" */
};

/* Whether PATH is such a file. What is damaged in it is left out. Blocks. */
bool elf_read(const char *path, struct elf *ret_elf);
