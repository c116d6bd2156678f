/* A log in a temporary folder, a model of its groups, and random changes to both. */
#pragma once

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cell/cell.h>

#include "consensus/wal/wal.h"
#include "quick_check.h"
#include "chance.h"
#include "test.h"

#define FILE_BYTES 65536
#define GROUPS     3
#define ENTRIES    256 /* that a group of the model holds at most */
#define DATA_MAX   (FILE_BYTES / 2)

#define ck_ok(expression) ck_assert_msg((expression) == 0, "%s: %s", #expression, err.text)
#define WAL_TEST(claim, ...)                                                                 \
	TEST(claim, .before = setup, .after = teardown, .timeout_s = 100, ##__VA_ARGS__)

struct model_entry {
	uint64_t term;
	unsigned seed; /* of its data, or the id of its one member */
	unsigned len;
	bool is_members;
};

struct model {
	bool exists;
	uint64_t before, last; /* it has the entries after BEFORE */
	uint64_t before_term, before_member;
	struct raft_hard hard;
	struct model_entry entries[ENTRIES]; /* by their index, modulo ENTRIES */
};

static char dir[64];
static struct wal *wal;
static struct wal_options options = { .file_bytes = FILE_BYTES, .cache_bytes = 1 };
static struct model models[GROUPS]; /* of the groups 1, 2, ... */
static struct cell_error err;

static inline int reopen(void)
{
	wal_close(cell_steal(&wal));
	return wal_open(&wal, dir, &options, &err);
}

/* Run COMMAND in the log's folder. */
static inline void shell(const char *command)
{
	char line[512];

	snprintf(line, sizeof line, "cd %s && %s", dir, command);
	ck_assert_int_eq(system(line), 0);
}

static inline void setup(void)
{
	ck_ok(cell_log_set("err"));
	strcpy(dir, "/tmp/wal_test.XXXXXX");
	ck_assert_ptr_nonnull(mkdtemp(dir));
	ck_ok(reopen());
}

static inline void teardown(void)
{
	wal_close(cell_steal(&wal));
	shell("rm -r \"$PWD\"");
}

/* Wait until all changes are durable. Else why the log has failed, or 1 for a full disk. */
static inline int settle(void)
{
	struct pollfd ready = { .fd = wal_fd(wal), .events = POLLIN };
	uint64_t asked = wal_write(wal);
	int failed;
	bool waits;

	while (wal_written(wal, &failed, &waits, &err) < asked) {
		if (failed || waits)
			return failed ? failed : 1;
		ck_assert_int_eq(poll(&ready, 1, -1), 1);
	}
	return 0;
}

static inline struct wal_group *group_of(unsigned g)
{
	struct wal_group *group;

	ck_ok(wal_get_group(wal, g + 1, &group, &err));
	return group;
}

static inline struct consensus_entry entry_of(const struct model *model, uint64_t index)
{
	static uint8_t data[DATA_MAX];
	const struct model_entry *from = &model->entries[index % ENTRIES];
	struct consensus_entry entry = {
		.index = index, .term = from->term, .n_data = from->len, .data = data
	};
	struct consensus_member member = { .id = from->seed, .node = "a" };
	struct consensus_members members = { .n_members = 1, .members = &member };

	for (unsigned i = 0; i < from->len; i++)
		data[i] = (uint8_t)((from->seed + i) % 255 + 1);
	if (from->is_members) {
		entry.kind = CONSENSUS_ENTRY_KIND_MEMBERS;
		entry.n_data = (size_t)(consensus_members_type.encode(&members, data) - data);
	}
	return entry;
}

static inline void compact(unsigned g, uint64_t before)
{
	struct model *model = &models[g];

	while (model->before < before) {
		const struct model_entry *entry = &model->entries[++model->before % ENTRIES];

		model->before_term = entry->term;
		if (entry->is_members)
			model->before_member = entry->seed;
	}
	ck_ok(wal_compact(group_of(g), before + 1));
}

static inline void append(unsigned g, unsigned len, bool is_members)
{
	struct raft_log log = wal_group_log(group_of(g));
	struct model *model = &models[g];
	struct consensus_entry entry;

	model->exists = true;
	model->entries[++model->last % ENTRIES] =
		(struct model_entry){ model->hard.term, 1 + draw(1 << 30), len, is_members };
	entry = entry_of(model, model->last);
	ck_ok(log.append(log.self, &entry, 1));
}

static inline void reset(unsigned g)
{
	struct consensus_member member = { .id = 1 + draw(1000), .node = "b" };
	struct consensus_members members = { .n_members = 1, .members = &member };
	struct model *model = &models[g];

	model->before = model->last = model->before + draw(100);
	model->before_term = model->hard.term;
	model->before_member = member.id;
	ck_ok(wal_reset(group_of(g), model->last, model->before_term, &members));
}

/* One change to one group. The later groups are quiet, so their entries must be carried. */
static inline void change(void)
{
	unsigned g = draw(10) ? 0 : 1 + draw(GROUPS - 1), what = draw(300);
	struct wal_group *group = group_of(g);
	struct model *model = &models[g];
	uint64_t n = model->last - model->before;

	if (!model->exists) {
		model->exists = true;
	} else if (what < (g ? 5 : 25) || n == ENTRIES) {
		compact(g, model->before + draw(n + 1));
	} else if (what < 275) {
		append(g, draw(g ? 100 : draw(30) ? 3000 : DATA_MAX), !draw(15));
	} else if (what < 285) {
		model->last -= draw(n < 5 ? n + 1 : 5);
		wal_group_log(group).truncate(group, model->last + 1);
	} else if (what < 298) {
		model->hard = (struct raft_hard){ model->hard.term + 1, draw(3) };
		wal_set_hard(group, &model->hard);
	} else if (what == 298) {
		reset(g);
	} else {
		*model = (struct model){ 0 };
		wal_drop_group(group);
	}
}

static inline bool entries_match(struct raft_log log, const struct model *model)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct consensus_entry got[8];

	for (uint64_t index = model->before + 1; index <= model->last;) {
		size_t n = log.read(log.self, index, draw(9000), got, 1 + draw(8), &arena);

		for (size_t i = 0; i < n; i++, index++) {
			struct consensus_entry want = entry_of(model, index);

			if (got[i].index != index || got[i].term != want.term ||
			    got[i].kind != want.kind || got[i].n_data != want.n_data ||
			    memcmp(got[i].data, want.data, want.n_data) != 0 ||
			    log.term(log.self, index) != want.term)
				return false;
		}
		if (!n)
			return false;
	}
	return true;
}

static inline bool members_match(struct raft_log log, const struct model *model)
{
	uint64_t id = model->before_member, since = 0;
	struct consensus_members members;

	for (uint64_t index = model->before; index <= model->last; index++) {
		if (index > model->before && model->entries[index % ENTRIES].is_members) {
			id = model->entries[index % ENTRIES].seed;
			since = index;
		}
		if (log.members(log.self, index, &members) != since ||
		    (members.n_members ? members.members[0].id : 0) != id)
			return false;
	}
	return true;
}

static inline bool matches(unsigned g, const struct model *model)
{
	bool exists = wal_next_group(wal, g) == g + 1;
	struct raft_hard hard;
	struct raft_log log;

	if (!exists || !model->exists)
		return exists == model->exists;
	log = wal_group_log(group_of(g));
	hard = wal_group_hard(group_of(g));
	return log.first(log.self) == model->before + 1 &&
	       log.last(log.self) == model->last &&
	       log.term(log.self, model->before) == model->before_term &&
	       hard.term == model->hard.term && hard.vote == model->hard.vote &&
	       entries_match(log, model) && members_match(log, model);
}

static inline void all_match(void)
{
	for (unsigned g = 0; g < GROUPS; g++)
		ck_assert_msg(matches(g, &models[g]), "group %u differs from its model",
			      g + 1);
}

/* SEED in the environment gives other runs. */
static inline void seed_set(int run)
{
	const char *text = getenv("SEED");

	draw_state = (unsigned)run + (text ? 1000 * (unsigned)strtoul(text, NULL, 10) : 0);
}
