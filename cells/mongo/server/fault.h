/* The errors of MongoDB and libmongoc as statuses, by their codes and labels. Pure. */
#pragma once

#include <cell/error.h>
#include <mongoc/mongoc.h>

/* The server's codes that mean something here. */
enum fault_code {
	FAULT_HOST_UNREACHABLE = 6,
	FAULT_UNAUTHORIZED = 13,
	FAULT_AUTHENTICATION_FAILED = 18,
	FAULT_LOCK_TIMEOUT = 24,
	FAULT_NAMESPACE_NOT_FOUND = 26,
	FAULT_INDEX_NOT_FOUND = 27,
	FAULT_CURSOR_NOT_FOUND = 43,
	FAULT_NAMESPACE_EXISTS = 48,
	FAULT_MAX_TIME_EXPIRED = 50,
	FAULT_INDEX_OPTIONS_CONFLICT = 85,
	FAULT_INDEX_KEY_SPECS_CONFLICT = 86,
	FAULT_SHUTDOWN_IN_PROGRESS = 91,
	FAULT_WRITE_CONFLICT = 112,
	FAULT_VALIDATION_FAILED = 121,
	FAULT_MAJORITY_NOT_AVAILABLE = 134,
	FAULT_QUERY_PLAN_KILLED = 175,
	FAULT_PRIMARY_STEPPED_DOWN = 189,
	FAULT_SNAPSHOT_TOO_OLD = 239,
	FAULT_SNAPSHOT_UNAVAILABLE = 246,
	FAULT_TRANSACTION_TOO_LARGE = 257,
	FAULT_EXCEEDED_TIME_LIMIT = 262,
	FAULT_TOO_LARGE_FOR_CACHE = 388,
	FAULT_NOT_WRITABLE_PRIMARY = 10107,
	FAULT_OBJECT_TOO_LARGE = 10334,
	FAULT_DUPLICATE_KEY = 11000,
	FAULT_INTERRUPTED_AT_SHUTDOWN = 11600,
	FAULT_INTERRUPTED = 11601,
	FAULT_REPLICA_STATE_CHANGE = 11602,
	FAULT_NOT_PRIMARY = 13435,
	FAULT_NOT_PRIMARY_OR_SECONDARY = 13436,
	FAULT_OUT_OF_DISK_SPACE = 14031,
};

struct fault {
	uint32_t code;     /* the server's; 0 if it did not answer */
	bool is_transient; /* the transaction has changed nothing, and may run again */
};

/*
 * Judge the REPLY of a command. ERROR is libmongoc's, or NULL if it saw none: a reply can
 * still have errors of writes. Sets *FAULT, and returns 0 or a status. CELL_UNAVAILABLE: it
 * is not known whether the command took effect.
 */
int fault_judge(struct fault *fault, const bson_error_t *error, const bson_t *reply,
		struct cell_error *err);

/* 0 if the server that gave the reply HELLO can keep tables; else an error with advice. */
int fault_judge_server(const bson_t *hello, struct cell_error *err);
