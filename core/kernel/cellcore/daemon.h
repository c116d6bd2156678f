/*
 * The daemon around the kernel's pure state: the loop, the sockets, the processes.
 *
 * Every callback of the loop feeds one event to the kernel and ends with daemon_settle().
 * That carries out what the kernel has decided: spawns, answers, events, timers.
 */
#pragma once

#include "../../runtime/libcell/transport/auth.h"
#include "../../runtime/machine/cgroup.h"
#include "../../runtime/libcell/transport/sock.h"
#include "kernel.h"
#include "meter.h"

#include <cell/arena.h>
#include <cell/log.h>
#include <ev.h>

/* TEXT, escaped for a log line. It lasts until the end of the block. */
#define QUOTED(text) cell_log_quote((char[512]){ 0 }, 512, text)

struct daemon;
struct order;
struct process;

/* All that the daemon knows of the program around it. */
struct daemon_hooks {
	kernel_lookup_fn *lookup;   /* its userdata is the daemon */
	const struct kernel_data_marks *data_marks; /* the same; may be NULL */
	const struct order *orders; /* more orders of the control protocol: rpc.h */
	void (*on_accepted)(struct daemon *daemon, pid_t pid); /* at core.sock */
	void (*on_closed)(struct process *process); /* a control connection has ended */
	bool (*is_upgrading)(void);                 /* as in struct kernel_end */
	void (*on_stopping)(void);
	void (*on_settled)(struct daemon *daemon); /* a turn is over */
	const char *(*etc_folder)(struct daemon *daemon); /* for ETC_COPIES_VARIABLE */
};

/* A socket from systemd, for the cell NAME. "CELL.WORD" is for CELL, too. */
#define DAEMON_SOCKETS_MAX 16
struct daemon_socket {
	int fd;
	char name[96];
};

struct daemon {
	/* The program around it sets these. */
	struct ev_loop *loop;
	struct settings conf;
	const char *sandbox_program;   /* cell-sandbox */
	const char *rundir, *statedir; /* absolute */
	struct cell_cgroup_root cgroups;
	char group[CELL_CGROUP_GROUP_MAX]; /* the folder of this node's cgroups */
	uint8_t key[AUTH_KEY_SIZE];
	uint32_t uid_unmapped; /* the uid that Linux gives to users outside our namespace */
	int listener;          /* core.sock */
	struct daemon_socket sockets[DAEMON_SOCKETS_MAX];
	size_t n_sockets;

	const struct daemon_hooks *hooks;
	struct kernel kernel;
	uint32_t uid; /* ours: the node's owner */
	ev_io on_client;
	struct list processes; /* of struct process */
	struct list dropped;   /* of struct process: freed when the turn is over */
	unsigned n_clients, n_unproven;
	struct list spawns;      /* of struct spawn; ended ones until they are cleaned up */
	struct meters meters;    /* of instances whose memory no cgroup limits */
	char checked_user[33];   /* cell-sandbox has worked for this default user; or "" */
	ev_timer timer;          /* the kernel's next deadline */
	ev_timer again;          /* there is work left for another turn */
	ev_timer accept_again;   /* accepting failed; try again */
	struct cell_arena arena; /* of one turn */
	uint64_t pumped;         /* the last change that all watchers were told of */
#define DAEMON_PUMP_AGAIN UINT64_MAX /* look at the watchers although nothing has changed */
	bool is_settling;
	bool log_is_new;    /* a log cell has just become ready, and has no sources yet */
	bool log_is_behind; /* the log cell has not taken all sources yet */
};

void daemon_init(struct daemon *daemon, const struct daemon_hooks *hooks);
/* Drop every control connection, and every record of a process. */
void daemon_close(struct daemon *daemon);
void daemon_deinit(struct daemon *daemon);

/* Carry out what the kernel has decided, and set the timer for the rest. */
void daemon_settle(struct daemon *daemon);
/* End every cell within GRACE_NS. */
void daemon_stop(struct daemon *daemon, uint64_t grace_ns);

/* Get the credentials of FD's peer. CELL_PERMISSION_DENIED if its user has no uid here. */
int daemon_peer(const struct daemon *daemon, int fd, struct sock_creds *ret_creds,
		struct cell_error *err);
