#include "members.h"

/* A node's backup begins AT. */
static bool node_visit(int fd, off_t at, member_fn *visit, void *userdata)
{
	struct archive *archive = archive_read_new();
	struct archive_entry *entry;
	int r = ARCHIVE_FATAL;

	if (archive && lseek(fd, at, SEEK_SET) == at)
		r = archive_read_support_format_tar(archive)
			    ?: archive_read_open_fd(archive, fd, BUFSIZ);
	while (r == ARCHIVE_OK) {
		r = archive_read_next_header(archive, &entry);
		if (r == ARCHIVE_OK || r == ARCHIVE_WARN)
			r = visit(userdata, archive, archive_entry_pathname(entry) ?: "",
				  (size_t)archive_entry_size(entry));
	}
	(void)archive_read_free(archive);
	return r == ARCHIVE_EOF;
}

bool members_visit(int fd, const json_t *contents, member_fn *visit, void *userdata)
{
	const json_t *nodes = json_object_get(contents, "nodes");

	if (!nodes)
		return node_visit(fd, 0, visit, userdata);
	for (size_t i = 0; i < json_array_size(nodes); i++)
		if (!node_visit(fd, (off_t)show_number(json_array_get(nodes, i), "offset"),
				visit, userdata))
			return false;
	return true;
}
