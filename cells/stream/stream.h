/*
 * The state of the cell `stream`, and what its files share. Functions with a call may wait.
 */
#pragma once

#include "alias.h"
#include "broadcast.h"
#include "doubt.h"
#include "embedded.h"
#include "erase.h"
#include "fit.h"
#include "merge.h"
#include "mode.h"
#include "move.h"
#include "record.h"
#include "schedule.h"
#include "survey.h"

#include <cell/cell.h>
#include <cell/internal/mesh_clock.h>
#include <cell/kit.h>

#define TOPICS_MAX     4096
#define GROUPS_MAX     512
#define PARALLEL_MAX   256
#define RETRIES_MAX    1000000
#define TIMEOUT_MAX_MS 3600000
#define BACKOFF_MAX_MS 300000
#define RETENTION_MS   (7 * UINT64_C(86400000))
#define MARK_SUBSCRIBE 211050
/* After this many failures, health shows a message that is still being retried. */
#define STUCK_ATTEMPTS 6

struct stream {
	struct cell_call *root;
	const char *folder, *node;
	uint64_t max_bytes;    /* of each store; 0 = no limit */
	struct embedded local; /* it also has the catalog */
	struct log *log;       /* for topics: `local`, or a broker */
	struct raft *raft;
	struct mesh_clock clock;    /* of replicated topics */
	struct list pending;        /* of deliver.c */
	struct list topics, groups; /* only erase.c takes any out, and it frees none */
	struct erased *erased;
	size_t n_topics, n_groups;
	struct task_lock catalog; /* held while one of them changes */
	struct cell_event expiry; /* wakes retention.c */
	struct survey survey;
	struct merge merge;
	uint64_t id_base, n_ids;
	bool has_mesh_cells; /* a gateway and a resolver */
	bool is_alone; /* no mesh and no cluster: `local` has the replicated topics, too */
	bool awaits_cluster;
	bool is_ending;
	bool is_recounting; /* a task counts the dead letters again */

	/* backup.c */
	struct task_lock holding;
	bool holds_deliveries, holds_publishers;
	struct condition released;
};

/*
 * A `declared` and its `type` are replaced by a change, so nobody keeps them across a wait.
 */
struct topic {
	struct list node;
	char name[TOPIC_NAME_MAX + 1];         /* in the logs; it never changes */
	char present_name[TOPIC_NAME_MAX + 1]; /* for people */
	struct cell_arena arena;
	struct stream_topic declared; /* it always has settings */
	struct schema *schema;
	const struct schema_message *type; /* NULL until a publisher has declared it */
	uint32_t partitions;               /* 0 until its log has it */
	bool is_written;                   /* this process has published to it */
	bool is_name_checked;              /* by survey_check_name() */
	bool is_adopted;                   /* its log has heard that we do not only read it */
	bool is_news;                      /* other nodes have not heard of its last change */
	bool is_outdated;                  /* a release on other nodes keeps it longer */
	bool has_expiry;                   /* retention.c will look at it again */
	bool has_logged_clear;             /* a message that its program did not seal */
	struct cell_error trouble;         /* of the last publish */
	uint64_t troubled_ms;
	uint64_t troubled_room_bytes; /* that the local store had then */
	struct move move;
	unsigned n_publishing;      /* calls that append to it */
	uint64_t heard_digest;      /* of its declaration in the cluster, as a guest */
	uint64_t awaited_round;     /* of the survey, before its first message */
	struct cell_error stranded; /* as the last survey found it */
};

enum group_trouble {
	TROUBLE_CLAIM,
	TROUBLE_READ,
	TROUBLE_REACH,
	TROUBLE_DEAD,
	TROUBLE_COMMIT,
	TROUBLE_STUCK,
	TROUBLE_ERASE,
	TROUBLES
};

enum log_kind { LOG_EMBEDDED, LOG_RAFT, LOG_KAFKA, LOG_NATS, LOG_KINDS };

struct group {
	struct list node;
	struct stream *self;
	struct topic *topic;
	char name[GROUP_NAME_MAX + 1]; /* these two as in a topic */
	char present_name[GROUP_NAME_MAX + 1];
	char dead_topic[TOPIC_NAME_MAX + GROUP_NAME_MAX + 8];
	struct cell_arena arena;
	struct topics_group declared;
	struct schema *schema;
	const struct schema_message *type; /* NULL until its cell has run */
	bool has_begun;                    /* these five are newer than those in `declared` */
	uint64_t lost;
	bool may_have_lost;
	int64_t outdated_ms;
	bool is_held;

	/* group.c and lane.c */
	struct task_lock control;  /* held to start, stop, seek and redrive */
	struct task_lock steering; /* held while lanes start or stop */
	struct cell_call *supervisor;
	bool is_supervised, is_leaving;
	struct log *log;
	struct log_share share;
	struct list lanes;
	struct list workers;
	bool is_stopping;         /* its lanes are stopping */
	struct condition steered; /* its lanes have changed */
	struct condition settled; /* a worker, a delivery or the supervisor has ended */
	struct broadcast broadcast;

	/* deliver.c */
	struct cell_pool *pool;
	struct task_lock pooling;
	bool skips_pool; /* another node has refused us, so start an instance here */
	struct cell_timer *timer;
	enum { FIT_UNKNOWN, FIT_SAME, FIT_RENUMBERED } fit;
	unsigned n_running;
	uint64_t n_started;
	bool is_exclusive; /* no further delivery may start */
	bool is_redriving; /* no delivery may start */
	uint64_t pause_ms, paused_until_ms;
	struct stand_in *test; /* that gets the messages in place of the cell; or NULL */

	struct cell_error leftovers[LOG_KINDS]; /* what it has left in other logs */
	bool has_dead_topic;
	uint64_t n_dead, n_delivered, n_failed;
	struct cell_error troubles[TROUBLES];
};

/* A group's work on one partition. */
struct lane {
	struct list node;
	struct group *group;
	uint32_t partition;
	bool is_open; /* it has its position, and so a schedule */
	struct schedule schedule;
	struct cell_event room; /* wakes the forward reader */
	uint64_t back_next;     /* where the back reader is */
	uint64_t jump_at_ms;    /* when it may jump ahead */
	bool awaits_room, reads_back, commits;
	uint64_t committed;
	uint64_t opened_end; /* of its partition, when it was opened */
	struct doubt doubt;
	uint64_t n_finished_stored; /* of its schedule, when progress.c last stored that */
	/* Sorted hashes of records that are dead letters already: see dead.c. */
	uint64_t *dead_hashes;
	size_t n_dead_hashes, dead_hashes_room;
	bool has_dead_hashes;
	struct task_lock loading_dead;
};

/* Of a topic or a group. */
#define NAMES_OF(it)                                                                         \
	((struct names){ .message = (it)->type, .former = FORMER_NAMES_OF(&(it)->declared) })

#define topics_walk(it, self) list_walk(it, &(self)->topics, struct topic, node)
#define groups_walk(it, self) list_walk(it, &(self)->groups, struct group, node)
#define lanes_walk(it, group) list_walk(it, &(group)->lanes, struct lane, node)

/* ---- catalog.c: topics and groups, in memory and on the disk ---- */

int catalog_load(struct stream *self, struct cell_call *call);
void catalog_deinit(struct stream *self);
/* From now on, the cell starts with its node. */
int catalog_deploy(struct stream *self, struct cell_call *call);
/* By the names in the logs; alias.h finds them by all names. NULL if there is none. */
struct topic *topic_find(const struct stream *self, const char *name);
struct group *group_find(const struct stream *self, const char *topic, const char *name);
/* With the lock `catalog`: store DECLARED, and then use it. The topic or group may be new. */
int topic_store(struct stream *self, struct cell_call *call,
		const struct stream_topic *declared);
int group_store(struct stream *self, struct cell_call *call,
		const struct topics_group *declared);
/* Whether a program has ever subscribed with it here. A build alone does not count. */
static inline bool group_has_run(const struct group *group)
{
	return *group->declared.method || group->declared.n_former_methods;
}
/* Store `lost`, `may_have_lost` and `has_begun`. It takes the lock. */
int group_save(struct group *group, struct cell_call *call);
struct log *topic_log(struct stream *self, const struct topic *topic);
/* Make sure that its log has it, and set `partitions`. */
int topic_ensure(struct stream *self, struct cell_call *call, struct topic *topic);
/* The same, but it also learns of partitions that were added since. */
int topic_refresh(struct stream *self, struct cell_call *call, struct topic *topic);

/* ---- declare.c: who may declare what, and which changes are safe ---- */

struct declaring {
	const char *by;  /* a cell, or a program */
	bool is_trusted; /* the node's owner, or a build */
	bool is_build;
	bool is_learned; /* from another node */
	bool replicates; /* whatever the settings say, and with the messages that it has */
	bool renames;    /* a release has given the topic's aliases */
	bool only_checks;
	const struct ops_release *release; /* that declares it; or NULL */
	/* The message of a subscriber that starts, or NULL. */
	const struct schema_message *type;
	const char *change, *warning; /* results, for people; or NULL */
};

/* If R is 0, log the results of HOW. Returns R. */
int declared_log(const struct declaring *how, int r);
int topic_declare(struct stream *self, struct cell_call *call, const struct stream_topic *in,
		  struct declaring *how);
int group_declare(struct stream *self, struct cell_call *call, const struct topics_group *in,
		  struct declaring *how);
/* Add the fields of IN to NEXT, which will replace OLD or is new. Never waits. */
int topic_fields_update(struct cell_call *call, const struct topic *old,
			const struct stream_topic *in, struct declaring *how,
			struct stream_topic *next);
/* Give NEXT, which will replace OLD or is new, the former names of TYPE. Never waits. */
int group_inherit(struct stream *self, struct cell_call *call, const struct group *old,
		  const struct schema_message *type, struct topics_group *next);
/* 0 if GROUP, whose message is TYPE or unknown, can read TOPIC. Never waits. */
int group_check_fit(const struct topic *topic, struct cell_call *call,
		    const struct topics_group *group, const struct schema_message *type);
/* Its log must hear of new settings, and its groups may have to read from another log. */
void topic_renew(struct stream *self, struct cell_call *call, struct topic *topic);
/* A build has shown RENAME. TOPIC keeps it for the JSON that it has. */
int topic_note_rename(struct stream *self, struct cell_call *call, const struct topic *topic,
		      struct stream_rename rename);
/* 0, or CELL_PERMISSION_DENIED. */
int topic_check_writer(const struct topic *topic, struct cell_call *call, const char *cell);
int topic_check_reader(const struct topic *topic, struct cell_call *call, const char *cell);

/* ---- group.c: a group's life ---- */

/* Deliver, unless it does already, is dropped or is withdrawn. Never waits. */
void group_start(struct group *group);
/* Its cell or its settings are new: start it, and try again now. Never waits. */
void group_resume(struct group *group);
/* Restart it if its topic has another log now. Its position in the former one is then final.
 */
int group_switch(struct group *group, struct cell_call *call);
/* Restart it if it has become a broadcast group, or has stopped being one. */
int group_renew(struct group *group, struct cell_call *call);
/* With the lock `control`: let its handlers end, and store its positions. */
void group_stop(struct group *group, struct cell_call *call);
int group_seek(struct group *group, struct cell_call *call, const struct stream_seeking *in);
int group_drop(struct group *group, struct cell_call *call);
/* Store these two flags of `declared`, and stop a group that is withdrawn. */
int group_withdraw(struct group *group, struct cell_call *call, bool is_withdrawn,
		   bool is_released);
/* Keep CALL's error as a trouble if R is negative; else clear the trouble. Returns R. */
int group_note(struct group *group, enum group_trouble trouble, struct cell_call *call,
	       int r);

/* ---- lane.c: reading, and storing positions ---- */

/* Both need the lock `steering`. */
int lanes_start(struct group *group, struct cell_call *call);
void lanes_stop(struct group *group, struct cell_call *call);
/* Its schedule has changed: read and commit as needed. Never waits. */
void lane_proceed(struct lane *lane);

/* ---- deliver.c ---- */

enum outcome {
	OUTCOME_DONE,
	OUTCOME_FAILED,
	OUTCOME_CRASHED,  /* the instance ended under the call */
	OUTCOME_BROKEN,   /* no attempt can succeed */
	OUTCOME_UNREACHED /* the message is not to blame */
};

struct attempt {
	uint32_t number; /* from 1 */
	bool may_repeat; /* an earlier lane may have tried the message */
	/* A result: the cell may have handled it. It stays as it is if no handler was
	 * reached. */
	bool is_unanswered;
};

/* The time of pauses and retries. A test's clock moves it. */
uint64_t deliver_now_ms(void);
/* Start all deliveries that may run now. Never waits. USERDATA is the group. */
void deliver_due(void *userdata);
/* For cell_on_instance(), with the struct stream. */
struct core_instance_info;
void deliver_on_instance(void *userdata, const struct core_instance_info *info, const char *);
/* RECORD as the group's method takes it. Unless that is done, CALL has the error. */
enum outcome deliver_request(struct group *group, struct cell_call *call,
			     const struct stream_record *record,
			     struct cell_bytes *ret_request);
/* One attempt. Unless it is done, CALL has the error. */
enum outcome deliver_once(struct group *group, struct cell_call *call,
			  const struct stream_record *record, struct attempt *attempt);
/* The same for one INSTANCE on this node; 0 = any, or the test. */
enum outcome deliver_to(struct group *group, struct cell_call *call, uint64_t instance,
			const struct stream_record *record, struct attempt *attempt);
/* What makes RECORD unique in its topic. Returns OUT. */
char *deliver_id(const struct stream_record *record, char out[static RECORD_TEXT_MAX + 1]);

/* ---- dead.c: dead letters ---- */

/* Make RECORD a dead letter, with CALL's error as the reason. */
int dead_add(struct lane *lane, struct cell_call *call, const struct stream_record *record,
	     const struct attempt *last);
/* The offsets in `dead_topic` of the letters that wait. Also sets `n_dead`. */
int dead_bounds(struct group *group, struct cell_call *call, struct log_bounds *ret_bounds);
int dead_redrive(struct group *group, struct cell_call *call,
		 const struct stream_redriving *in, struct stream_redriven *out);

/* ---- leftovers.c: messages that stay in a former log after a change of stream.conf ---- */

/* Look for them. It fails if a server would hide unread messages of the embedded log. */
int leftovers_start(struct stream *self, struct cell_call *call);
/* Remember that GROUP uses its present log. */
int leftovers_note_use(struct group *group, struct cell_call *call);
/* Stop reporting those that GROUP has now. */
int leftovers_accept(struct group *group, struct cell_call *call);

/* ---- the others ---- */

/* retention.c: a task that drops old messages. USERDATA is the struct stream. */
void retention_task(struct cell_call *call, void *userdata);
/* The topic NAME has a new message. */
void retention_note(struct stream *self, const char *name);

/* release.c */
int release_serve(struct stream *self, struct cell_call *call);
/* Whether a release decides about the groups of CELL, or about one that will pass to it. */
bool release_has_groups(struct stream *self, const char *cell);

/* inventory.c */
int inventory_serve(struct stream *self, struct cell_call *call);

/* report.c */
/* The number of messages that TOPIC keeps, and the sum of its partitions' ends. */
int topic_count(struct stream *self, struct cell_call *call, struct topic *topic,
		uint64_t *ret_messages, uint64_t *ret_end);
int report_topics(struct cell_call *call, void *self, const struct stream_name *in,
		  struct stream_topic_list *out);
int report_lag(struct cell_call *call, void *self, const struct stream_name *in,
	       struct stream_group_list *out);
void report_health(struct cell_call *call, void *self);

/* settle.c */
int settle_serve(struct cell_call *call, void *self, struct stream_settled *out);

/* rpc.c */
int rpc_serve(struct stream *self, struct cell_call *call);
/* The calling cell: "CELL", or "CELL@NODE" of another node. "" for a program outside. */
int rpc_caller(struct stream *self, struct cell_call *call, const char **ret_name);
/* 0 if the caller is the owner of a test's node. */
int rpc_check_test(struct cell_call *call);
/* The topic that a person has named, or CELL_NOT_FOUND with advice. */
int rpc_topic(struct stream *self, struct cell_call *call, const char *name,
	      struct topic **ret_topic);
/* An id that no other record has, in CALL. */
const char *rpc_new_id(struct stream *self, struct cell_call *call);

/* macros.c */
extern const struct cell_kit stream_kit;
