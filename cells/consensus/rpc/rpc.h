/* The methods of clients, of the node's owner, and those that members ask a leader. */
#pragma once

#include "../consensus.h"

#include "logs.cell.h"

/* Serve them all. Returns what cell_serve() does. */
int rpc_serve(struct consensus *consensus);

/* ---- for the files of this folder, and for place/mover.c ---- */

extern const struct kv_key_value_handlers rpc_key_value_handlers;
extern const struct kv_cluster_handlers rpc_cluster_handlers;
extern const struct logs_handlers rpc_logs_handlers;

/* 0 for the node's owner, and for a consensus cell that forwards an owner's call. */
int rpc_check_owner(struct cell_call *call);

/* The status of a stream that has no end of its own, and that ERR has ended. */
int rpc_end_stream(struct cell_call *call, int err);

/* The named log NUMBER, if it is the caller's or MAY_BE_FOREIGN. As proto/logs.proto says. */
int rpc_find_log(struct consensus *consensus, struct cell_call *call, uint64_t number,
		 bool may_be_foreign, struct named_log **ret_log);
/* The same for a log of the caller that this member must hold. */
int rpc_find_held_log(struct consensus *consensus, struct cell_call *call, uint64_t number,
		      struct named_log **ret_log);

/* Carry out LISTING, which may be NULL; then this member's catalog is up to date. */
int rpc_update_catalog(struct consensus *consensus, struct cell_call *call,
		       const struct consensus_listing *listing);
/* Call Leader.Vacate. */
int rpc_ask_vacate(struct consensus *consensus, struct cell_call *call, uint64_t member);

/* ERR; but if a leader lacks the method that was called, an error that says what to do. */
int rpc_advise_upgrade(struct cell_call *call, int err);

/* Handlers whose table is in another file. */
int rpc_open(struct cell_call *call, void *self, const struct logs_name *in,
	     struct logs_log *out);
int rpc_locate(struct cell_call *call, void *self, const struct logs_name *in,
	       struct logs_location *out);
int rpc_find(struct cell_call *call, void *self, const struct logs_name *in,
	     struct logs_location *out);
int rpc_seek(struct cell_call *call, void *self, const struct consensus_search *in,
	     struct logs_location *out);
int rpc_register(struct cell_call *call, void *self, const struct consensus_listing *in,
		 struct consensus_listed *out);
int rpc_vacate(struct cell_call *call, void *self, const struct consensus_claim *in,
	       struct consensus_listed *out);
int rpc_place(struct cell_call *call, void *self, const struct logs_placing *in,
	      struct logs_done *out);
int rpc_list(struct cell_call *call, void *self, const struct logs_list_request *in,
	     struct logs_log_list *out);
int rpc_drop(struct cell_call *call, void *self, const struct logs_log *in,
	     struct logs_done *out);
int rpc_yield(struct cell_call *call, void *self, const struct consensus_claim *in,
	      struct consensus_yielded *out);
int rpc_follow(struct cell_call *call, void *self, const struct logs_position *in,
	       struct logs_batch_sink *out);
int rpc_range(struct cell_call *call, void *self, const struct kv_range_request *in,
	      struct kv_range_reply *out);
int rpc_watch(struct cell_call *call, void *self, const struct kv_watch_request *in,
	      struct kv_changes_sink *out);
int rpc_backup(struct cell_call *call, void *self, const struct kv_backup_request *in,
	       struct kv_piece_sink *out);
int rpc_restore(struct cell_call *call, void *self, struct kv_piece_source *in,
		struct kv_restored *out);
