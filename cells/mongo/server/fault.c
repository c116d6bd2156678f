#include "fault.h"

#include "../document/path.h"
#include "violation.h"

/* That of MongoDB 5.0, the first that reads snapshots outside of transactions. */
#define WIRE_VERSION_MIN 13

static int status_of(uint32_t code)
{
	switch (code) {
	case FAULT_UNAUTHORIZED: return CELL_PERMISSION_DENIED;
	case FAULT_AUTHENTICATION_FAILED: return CELL_UNAUTHENTICATED;
	case FAULT_LOCK_TIMEOUT:
	case FAULT_CURSOR_NOT_FOUND:
	case FAULT_WRITE_CONFLICT:
	case FAULT_QUERY_PLAN_KILLED:
	case FAULT_SNAPSHOT_TOO_OLD:
	case FAULT_SNAPSHOT_UNAVAILABLE: return CELL_ABORTED;
	case FAULT_TRANSACTION_TOO_LARGE:
	case FAULT_TOO_LARGE_FOR_CACHE:
	case FAULT_OBJECT_TOO_LARGE:
	case FAULT_OUT_OF_DISK_SPACE: return CELL_RESOURCE_EXHAUSTED;
	case FAULT_HOST_UNREACHABLE:
	case FAULT_MAX_TIME_EXPIRED:
	case FAULT_SHUTDOWN_IN_PROGRESS:
	case FAULT_MAJORITY_NOT_AVAILABLE:
	case FAULT_PRIMARY_STEPPED_DOWN:
	case FAULT_EXCEEDED_TIME_LIMIT:
	case FAULT_NOT_WRITABLE_PRIMARY:
	case FAULT_INTERRUPTED_AT_SHUTDOWN:
	case FAULT_INTERRUPTED:
	case FAULT_REPLICA_STATE_CHANGE:
	case FAULT_NOT_PRIMARY:
	case FAULT_NOT_PRIMARY_OR_SECONDARY: return CELL_UNAVAILABLE;
	default: return CELL_FAILED_PRECONDITION;
	}
}

static int server_fail(const struct fault *fault, const char *text, struct cell_error *err)
{
	int status = status_of(fault->code);

	/* The server's text has the values, which may be secret. */
	if (fault->code == FAULT_DUPLICATE_KEY)
		return cell_fail(err, CELL_ALREADY_EXISTS,
				 "two documents have the same values in a unique index");
	if (fault->is_transient && status != CELL_UNAVAILABLE)
		status = CELL_ABORTED;
	return cell_fail(err, status, "MongoDB: %s (code %u)", text, fault->code);
}

static int client_fail(const bson_error_t *error, struct cell_error *err)
{
	if (error->domain == MONGOC_ERROR_CLIENT &&
	    error->code == MONGOC_ERROR_CLIENT_AUTHENTICATE)
		return cell_fail(err, CELL_UNAUTHENTICATED,
				 "cannot log in to MongoDB; check the user, the password and "
				 "authSource in mongo.conf: %s",
				 error->message);
	if (error->domain == MONGOC_ERROR_SERVER_SELECTION)
		return cell_fail(err, CELL_UNAVAILABLE,
				 "MongoDB has no primary in reach; see cell-mongo(8): %s",
				 error->message);
	return cell_fail(err, CELL_UNAVAILABLE, "MongoDB: %s", error->message);
}

int fault_judge(struct fault *fault, const bson_error_t *error, const bson_t *reply,
		struct cell_error *err)
{
	char why[VIOLATION_SIZE];
	bson_iter_t info;

	*fault = (struct fault){ 0 };
	if (bson_has_field(reply, "writeConcernError") ||
	    mongoc_error_has_label(reply, "UnknownTransactionCommitResult"))
		return cell_fail(
			err, CELL_UNAVAILABLE,
			"a majority of MongoDB's members has not confirmed the write");
	fault->is_transient = mongoc_error_has_label(reply, "TransientTransactionError");
	if (error && error->domain != MONGOC_ERROR_SERVER)
		return client_fail(error, err);
	if (error) {
		fault->code = error->code;
		return server_fail(fault, error->message, err);
	}
	if (!bson_has_field(reply, "writeErrors.0"))
		return 0;
	fault->code = (uint32_t)doc_integer(reply, "writeErrors.0.code");
	if (fault->code == FAULT_VALIDATION_FAILED &&
	    doc_find(reply, "writeErrors.0.errInfo", &info) && violation_print(why, &info))
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "%s of the collection's validator", why);
	return server_fail(fault, doc_text(reply, "writeErrors.0.errmsg"), err);
}

int fault_judge_server(const bson_t *hello, struct cell_error *err)
{
	if (doc_integer(hello, "maxWireVersion") < WIRE_VERSION_MIN)
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "this MongoDB is too old: upgrade it to 5.0 or later");
	if (strcmp(doc_text(hello, "msg"), "isdbgrid") == 0)
		return cell_fail(
			err, CELL_FAILED_PRECONDITION,
			"this MongoDB is a sharded cluster: name a replica set in mongo.conf");
	if (bson_has_field(hello, "setName"))
		return 0;
	/* A member also says so while it starts. A resent commit must not count as refused.
	 */
	if (bson_has_field(hello, "isreplicaset"))
		return cell_fail(
			err, CELL_UNAVAILABLE,
			"MongoDB's replica set has no members yet: run `mongosh --eval 'rs.initiate()'`");
	return cell_fail(
		err, CELL_FAILED_PRECONDITION,
		"MongoDB has transactions only in a replica set: restart mongod with "
		"`--replSet rs0`, and run `mongosh --eval 'rs.initiate()'`");
}
