#include "names.h"

#include <cell/internal/text.h>
#include <fnmatch.h>

/* A name is the stem and then the time in UTC, as in -20261230-223500.123.tar
 */
#define DIGITS_2  "[0-9][0-9]"
#define DIGITS_3  DIGITS_2 "[0-9]"
#define NAME_TIME "-" DIGITS_3 DIGITS_3 DIGITS_2 "-" DIGITS_3 DIGITS_3 "." DIGITS_3
#define TIME_LEN  (sizeof "-20261230-223500.123" - 1)

/* STEM-TIME[.incomplete].tar */
struct name {
	size_t stem_len; /* 0: it is no such name */
	bool is_incomplete;
};

static struct name name_parse(const char *text)
{
	struct name name = { 0 };
	const char *time = text, *end;

	while (*time && fnmatch(NAME_TIME ".*", time, 0) != 0)
		time++;
	if (!*time || text[token_len(text)])
		return name;
	end = time + TIME_LEN;
	name.is_incomplete = strcmp(end, INCOMPLETE_END) == 0;
	if (name.is_incomplete || strcmp(end, ".tar") == 0)
		name.stem_len = (size_t)(time - text);
	return name;
}

size_t name_stem_len(const char *name)
{
	return name_parse(name).stem_len;
}

bool name_is_backup_of(const char *name, const char *stem)
{
	return starts_with(name, stem) && name_stem_len(name) == strlen(stem);
}

bool name_is_by(const char *name, const char *node, bool is_mesh)
{
	const char *rest = text_after(name, node);

	if (rest && *rest == '.' && strspn(rest + 1, "0123456789abcdef") == COPY_DIGITS)
		rest += 1 + COPY_DIGITS;
	if (rest && is_mesh)
		rest = text_after(rest, MESH_MARK);
	return rest == name + name_stem_len(name);
}

bool name_is_of_mesh(const char *name)
{
	const size_t stem_len = name_stem_len(name);

	return stem_len > strlen(MESH_MARK) &&
	       starts_with(name + stem_len - strlen(MESH_MARK), MESH_MARK);
}

/* Whether the backup NEWER lacks nothing that OLDER has. */
static bool replaces(const json_t *lacks, const char *newer, const char *older)
{
	const json_t *lack = json_object_get(lacks, newer);

	return (!lack || json_equal(lack, json_object_get(lacks, older))) &&
	       (!name_parse(newer).is_incomplete || name_parse(older).is_incomplete);
}

/* NEWEST is not the last name if the clock was set back. */
size_t names_expired(const char **names, size_t n, const char *stem, const char *newest,
		     uint64_t keep, const json_t *lacks)
{
	size_t n_older = 0, n_expired = 0;

	for (size_t i = 0; i < n; i++)
		if (name_is_backup_of(names[i], stem) && strcmp(names[i], newest) != 0)
			names[n_older++] = names[i];
	for (size_t i = 0; i < n_older; i++) {
		size_t n_newer = replaces(lacks, newest, names[i]);

		for (size_t k = i + 1; k < n_older && n_newer < keep; k++)
			n_newer += replaces(lacks, names[k], names[i]);
		if (n_newer >= keep)
			names[n_expired++] = names[i];
	}
	return n_expired;
}

int names_newest(const char *const *names, size_t n, const json_t *lacks,
		 const char **ret_name, struct cell_error *err)
{
	const char *newest = NULL;

	while (n--) {
		const struct name name = name_parse(names[n]);

		if (!name.stem_len)
			continue;
		if (!newest && name.is_incomplete)
			return cell_fail(
				err, CELL_INVALID_ARGUMENT,
				"the newest backup is %s; add that name, or that of an older one",
				names[n]);
		if (!newest)
			newest = names[n];
		if (!replaces(lacks, newest, names[n]))
			return cell_fail(
				err, CELL_INVALID_ARGUMENT,
				"the newest backup is %s; add that name, or that of an older one, such as %s",
				newest, names[n]);
	}
	if (!newest)
		return cell_fail(err, CELL_NOT_FOUND,
				 "the URL names no backup, and no folder of --keep");
	*ret_name = newest;
	return 0;
}
