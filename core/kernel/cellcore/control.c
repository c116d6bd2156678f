#include "control.h"

#include "choice.h"
#include "connect.h"
#include "info.h"
#include "pulse.h"
#include "remote.h"
#include "request.h"
#include "rpc.h"

#include <cell/internal/clock.h>
#include <cell/internal/namesake.h>
#include <core.cell.h>
#include <errno.h>
#include <held.cell.h>
#include <node_files.cell.h>
#include <outside.cell.h>
#include <stdio.h>
#include <stdlib.h>
#include <steering.cell.h>
#include <string.h>
#include <test_node.cell.h>

static bool is_resolver(const struct process *process)
{
	const struct kernel_instance *instance = process->asker.instance;

	return instance && strcmp(instance->cell->name, process->daemon->conf.resolver) == 0;
}

static const struct cell_method *method_find(uint32_t hash)
{
	const struct cell_service *const services[] = { &core_service, &outside_service,
							&node_files_service, &held_service };

	for (size_t i = 0; i < sizeof services / sizeof services[0]; i++)
		for (size_t k = 0; k < services[i]->n_methods; k++)
			if (services[i]->methods[k].hash == hash)
				return &services[i]->methods[k];
	return test_node_methods->hash == hash ? test_node_methods : NULL;
}

static const struct order *order_find(const struct daemon *daemon, const char *name)
{
	const struct order *tables[] = { kernel_orders, daemon->hooks->orders };

	for (size_t i = 0; i < sizeof tables / sizeof tables[0]; i++)
		for (const struct order *order = tables[i]; order->name; order++)
			if (strcmp(order->name, name) == 0)
				return order;
	return NULL;
}

static int order_check(const struct process *process, const struct order *order,
		       const struct cell_method *method, const struct frame *frame,
		       struct cell_error *err)
{
	/* A peer that skips the handshake is dropped. */
	if (order->right != ORDER_STRANGER && process->standing != PROCESS_WELCOME) {
		(void)cell_fail(err, CELL_UNAUTHENTICATED, "%s before %s", method->name,
				process->standing == PROCESS_STRANGER ? "Hello"
								      : "Authenticate");
		return -EPROTO;
	}
	if (frame->kind == FRAME_ONE_WAY && method->out != &common_empty_type)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "%s has an answer, so it cannot be one-way",
				 method->name);
	if (order->right == ORDER_SPAWNED && !process->asker.instance)
		return cell_fail(err, CELL_PERMISSION_DENIED, "%s is for cells of this node",
				 method->name);
	if (order->right == ORDER_RESOLVER && !is_resolver(process))
		return cell_fail(err, CELL_PERMISSION_DENIED, "%s is for the node's resolver",
				 method->name);
	if (order->right == ORDER_OWNER_OR_RESOLVER && !process->asker.is_owner &&
	    !is_resolver(process))
		return cell_fail(err, CELL_PERMISSION_DENIED,
				 "%s is for the node's owner and resolver", method->name);
	if (order->right == ORDER_OWNER && !process->asker.is_owner)
		return cell_fail(err, CELL_PERMISSION_DENIED, "%s is for the node's owner",
				 method->name);
	return 0;
}

static int order_run(struct order_call *call, const struct order *order,
		     const struct cell_method *method, const uint8_t *body, size_t len)
{
	struct cell_arena *arena = &call->daemon->arena;
	void *in = cell_arena_calloc(arena, 1, method->in->size + 1);
	int r;

	call->in = in;
	call->out = cell_arena_calloc(arena, 1, method->out->size + 1);
	if (!in || !call->out)
		return cell_fail(call->err, -ENOMEM, "%s", method->name);
	r = order_check(call->process, order, method, call->frame, call->err);
	if (r == 0)
		r = method->in->decode(in, body, len, 0, arena, call->err);
	return r < 0 ? r : order->run(call);
}

static int control_order(struct process *process, const struct frame *frame,
			 const uint8_t *body, size_t len, struct cell_error *err)
{
	const struct cell_method *method =
		frame->channel == 0 ? method_find(frame->code) : NULL;
	const struct order *order = method ? order_find(process->daemon, method->name) : NULL;
	uint64_t call_id = frame->kind == FRAME_REQUEST ? frame->call_id : 0;
	struct cell_error why = { 0 };
	struct order_call call = {
		.daemon = process->daemon, .process = process, .frame = frame, .err = &why
	};
	int r;

	if (order)
		r = order_run(&call, order, method, body, len);
	else
		r = cell_fail(&why, CELL_UNIMPLEMENTED, "no order %08x on channel %u",
			      (unsigned)frame->code, (unsigned)frame->channel);
	if (r == 0)
		process_reply(process, call_id, method->out, call.out, NULL, 0);
	else if (r < 0)
		process_refuse(process, call_id, &why);
	cell_arena_reset(&process->daemon->arena);
	return r == -EPROTO ? cell_fail(err, r, "%s", why.text) : 0;
}

static bool remote_take(struct kernel_remote *remote,
			const struct core_resolve_answer *answer)
{
	if (!settings_is_place(answer->node))
		return false;
	remote->is_set = true;
	(void)snprintf(remote->node, sizeof remote->node, "%s", answer->node);
	remote->instance = answer->instance;
	return true;
}

/*
 * A program that cannot start may send the reason before it exits. cell-host may also do so
 * later, in a frame that answers no question.
 */
static void take_reason(struct kernel_instance *instance, const struct frame *frame,
			const uint8_t *body, size_t len)
{
	const struct cell_manifest *manifest = kernel_instance_manifest(instance);
	bool is_of_host =
		frame->call_id == UINT64_MAX && manifest && cell_manifest_is_hosted(manifest);
	/* A launcher has its own socket, so we may have seen the instance's one close. */
	bool has_not_started = !instance->ready_ns && !instance->was_asked_to_end;
	char text[sizeof instance->reason];

	if ((instance->state != KERNEL_STARTING && !is_of_host && !has_not_started) ||
	    instance->reason[0])
		return;
	(void)snprintf(text, sizeof text, "%.*s", (int)len, (const char *)body);
	(void)cell_log_quote(instance->reason, sizeof instance->reason, text);
}

static int control_answer(struct process *process, const struct frame *frame,
			  const uint8_t *body, size_t len)
{
	struct daemon *daemon = process->daemon;
	struct core_resolve_answer answer;
	struct kernel_remote remote = { 0 };
	struct cell_error why = { 0 };

	if (process->asker.instance && frame->kind == FRAME_ERROR)
		take_reason(process->asker.instance, frame, body, len);
	if (process->asker.instance && process->asker.instance->asker == &process->asker)
		pulse_heard(&daemon->kernel, process->asker.instance);
	if (!is_resolver(process))
		return 0;
	if (frame->kind == FRAME_ERROR)
		(void)cell_fail(&why, cell_status_from_wire(frame->code), "%.*s", (int)len,
				(const char *)body);
	else if (core_resolve_answer_type.decode(&answer, body, len, 0, &daemon->arena,
						 &why) == 0 &&
		 !remote_take(&remote, &answer))
		(void)cell_fail(&why, CELL_INTERNAL, "the answer has no valid node name");
	broker_resolved(&daemon->kernel, frame->call_id, remote.is_set ? &remote : NULL, &why,
			clock_ns(CLOCK_MONOTONIC));
	cell_arena_reset(&daemon->arena);
	return 0;
}

int control_packet(struct process *process, const struct frame *frame, const uint8_t *body,
		   size_t len, struct cell_error *err)
{
	switch (frame->kind) {
	case FRAME_REQUEST:
	case FRAME_ONE_WAY: return control_order(process, frame, body, len, err);
	case FRAME_CANCEL:
		(void)broker_cancel(&process->daemon->kernel, &process->asker,
				    frame->call_id);
		return 0;
	case FRAME_REPLY:
	case FRAME_ERROR: return control_answer(process, frame, body, len);
	case FRAME_HELLO: return 0; /* the order Hello says it all */
	default:
		return cell_fail(err, -EPROTO, "a %s frame on a control socket",
				 frame_kind_name(frame->kind));
	}
}

/* ---- outcomes
 * ------------------------------------------------------------------------------------------------------
 */

static void ask_resolver(struct daemon *daemon, struct kernel_request *request)
{
	const struct kernel_instance *resolver =
		kernel_ready(&daemon->kernel, daemon->conf.resolver);
	char name[sizeof request->cell_name + sizeof request->node];
	const struct kernel_instance *caller = request->asker->instance;
	struct steering_question question = { .cell = name,
					      .caller = caller ? caller->cell->name : "" };
	struct cell_error err = { .code = CELL_UNAVAILABLE };

	if (request_seeks_namesake(&daemon->kernel, request))
		(void)snprintf(name, sizeof name, "%s" NAMESAKE_SUFFIX, request->cell_name);
	else
		(void)snprintf(name, sizeof name, "%s%s%s", request->cell_name,
			       request->node[0] ? "@" : "", request->node);
	if (resolver && resolver->asker &&
	    process_order(process_of(resolver->asker), FRAME_REQUEST, "Resolve", &question,
			  NULL, 0, &request->resolve_id, &err) == 0)
		return;
	if (choice_stand_in(&daemon->kernel, request, clock_ns(CLOCK_MONOTONIC)))
		return;
	request_refuse(&daemon->kernel, request, CELL_UNAVAILABLE,
		       "%s could not be asked where '%s' is: %s", daemon->conf.resolver,
		       request->cell_name, err.text);
}

static void answer_done(struct daemon *daemon, struct kernel_request *request)
{
	struct core_instance_info info;

	info_of_instance(daemon, request->instance, request->order == KERNEL_SPAWN, &info);
	process_reply(process_of(request->asker), request->call_id, &core_instance_info_type,
		      &info, NULL, 0);
}

void control_outcome(struct daemon *daemon, struct kernel_request *request)
{
	struct kernel_asker *asker = request->asker;

	if (request->outcome == KERNEL_ASK) {
		ask_resolver(daemon, request);
		return;
	}
	if (request->stream >= 0) {
		stream_outcome(daemon, request);
		return;
	}
	if (request->outcome == KERNEL_GRANTED && !connect_grant(daemon, request))
		return;
	if (asker && request->outcome == KERNEL_DONE)
		answer_done(daemon, request);
	else if (asker && request->outcome == KERNEL_REFUSED)
		process_refuse(process_of(asker), request->call_id, &request->err);
	broker_request_deinit(request);
	free(request);
}
