/*
 * The program around the kernel. It reads node.conf and the manifests, owns the run
 * directory and the signals, and gives the daemon the parsed facts.
 */
#pragma once

#include "../cellcore/daemon.h"
#include "etc.h"
#include "outside.h"
#include "rundir.h"

#include <limits.h>

/* An upgrade passes the mode of the running cells on in this variable. */
#define LAUNCH_SANDBOX_VARIABLE "CELL_RESUME_SANDBOX"
/* The folder with the manifests of the machine's administrator. */
#define LAUNCH_SYSTEM_CELLS "/etc/cell"

struct launch {
	struct daemon daemon;

	/* main() sets these, and daemon.sandbox_program. */
	const char *conf_path;          /* NULL: RUNDIR/node.conf, if it exists */
	const char *self_program;       /* the path of the running program */
	const char *default_cells;      /* where manifests are, unless node.conf says */
	char installed_cells[PATH_MAX]; /* where `cell registry install` puts them */
	char **argv;                    /* for an upgrade */
	bool no_sandbox;                /* from the command line; overrides node.conf */
	enum sandbox_mode sandbox;      /* of the running cells; SANDBOX_UNSET before */

	struct rundir rundir;
	char conf_target[PATH_MAX]; /* where RUNDIR/node.conf led when it was a link last */
	struct cell_error conf_copy_failure;
	struct etc_copies etc;
	struct outside_paths outside;
	bool listener_is_systemd; /* systemd made core.sock, and keeps it */
	struct list activations;
	struct activation *by_name; /* connect.sock */
	struct list dialers;        /* its clients that have not named a cell yet */
	ev_signal signals[3], on_child;
	ev_timer watchdog;
	uint64_t started_ns;
	uint64_t scanned_ns, scan_took_ns; /* the last scan for manifests */
	uint64_t ahead_us;                 /* the clock of a test's node */
	uint32_t generation;               /* upgrades so far */
	struct upgrade *upgrade;           /* the one that is under way, or NULL */
	bool is_resuming;                  /* a table is being read: open no sockets */
};

#define launch_of(of_daemon) list_entry(of_daemon, struct launch, daemon)

/* Start in RUNDIR, or resume from RESUME_FD unless it is -1. Returns when the node has
 * stopped. */
int launch_run(struct launch *launch, const char *rundir, const char *statedir, int resume_fd,
	       struct cell_error *err);
/* 0 if launch_run() could resume: the table's version, the folders and node.conf are fine. */
int launch_check(struct launch *launch, const char *rundir, const char *statedir,
		 int resume_fd, struct cell_error *err);
/* The first step of launch_run(). It opens nothing. */
void launch_init(struct launch *launch);

/*
 * Block TERM, INT and HUP, or unblock them. launch_run() unblocks them once it handles them,
 * so a signal that comes during the start is neither lost nor fatal.
 */
void launch_signals_hold(bool hold);

/* The path of node.conf. It may be written to USUAL. */
const char *launch_conf_path(const struct launch *launch, char usual[static RUNDIR_PATH_MAX]);
/* What node.conf says now; it is not applied. Returns as conf_read(). */
int launch_conf_read(struct launch *launch, struct settings *ret_conf,
		     struct inifile_warning *ret_warning, struct cell_error *err);
