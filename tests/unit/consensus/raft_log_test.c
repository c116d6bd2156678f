/* Replication and snapshots. "etcd:" names the scenario of etcd-io/raft with that meaning. */
#include "raft_scene.h"

static void tell(unsigned id, enum raft_event_kind kind, unsigned about)
{
	ck_assert_int_eq(member_step(M(id), &(struct raft_event){ kind, .member = about }),
			 0);
	settle();
}

SCENE(a_commit_costs_no_message_unless_it_is_announced)
{
	begin(3, 3);
	propose(1, 1);
	ck_assert_uint_eq(M(1)->applied, 2);
	ck_assert_uint_eq(N_SENT(2, APPEND) + N_SENT(2, HEARTBEAT), 1);
	tell(1, RAFT_ANNOUNCE, 2);
	ck_assert_uint_eq(M(2)->applied, 2);
	ck_assert_uint_eq(M(3)->applied, 1);
	tell(1, RAFT_ANNOUNCE, 0);
	ck_assert_uint_eq(M(3)->applied, 2);
	ck_assert_uint_eq(N_SENT(2, APPEND), 2);
	ck_assert_uint_eq(N_SENT(1, APPEND_REPLY) + N_SENT(1, HEARTBEAT_REPLY), 2);
}

SCENE(the_proposals_of_a_turn_share_a_message)
{
	begin(3, 3);
	cluster.batch_percent = 100;
	propose(1, 100);
	ck_assert_uint_eq(M(1)->applied, 101);
	ck_assert_uint_eq(N_SENT(2, APPEND), 1);
}

SCENE(a_spare_member_gets_batches_and_steps_in_when_it_is_needed)
{
	unsigned spare, needed;

	cluster_init(1, 3, UP_TO(3));
	cluster.config.batch_ns = 20 * MS;
	start();
	for (int i = 0; i < 5; i++)
		propose(1, 1);
	spare = N_SENT(2, APPEND) == 1 ? 2 : 3;
	needed = 5 - spare;
	ck_assert_uint_eq(M(1)->applied, 6);
	ck_assert_uint_eq(N_SENT(spare, APPEND), 1);
	ck_assert_uint_eq(N_SENT(needed, APPEND), 5);

	member_crash(M(needed), 0);
	propose(1, 1);
	ck_assert_uint_eq(M(1)->applied, 6);
	cluster_run(10 * MS);
	ck_assert_uint_eq(M(1)->applied, 7);
	propose(1, 1);
	ck_assert_uint_eq(M(1)->applied, 8);
}

SCENE(a_spare_member_gets_rare_batches_until_a_reader_waits_there)
{
	struct raft_event read = { .kind = RAFT_ANNOUNCE };
	unsigned spare;

	cluster_init(1, 3, UP_TO(3));
	cluster.config.batch_ns = 4 * MS;
	cluster.config.unread_batch_ns = 30 * MS;
	start();
	for (int i = 0; i < 5; i++)
		propose(1, 1);
	spare = N_SENT(2, APPEND) < N_SENT(3, APPEND) ? 2 : 3;
	ck_assert_uint_eq(member_last(M(spare)), 2);

	read.member = spare;
	ck_assert_int_eq(member_step(M(1), &read), 0);
	settle();
	ck_assert_uint_eq(M(spare)->applied, 6);

	for (int i = 0; i < 5; i++)
		propose(1, 1);
	ck_assert_uint_eq(member_last(M(spare)), 6);
	cluster_run(20 * MS);
	ck_assert_uint_eq(M(spare)->applied, 11);
}

/* etcd: lagging_commit */
SCENE(one_heartbeat_tells_the_commit_although_replies_were_lost)
{
	begin(3, 3);
	M(1)->deaf_to = ONLY(3);
	propose(1, 2);
	cluster_run(HEARTBEAT_NS);
	ck_assert_uint_eq(M(3)->applied, 3);
}

/* etcd: async_storage_writes */
SCENE(entries_travel_while_disks_stall_and_count_once_durable)
{
	begin(3, 3);
	cluster_each(member)
		member->disk_stalled_until_ns = NEVER;
	propose(1, 3);
	cluster_run(10 * ELECTION_NS);
	ck_assert(leads(1));
	ck_assert_uint_eq(member_last(M(3)), 4);
	M(2)->disk_stalled_until_ns = 0;
	settle();
	ck_assert_uint_eq(M(1)->status.commit, 1);
	M(3)->disk_stalled_until_ns = 0;
	settle();
	ck_assert_uint_eq(M(1)->status.commit, 4);
	ck_assert_uint_eq(M(1)->applied, 1);
}

/* etcd: async_storage_writes_append_aba_race. The invariants watch when member 5 applies. */
SCENE(an_old_write_does_not_count_for_entries_that_were_cut_and_came_back)
{
	begin(5, 5);
	M(5)->disk_stalled_until_ns = NEVER;
	cluster_split(ONLY(1) | ONLY(5));
	propose(1, 3);
	win(2);
	cluster_split(ONLY(2) | ONLY(5));
	settle();
	ck_assert_uint_eq(member_term_at(M(5), 2), 2);
	member_crash(M(2), 0);
	cluster_split(0);
	cluster_run(HEARTBEAT_NS);
	elect(1);
	cluster_run(HEARTBEAT_NS);
	M(5)->disk_stalled_until_ns = 0;
	expect_agreement(ONLY(5));
	ck_assert_uint_eq(member_term_at(M(5), 2), 1);
}

/* Give a member that is down a log with one digit of TERMS for each entry. */
static void write_log(struct member *member, const char *terms)
{
	struct raft_log log = claims_watch_log(member);

	for (size_t i = 0; terms[i]; i++) {
		const struct consensus_entry entry = { .index = i + 1,
						       .term = (uint64_t)(terms[i] - '0') };

		ck_assert_int_eq(log.append(log.self, &entry, 1), 0);
	}
	raft_memory_set_hard(member->memory, &(struct raft_hard){ .term = 7 });
	raft_memory_written(member->memory, raft_memory_write(member->memory));
}

/* etcd: probe_and_replicate. The logs are those of figure 7 in the Raft paper. */
SCENE(a_new_leader_repairs_each_log_with_few_probes)
{
	cluster_init(1, 7, UP_TO(7));
	/* The longest run of each term comes first: the invariants take it for the leader's.
	 */
	write_log(M(6), "1114444");
	write_log(M(4), "11144556666");
	write_log(M(5), "111445566677");
	write_log(M(7), "11122233333");
	write_log(M(1), "1114455666");
	write_log(M(2), "111445566");
	write_log(M(3), "1114");
	cluster_each(member)
		member_start(member);
	cluster_each(member)
		member->is_patient = true;
	elect(1);
	expect_agreement(UP_TO(7));
	/* One probe that is refused, one that fits, and the start of the pipeline. */
	cluster_each(member)
		ck_assert_uint_le(N_SENT(member->id, APPEND), 3);
}

static void fill_the_window_of_3(void)
{
	cluster_init(1, 3, UP_TO(3));
	cluster.config.window_messages = 3;
	start();
	cluster_split(ONLY(3));
	propose(1, 10);
	ck_assert_uint_eq(M(1)->applied, 11);
}

/* etcd: replicate_pause */
SCENE(a_full_window_pauses_appends_until_a_heartbeat_is_answered)
{
	fill_the_window_of_3();
	cluster_run(ELECTION_NS);
	ck_assert_uint_eq(N_SENT(3, APPEND), 3);
	cluster_split(0);
	expect_agreement(UP_TO(3));
}

SCENE(bytes_in_flight_and_uncommitted_bytes_have_limits)
{
	cluster_init(1, 3, UP_TO(3));
	cluster.config.window_bytes = 20 * sizeof(uint64_t);
	cluster.config.uncommitted_bytes = 40 * sizeof(uint64_t);
	start();
	cluster_split(ONLY(1));
	propose(1, 40);
	ck_assert_uint_eq(N_SENT(2, APPEND), 20);
	ck_assert_int_eq(member_propose(M(1)), CELL_RESOURCE_EXHAUSTED);
	cluster_split(0);
	expect_agreement(UP_TO(3));
	propose(1, 40);
}

/* etcd: heartbeat_resp_recovers_from_probing */
SCENE(a_member_that_was_unreachable_returns_to_pipelining)
{
	begin(3, 3);
	cluster_split(ONLY(2));
	tell(1, RAFT_UNREACHABLE, 2);
	cluster_split(0);
	cluster_run(HEARTBEAT_NS);
	cluster_split(ONLY(2));
	propose(1, 5);
	ck_assert_uint_eq(N_SENT(2, APPEND), 5);
}

/* etcd: slow_follower_after_compaction, snapshot_succeed_via_app_resp */
SCENE(a_member_behind_the_log_gets_one_snapshot_once_it_answers)
{
	fill_the_window_of_3();
	member_compact(M(1), 11);
	cluster_run(ELECTION_NS);
	cluster_split(0);
	expect_agreement(UP_TO(3));
	ck_assert_uint_eq(M(3)->n_snapshots, 1);
	forget_messages();
	propose(1, 3);
	ck_assert_uint_eq(N_SENT(3, APPEND), 3);
}

/* etcd: snapshot_succeed_via_app_resp_behind */
SCENE(the_log_continues_a_snapshot_that_is_behind)
{
	fill_the_window_of_3();
	member_compact(M(1), 8);
	member_crash(M(2), 0);
	propose(1, 4);
	cluster_split(0);
	expect_agreement(ONLY(3));
	ck_assert_uint_eq(M(3)->saved, 11);
	ck_assert_uint_eq(M(3)->applied, 15);
}

SCENE(a_member_that_lost_acknowledged_entries_gets_them_again)
{
	begin(3, 3);
	propose(1, 5);
	expect_agreement(UP_TO(3));
	member_crash(M(3), 0);
	M(3)->log.truncate(M(3)->log.self, 3);
	raft_memory_written(M(3)->memory, raft_memory_write(M(3)->memory));
	member_start(M(3));
	expect_agreement(UP_TO(3));
}

SCENE(a_state_that_is_ahead_of_its_log_is_data_loss)
{
	struct raft *raft;

	cluster_init(1, 1, ONLY(1));
	cluster.config.id = 1;
	cluster.config.log = M(1)->log;
	cluster.config.applied = 5;
	ck_assert_int_eq(raft_new(&raft, &cluster.config, 0, NULL), CELL_DATA_LOSS);
}

SCENE(a_stored_term_that_would_overflow_is_data_loss)
{
	struct raft *raft;

	cluster_init(1, 1, ONLY(1));
	cluster.config.id = 1;
	cluster.config.log = M(1)->log;
	cluster.config.hard.term = UINT64_MAX;
	ck_assert_int_eq(raft_new(&raft, &cluster.config, 0, NULL), CELL_DATA_LOSS);
}

SCENE(a_snapshot_whose_numbers_would_overflow_is_refused)
{
	begin(3, 3);
	ck_assert(raft_needs_snapshot(M(2)->raft, 9, 9));
	ck_assert(!raft_needs_snapshot(M(2)->raft, UINT64_MAX, 9));
	ck_assert(!raft_needs_snapshot(M(2)->raft, 9, UINT64_MAX));
}

/* The core allocates only for its output. */
SCENE(busy_turns_reuse_their_memory)
{
	struct raft_output *out = &M(1)->out;
	size_t room;

	cluster_init(1, 5, UP_TO(5));
	cluster.config.batch_bytes = 4096;
	start();
	cluster.batch_percent = 100;
	for (int i = 0; i < 3; i++)
		propose(1, 256);
	room = out->entries_room;
	out->arena.limit_bytes = out->arena.held_bytes;
	forget_messages();
	for (int i = 0; i < 5; i++)
		propose(1, 256);
	ck_assert_uint_eq(N_SENT(5, APPEND), 5);
	ck_assert_uint_le(out->sends_room, 8);
	ck_assert_uint_eq(out->entries_room, room);
}

/* What member 2 makes of one ENTRY from member 3, which claims to lead in TERM. */
static uint64_t contradicted_by(uint64_t term, struct consensus_entry entry)
{
	const struct consensus_message append = { .kind = CONSENSUS_MESSAGE_KIND_APPEND,
						  .group = cluster.config.group,
						  .from = 3,
						  .to = 2,
						  .term = term,
						  .index = entry.index - 1,
						  .index_term = 1,
						  .n_entries = 1,
						  .entries = &entry };
	struct raft_config config = cluster.config;
	struct raft_output out = { 0 };
	struct raft *raft;
	uint64_t index;

	config.id = 2;
	config.log = M(2)->log;
	config.hard = M(2)->status.hard;
	config.committed = M(2)->status.commit;
	ck_assert_int_eq(raft_new(&raft, &config, 0, NULL), 0);
	(void)raft_step(raft, &(struct raft_event){ RAFT_RECEIVE, .message = &append }, 0,
			&out);
	index = out.contradicted;
	raft_output_deinit(&out);
	raft_free(raft);
	return index;
}

SCENE(after_a_restart_no_leader_replaces_a_committed_entry)
{
	struct consensus_entry other = { .index = 3, .kind = CONSENSUS_ENTRY_KIND_NOTHING };

	begin(3, 3);
	propose(1, 3);
	expect_agreement(UP_TO(3));
	for (other.term = 1; other.term <= 2; other.term++) {
		ck_assert_uint_eq(contradicted_by(other.term, other), 3);
		ck_assert_uint_eq(member_last(M(2)), 4);
	}
	other = (struct consensus_entry){ .index = 5, .term = 2, .kind = other.kind };
	ck_assert_uint_eq(contradicted_by(2, other), 0);
}
