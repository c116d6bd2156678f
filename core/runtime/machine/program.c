#include <cell/internal/program.h>

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

const char *program_folder(void)
{
	static char folder[PATH_MAX];
	ssize_t n;

	if (folder[0])
		return folder;
	n = readlink("/proc/self/exe", folder, sizeof folder - 1);
	folder[n > 0 ? n : 0] = '\0';
	if (strrchr(folder, '/'))
		*strrchr(folder, '/') = '\0';
	return folder;
}

char *program_beside(const char *place)
{
	char path[2 * PATH_MAX];
	int n = snprintf(path, sizeof path, "%s/%s", program_folder(), place);

	return *program_folder() && n < (int)sizeof path ? realpath(path, NULL) : NULL;
}

const char *program_cells(void)
{
	static const char *const places[] = { "../cells", "../lib/cell/cells",
					      "../libexec/cell/cells" };
	static const char *folder;

	for (size_t i = 0; !folder && i < sizeof places / sizeof places[0]; i++)
		folder = program_beside(places[i]);
	return folder ? folder : "";
}
