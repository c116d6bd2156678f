/* The steps that tell another cell something: stream, jobs, mail or telemetry. */
#include "inside.h"

#include "../../../runtime/libcell/call/callstate.h"

#include <cell/facts.h>
#include <cell/internal/array.h>
#include <cell/internal/personal_message.h>
#include <cell/internal/raw.h>
#include <cell/internal/table/mode.h>
#include <cell/internal/table/schema.h>
#include <cell/internal/uuid.h>
#include <cell/outbox.h>
#include <cell/personal.h>

#include <excerpt.cell.h>

/* As the cell stream has them. A transaction must hear of them before its commit. */
#define VALUE_MAX ((size_t)1 << 20)
#define KEY_MAX   1024
#define USER_MAX  256

/* Telemetry loses records rather than memory. */
#define RECORD_WITHIN_MS 1000
#define RECORD_PAUSE_NS  UINT64_C(1000000000)

static struct cell_ref stream = { .cell = "stream" }, jobs = { .cell = "jobs" },
		       mail = { .cell = "mail" }, telemetry = { .cell = "telemetry" };

static struct cell_method method_of(const char *name, const struct cell_message_type *in)
{
	return (struct cell_method){ .name = strchr(name, '/') + 1,
				     .full_name = name,
				     .hash = cell_method_hash(name),
				     .flags = CELL_METHOD_SHIPPED,
				     .in = in,
				     .out = &cell_raw_type };
}

/* ---- topics and jobs ---- */

/* Point *LEN and *BYTES to the body of STEP, with its personal members sealed. */
static int body_seal(const struct step *step, const struct cell_personal_plan *plan,
		     size_t *len, const uint8_t **bytes)
{
	struct cell_bytes body = { .at = step->in->body, .len = step->in->n_body };
	int err;

	/* A runtime may pass on the unknown fields of a stranger's message. */
	while (cell_personal_members_take(&body).at)
		continue;
	err = cell_personal_seal_message(step->call, plan, CELL_PERSONAL_SEAL, &body);
	*len = body.len;
	*bytes = body.at;
	return err;
}

static bool has_replicated_table(const struct assist *assist)
{
	for (size_t i = 0; i < assist->n_tables; i++)
		if (table_mode_of(held_at(assist, i)->schema->told) != TABLE_LOCAL)
			return true;
	return false;
}

/* The cell checks that the type fits the topic. */
static int topic_declare(const struct step *step)
{
	struct cell_method method =
		method_of("cell.stream.v1.Stream/Declare", &excerpt_topic_type);
	const struct cell_bytes set = step->type->all->set;
	const struct excerpt_topic topic = { .name = step->in->name,
					     .type = step->type->name,
					     .n_schema = set.len,
					     .schema = set.at,
					     .prefers_raft =
						     has_replicated_table(step->assist) };
	struct assist *assist = step->assist;
	struct known_topic *known;
	const char *name;
	int r;

	for (size_t i = 0; i < assist->n_topics; i++)
		if (assist->topics[i].type == step->type &&
		    strcmp(assist->topics[i].name, topic.name) == 0)
			return 0;
	method.flags |= CELL_METHOD_IDEMPOTENT;
	r = cell_invoke(step->call, &stream, &method, &topic, &(struct cell_raw){ 0 });
	name = r < 0 ? NULL : cell_arena_strdup(&assist->arena, topic.name);
	known = name ? array_push(&assist->arena, assist->topics, assist->n_topics) : NULL;
	if (known)
		*known = (struct known_topic){ name, step->type };
	return r;
}

int step_publish(const struct step *step)
{
	const struct cell_method method =
		method_of("cell.stream.v1.Stream/Publish", &excerpt_letters_type);
	const struct assist_step *in = step->in;
	char id[2 * UUID_BYTES + 1];
	uint8_t uuid[UUID_BYTES];
	struct excerpt_letters_letter letter = {
		.topic = in->name,
		.key = in->text,
		.type = step->type->name,
		.user = in->n_values && strlen(in->values->text) <= USER_MAX
				? in->values->text
				: "",
		.n_trace = in->n_trace,
		.trace = in->trace,
	};
	const struct excerpt_letters letters = { &letter };
	const struct cell_personal_plan *plan = NULL;
	int r = personal_plan_cached(step->call, step->type, step->type->all->set,
				     step->type->name, &plan)
			?: body_seal(step, plan, &letter.n_value, &letter.value);

	if (r < 0)
		return r;
	if (letter.n_value > VALUE_MAX || strlen(in->text) > KEY_MAX)
		return cell_refuse(
			step->call, CELL_INVALID_ARGUMENT,
			"topic %s: a message has at most 1 MiB, and its key %d bytes",
			in->name, KEY_MAX);
	r = topic_declare(step);
	if (r < 0)
		return r;
	if (!cell_txn_depth(step->call))
		return cell_invoke(step->call, &stream, &method, &letters,
				   &(struct cell_raw){ 0 });
	uuid_make(uuid);
	letter.id = sodium_bin2hex(id, sizeof id, uuid, sizeof uuid);
	return cell_after_commit_joined(step->call, &stream, &method, &letters);
}

static bool is_job_named(struct part method, const char *name)
{
	enum { MARK_JOB = 211055, JOB_NAME = 6 };
	const struct part job =
		descriptor_mark(descriptor_marks(method, DESCRIPTOR_METHOD_OPTIONS),
				MARK_JOB);
	struct part stored = descriptor_get(job, JOB_NAME);

	if (!part_len(&stored))
		stored = descriptor_get(method, DESCRIPTOR_NAME);
	return job.field && part_is(&stored, name);
}

static bool job_find(struct cell_bytes set, const char *name, struct part *ret_method)
{
	descriptor_walk(file, descriptor_of(set.at, set.len), DESCRIPTOR_SET_FILE)
		descriptor_walk(service, file, DESCRIPTOR_FILE_SERVICE)
			while (descriptor_next(&service, DESCRIPTOR_SERVICE_METHOD,
					       ret_method))
				if (is_job_named(*ret_method, name))
					return true;
	return false;
}

/* The plan of the request of the job NAME. *PLAN stays if the program serves no such job. */
static int job_plan(struct cell_call *call, const char *name,
		    const struct cell_personal_plan **plan)
{
	const struct runtime *rt = call->root->rt;

	for (unsigned i = 0; i < rt->n_services; i++) {
		const struct cell_bytes set = { .at = rt->services[i]->schema,
						.len = rt->services[i]->schema_len };
		struct part method;
		const char *type;

		if (job_find(set, name, &method))
			return descriptor_text(method, DESCRIPTOR_METHOD_INPUT,
					       cell_arena(call), &type, cell_error_slot(call))
				       ?: personal_plan_cached(call, method.at, set, type,
							       plan);
	}
	return 0;
}

int step_start_job(const struct step *step)
{
	const struct cell_method method =
		method_of("cell.jobs.v1.Jobs/Start", &excerpt_order_type);
	const struct assist_step *in = step->in;
	struct cell_call *call = step->call;
	const struct cell_personal_plan *plan = NULL;
	struct excerpt_order order = {
		.job = cell_arena_printf(cell_arena(call), "%s/%s", cell_own_name(call),
					 in->name),
		.id = in->text,
		.delay_us = in->number > 0 ? (uint64_t)in->number : 0,
	};
	const int err = job_plan(call, in->name, &plan)
				?: body_seal(step, plan, &order.n_input, &order.input);

	if (err)
		return err;
	if (!order.job)
		return no_memory(cell_error_slot(call), "the job %s", in->name);
	return cell_invoke(cell_txn_depth(call) ? cell_after_commit(call) : call, &jobs,
			   &method, &order, &(struct cell_raw){ 0 });
}

/* ---- mail ---- */

/* A mail that names its subject waits in the outbox as one envelope. */
static int mail_seal(struct cell_call *call, struct cell_raw *message)
{
	enum { MAIL_ABOUT = 11, MAIL_SEALED };
	const struct part whole = descriptor_of(message->bytes, message->len);
	struct strbuf out = strbuf_new(cell_arena(call));
	struct cell_bytes sealed = { 0 };
	const char *about;
	int err =
		descriptor_text(whole, MAIL_ABOUT, out.arena, &about, cell_error_slot(call));

	if (err || !*about)
		return err;
	err = cell_personal_seal(call, about, 0, personal_value_of(whole), &sealed);
	if (err && err != CELL_FAILED_PRECONDITION) /* a forgotten subject gets a record */
		return err;
	personal_field_put(&out, MAIL_ABOUT, 2,
			   personal_value_of(descriptor_get(whole, MAIL_ABOUT)));
	personal_field_put(&out, MAIL_SEALED, 2, sealed);
	*message = (struct cell_raw){ .bytes = (const uint8_t *)out.text, .len = out.len };
	return out.failed ? no_memory(cell_error_slot(call), "a mail") : 0;
}

int step_send_mail(const struct step *step)
{
	const struct cell_method send = method_of("cell.mail.v1.Mail/Send", &cell_raw_type);
	struct cell_method check = method_of("cell.mail.v1.Mail/Check", &cell_raw_type);
	struct cell_raw message = { .bytes = step->in->body, .len = step->in->n_body };
	struct cell_call *call = step->call;
	struct cell_raw reply;
	int err;

	if (strcmp(step->type->name, "cell.mail.v1.Message") != 0)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "a mail must be a cell.mail.v1.Message, not a %s",
				   step->type->name);
	if (!cell_txn_depth(call))
		return cell_invoke(call, &mail, &send, &message, &reply);
	/* A wrong address must fail the transaction, and not its entry in the outbox. */
	check.flags |= CELL_METHOD_IDEMPOTENT;
	err = cell_invoke(call, &mail, &check, &message, &reply) ?: mail_seal(call, &message);
	if (err)
		return err;
	return cell_invoke(cell_after_commit(call), &mail, &send, &message, &reply);
}

/* ---- telemetry ---- */

/* The program does not wait for this, so the log tells of the first loss. */
static int record(const struct step *step, struct excerpt_records records)
{
	const struct cell_method method =
		method_of("cell.telemetry.v1.Telemetry/Record", &excerpt_records_type);
	struct assist *assist = step->assist;
	char quoted[2 * CELL_ERROR_TEXT_MAX];

	if (cell_now_ns() < assist->quiet_until_ns) {
		assist->n_dropped++;
		return 0;
	}
	records.dropped = assist->n_dropped;
	assist->n_dropped = 0;
	cell_call_set_trace(step->call, NULL);
	if (cell_post(cell_within_ms(step->call, RECORD_WITHIN_MS), &telemetry, &method,
		      &records) == 0)
		return 0;
	if (!assist->quiet_until_ns)
		cell_log(CELL_LOG_WARN, "host", "telemetry_lost", "reason=\"%s\"",
			 cell_log_quote(quoted, sizeof quoted, cell_error(step->call)->text));
	assist->n_dropped += records.dropped + 1;
	assist->quiet_until_ns = cell_now_ns() + RECORD_PAUSE_NS;
	return 0;
}

int step_span(const struct step *step)
{
	const struct assist_step *in = step->in;
	struct excerpt_records_span span;

	if (in->n_trace != TRACE_BYTES || in->n_values != 1)
		return cell_refuse(step->call, CELL_INVALID_ARGUMENT,
				   "the span %s needs a trace and a start", in->name);
	span = (struct excerpt_records_span){
		.n_trace_id = 16,
		.trace_id = in->trace,
		.n_span_id = 8,
		.span_id = in->trace + 16,
		.n_parent_id = in->n_body,
		.parent_id = in->body,
		.name = in->name,
		.start_ns = (uint64_t)in->values->time_us * 1000,
		.duration_ns = (uint64_t)in->number,
		.status = in->status,
	};
	return record(step, (struct excerpt_records){ .span = &span });
}

int step_sample(const struct step *step)
{
	const struct assist_step *in = step->in;
	struct excerpt_records_sample sample = { in->name, in->op == ASSIST_OP_OBSERVE, 0 };

	if (in->n_values != 1)
		return cell_refuse(step->call, CELL_INVALID_ARGUMENT,
				   "a sample needs one value");
	sample.value = in->values->real;
	return record(step, (struct excerpt_records){ .sample = &sample });
}
