#include "stamp.h"

#include "../util/writer.h"

#include <cell/internal/clock.h>
#include <elf.h>
#include <link.h>
#include <string.h>
#include <sys/stat.h>

struct file_stamp file_stamp_of(const char *path)
{
	struct file_stamp program = { .path = path };
	struct stat st;

	if (stat(path, &st) == 0) {
		program.size = (uint64_t)st.st_size;
		program.mtime_ns = time_ns(st.st_mtim);
		program.inode = (uint64_t)st.st_ino;
	}
	return program;
}

bool file_stamp_is_current(const struct file_stamp *stamp)
{
	struct file_stamp now = file_stamp_of(stamp->path);

	return !*stamp->path || (now.size == stamp->size && now.mtime_ns == stamp->mtime_ns &&
				 now.inode == stamp->inode);
}

/* Find the build id in the ELF notes at NOTES. */
static void notes_search(const char *notes, size_t len, size_t align,
			 struct build_stamp *build)
{
	for (size_t at = 0; len - at >= sizeof(ElfW(Nhdr));) {
		ElfW(Nhdr) note;
		size_t name = at + sizeof note, body, end;

		memcpy(&note, notes + at, sizeof note);
		body = (name + note.n_namesz + align - 1) & ~(align - 1);
		end = (body + note.n_descsz + align - 1) & ~(align - 1);
		if (end > len || end < body)
			return;
		if (note.n_type == NT_GNU_BUILD_ID && note.n_namesz == 4 &&
		    memcmp(notes + name, "GNU", 4) == 0)
			*build = (struct build_stamp){ notes + body, note.n_descsz };
		at = end;
	}
}

/* The first is the program itself. */
static int on_object(struct dl_phdr_info *info, size_t, void *userdata)
{
	for (size_t i = 0; i < info->dlpi_phnum; i++)
		if (info->dlpi_phdr[i].p_type == PT_NOTE)
			notes_search((const char *)info->dlpi_addr +
					     info->dlpi_phdr[i].p_vaddr,
				     info->dlpi_phdr[i].p_memsz,
				     info->dlpi_phdr[i].p_align == 8 ? 8 : 4, userdata);
	return 1;
}

struct build_stamp build_stamp_find(struct cell_arena *arena)
{
	struct build_stamp build = { .id = NULL };
	struct file_stamp *program;

	(void)dl_iterate_phdr(on_object, &build);
	if (!build.id) {
		program = must_new(arena, struct file_stamp, 1);
		*program = file_stamp_of("/proc/self/exe");
		build = (struct build_stamp){ &program->size,
					      sizeof *program - sizeof program->path };
	}
	return build;
}
