/*
 * Other meshes know a mesh by its key, and find it in the DHT. A copy with both would take
 * the original's calls and make debts in its name. So they come back only on request.
 */
#include "members.h"
#include "mesh.h"

#include "dht.cell.h"
#include "mesh.cell.h"

#include <cell/cell.h>
#include <cell/internal/text.h>

#define KEY_MEMBER "state/gateway/federation"
#define DHT_MEMBER "state/dht/joined"
#define TEXT_SIZE  (32 * 1024)
/* Dht.Bootstrap takes so many. */
#define SEEDS_MAX 16
#define JOIN_MS   60000

struct saved {
	char policy[TEXT_SIZE]; /* the holder's KEY_MEMBER, or "" */
	json_t *seeds;          /* its keys are addresses in the DHT */
	bool has_certificate;   /* a saved node got one from the key's holder */
};

static void saved_deinit(struct saved *saved)
{
	sodium_memzero(saved->policy, sizeof saved->policy);
	json_decref(saved->seeds);
}

static void seeds_add(json_t *seeds, char *text)
{
	const char *line;

	while ((line = strsep(&text, "\n")) && json_object_size(seeds) < SEEDS_MAX) {
		const char *address =
			text_after(line, "bootstrap = ") ?: text_after(line, "peers = ");

		if (address)
			(void)json_object_set_new(seeds, address, json_true());
	}
}

static int member_read(void *userdata, struct archive *archive, const char *name, size_t)
{
	struct saved *saved = userdata;
	const bool is_key = strcmp(name, KEY_MEMBER) == 0;
	char text[TEXT_SIZE];
	ssize_t len;

	if (!is_key && strcmp(name, DHT_MEMBER) != 0)
		return ARCHIVE_OK;
	len = archive_read_data(archive, text, sizeof text - 1);
	if (len < 0)
		return ARCHIVE_FATAL;
	text[len] = '\0';
	if (!is_key)
		seeds_add(saved->seeds, text);
	else if (strstr(text, "\nsecret "))
		memcpy(saved->policy, text, (size_t)len + 1);
	else if (strstr(text, "\ngranted "))
		saved->has_certificate = true;
	sodium_memzero(text, sizeof text);
	return ARCHIVE_OK;
}

static int saved_read(struct saved *saved, struct command *command, int fd,
		      const json_t *contents)
{
	saved->seeds = json_object();
	if (members_visit(fd, contents, member_read, saved))
		return 0;
	return command_fail(command, CELL_DATA_LOSS,
			    "cannot search the backup for a mesh key");
}

int mesh_key_join(struct command *command, json_t *seeds)
{
	const char *addresses[SEEDS_MAX], *address;
	struct dht_bootstrap_request request = { .addresses = addresses };
	struct dht_dht_stats stats;
	json_t *value;
	const int r = dht_stats(command_call(command), &stats);

	if (r < 0 || *stats.address)
		return r;
	json_object_foreach(seeds, address, value) {
		if (request.n_addresses < SEEDS_MAX)
			addresses[request.n_addresses++] = address;
	}
	if (!request.n_addresses)
		return command_fail(command, CELL_NOT_FOUND,
				    "the backup names no node of a DHT");
	return dht_bootstrap(cell_within_ms(command_call(command), JOIN_MS), &request,
			     &stats);
}

static int servers_join(struct command *command, json_t *seeds, struct servers *open)
{
	json_t *step = json_pack("{s:s, s:O}", "step", "dht", "seeds", seeds);
	struct servers servers;
	int r;

	if (open)
		return servers_ask(open, step);
	r = servers_open(&servers, command, &(struct opts_list){ 0 }, step);
	servers_close(&servers);
	return r;
}

/* The data must come back also while the DHT is away, so a failure is a warning. */
static void dht_rejoin(struct command *command, json_t *seeds, const json_t *contents,
		       struct servers *servers)
{
	int r = mesh_key_join(command, seeds);

	if (r == 0 && json_object_get(contents, "nodes"))
		r = servers_join(command, seeds, servers);
	if (r == 0)
		return;
	backup_warn(
		command,
		"joining the DHT: %s; run `cell dht bootstrap ADDRESS` on each node that is not in it",
		backup_error(command)->text);
	command->error.code = 0;
}

int mesh_key_restore(struct command *command, const struct backup_options *options, int fd,
		     const json_t *contents, struct servers *servers)
{
	cell_cleanup(saved_deinit) struct saved saved = { 0 };
	struct mesh_state state = { 0 };
	int r = saved_read(&saved, command, fd, contents);

	if (r < 0)
		return r;
	if (*saved.policy) {
		r = mesh_restore_key(command_call(command),
				     &(struct mesh_saved_key){ .text = saved.policy },
				     &state);
		if (r < 0)
			return r;
		command_note(command, "%s holds the mesh key %s; check `cell mesh list`",
			     state.holder, state.key);
	} else if (options->mesh_key) {
		return command_fail(
			command, CELL_NOT_FOUND,
			"the backup has no mesh key; give one of the node that held it, made without --no-keys");
	} else if (saved.has_certificate) {
		backup_warn(
			command,
			"the backup lacks the node that held the mesh key; give that node's backup to `cell restore --mesh-key`");
	}
	if (*saved.policy || json_object_size(saved.seeds))
		dht_rejoin(command, saved.seeds, contents, servers);
	if (options->mesh_key && command->is_json)
		return command_json(command, json_pack("{s:s}", "key", state.key));
	return 0;
}

void mesh_key_warn(struct command *command, const char *path, int fd, const json_t *contents)
{
	cell_cleanup(saved_deinit) struct saved saved = { 0 };

	if (saved_read(&saved, command, fd, contents) < 0)
		return;
	if (*saved.policy)
		backup_warn(
			command,
			"this copy has no mesh key, so it cannot reach other meshes; if the original never runs again: cell restore --mesh-key %s",
			shell_word(cell_arena(command_call(command)), path));
	else if (json_object_get(contents, "nodes") && json_object_size(saved.seeds))
		backup_warn(
			command,
			"the saved servers were in a DHT; to join it, run `cell dht bootstrap ADDRESS` on each");
}
