#include "server_fault.h"

#include "../base/clock.h"
#include "load.h"

#include <cell/context.h>
#include <cell/facts.h>
#include <cell/internal/error_mark.h>
#include <stdlib.h>
#include <string.h>

/* A method is failing after so many faults in a row, until it has had none for so long. */
#define STREAK_MIN 3
#define STREAK_NS  (60 * UINT64_C(1000000000))

struct method_faults {
	uint64_t marked[WIRE_STATUSES]; /* by the status that the caller sees */
	uint64_t excused[WIRE_STATUSES];
	struct latency excused_time;
	uint64_t streak;                /* faults in a row, in calls from the web */
	uint64_t n_ended;               /* the method's calls, up to the last of these */
	uint64_t first_ns, last_ns;
	struct cell_error cause;
};

/* NULL without memory. */
static struct method_faults *faults_of(struct method_entry *entry)
{
	if (!entry->faults)
		entry->faults = calloc(1, sizeof *entry->faults);
	return entry->faults;
}

static uint64_t calls_ended(const struct method_entry *entry)
{
	return entry->stats.calls - load_in_flight(&entry->stats);
}

/* Whether the facts of this shipped cell say that STATUS is never a visitor's fault. */
static bool is_declared(const struct served *served, int status)
{
	const char *names =
		cell_fact(served->root.rt->cell, served->entry->method, "calls", "faults");

	return names &&
	       strstr(names,
		      cell_status_name(cell_status_from_wire(cell_status_to_wire(status))));
}

/* A client chooses its deadline, and a handler may refuse with UNAVAILABLE on purpose. */
static bool is_plain_fault(const struct served *served, int status)
{
	switch (cell_status_from_wire(cell_status_to_wire(status))) {
	case CELL_UNKNOWN:
	case CELL_INTERNAL:
	case CELL_DATA_LOSS: return true;
	case CELL_UNAVAILABLE: return !outcome_is_claimed(&served->root);
	default: return false;
	}
}

static void streak_extend(struct method_entry *entry, const struct cell_error *cause)
{
	struct method_faults *faults = faults_of(entry);
	const uint64_t now_ns = clock_now_ns();

	if (!faults)
		return;
	if (faults->n_ended + 1 != calls_ended(entry))
		faults->streak = 0;
	if (faults->streak++ == 0)
		faults->first_ns = now_ns;
	faults->n_ended = calls_ended(entry);
	faults->last_ns = now_ns;
	faults->cause = *cause;
}

bool server_fault_is_excused(const struct served *served)
{
	return served->entry->deliverer && cell_call_value(&served->root.call, "cell-excused");
}

void server_fault_excuse(struct served *served, int status)
{
	if (server_fault_is_excused(served) && faults_of(served->entry))
		served->entry->faults->excused[cell_status_to_wire(status)]++;
}

void server_fault_excuse_time(struct served *served, uint64_t took_ns)
{
	if (server_fault_is_excused(served) && faults_of(served->entry))
		latency_add(&served->entry->faults->excused_time, took_ns);
}

void server_fault_recount_time(const struct method_entry *entry, struct latency *sum)
{
	for (unsigned i = 0; entry->faults && i < LATENCY_BUCKETS; i++)
		sum->counts[i] -= entry->faults->excused_time.counts[i];
}

void server_fault_note(struct served *served, int status)
{
	struct call_root *root = &served->root;
	bool is_marked;

	if (root->error.code != status)
		(void)cell_fail(&root->error, status, "%s", cell_status_name(status));
	is_marked = error_web_status(&root->call, status) != status;
	if (is_marked || is_declared(served, status))
		(void)error_blame_server(&root->call, status);
	if (is_marked && !server_fault_is_excused(served) && faults_of(served->entry))
		served->entry->faults->marked[cell_status_to_wire(status)]++;
	if (served->channel == CELL_CHANNEL_HTTP &&
	    (is_marked || is_plain_fault(served, status)))
		streak_extend(served->entry, &root->error);
}

void server_fault_recount(const struct method_entry *entry,
			  uint64_t calls[static WIRE_STATUSES])
{
	if (!entry->faults)
		return;
	for (unsigned i = 1; i < WIRE_STATUSES; i++) {
		calls[i] -= entry->faults->marked[i] + entry->faults->excused[i];
		calls[cell_status_to_wire(CELL_INTERNAL)] += entry->faults->marked[i];
	}
}

static const struct method_entry *failing_method(const struct runtime *rt)
{
	for (unsigned i = 0; i < rt->methods_size; i++) {
		const struct method_entry *entry = rt->methods[i];
		const struct method_faults *faults = entry ? entry->faults : NULL;

		if (faults && faults->streak >= STREAK_MIN &&
		    faults->n_ended == calls_ended(entry) &&
		    clock_now_ns() - faults->last_ns < STREAK_NS)
			return entry;
	}
	return NULL;
}

/* A program on a port has no methods. cell-host serves this one service for it. */
static const char *streak_text(struct cell_call *call, const struct method_entry *entry,
			       const char *cause)
{
	if (strcmp(entry->service->name, "cell.http.v1.Port") == 0)
		return cell_arena_printf(cell_arena(call),
					 "its last %" PRIu64 " HTTP requests failed: %s; "
					 "to see why, run: cell logs %s",
					 entry->faults->streak, cause, call->root->rt->cell);
	return cell_arena_printf(cell_arena(call),
				 "the last %" PRIu64 " requests to %s failed: %s",
				 entry->faults->streak, entry->method->name, cause);
}

void server_fault_report(struct cell_call *call, struct ops_health_report *report)
{
	const struct method_entry *entry = failing_method(call->root->rt);
	const struct cell_peer *peer = cell_call_peer(call);
	const char *cause;

	/* Cells route calls by health. One bad route must not take the others out of service.
	 */
	if (!entry || !report->healthy || *peer->cell)
		return;
	cause = entry->faults->cause.text;
	if (!(peer->is_owner || peer->is_observer) ||
	    !cell_text_is_valid((const uint8_t *)cause, strlen(cause)))
		cause = cell_status_name(entry->faults->cause.code);
	report->healthy = false;
	report->since_ms = (clock_now_ns() - entry->faults->first_ns) / 1000000;
	report->reason = streak_text(call, entry, cause) ?: cause;
}
