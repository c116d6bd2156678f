/* The state of the cell, and what its files offer each other. */
#pragma once

#include "record.h"
#include "seal.h"

#include <cell/internal/condition.h>
#include <cell/internal/membership.h>
#include <cell/internal/watchers.h>
#include <cell/macro.h>

#define SECRETS_MAX 1024
/* Refused reads that `cell health` remembers, and for how long after the last try. */
#define REFUSALS_MAX    16
#define REFUSAL_KEPT_MS (10 * 60 * 1000)

/* Why there is no value. All zero: there is no trouble. */
struct trouble {
	enum secret_reason reason;
	struct cell_error error;
};

/* A secret. Any wait may change or free it, so look it up again afterwards. */
struct entry {
	struct list node;
	struct cell_arena arena;     /* of RECORD */
	struct secret_record record; /* without its value */
	uint8_t *value;              /* NULL: not known */
	size_t len;
	uint64_t generation; /* rises with each new value */
	struct trouble trouble;
	/* The instances that have read it. They keep the last value while Vault fails. */
	uint64_t *readers;
	size_t n_readers;
};

struct refusal {
	char cell[CELL_NAME_MAX + 1], name[CELL_NAME_MAX + 1];
	bool is_unnamed; /* by the manifest */
	uint64_t at_ms;  /* 0: the slot is free */
};

/* An open call of Hold. */
struct holder {
	struct list node;
	const char *cell;
	const struct secret_kept *held;
};

struct secrets {
	struct cell_call *root;
	const char *folder;
	const char *credentials; /* lines "NAME HEX" */
	struct keys keys;
	bool has_key_file;   /* else systemd has the master key */
	struct list entries; /* by name */
	size_t n_entries;
	uint64_t generation;
	struct watchers watchers; /* of any change */
	struct list watches;      /* the open calls of Watch */
	struct condition sent;    /* one of them has sent a value, or has ended */
	struct list holders;

	struct cell_arena settings_arena;
	struct secret_settings settings;
	struct refusal refusals[REFUSALS_MAX];
	struct membership membership; /* the other servers, and the nodes with copies */
	struct vault_state {
		struct cell_event news;
		bool has_task;
		uint64_t token_due_ms;
		uint64_t token_ends_ms; /* 0: it lasts, or can be renewed */
		struct trouble trouble; /* with the token */
	} vault;
};

extern const struct secret_handlers secret_handlers;
extern const struct cell_macro_provider secret_provider;

/* --- store.c: changes are on the disk when they return, and wake the watchers --- */

int store_open(struct secrets *secrets, struct cell_call *call);
/* The first and the last step of that, for another FOLDER. */
void store_init(struct secrets *secrets, const char *folder);
int store_load(struct secrets *secrets, struct cell_call *call);
void store_close(struct secrets *secrets);
/* Returns the fault of the master key's file, in ARENA; or NULL. */
const char *store_key_trouble(const struct secrets *secrets, struct cell_arena *arena);
struct entry *store_find(const struct secrets *secrets, const char *name);
/* The same, but NULL for one that is removed. */
struct entry *store_find_live(const struct secrets *secrets, const char *name);
/* Create, replace or delete RECORD's entry. Without a value, the same source keeps its last.
 */
int store_put(struct secrets *secrets, struct cell_call *call,
	      const struct secret_record *record);
/* Give ENTRY a value in memory only. Returns whether that is a new one. */
bool store_hold(struct secrets *secrets, struct entry *entry, struct cell_bytes value);
int store_put_settings(struct secrets *secrets, struct cell_call *call,
		       const struct secret_settings *settings);

/* --- rotate.c: none of these waits, so no call sees half of the work --- */

/* Seal all files under a new master key. */
int rotation_run(struct secrets *secrets, struct cell_call *call);
bool rotation_is_begun(const struct secrets *secrets, struct cell_arena *arena);
/* Finish a rotation that has begun, if there is one. */
int rotation_finish(struct secrets *secrets, struct cell_call *call);

/* --- credentials.c --- */

/* Take what cell-sandbox has passed on. The text lives in CALL, and is "" without systemd. */
int credentials_open(struct cell_call *call, const char **ret_text);
/* The value of the credential NAME in ARENA; `at` is NULL if there is none. */
struct cell_bytes credentials_find(const char *text, const char *name,
				   struct cell_arena *arena);

/* --- access.c --- */

/* Keep TROUBLE as CALL's error, with its Failure. Returns its code. */
int trouble_return(struct cell_call *call, const struct trouble *trouble);
int trouble_set(struct trouble *trouble, enum secret_reason reason, int code,
		const char *format, ...) __attribute__((format(printf, 4, 5)));
/* 0 if the owner lets CELL read NAME; else why not. CELL NULL is the owner. */
int access_judge(const struct secrets *secrets, const char *cell, const char *name,
		 struct trouble *ret_trouble);
/* Whether the caller is the front door, and NAME is one that it may keep. */
bool access_may_keep(struct cell_call *call, const char *name);
/* What to say if the manifest of CELL does not name NAME. */
int access_unnamed(const char *cell, const char *name, struct trouble *ret_trouble);
/* 0 if the caller is a cell of this node, and its manifest names NAME. May wait. */
int access_check_named(struct cell_call *call, const char *name);
int access_get(struct cell_call *call, void *self, const struct secret_name *in,
	       struct secret_value *out);
int access_watch(struct cell_call *call, void *self, const struct secret_name *in,
		 struct secret_value_sink *out);
int access_check(struct cell_call *call, void *self);
/*
 * Wait until each Watch of NAME has sent its last change, but not until that is read. False
 * if that takes too long.
 */
bool access_flush(struct cell_call *call, struct secrets *secrets, const char *name);

/* --- holders.c --- */

int holders_hold(struct cell_call *call, void *self, const struct secret_kept *in,
		 struct common_empty_sink *out);
/* Why HOLDER's value is not the right one, in ARENA; or NULL. */
const char *holder_trouble(const struct secrets *secrets, const struct holder *holder,
			   struct cell_arena *arena);

/* --- copies.c --- */

/* Follow the servers, and compare all copies in the background: ours may be a backup. */
int copies_start(struct secrets *secrets, struct cell_call *call);
/* 0 if the caller is the cell secret of another member. Then open what it has sealed. */
int copies_open(struct cell_call *call, const struct secrets *secrets,
		const struct secret_sealed *in, struct secret_record *ret_copy);
/* Bring all nodes of one secret up to date, in the background. */
void copies_send(struct secrets *secrets, const struct secret_record *record);
/* Whether a node has not been tried since NAME changed. */
bool copies_are_under_way(const struct secrets *secrets, const char *name);
/* Why a node is behind with NAME, in ARENA; or NULL. */
const char *copies_trouble(const struct secrets *secrets, const char *name,
			   struct cell_arena *arena);
int copies_resend(struct cell_call *call, void *self);
int copies_get_key(struct cell_call *call, void *self, struct secret_key *out);
int copies_put(struct cell_call *call, void *self, const struct secret_sealed *in);

/* --- shared.c --- */

int shared_put(struct cell_call *call, void *self, const struct secret_sealed *in);

/* --- vault.c: all but the first wait --- */

/* Check the token and all values now, and from then on, if there is a Vault. */
void vault_start(struct secrets *secrets);
/* 0 if VAULT takes its token. */
int vault_try(struct cell_call *call, const struct secret_vault *vault);
/* The value at PLACE, in CALL. */
int vault_read(struct cell_call *call, const struct secrets *secrets, const char *place,
	       struct cell_bytes *ret_value, struct trouble *ret_trouble);
/* Bring the value or the trouble of NAME up to date. */
void vault_refresh(struct cell_call *call, struct secrets *secrets, const char *name);

/* --- health.c --- */

/* What is wrong with ENTRY, in ARENA; "" if nothing. */
const char *health_of(const struct secrets *secrets, const struct entry *entry,
		      struct cell_arena *arena);
/* Set the troubles of OUT, in CALL. */
int health_list(struct cell_call *call, const struct secrets *secrets,
		struct secret_listing *out);
void health_update(struct cell_call *call, void *self);

/* ---- former.c ---- */

/* Take the secrets that the node had before a restore. Call it after store_open(). */
int former_take(struct secrets *secrets, struct cell_call *call);
