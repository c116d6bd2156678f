#include "gateway/store.h"

#include <cell/cell.h>
#include <cell/internal/identity.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "scratch.h"
#include "test.h"

static struct identity us, them;
static struct roster *roster;
static struct store *store;
static struct cell_call *call;
static struct cell_error err;

static struct roster *new_roster(void)
{
	struct roster *it;

	ck_assert_int_eq(roster_new(&it, &us, "node1", 1000, NULL, NULL, &err), 0);
	return it;
}

static void set_up(void)
{
	static const uint8_t seed[2][IDENTITY_KEY_SIZE] = { { 1 }, { 2 } };

	scratch_setup();
	identity_from_seed(&us, seed[0]);
	identity_from_seed(&them, seed[1]);
	roster = new_roster();
	ck_assert_int_eq(store_open(&store, scratch, &err), 0);
	call = cell_open("store-test");
	ck_assert_ptr_nonnull(call);
}

static void tear_down(void)
{
	store_close(store);
	roster_free(roster);
	cell_close(call);
	(void)unlink(scratch_path("members"));
	(void)unlink(scratch_path("gateway.conf"));
	ck_assert_int_eq(rmdir(scratch), 0);
}

static void add_them(void)
{
	struct roster_addresses addresses = { 2, { "10.0.0.2:7411", "[::1]:7411" } };

	ck_assert_int_eq(roster_move(roster, &addresses, 2000, &err), 0);
	ck_assert_int_eq(roster_add(roster, them.key, "node2", &addresses, 3000, NULL, &err),
			 0);
}

TEST_DEFAULTS(.before = set_up, .after = tear_down);

TEST(a_new_folder_has_defaults)
{
	struct store_settings settings = { .listen = "1.2.3.4:5",
					   .is_discoverable = true,
					   .transport = LINK_TLS };

	ck_assert_int_eq(store_read_roster(store, roster, &err), 0);
	ck_assert_uint_eq(roster_count(roster), 1);
	ck_assert_int_eq(store_read_settings(store, &settings, &err), 0);
	ck_assert_str_eq(settings.listen, "");
	ck_assert(!settings.is_discoverable);
	ck_assert_int_eq(settings.transport, 0);
}

TEST(what_was_written_is_read)
{
	struct store_settings settings = { .listen = "0.0.0.0:7411",
					   .is_discoverable = true,
					   .transport = LINK_QUIC },
			      again;
	struct roster *other = new_roster();
	const struct roster_member *member;
	struct stat st;

	add_them();
	ck_assert_int_eq(store_write_roster(store, call, roster, &err), 0);
	ck_assert_int_eq(store_write_settings(store, call, &settings, &err), 0);
	ck_assert_int_eq(store_read_settings(store, &again, &err), 0);
	ck_assert_str_eq(again.listen, settings.listen);
	ck_assert(again.is_discoverable);
	ck_assert_int_eq(again.transport, LINK_QUIC);

	ck_assert_ok(store_read_roster(store, other, &err), &err);
	member = roster_find_name(other, "node2");
	ck_assert_ptr_nonnull(member);
	ck_assert_mem_eq(member, roster_find_name(roster, "node2"), sizeof *member);
	ck_assert_mem_eq(roster_self(other), roster_self(roster), sizeof *member);
	ck_assert_int_eq(stat(scratch_path("members"), &st), 0);
	ck_assert_int_eq(st.st_mode & 0777, 0600);
	ck_assert_int_eq(access(scratch_path("members.new"), F_OK), -1);
	roster_free(other);
}

TEST(half_a_join_stays_one)
{
	struct roster *other = new_roster();

	roster_set_joining(roster, true);
	ck_assert_int_eq(store_write_roster(store, call, roster, &err), 0);
	ck_assert_int_eq(store_read_roster(store, other, &err), 0);
	ck_assert(roster_is_joining(other));
	roster_free(other);
}

/* It says where, and the file is as it was. */
static void refuse_members(const char *text, const char *says)
{
	struct roster *other = new_roster();

	file_put(scratch_path("members"), text);
	ck_assert_int_lt(store_read_roster(store, other, &err), 0);
	ck_assert_msg(strncmp(err.text, scratch, strlen(scratch)) == 0 &&
			      strstr(err.text, says),
		      "'%s' is not '%s'", err.text, says);
	ck_assert_str_eq(file_get(scratch_path("members"), NULL), text);
	roster_free(other);
}

TEST(what_makes_no_sense_is_refused_by_line)
{
	struct store_settings settings;
	char text[8192], *at;

	refuse_members("# nodes\n\nnode2 friend\n",
		       "/members:3: the state, member or removed is missing or invalid");
	refuse_members("node2 member ed25519:abc 10.0.0.1:1 1\n", "/members:1: the key");
	add_them();
	ck_assert_int_eq(store_write_roster(store, call, roster, &err), 0);

	/* Somebody gives a node another name: its signature does not say so. */
	(void)snprintf(text, sizeof text, "%s", file_get(scratch_path("members"), NULL));
	at = strstr(text, "\nnode2 ");
	at[5] = '3';
	refuse_members(text, at == strstr(text, "\nnode3 ") && strstr(text, "\nnode1 ") < at
				     ? "/members:5: node3: the signature is wrong"
				     : "/members:4: node3: the signature is wrong");

	file_put(scratch_path("gateway.conf"),
		 "listen = 0.0.0.0:1\ndiscoverable = perhaps\n");
	ck_assert_int_eq(store_read_settings(store, &settings, &err), CELL_INVALID_ARGUMENT);
	ck_assert_has(err.text, "/gateway.conf:2:16: ");
	ck_assert_str_eq(settings.listen, "");

	/* As editors of other systems save it. */
	file_put(scratch_path("gateway.conf"),
		 "\xef\xbb\xbflisten = 0.0.0.0:1\rdiscoverable = yes\r");
	ck_assert_int_eq(store_read_settings(store, &settings, &err), 0);
	ck_assert_str_eq(settings.listen, "0.0.0.0:1");
}

TEST(a_node_that_is_alone_takes_another_name)
{
	struct roster *other;

	ck_assert_int_eq(store_write_roster(store, call, roster, &err), 0);
	ck_assert_int_eq(roster_new(&other, &us, "renamed", 1000, NULL, NULL, &err), 0);
	ck_assert_int_eq(store_read_roster(store, other, &err), 0);
	ck_assert_str_eq(roster_self(other)->name, "renamed");
	ck_assert_uint_eq(roster_count(other), 1);
	roster_free(other);
}

TEST(another_name_of_a_member_is_told)
{
	struct roster *other;

	add_them();
	ck_assert_int_eq(store_write_roster(store, call, roster, &err), 0);
	ck_assert_int_eq(roster_new(&other, &us, "renamed", 1000, NULL, NULL, &err), 0);
	ck_assert_int_eq(store_read_roster(store, other, &err), CELL_FAILED_PRECONDITION);
	ck_assert_ptr_nonnull(strstr(err.text, "knows this node as 'node1'"));
	roster_free(other);
}

/* A folder stands where the new file is to be written first. */
TEST(a_failed_write_leaves_the_old_file)
{
	char before[8192];

	ck_assert_int_eq(store_write_roster(store, call, roster, &err), 0);
	(void)snprintf(before, sizeof before, "%s", file_get(scratch_path("members"), NULL));
	ck_assert_int_eq(mkdir(scratch_path("members.new"), 0700), 0);
	add_them();
	ck_assert_int_eq(store_write_roster(store, call, roster, &err), -EISDIR);
	ck_assert_msg(strstr(err.text, "members") == err.text, "%s", err.text);
	ck_assert_str_eq(file_get(scratch_path("members"), NULL), before);
	ck_assert_int_eq(rmdir(scratch_path("members.new")), 0);
	ck_assert_int_eq(store_write_roster(store, call, roster, &err), 0);
	ck_assert_ptr_nonnull(strstr(file_get(scratch_path("members"), NULL), "\nnode2 "));
}

static void write_task(struct cell_call *task, void *userdata)
{
	struct cell_error why;

	*(int *)userdata = store_write_roster(store, task, roster, &why);
}

static void *read_pipe(void *userdata)
{
	int fd = open(userdata, O_RDONLY);

	ck_assert_int_ge(fd, 0);
	(void)close(fd);
	return NULL;
}

TEST(who_waits_for_the_disk_outlives_the_store)
{
	char path[128];
	int result = 1;
	pthread_t reader;

	/* It is opened when somebody reads: until then the disk hangs. */
	strcpy(path, scratch_path("members.new"));
	ck_assert_int_eq(mkfifo(path, 0600), 0);
	ck_assert_int_eq(cell_spawn_task(call, write_task, &result), 0);
	ck_assert_int_eq(cell_sleep_ms(call, 1), 0);
	ck_assert_int_eq(result, 1);
	ck_assert_int_eq(pthread_create(&reader, NULL, read_pipe, path), 0);
	store_close(store);
	store = NULL;
	ck_assert_int_eq(pthread_join(reader, NULL), 0);
	cell_close(call);
	ck_assert_int_eq(result, CELL_CANCELLED);
	call = cell_open("store-test");
}
