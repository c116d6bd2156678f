#include "template.h"

#include <cell/internal/file.h>
#include <cell/internal/program.h>
#include <errno.h>
#include <fts.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define FILES_MAX 64
#define SCHEMA    "@ID@.proto"

struct reader {
	struct scaffold_file *files;
	size_t n_files;
	struct cell_arena *arena;
};

static const char *target_path(const char *path, struct cell_arena *arena)
{
	const char *suffix = strrchr(path, '.');

	if (strcmp(path, "gitignore") == 0)
		return ".gitignore";
	if (strcmp(path, "gitattributes") == 0)
		return ".gitattributes";
	if (strcmp(path, "cell-project") == 0)
		return ".cell/project";
	if (suffix && strcmp(suffix, ".in") == 0)
		return cell_arena_strndup(arena, path, (size_t)(suffix - path));
	return cell_arena_strdup(arena, path);
}

/* BELOW is the path of ENTRY within its template. It replaces a file of that path. */
static int file_add(struct reader *reader, const FTSENT *entry, const char *below)
{
	size_t size = (size_t)entry->fts_statp->st_size + 2;
	char *text = cell_arena_alloc(reader->arena, size);
	const char *path = target_path(below, reader->arena);
	ssize_t n = text && path ? file_read(entry->fts_path, text, size) : -ENOMEM;
	size_t i = 0;

	if (n < 0)
		return (int)n;
	while (i < reader->n_files && strcmp(reader->files[i].path, path) != 0)
		i++;
	if (i == FILES_MAX)
		return -E2BIG;
	reader->n_files += i == reader->n_files;
	reader->files[i] =
		(struct scaffold_file){ path, text, strncmp(text, "#!/", 3) ? 0644 : 0755 };
	return 0;
}

static int by_name(const FTSENT **a, const FTSENT **b)
{
	return strcmp((*a)->fts_name, (*b)->fts_name);
}

/* NAME is a folder of templates, or the file of the schema. */
static int folder_add(struct reader *reader, const char *name, struct cell_error *err)
{
	char top[PATH_MAX];
	const FTSENT *entry;
	FTS *walk;
	int r;

	(void)snprintf(top, sizeof top, "%s/../share/cell/clients/templates/%s",
		       program_folder(), name);
	walk = fts_open((char *[]){ top, NULL }, FTS_LOGICAL | FTS_NOCHDIR, by_name);
	if (!walk)
		return cell_fail(err, -errno, "template %s: %s", top, strerror(errno));
	for (r = 0; r == 0 && (entry = fts_read(walk));) {
		if (entry->fts_info == FTS_F && entry->fts_level > 0)
			r = file_add(reader, entry, entry->fts_path + strlen(top) + 1);
		else if (entry->fts_info == FTS_F)
			r = file_add(reader, entry, SCHEMA);
		else
			r = -entry->fts_errno;
		if (r < 0)
			(void)cell_fail(err, r, "template %s: %s", entry->fts_path,
					strerror(-r));
	}
	(void)fts_close(walk);
	return r;
}

/* Begin with the file FIRST, which no folder of templates has. */
static int reader_init(struct reader *reader, struct scaffold_file first,
		       struct cell_arena *arena, struct cell_error *err)
{
	*reader = (struct reader){ .arena = arena };
	reader->files = cell_arena_calloc(arena, FILES_MAX, sizeof *reader->files);
	if (!reader->files)
		return cell_fail(err, -ENOMEM, "no memory for a template");
	reader->files[reader->n_files++] = first;
	return 0;
}

int template_read_web(struct scaffold *ret, const char *name, struct cell_arena *arena, struct cell_error *err)
{
	const struct scaffold_file makefile = { "Makefile", SCAFFOLD_MAKEFILE, 0644 };
	struct reader reader;
	int r = reader_init(&reader, makefile, arena, err);

	if (r == 0)
		r = folder_add(&reader, name, err);
	if (r == 0)
		*ret = (struct scaffold){ reader.files, .n_files = reader.n_files };
	return r;
}

int template_read(struct scaffold *ret, const char *language, bool is_provider,
		  struct cell_arena *arena, struct cell_error *err)
{
	const struct scaffold_file schema = { SCHEMA, scaffold_proto, 0644 };
	struct reader reader;
	char provider[NAME_MAX];
	int r = reader_init(&reader, schema, arena, err);

	if (r == 0)
		r = folder_add(&reader, "common", err);
	if (r == 0)
		r = folder_add(&reader, language, err);
	(void)snprintf(provider, sizeof provider, "%s-provider", language);
	if (r == 0 && is_provider)
		r = folder_add(&reader, provider, err);
	if (r == 0 && is_provider)
		r = folder_add(&reader, "../../proto/macro.proto", err);
	if (r == 0)
		*ret = (struct scaffold){ reader.files, .n_files = reader.n_files };
	return r;
}
