#include "pulse.h"

#include "instance.h"

#include <inttypes.h>
#include <stdio.h>

/* A burst of clients causes one question, and most of them are gone by then. */
#define ASK_AFTER_NS (1000 * MS)
/* The last question comes this long before the kill, in case cellcore itself was paused. */
#define LAST_NS (2000 * MS)

static uint64_t allowed_ns(const struct kernel_instance *instance)
{
	const struct cell_manifest *manifest = kernel_instance_manifest(instance);

	return manifest ? manifest->watchdog_ns : 0;
}

void pulse_expect(struct kernel *kernel, struct kernel_instance *instance, uint64_t now_ns)
{
	if (!instance->has_pulse || instance->pulse != PULSE_QUIET ||
	    instance->state != KERNEL_READY || !allowed_ns(instance))
		return;
	instance->pulse = PULSE_EXPECTED;
	instance->silent_ns = now_ns;
	kernel_instance_deadline(kernel, instance, now_ns + ASK_AFTER_NS);
}

void pulse_heard(struct kernel *kernel, struct kernel_instance *instance)
{
	if (instance->pulse < PULSE_ASKED)
		return;
	instance->pulse = PULSE_QUIET;
	if (instance->state == KERNEL_READY)
		kernel_instance_deadline(kernel, instance, 0);
}

bool pulse_is_missing(const struct kernel_instance *instance)
{
	return instance->pulse >= PULSE_ASKED;
}

static void ask(struct kernel *kernel, struct kernel_instance *instance, enum kernel_pulse pulse,
		uint64_t next_ns)
{
	instance->pulse = pulse;
	kernel_instance_work(kernel, instance, KERNEL_WORK_ASK);
	kernel_instance_deadline(kernel, instance, next_ns);
}

/* Its time starts anew. One question is open already; more would only fill its socket. */
static void postpone(struct kernel *kernel, struct kernel_instance *instance, uint64_t now_ns)
{
	instance->pulse = PULSE_ASKED;
	instance->silent_ns = now_ns;
	kernel_instance_deadline(kernel, instance, now_ns + allowed_ns(instance) - LAST_NS);
}

void pulse_timeout(struct kernel *kernel, struct kernel_instance *instance, uint64_t now_ns)
{
	uint64_t last_ns = instance->silent_ns + allowed_ns(instance) - LAST_NS;
	char reason[CELL_ERROR_TEXT_MAX];

	if (!allowed_ns(instance)) {
		instance->pulse = PULSE_QUIET;
	} else if (pulse_is_missing(instance) && kernel->is_traced &&
		   kernel->is_traced(instance->pid)) {
		postpone(kernel, instance, now_ns);
	} else if (instance->pulse == PULSE_EXPECTED && now_ns < last_ns) {
		ask(kernel, instance, PULSE_ASKED, last_ns);
	} else if (instance->pulse == PULSE_EXPECTED || instance->pulse == PULSE_ASKED) {
		ask(kernel, instance, PULSE_ASKED_LAST, now_ns + LAST_NS);
	} else if (instance->pulse == PULSE_ASKED_LAST) {
		instance->pulse = PULSE_QUIET;
		(void)snprintf(reason, sizeof reason,
			       "hung: gave no sign of life for %" PRIu64
			       " s ([cell] watchdog); "
			       "move long work to a thread: see cell_offload(3)",
			       (now_ns - instance->silent_ns) / (1000 * MS));
		kernel_instance_kill(kernel, instance, reason, now_ns);
	}
}
