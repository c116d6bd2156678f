/* Models on a server of the Open Inference Protocol. Each has the name NAME-VERSION there. */
#include "protocol.h"
#include "settings.h"
#include "state.h"

#include <cell/internal/fetch.h>
#include <cell/internal/url.h>

#define PROBE_MS 5000
/* MLServer drops a connection after each failure, when the next request may be on its way. */
#define TRIES 4

static int token_add(struct cell_call *call, struct egress_request *request)
{
	const struct secret_name name = { .name = getenv(ENV_TOKEN) };
	struct egress_header header = { .name = "Authorization" };
	struct secret_value secret;

	if (!name.name)
		return 0;
	if (secret_get(call, &name, &secret) < 0)
		return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE,
				 "no token for the inference server");
	header.value = cell_arena_printf(cell_arena(call), "Bearer %.*s", (int)secret.n_value,
					 (const char *)secret.value ?: "");
	if (!header.value)
		return no_memory(cell_error_slot(call), "a token");
	return cell_append(call, request->n_headers, request->headers, header);
}

/* NULL without memory. */
static const char *path_of(struct cell_call *call, const struct model *model,
			   const char *verb)
{
	struct strbuf path = strbuf_new(cell_arena(call));

	strbuf_put(&path, "/v2/models/");
	url_escape(&path, model->info.name, "");
	strbuf_put(&path, "-");
	url_escape(&path, model->info.version, "");
	strbuf_put(&path, "/%s", verb);
	return strbuf_text(&path);
}

static int ask(struct models *models, struct cell_call *call, struct egress_request *request,
	       struct egress_reply *ret_reply)
{
	struct egress_hidden_reply hidden;
	int r;

	request->url = models->server;
	if (!request->path)
		return no_memory(cell_error_slot(call), "a request");
	r = token_add(call, request);
	if (r < 0)
		return r;
	r = CELL_UNAVAILABLE;
	for (int i = 0; i < TRIES && r == CELL_UNAVAILABLE; i++)
		r = egress_fetch_hidden(call,
					&(struct egress_hidden_request){ .request = request },
					&hidden);
	if (r == 0) {
		*ret_reply = *hidden.reply;
		return 0;
	}
	r = fetch_fail(call, r, request, "run `cell ml runtime URL` again");
	return cell_wrap(cell_error_slot(call), r, "the inference server");
}

/* Servers answer 400, 422 or 500 when a model fails on its input. */
static int code_of(uint32_t status)
{
	if (status == 400 || status == 413 || status == 422)
		return CELL_INVALID_ARGUMENT;
	if (status == 500)
		return CELL_INTERNAL;
	if (status > 500 || status == 429)
		return CELL_UNAVAILABLE;
	return CELL_FAILED_PRECONDITION;
}

static struct cell_bytes body_of(const struct egress_reply *reply)
{
	return (struct cell_bytes){ .at = reply->body, .len = reply->n_body };
}

static int reply_check(struct cell_call *call, const struct model *model,
		       const struct egress_reply *reply)
{
	if (reply->status == 200)
		return 0;
	/* The reason may quote an input. */
	if (model && model->id.is_personal)
		return cell_refuse(call, code_of(reply->status),
				   "the inference server answers %u", reply->status);
	return cell_refuse(call, code_of(reply->status),
			   "the inference server answers %u: %s", reply->status,
			   protocol_read_error(body_of(reply), cell_arena(call)));
}

int server_probe(struct models *models, struct cell_call *call, const struct model *model)
{
	struct egress_request request = { .method = "GET",
					  .path = model ? path_of(call, model, "ready")
							: "/v2/health/live" };
	struct egress_reply reply = { 0 };
	int r;

	if (model && model->id.is_personal && !getenv(ENV_PERSONAL))
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"the model '%s' has personal or secret inputs; if the server may get them, "
			"add --allow-personal to `cell ml runtime URL`",
			model->id.name);
	r = ask(models, cell_within_ms(call, PROBE_MS), &request, &reply);
	if (r < 0)
		return r;
	if (model && (reply.status == 400 || reply.status == 404))
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"%s has no model '%s-%s'; load the file there under that name",
			models->server, model->info.name, model->info.version);
	return reply_check(call, model, &reply);
}

int server_run(struct models *models, struct cell_call *call, const struct model *model,
	       const struct ml_model_tensor *inputs, struct ml_model_tensor *ret_outputs)
{
	static const struct egress_header json = { .name = "Content-Type",
						   .value = "application/json" };
	struct egress_request request = { .method = "POST",
					  .path = path_of(call, model, "infer"),
					  .n_headers = 1,
					  .headers = &json };
	struct egress_reply reply = { 0 };
	struct cell_bytes body;
	int r = protocol_write_request(&model->signature, inputs, cell_arena(call), &body,
				       cell_error_slot(call));

	if (r < 0)
		return r;
	request.body = body.at;
	request.n_body = body.len;
	r = ask(models, call, &request, &reply) ?: reply_check(call, model, &reply);
	if (r == 0)
		r = protocol_read_reply(&model->signature, body_of(&reply), cell_arena(call),
					ret_outputs, cell_error_slot(call));
	if (r == 0)
		models->trouble_until_ns = 0;
	if (r == CELL_UNAVAILABLE || r == CELL_FAILED_PRECONDITION)
		return models_note_trouble(models, call);
	return r;
}
