/*
 * One control connection: of a cell that we spawned (its fd 3), of another thread of such a
 * cell, or of an outside process.
 *
 * Incoming packets go to control.c. Outgoing ones are sent at once, or queued.
 */
#pragma once

#include "broker.h"
#include "daemon.h"

#include <cell/defaults.h>
#include <cell/internal/frame.h>
#include <cell/message.h>

enum process_standing {
	PROCESS_STRANGER, /* has not said hello */
	PROCESS_UNPROVEN, /* has a nonce to answer */
	PROCESS_WELCOME
};

/*
 * Introductions that may wait for a server which does not read. After its restart, all of a
 * node's programs may connect at once. Each introduction counts against its client's quota.
 */
#define PROCESS_INTRODUCTIONS_MAX CELL_CONTROL_CLIENTS_MAX

struct process {
	struct daemon *daemon;
	struct list in_daemon;       /* processes, then dropped */
	struct kernel_asker asker;
	int fd;
	ev_io on_readable, on_writable;
	ev_timer on_unproven;        /* outside: the time limit to authenticate */
	enum process_standing standing;
	bool is_counted;             /* in daemon->n_unproven */
	bool is_attached;            /* of a further thread; charged to the quota */
	bool is_dropped;
	uint8_t nonce[AUTH_NONCE_SIZE];
	uint64_t next_call_id;       /* of what we send */
	struct list outgoing;        /* of struct packet */
	unsigned n_outgoing;
	struct list watches;         /* of struct watch */
	unsigned n_watches;
	const struct sock_packet *packet; /* the one that is being handled */
	char name[KERNEL_INSTANCE_NAME_MAX]; /* for logs: "greeter/3", "outside uid 0" */
};

/* A packet that waits for its peer to read. It owns copies of the descriptors. */
struct packet {
	struct list in_outgoing;
	int fds[SOCK_FDS_MAX];
	size_t n_fds;
	size_t len;
	uint8_t bytes[];
};

#define process_of(of_asker) list_entry(of_asker, struct process, asker)

/* Take over FD, of INSTANCE or (NULL) of an outside process of UID. Closes FD on failure. */
int process_new(struct daemon *daemon, int fd, struct kernel_instance *instance, uint32_t uid,
		struct process **ret, struct cell_error *err);

/* The same for a further thread of INSTANCE. It does not become INSTANCE's asker. */
int process_attach(struct daemon *daemon, int fd, struct kernel_instance *instance,
		   struct process **ret, struct cell_error *err);

/* The same for a process of COMMAND, of which it takes a reference. It may be NULL. */
int process_admit(struct daemon *daemon, int fd, struct kernel_command *command,
		  struct cell_error *err);

void command_unref(struct kernel_command *command);

/* Close it now, and free it after the turn. If it is an instance's asker, that counts as
 * lost. */
void process_drop(struct process *process, const char *reason);
/* INSTANCE's process has ended: read its last packets, then drop all its connections. */
void process_finish(struct daemon *daemon, const struct kernel_instance *instance,
		    const char *reason);
/* At the end of a turn. */
void process_free(struct process *process);

/*
 * A one-way order or a question to a cell: METHOD is of core.proto's service Instance.
 * The MESSAGE of Resolve is a struct steering_question.
 */
int process_order(struct process *process, enum frame_kind kind, const char *method,
		  const void *message, const int *fds, size_t n_fds, uint64_t *ret_call_id,
		  struct cell_error *err);

void process_reply(struct process *process, uint64_t call_id, const struct cell_message_type *type,
		   const void *message, const int *fds, size_t n_fds);
void process_refuse(struct process *process, uint64_t call_id, const struct cell_error *err);

/* An outside process has authenticated, or is gone: it no longer counts as a stranger. */
void process_proven(struct process *process);

/* Start the time limit for it to authenticate. */
void process_unproven(struct process *process);

/* After an upgrade: queue a packet again, with its descriptors. False without memory. */
bool process_requeue(struct process *process, const void *bytes, size_t len, const int *fds,
		     size_t n_fds);

/* Begin to accept at core.sock, or go on after a place became free. */
void process_listen(struct daemon *daemon);
