#include "compiler.h"

#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
#include <cell/internal/text.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Whether there is a program at PATH, which is described in *RET. */
static bool is_program(const char *path, struct stat *ret)
{
	return stat(path, ret) == 0 && S_ISREG(ret->st_mode) && access(path, X_OK) == 0;
}

static bool is_cellc(const struct stat *program)
{
	struct stat self;

	return stat("/proc/self/exe", &self) == 0 && program->st_dev == self.st_dev &&
	       program->st_ino == self.st_ino;
}

static const char *path_folders(void)
{
	const char *folders = getenv("PATH");

	return folders ? folders : "/usr/local/bin:/usr/bin:/bin";
}

/* NAME in the first of FOLDERS, which ends at *RET_END; NULL if out of memory. */
static const char *path_first(const char *folders, const char *name, struct cell_arena *arena,
			      const char **ret_end)
{
	const char *end = *ret_end = strchrnul(folders, ':');

	return end == folders ? cell_arena_strdup(arena, name)
			      : cell_arena_printf(arena, "%.*s/%s", (int)(end - folders),
						  folders, name);
}

static const char *path_find(const char *name, struct cell_arena *arena, struct stat *ret)
{
	if (strchr(name, '/'))
		return is_program(name, ret) && !is_cellc(ret) ? name : NULL;
	for (const char *folders = path_folders(), *end;; folders = end + 1) {
		const char *path = path_first(folders, name, arena, &end);

		if (!path || (is_program(path, ret) && !is_cellc(ret)))
			return path;
		if (!*end)
			return NULL;
	}
}

/*
 * Take the folders where NAME is cellc out of $PATH: ccache looks for the compiler once more,
 * and would be back here.
 */
static int path_leave(const char *name, struct cell_arena *arena, struct cell_error *err)
{
	const char *folders = path_folders(), *end;
	char *left = cell_arena_alloc(arena, strlen(folders) + 2), *at = left;
	bool has_left = false;

	for (; left && !strchr(name, '/'); folders = end + 1) {
		const char *path = path_first(folders, name, arena, &end);
		struct stat stat;

		if (path && is_program(path, &stat) && is_cellc(&stat)) {
			has_left = true;
		} else {
			at = mempcpy(at, folders, (size_t)(end - folders));
			*at++ = ':';
		}
		if (!*end)
			break;
	}
	if (!has_left)
		return left ? 0 : no_memory(err, "$PATH");
	at[-1] = '\0';
	return setenv("PATH", left, 1) < 0 ? no_memory(err, "$PATH") : 0;
}

/* Take the folder of cxx-driver.sh out of $PATH. Our caches must know the real compiler. */
static int drivers_leave(struct cell_arena *arena, struct cell_error *err)
{
	static const char suffix[] = "/lib/cell/cxx/bin:";

	for (const char *all, *end; (end = strstr(all = path_folders(), suffix));) {
		const char *colon = memrchr(all, ':', (size_t)(end - all));
		const char *left = cell_arena_printf(arena, "%.*s%s", colon ? (int)(colon + 1 - all) : 0, all, end + strlen(suffix));

		if (!left || setenv("PATH", left, 1) < 0)
			return no_memory(err, "$PATH");
	}
	return 0;
}

int compiler_find(struct compiler *ret, const char *words, struct cell_arena *arena,
		  struct cell_error *err)
{
	struct stat stat, inner;
	const char *name;
	char **list;
	size_t n;
	int r = drivers_leave(arena, err) ?: command_split(words, strlen(words), arena, &list, &n, err);

	if (r < 0)
		return r;
	if (n == 0)
		return cell_fail(err, CELL_NOT_FOUND, "no compiler is named; set CELLC_CC");
	name = list[0];
	*ret = (struct compiler){ .words = (const char *const *)list, .n_words = n };
	if (command_is_wrapper(name) && n > 1) {
		ret->is_wrapped = true;
		name = list[1];
	}
	ret->kind = command_compiler_kind(name);
	ret->is_cxx = strstr(name, "++") != NULL;
	ret->path = path_find(list[0], arena, &stat);
	if (!ret->path)
		return cell_fail(err, CELL_NOT_FOUND,
				 "cannot run '%s': there is no such program, or it is cellc",
				 list[0]);
	ret->inner = ret->path;
	inner = stat;
	if (ret->is_wrapped) {
		ret->inner = path_find(name, arena, &inner);
		if (!ret->inner)
			return cell_fail(err, CELL_NOT_FOUND,
					 "cannot run '%s': there is no such program", name);
	}
	/* "cc" may be clang. */
	if (ret->kind == COMPILER_GCC) {
		char *real = realpath(ret->inner, NULL);

		if (real)
			ret->kind = command_compiler_kind(real);
		free(real);
	}
	ret->size = (unsigned long long)stat.st_size;
	ret->mtime_ns = time_ns(stat.st_mtim);
	ret->inode = (unsigned long long)stat.st_ino;
	ret->inner_size = (unsigned long long)inner.st_size;
	ret->inner_mtime_ns = time_ns(inner.st_mtim);
	ret->inner_inode = (unsigned long long)inner.st_ino;
	return path_leave(name, arena, err);
}

const char **compiler_argv(const struct compiler *compiler, struct cell_arena *arena,
			   const char *const *list, ...)
{
	size_t n = compiler->n_words;
	const char **argv, **at;
	va_list args;

	va_start(args, list);
	for (const char *const *l = list; l; l = va_arg(args, const char *const *))
		n += strings_count(l);
	va_end(args);
	at = argv = cell_arena_calloc(arena, n + 1, sizeof *argv);
	if (!argv)
		return NULL;
	if (compiler->n_words)
		memcpy(at, compiler->words, compiler->n_words * sizeof *at);
	at += compiler->n_words;
	va_start(args, list);
	for (const char *const *l = list; l; l = va_arg(args, const char *const *)) {
		size_t len = strings_count(l);

		memcpy(at, l, len * sizeof *at);
		at += len;
	}
	va_end(args);
	return argv;
}
