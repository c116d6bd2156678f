/* The methods of proto/registry.proto, in its order. */
#include "base/disk.h"
#include "base/text.h"
#include "bundle/needs.h"
#include "bundle/pieces.h"
#include "bundle/shelf.h"
#include "serve/registry.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <cell/internal/manifest.h>

#define NODES_MAX 64

/* What a job reads from the shelf, and where its answer goes. */
struct request {
	const char *state;
	const char *hash;
	const void *in;
	void *out;
};

static int check_hash(struct cell_call *call, const char *hash)
{
	return text_is_hash(hash)
		       ? 0
		       : cell_refuse(call, CELL_INVALID_ARGUMENT,
				     "a hash is \"sha256:\" and 64 hexadecimal digits");
}

/* HASH is NULL if the job is not about one bundle. */
static int request_run(struct cell_call *call, struct registry *registry, work_fn *fn,
		       const char *hash, const void *in, void *out)
{
	struct request request = { registry->state, hash, in, out };
	int err = hash ? check_hash(call, hash) : 0;

	return err ?: work_run(registry, call, cell_arena(call), fn, &request);
}

static int check_whole(const struct request *request, struct cell_error *err)
{
	return path_exists(shelf_path(request->state, SHELF_BUNDLES, request->hash))
		       ? 0
		       : cell_fail(err, CELL_NOT_FOUND, "the node has no bundle %.19s",
				   request->hash);
}

static int check_manager(struct cell_call *call, const struct registry *registry)
{
	const struct cell_peer *peer = cell_call_peer(call);

	if (peer->is_owner ||
	    (strcmp(peer->cell, "nucleus") == 0 && strcmp(peer->node, registry->node) == 0))
		return 0;
	return cell_refuse(
		call, CELL_PERMISSION_DENIED,
		"only this node's owner and its nucleus may fetch and delete bundles");
}

/* The name of a cell of another mesh begins with "mesh:". */
static int check_reader(struct cell_call *call)
{
	const struct cell_peer *peer = cell_call_peer(call);

	if (peer->is_owner || strcmp(peer->cell, "registry") == 0)
		return 0;
	return cell_refuse(call, CELL_PERMISSION_DENIED,
			   "only this node's owner and other registries may read bundles");
}

static int job_describe(void *userdata, struct cell_error *err)
{
	const struct request *request = userdata;
	struct inventory inventory;

	return check_whole(request, err)
		       ?: shelf_read(request->state, request->hash, &inventory, err)
		       ?: inventory_describe(&inventory, request->out, err);
}

static int get_bundle(struct cell_call *call, void *self,
		      const struct registry_bundle_name *in, struct registry_bundle *out)
{
	return request_run(call, self, job_describe, in->hash, in, out);
}

static int fetch(struct cell_call *call, void *self, const struct registry_fetch_request *in,
		 struct registry_progress_sink *out)
{
	int err = check_manager(call, self) ?: check_hash(call, in->hash);

	if (!err && in->n_nodes > NODES_MAX)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "name at most %d nodes",
				   NODES_MAX);
	for (size_t i = 0; !err && i < in->n_nodes; i++)
		if (!in->nodes[i][0] || strlen(in->nodes[i]) > NODE_NAME_MAX)
			return cell_refuse(call, CELL_INVALID_ARGUMENT,
					   "'%.70s' is not a node's name", in->nodes[i]);
	return err ?: fetch_run(self, call, in, out);
}

static int keep(struct cell_call *call, void *self, const struct registry_keep_request *in)
{
	int err = check_manager(call, self);

	if (!err && !cell_name_is_valid(in->cell))
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "'%.63s' is not a valid cell name", in->cell);
	for (size_t i = 0; !err && i < in->n_hashes; i++)
		err = check_hash(call, in->hashes[i]);
	return err ?: keep_run(self, call, in);
}

static int job_list(void *userdata, struct cell_error *err)
{
	const struct request *request = userdata;
	struct registry_bundles *out = request->out;
	struct registry_bundles_item *items = NULL;
	struct shelf_items list;
	int r = shelf_list(request->state, &list, err);

	for (const struct shelf_item *item = list.items; item < list.items + list.n; item++)
		if (item->is_whole)
			array_add(items, out->n_bundles,
				  (struct registry_bundles_item){ item->hash, item->cell,
								  item->size_bytes,
								  item->used_ms });
	out->bundles = items;
	return r;
}

static int list_bundles(struct cell_call *call, void *self, struct registry_bundles *out)
{
	if (!cell_call_peer(call)->is_owner && !cell_call_peer(call)->is_observer)
		return cell_refuse(
			call, CELL_PERMISSION_DENIED,
			"only this node's owner and observers may list its bundles");
	return request_run(call, self, job_list, NULL, NULL, out);
}

static int upload(struct cell_call *call, void *self, struct registry_data_source *in,
		  struct registry_wanted_sink *out)
{
	if (!cell_call_peer(call)->is_owner)
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "only this node's owner may upload bundles");
	return upload_run(self, call, in, out);
}

static int job_read_inventory(void *userdata, struct cell_error *err)
{
	const struct request *request = userdata;
	struct registry_data *out = request->out;
	char *bytes = NULL;
	int r = check_whole(request, err)
			?: path_read(shelf_path(request->state, SHELF_INVENTORIES,
						request->hash),
				     INVENTORY_MAX_BYTES, memory_arena(), &bytes,
				     &out->n_content, err);

	out->content = (uint8_t *)bytes;
	return r;
}

static int read_inventory(struct cell_call *call, void *self,
			  const struct registry_bundle_name *in, struct registry_data *out)
{
	return check_reader(call)
		       ?: request_run(call, self, job_read_inventory, in->hash, in, out);
}

static int job_read_pieces(void *userdata, struct cell_error *err)
{
	const struct request *request = userdata;

	return check_whole(request, err)
		       ?: pieces_read(shelf_path(request->state, SHELF_BUNDLES,
						 request->hash),
				      request->in, request->out, err);
}

static int read_pieces(struct cell_call *call, void *self, const struct registry_wanted *in,
		       struct registry_data *out)
{
	return check_reader(call)
		       ?: request_run(call, self, job_read_pieces, in->hash, in, out);
}

static int share(struct cell_call *call, void *self, struct registry_shared_source *in)
{
	if (!cell_call_peer(call)->is_owner)
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "only this node's owner may share packages");
	return packages_share(self, call, in);
}

static int get_indexes(struct cell_call *call, void *self, struct registry_indexes *out)
{
	return packages_ask(self, call, ASK_INDEXES, NULL, out);
}

static int search(struct cell_call *call, void *self,
		  const struct registry_search_request *in, struct registry_packages *out)
{
	return packages_ask(self, call, ASK_SEARCH, in, out);
}

static int show(struct cell_call *call, void *self, const struct registry_package_name *in,
		struct registry_package *out)
{
	return packages_ask(self, call, ASK_SHOW, in, out);
}

static int resolve(struct cell_call *call, void *self, const struct registry_package_name *in,
		   struct registry_releases *out)
{
	return packages_ask(self, call, ASK_RESOLVE, in, out);
}

static int get_source(struct cell_call *call, void *self,
		      const struct registry_package_name *in, struct registry_source *out)
{
	return packages_ask(self, call, ASK_SOURCE, in, out);
}

const struct registry_handlers registry_handlers = {
	.get_bundle = get_bundle,
	.fetch = fetch,
	.keep = keep,
	.list_bundles = list_bundles,
	.upload = upload,
	.read_inventory = read_inventory,
	.read_pieces = read_pieces,
	.share = share,
	.get_indexes = get_indexes,
	.search = search,
	.show = show,
	.resolve = resolve,
	.get_source = get_source,
};

/* ---- proto/registry_needs.proto ---- */

static int job_read_needs(void *userdata, struct cell_error *err)
{
	const struct request *request = userdata;
	struct cell_bytes *out = request->out;
	struct inventory inventory;
	int r = check_whole(request, err)
			?: shelf_read(request->state, request->hash, &inventory, err);

	if (r < 0)
		return r;
	inventory.content.n_entries = 0;
	*out = message_encode(memory_arena(), &registry_inventory_type, &inventory.content);
	return out->at ? 0 : cell_fail(err, -ENOMEM, "no memory for a bundle's needs");
}

static int job_judge(void *userdata, struct cell_error *err)
{
	const struct request *request = userdata;
	const struct cell_bytes *in = request->in;
	struct inventory inventory;

	return inventory_parse(*in, &inventory, err) ?: needs_check(&inventory.content, err);
}

static int judge(struct cell_call *call, void *self, const struct registry_needs_question *in)
{
	struct cell_bytes needs = { .at = in->inventory, .len = in->n_inventory };
	const char *address;
	int err = needs.len ? check_reader(call) : check_manager(call, self);

	if (err)
		return err;
	if (needs.len)
		return request_run(call, self, job_judge, NULL, &needs, NULL);
	err = request_run(call, self, job_read_needs, in->hash, NULL, &needs);
	if (err)
		return err;
	address = cell_arena_printf(cell_arena(call), "registry@%s", in->node);
	if (!address)
		return cell_refuse(call, -ENOMEM, "no memory for a node's name");
	return registry_needs_judge(cell_to(call, address, 0),
				    &(struct registry_needs_question){
					    .inventory = needs.at, .n_inventory = needs.len });
}

const struct registry_needs_handlers needs_handlers = { .judge = judge };
