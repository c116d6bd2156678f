/*
 * A cell's own facts, for its handler of Checks.Report in proto/ops_checks.proto.
 * cells/secret/checks.c is a small example. Nothing here waits.
 *
 * Texts must be static, or come from checks_text().
 */
#pragma once

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <ops_checks.cell.h>

/* A reply that is being filled. */
struct checks {
	struct cell_call *call;
	struct ops_check_report *out;
	int err; /* the first failure, which the handler returns */
};

/* Returns 0, or CELL_PERMISSION_DENIED if the peer of CALL may not ask. */
static inline int checks_permit(struct cell_call *call)
{
	if (cell_call_peer(call)->is_owner || cell_call_peer(call)->is_observer)
		return 0;
	return cell_refuse(call, CELL_PERMISSION_DENIED,
			   "only the node's owner and its observers may run checks");
}

/* Returns the same. */
static inline int checks_begin(struct checks *checks, struct cell_call *call,
			       struct ops_check_report *out)
{
	*checks = (struct checks){ .call = call, .out = out };
	return checks_permit(call);
}

static inline const char *checks_text_(struct checks *checks, const char *text)
{
	if (text)
		return text;
	checks->err = no_memory(cell_error_slot(checks->call), "a check");
	return "";
}

/* printf into the call's arena. Never NULL. */
#define checks_text(checks, ...)                                                             \
	checks_text_(checks, cell_arena_printf(cell_arena((checks)->call), __VA_ARGS__))

static inline void checks_add_finding(struct checks *checks, struct ops_finding finding)
{
	if (!checks->err)
		checks->err = cell_append(checks->call, checks->out->n_findings,
					  checks->out->findings, finding);
}

static inline void checks_fail(struct checks *checks, const char *check, const char *reason,
			       const char *remedy)
{
	checks_add_finding(checks, (struct ops_finding){ .check = check,
							 .is_failure = true,
							 .reason = reason,
							 .remedy = remedy });
}

static inline void checks_unknown(struct checks *checks, const char *check,
				  const char *reason, const char *remedy)
{
	checks_add_finding(checks, (struct ops_finding){ .check = check,
							 .reason = reason,
							 .remedy = remedy });
}

static inline void checks_add_resource(struct checks *checks, struct ops_resource resource)
{
	if (!checks->err)
		checks->err = cell_append(checks->call, checks->out->n_resources,
					  checks->out->resources, resource);
}

static inline void checks_add_upload(struct checks *checks, struct ops_upload upload)
{
	if (!checks->err)
		checks->err = cell_append(checks->call, checks->out->n_uploads,
					  checks->out->uploads, upload);
}
