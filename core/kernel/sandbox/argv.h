/*
 * What a manifest means in bwrap's words. Pure: a plan goes in, an argument vector and an
 * environment come out; whoever fills the plan has looked at the machine.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include <cell/arena.h>
#include <cell/error.h>

struct cell_manifest;

/* Where the program and its state are inside. */
#define SANDBOX_PROGRAM_FOLDER "/cell/"
#define SANDBOX_STATE          "/state"
/* The longest path of a state directory that a cell is told: a message must hold it. */
#define SANDBOX_STATE_PATH_MAX 160
/* Cell's shared libraries are here. No cell's name starts with a dot. */
#define SANDBOX_LIBRARIES SANDBOX_PROGRAM_FOLDER ".lib"
/* The program there that starts a cell with `secret-env` or a proxy, and each command. */
#define SANDBOX_LAUNCHER "cell-host"
/* The cell's own `files` are here. */
#define SANDBOX_APP  "/app"
#define SANDBOX_PATH "/usr/local/bin:/usr/bin:/bin"

/* A build's folder, and its user and group inside. */
#define SANDBOX_BUILD    "/build"
#define SANDBOX_BUILD_ID 1000

/* /lib and its like: links into /usr, or folders on machines that have not merged them. */
struct sandbox_link {
	const char *path;
	const char *target; /* NULL: a folder */
};

/* A folder or file shown inside, read-only, at the place the manifest names. */
struct sandbox_mount {
	const char *source; /* links resolved */
	const char *path;
};

/* A file in SANDBOX_LIBRARIES. */
struct sandbox_library {
	const char *name;
	const char *source; /* a path that bwrap can reach, or NULL: copy FD */
	int fd;
	bool is_program;
};

struct sandbox_plan {
	const struct cell_manifest *manifest;
	const char *node;
	uint32_t instance;
	const char *user; /* for the passwd stub */
	uid_t uid;
	gid_t gid;
	unsigned cpus; /* of the machine */
	bool has_loopback; /* the manifest asks for one, and the cell has a namespace */
	bool has_proxy;    /* we make that namespace, and not bwrap: proxy.h */
	bool has_launcher; /* SANDBOX_LAUNCHER starts the program */
	bool is_command;   /* it starts ARGS instead */
	bool is_build; /* see build.h; `state` is the build's folder */

	const char *program; /* a path that bwrap can reach, or NULL: copy PROGRAM_FD */
	int program_fd;
	const char *command; /* if the program is cell-host, it starts this; else NULL */
	const char *state; /* such a path; NULL: no state directory */
	const char *state_path; /* where people find it, links resolved; or NULL */
	const char *etc; /* the folder for ETC_COPIES_MOUNT; NULL: mount the files themselves */
	const struct sandbox_link *links;
	size_t n_links;
	const struct sandbox_mount *mounts;
	size_t n_mounts;
	const char **system; /* more folders of the system: see system.h */
	size_t n_system;
	const char *hidden[2]; /* the node's folders that lie below /usr; or NULL */
	const struct sandbox_library *libraries;
	size_t n_libraries;
	const char *library_path; /* without a sandbox: the folder that has them; or NULL */
	const char *app;     /* without bwrap: the folder with the cell's `files`; or NULL */
	const char *tmp;     /* the value of TMPDIR, if there is no private /tmp; or NULL */
	const char *reports; /* a folder that sanitizers write to, the same inside; or NULL */
	const char *asan_options; /* for a program that has AddressSanitizer; else NULL */

	/* Descriptors bwrap reads; -1: none. */
	int seccomp_fd;
	int passwd_fd;
	int group_fd;
	int nsswitch_fd;
	int hosts_fd; /* counts only with has_loopback */
	int resolv_fd; /* counts only with has_proxy */
	int status_fd;

	/* What this bwrap knows. */
	bool has_disable_userns;
	bool has_size;

	char *const *args; /* behind those of `exec =`; NULL-terminated */
};

/* Whether the cell has SANDBOX_APP, and starts there. */
bool sandbox_has_app(const struct cell_manifest *manifest);

/*
 * *RET is bwrap's argument vector, from its name to the NULL, in ARENA; it points into PLAN.
 * Returns 0 or -ENOMEM.
 */
int sandbox_argv(char ***ret, const struct sandbox_plan *plan, struct cell_arena *arena,
		 struct cell_error *err);

/* The program's own arguments without a sandbox: PROGRAM and the manifest's, and PLAN->args.
 * The launcher's come first, if the plan has one.
 */
int sandbox_exec(char ***ret, const struct sandbox_plan *plan, const char *program,
		 struct cell_arena *arena, struct cell_error *err);

/*
 * The cell's whole environment: what the manifest asks for and the runtime promises, taken
 * from ENVIRON only where the manifest passes a name on. STATE is the state directory as the
 * program sees it, or NULL.
 */
int sandbox_environ(char ***ret, const struct sandbox_plan *plan, char *const *from,
		    const char *state, struct cell_arena *arena, struct cell_error *err);

/* The few lines of /etc/passwd, group and nsswitch.conf that libc asks for. NULL: no memory.
 */
const char *sandbox_passwd(const struct sandbox_plan *plan, struct cell_arena *arena);
const char *sandbox_group(const struct sandbox_plan *plan, struct cell_arena *arena);
const char *sandbox_nsswitch(const struct sandbox_plan *plan);

/* VECTOR as a shell would take it back, one option of bwrap a line. NULL: no memory. */
const char *sandbox_show(char *const *environment, char *const *vector,
			 struct cell_arena *arena);
