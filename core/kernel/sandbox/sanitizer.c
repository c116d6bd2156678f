#include "sanitizer.h"

#include "../../runtime/machine/sanitize_lock.h"

#include <cell/log.h>
#include <string.h>
#include <unistd.h>

/* Linkers put the names of dynamic symbols near the start. */
#define START_BYTES (256 * 1024)
/*
 * By default the sanitizer keeps 256 MiB of freed blocks, and a cell's limit counts them. Its
 * legend would push the start of a report out of what `cell logs` shows.
 */
#define CELLS_OPTIONS ":quarantine_size_mb=16:print_legend=0"

/* A search for the name, and no parser of ELF: we may still be root. */
static bool has_sanitizer(int program_fd)
{
	static const char symbol[] = "__asan_init";
	static char start[START_BYTES];
	ssize_t n = pread(program_fd, start, sizeof start, 0);

	return n > 0 && memmem(start, (size_t)n, symbol, sizeof symbol);
}

struct sanitizer sanitizer_find(int program_fd, const char *rundir)
{
	if (!has_sanitizer(program_fd))
		return (struct sanitizer){ .options = NULL };
	if (rundir && sanitize_lock_is_held(rundir))
		return (struct sanitizer){ .options = SANITIZE_OPTIONS CELLS_OPTIONS,
					   .is_allowed = true };
	cell_log(
		CELL_LOG_WARN, "sandbox", "no_leak_check",
		"reason=\"the program has AddressSanitizer, but may look for leaks only under "
		"`cell dev --sanitize` or `cell test --sanitize`\"");
	return (struct sanitizer){ .options = "detect_leaks=0" CELLS_OPTIONS };
}
