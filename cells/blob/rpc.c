/* The handlers of proto/blob.proto. */
#include "collect.h"
#include "disk.h"
#include "object.h"
#include "repair.h"
#include "s3/s3.h"

#include <cell/internal/owner.h>
#include <string.h>

static int on_attach(struct cell_call *call, void *self, const struct blob_bucket *in,
		     struct blob_attached *out)
{
	const struct blob_key asked = { .program = in->program,
					.bucket = in->name,
					.name = "" };
	struct blob_bucket bucket = *in;
	struct blob_key key;
	int err = access_check(self, call, &asked, ACCESS_OWN, &key);

	if (err)
		return err;
	bucket.program = key.program;
	bucket.is_released = bucket.is_undeclared = bucket.is_unused = false;
	return partner_check(self, call) ?: bucket_declare(self, call, &bucket, out);
}

static int on_declare(struct cell_call *call, void *self, const struct blob_bucket *in)
{
	return on_attach(call, self, in, NULL);
}

/* ---- objects ---- */

static int parts_take(struct cell_call *call, struct upload *upload,
		      const struct blob_part *part, struct blob_part_source *rest,
		      struct blob_object *out)
{
	for (; part; part = blob_part_recv(rest)) {
		int err = upload_write(upload, (struct cell_bytes){ .at = part->data,
								    .len = part->n_data });

		if (err)
			return err;
		if (part->is_last)
			return upload_finish(upload, part->sha256, out);
	}
	return cell_refuse(
		call, CELL_CANCELLED,
		"the put has ended without a part with is_last, so nothing is stored");
}

static int on_put(struct cell_call *call, void *self, struct blob_part_source *in,
		  struct blob_object *out)
{
	cell_cleanup(upload_close) struct upload *upload = NULL;
	const struct blob_part *first = blob_part_recv(in);
	struct blob_upload request;
	struct blob_key key;
	int err;

	if (!first || !first->upload)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "the first part has no upload");
	request = *first->upload;
	err = access_check(self, call, request.key,
			   request.is_unnamed ? ACCESS_OWN : ACCESS_WRITE, &key);
	if (err)
		return err;
	request.key = &key;
	err = upload_open(self, call, &request, &upload);
	if (!err)
		err = parts_take(call, upload, first, in, out);
	if (!request.is_unnamed)
		out->content = NULL;
	return err;
}

static int chunk_send(void *sink, struct cell_bytes bytes)
{
	return blob_chunk_send(sink,
			       &(struct blob_chunk){ .data = bytes.at, .n_data = bytes.len });
}

static int on_get(struct cell_call *call, void *self, const struct blob_range *in,
		  struct blob_chunk_sink *out)
{
	const struct content_sink sink = { .take = chunk_send, .userdata = out };
	const struct blob_content *content;
	struct blob_object object;
	struct blob_key key;
	int err = access_check(self, call, in->key, ACCESS_READ, &key);

	if (err)
		return err;
	if (in->content)
		return content_read(self, call, in->content, in->offset, in->length, sink);
	err = object_find(self, call, &key, &object);
	if (err)
		return err;
	if (*in->sha256 && strcasecmp(in->sha256, object.sha256) != 0)
		return cell_refuse(call, CELL_FAILED_PRECONDITION, "the object was replaced");
	content = cell_steal(&object.content);
	err = blob_chunk_send(out, &(struct blob_chunk){ .object = &object });
	if (err)
		return err;
	return content_read(self, call, content, in->offset, in->length, sink);
}

static int on_stat(struct cell_call *call, void *self, const struct blob_key *in,
		   struct blob_object *out)
{
	struct blob_key key;
	int err = access_check(self, call, in, ACCESS_READ, &key);

	if (err)
		return err;
	err = object_find(self, call, &key, out);
	out->content = NULL;
	return err;
}

static int on_list(struct cell_call *call, void *self, const struct blob_query *in,
		   struct blob_object_list *out)
{
	struct blob_key key;
	const struct blob_name_request request = { .action = BLOB_ACTION_LIST,
						   .key = &key,
						   .after = in->after,
						   .limit = in->limit };
	struct blob_name_reply reply;
	int err = access_check(self, call, in->prefix, ACCESS_READ, &key);

	if (err)
		return err;
	err = names_ask(self, call, &request, &reply);
	if (!err && reply.list)
		*out = *reply.list;
	return err;
}

static int on_delete(struct cell_call *call, void *self, const struct blob_key *in)
{
	struct blob_key key;
	const struct blob_name_request request = { .action = BLOB_ACTION_UNBIND,
						   .key = &key };
	struct blob_name_reply reply;
	int err = access_check(self, call, in, ACCESS_WRITE, &key);

	if (err)
		return err;
	return names_ask(self, call, &request, &reply);
}

/* ---- for the owner ---- */

static int on_buckets(struct cell_call *call, void *self, struct blob_bucket_list *out)
{
	return owner_check(call) ?: buckets_list(self, call, out);
}

static int verify_all(struct blob *blob, struct cell_call *call, const struct peers *peers)
{
	int err = disk_verify(blob, call) ?: s3_verify(blob, call);

	for (size_t i = 0; !err && i < peers->n; i++)
		if (peers->at[i].is_up)
			err = blob_peer_verify(
				peer_call(call, peers->at[i].node, WALK_TIMEOUT_MS));
	return err;
}

static int on_repair(struct cell_call *call, void *self, const struct blob_repair_request *in,
		     struct blob_repaired *out)
{
	struct blob *blob = self;
	struct peers peers;
	int err = owner_check(call) ?: peers_greet(blob, call, &peers);

	if (!err && in->verifies)
		err = verify_all(blob, call, &peers);
	if (err)
		return err;
	err = repair(blob, call, &peers, false, out);
	if (out->single && blob->copy_failure.code)
		out->trouble = blob->copy_failure.text;
	else if ((out->single || out->lost) && blob->absence.code)
		out->trouble = blob->absence.text;
	upkeep_wake_all(blob);
	return err;
}

static int on_collect(struct cell_call *call, void *self,
		      const struct blob_collect_request *in, struct blob_collected *out)
{
	struct peers peers;
	int err = owner_check(call) ?: peers_greet(self, call, &peers);

	if (err)
		return err;
	return collect(self, call, in->uncommitted ? COLLECT_UNCOMMITTED : COLLECT_DELETED,
		       out);
}

static int on_forget(struct cell_call *call, void *self, const struct blob_key *in)
{
	struct blob *blob = self;
	struct peers peers;
	int err = owner_check(call) ?: peers_greet(blob, call, &peers);

	if (err)
		return err;
	if (!programs_have(blob, in->program))
		return cell_refuse(call, CELL_NOT_FOUND, "no program '%.63s' has a bucket",
				   in->program);
	for (size_t i = 0; !err && i < peers.n; i++)
		err = blob_peer_forget(peer_call(call, peers.at[i].node, PEER_TIMEOUT_MS),
				       in);
	return err ?: program_forget(blob, call, in->program);
}

static int on_orphans(struct cell_call *call, void *self,
		      const struct blob_orphan_request *in, struct blob_collected *out)
{
	return owner_check(call) ?: orphans_find(self, call, in->deletes, out);
}

static int on_rotate_key(struct cell_call *call, void *self)
{
	return owner_check(call) ?: buckets_rotate(self, call);
}

const struct blob_handlers blob_rpc = {
	.declare = on_declare,
	.attach = on_attach,
	.put = on_put,
	.get = on_get,
	.stat = on_stat,
	.list = on_list,
	.delete_ = on_delete,
	.buckets = on_buckets,
	.repair = on_repair,
	.collect = on_collect,
	.orphans = on_orphans,
	.forget = on_forget,
	.rotate_key = on_rotate_key,
};
