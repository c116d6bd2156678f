#include "request.h"

#include "rpc/serve.h"

#include <cell/cell.h>
#include <cell/internal/table/increment.h>
#include <celldb.cell.h>
#include <logs.cell.h>
#include <move.cell.h>
#include <query.cell.h>
#include <replica.cell.h>
#include <shard.cell.h>
#include <split.cell.h>
#include <string.h>
#include <upkeep.cell.h>

const struct operation operations[OP_END] = {
	[OP_GET] = { "get", &table_get_request_type, &table_get_reply_type,
		     .serve = serve_get },
	[OP_COUNT] = { "count", &table_scan_request_type, &table_counted_type,
		       .serve = serve_count },
	[OP_SCAN] = { "scan", &table_scan_request_type, &table_rows_type, serve_scan,
		      .is_stream = true },
	[OP_WATCH] = { "watch", &table_watch_request_type, &table_changes_type, serve_watch,
		       .is_stream = true },
	[OP_QUERY] = { "query", &query_request_type, &query_item_type, serve_query,
		       .is_stream = true },
	[OP_COMMIT] = { "commit", &table_commit_request_type, &table_committed_type,
			serve_commit, .is_write = true },
	[OP_PREPARE] = { "prepare", &table_prepare_request_type, &table_prepared_type,
			 serve_prepare, .is_write = true },
	[OP_DECIDE] = { "decide", &table_decision_type, &table_decided_type, serve_decide,
			.is_write = true },
	[OP_PART] = { "part", &split_part_type, &split_promise_type, serve_part,
		      .is_write = true },
	[OP_SETTLE] = { "settle", &table_decision_type, &table_decided_type, serve_decide,
			.is_write = true },
	[OP_FENCE] = { "fence", &split_tokens_type, &split_tokens_type, serve_fence,
		       .is_write = true },
	[OP_NEXT] = { "next", &table_next_request_type, &table_next_reply_type, serve_next,
		      .is_write = true },
	[OP_TAKE_TURN] = { "take-turn", &table_turn_type, &table_turned_type, serve_turn,
			   .is_write = true },
	[OP_LEAVE_TURN] = { "leave-turn", &table_turn_type, &table_turned_type, serve_turn,
			    .is_write = true },
	[OP_LIST] = { "list", &celldb_tables_query_type, &celldb_table_list_type,
		      .serve = serve_list },
	[OP_DESCRIBE] = { "describe", &celldb_table_name_type, &celldb_table_description_type,
			  .serve = serve_describe },
	[OP_DROP] = { "drop", &celldb_drop_request_type, &celldb_dropped_type, serve_drop,
		      .is_write = true },
	[OP_FIND] = { "find", &table_table_ref_type, &replica_found_type,
		      .serve = serve_find },
	[OP_PAST] = { "past", &table_table_ref_type, &replica_past_type,
		      .serve = serve_past },
	[OP_ALTER] = { "alter", &macro_provision_request_type, &replica_altered_type,
		       serve_alter, .is_write = true },
	[OP_BACKFILL] = { "backfill", &celldb_backfill_request_type,
			  &celldb_backfill_reply_type, serve_backfill, .is_write = true },
	[OP_HISTORY] = { "history", &celldb_history_request_type, &celldb_history_item_type,
			 serve_history, .is_stream = true },
	[OP_COMMIT_RESTRICTED] = { "commit-restricted", &table_commit_request_type,
				   &table_committed_type, serve_commit_restricted,
				   .is_write = true },
	[OP_MARKS] = { "marks", &move_marks_type, &move_marks_type, .serve = serve_marks },
	[OP_MARKING] = { "marking", &move_marking_type, &move_marks_type, serve_marking,
			 .is_write = true },
	[OP_HEAD] = { "head", &replica_head_type, &replica_head_type,
		      .serve = serve_position },
	[OP_SHARD_DECLARATION] = { "shard-declaration", &table_table_ref_type,
				   &shard_declaration_type,
				   .serve = serve_shard_declaration },
	[OP_SHARD_STATE] = { "shard-state", &shard_state_type, &shard_state_type,
			     .serve = serve_shard_state },
	[OP_SHARD_PLAN] = { "shard-plan", &shard_change_type, &shard_plan_type,
			    .serve = serve_shard_plan },
	[OP_SHARD_STEP] = { "shard-step", &shard_step_type, &shard_state_type,
			    serve_shard_step, .is_write = true },
	[OP_SHARD_CUTS] = { "shard-cuts", &shard_cut_request_type, &shard_cuts_type,
			    serve_shard_cuts, .is_write = true },
	[OP_SHARD_NUMBERS] = { "shard-numbers", &shard_numbers_request_type,
			       &shard_numbers_type, serve_shard_numbers, .is_write = true },
	[OP_SHARD_TAKEN] = { "shard-taken", &shard_numbers_request_type, &shard_numbers_type,
			     .serve = serve_shard_taken },
	[OP_SHARD_PLACE] = { "shard-place", &logs_name_type, &logs_done_type,
			     serve_shard_place, .is_write = true },
	[OP_AUDIT] = { "audit", &upkeep_done_type, &upkeep_audit_type, serve_audit,
		       .is_write = true },
	[OP_ROTATE] = { "rotate", &upkeep_done_type, &celldb_rotated_type, serve_rotate,
			.is_write = true },
	[OP_PRUNE] = { "prune", &upkeep_done_type, &upkeep_done_type, serve_prune,
		       .is_write = true },
	[OP_HOLD] = { "hold", &upkeep_hold_type, &upkeep_held_type, serve_hold,
		      .is_write = true },
	[OP_DUMP] = { "dump", &upkeep_dump_request_type, &celldb_chunk_type, serve_dump,
		      .is_stream = true },
};

int stream_sink_send(struct sink *sink, const void *item)
{
	return cell_stream_send(cell_container_of(sink, struct stream_sink, sink)->stream,
				item);
}

/* A commit with patches has a name of its own. So an older celldb asks for an upgrade. */
#define PATCHES_NAME "SQL UPDATE"

const char *request_name(const struct request *request)
{
	const struct table_commit_request *commit = request->in;

	for (size_t i = 0; request->op == OP_COMMIT && i < commit->n_writes; i++)
		if (write_is_patch(&commit->writes[i]))
			return PATCHES_NAME;
	return operations[request->op].name;
}

enum op op_by_name(const char *name)
{
	enum op op = 0;

	if (strcmp(name, PATCHES_NAME) == 0)
		return OP_COMMIT;
	while (op < OP_END && strcmp(operations[op].name, name) != 0)
		op++;
	return op;
}
