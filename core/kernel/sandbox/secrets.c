#include "secrets.h"

#include "../../runtime/machine/launcher.h"
#include "files.h"
#include "variables.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/path.h>
#include <cell/internal/strbuf.h>
#include <fcntl.h>
#include <stdlib.h>

/* systemd's limit for all credentials of a service. */
#define CREDENTIAL_MAX_BYTES (1 << 20)

/* egress carries Vault's replies, and security gives out the keys of personal data. */
static bool sees_secrets(const struct cell_manifest *manifest)
{
	struct cell_channels channels = cell_manifest_uses(manifest, "secret", false);
	struct cell_channels keys = cell_manifest_uses(manifest, "security", false);

	return !cell_channels_is_empty(&channels) || !cell_channels_is_empty(&keys) ||
	       strcmp(manifest->name, "egress") == 0;
}

/* RLIMIT_CORE does not bind a program that the kernel pipes dumps to. The filter does. */
static void dumps_empty(void)
{
	cell_cleanup(fd_close) int fd =
		open("/proc/self/coredump_filter", O_WRONLY | O_CLOEXEC);

	/* A kernel without that file writes no dumps. */
	if (fd >= 0)
		(void)fd_write_all(fd, "0", 1);
}

static int credentials_read(const char *folder, struct strbuf *text, struct cell_error *err)
{
	const char **names;
	size_t n = 0;
	int r = folder_list(folder, "*", text->arena, &names, &n, err);

	for (size_t i = 0; r == 0 && i < n; i++) {
		const char *path = cell_arena_printf(text->arena, "%s/%s", folder, names[i]);
		char *bytes;
		size_t len;

		/* The cell reports a credential that it needs and does not get. */
		if (!path || strpbrk(names[i], " \n") ||
		    path_read(path, CREDENTIAL_MAX_BYTES, text->arena, &bytes, &len, NULL) <
			    0)
			continue;
		strbuf_put(text, "%s ", names[i]);
		for (size_t k = 0; k < len; k++)
			strbuf_put(text, "%02x", (uint8_t)bytes[k]);
		strbuf_put(text, "\n");
	}
	return r;
}

int secrets_prepare(struct cell_manifest *manifest, struct fds *fds, struct cell_arena *arena,
		    struct cell_error *err)
{
	const char *folder = getenv("CREDENTIALS_DIRECTORY");
	struct strbuf text = strbuf_new(arena);
	int fd, r;

	if (sees_secrets(manifest))
		dumps_empty();
	if (manifest->n_secret_env) {
		r = variable_add_list(manifest, LAUNCHER_SECRETS_VARIABLE, manifest->secret_env,
				      manifest->n_secret_env, arena, err);
		if (r < 0)
			return r;
	}
	if (manifest->n_secrets)
		return variable_add(manifest, "CELL_START_CHECK",
				    "secret cell.node.secret.v1.Secret/Check", arena, err);
	if (!folder || strcmp(manifest->name, "secret") != 0)
		return 0;
	r = credentials_read(folder, &text, err);
	if (r < 0)
		return r;
	fd = fds_keep_moved(fds,
			    text.failed ? -ENOMEM : files_memfd("credentials", text.text));
	if (fd < 0)
		return cell_fail(err, fd, "passing on credentials: %s", strerror(-fd));
	return variable_add(manifest, "CELL_CREDENTIALS_FD", cell_arena_printf(arena, "%d", fd),
			    arena, err);
}
