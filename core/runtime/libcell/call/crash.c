/*
 * All of this runs in a signal handler, in a process whose memory may be damaged. So it takes
 * nothing from malloc(), and each step that reads such memory may fault or hang: attempt()
 * then goes on with the next one.
 */
#include "crash.h"

#include "../base/asan.h"
#include "crash_stack.h"
#include "crash_text.h"
#include "server.h"

#include <assert.h>
#include <cell/cell.h>
#include <errno.h>
#include <setjmp.h>
#include <signal.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>
#include <ucontext.h>
#include <unistd.h>

/* A step that takes longer waits for a lock, or walks a list that has become a circle. */
#define STEP_TIMEOUT_S 5
/* Linux maps nothing below this address. A member of a null struct lies there. */
#define NULL_PAGE_BYTES 65536
/* A fault so close to the stack pointer is taken for an overflow. */
#define NEAR_STACK_BYTES 65536

struct crash {
	int signal; /* 0: the sanitizer has found an error */
	const siginfo_t *info;
	ucontext_t *context; /* NULL without a signal */
	const char *method;
	struct crash_stack stack;
};

static _Thread_local __attribute__((tls_model("initial-exec"))) struct {
	const struct runtime *rt;
	const struct call_root *works_for;
	void *signal_stack; /* if we have mapped it */
	sigjmp_buf *escape; /* during a step */
	bool has_crashed;
} thread;

static const int fatal_signals[] = { SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT, SIGTRAP };
#define N_FATAL_SIGNALS (sizeof fatal_signals / sizeof fatal_signals[0])

static struct sigaction previous_actions[N_FATAL_SIGNALS];
/* Only the first crash is reported. Too large for the signal stack of a sanitizer. */
static struct crash crash;

/* ---- what has happened ---- */

/* Whether an instruction has caused the signal, and causes it again when it is repeated. */
static bool is_fault(const siginfo_t *info)
{
	return info->si_code > 0 && info->si_signo != SIGTRAP;
}

/* The lowest byte of the running handler's stack; 0 on a thread's own stack. */
static uintptr_t handler_stack(void)
{
	return thread.rt ? (uintptr_t)task_pool_stack(thread.rt->tasks) : 0;
}

/* The lowest writable byte of the stack at BASE. */
static uintptr_t stack_limit(uintptr_t base)
{
	return base + TASK_STACK_SIZE - task_memory_writable();
}

static bool is_handler_overflow(const siginfo_t *info)
{
	uintptr_t address = (uintptr_t)info->si_addr, base;

	if (info->si_signo != SIGSEGV || !is_fault(info))
		return false;
	base = handler_stack();
	return base && address >= base - TASK_GUARD_SIZE && address < stack_limit(base);
}

static const char *overflow_reason(void)
{
	static_assert(TASK_STACK_SIZE == 8 << 20, "as the text says");
	static_assert(TASK_STACK_COMMITTED_SIZE == 256 << 10, "as the text says");
	if (task_memory_writable() == TASK_STACK_SIZE)
		return "stack of handler overflowed (8 MiB)";
	return "stack of handler overflowed (256 KiB, since vm.overcommit_memory is 2)";
}

static const char *segv_reason(void)
{
	uintptr_t address = (uintptr_t)crash.info->si_addr;
	uintptr_t sp = cell_crash_stack_pointer(crash.context);

	/* The kernel gives no address for one that the processor cannot even form. */
	if (crash.info->si_code == SI_KERNEL)
		return "invalid address";
	if (address < NULL_PAGE_BYTES)
		return "null pointer";
	if (is_handler_overflow(crash.info))
		return overflow_reason();
	if (address + NEAR_STACK_BYTES > sp && address < sp + NEAR_STACK_BYTES)
		return "stack overflowed";
	if (crash.info->si_code == SEGV_ACCERR)
		return "protected memory";
	return "invalid address";
}

static const char *reason(void)
{
	if (!crash.signal)
		return __asan_get_report_description();
	if (crash.info->si_code <= 0 && crash.info->si_pid != getpid())
		return "sent by another process";
	if (crash.signal == SIGABRT)
		return cell_crash_is_assertion(&crash.stack) ? "failed assertion" : "abort";
	if (crash.info->si_code <= 0)
		return "raised by the program";
	switch (crash.signal) {
	case SIGSEGV: return segv_reason();
	case SIGBUS: return "bus error";
	case SIGFPE:
		return crash.info->si_code == FPE_INTDIV ? "division by zero"
							 : "arithmetic error";
	default: return "illegal instruction or trap";
	}
}

/* ---- which method ran ---- */

__attribute__((no_sanitize("address"))) static bool has_pointer(uintptr_t from, uintptr_t to,
								const void *pointer)
{
	for (from &= ~(sizeof pointer - 1); from < to; from += sizeof pointer)
		if (*(const void *const *)from == pointer)
			return true;
	return false;
}

/*
 * A call notes nowhere which stack it runs on, since that would cost time. But the code that
 * has called a handler still needs SERVED, so its address is on that stack or in a register.
 */
static bool runs_here(const struct served *served)
{
	uintptr_t base = handler_stack(), registers = (uintptr_t)crash.context;
	uintptr_t sp = (uintptr_t)__builtin_frame_address(0);

	if (!served->is_running || served->root.waiter)
		return false;
	if (crash.context) {
		registers += offsetof(ucontext_t, uc_mcontext);
		if (has_pointer(registers, registers + sizeof(mcontext_t), served))
			return true;
		sp = cell_crash_stack_pointer(crash.context);
	}
	if (sp < stack_limit(base) || sp > base + TASK_STACK_SIZE)
		sp = stack_limit(base);
	return has_pointer(sp, base + TASK_STACK_SIZE, served);
}

/* NULL if no handler runs in this thread, or if two seem to. */
static const struct served *running_call(void)
{
	const struct served *found = NULL;
	const struct connection *conn;

	if (thread.works_for && thread.works_for->is_served)
		return list_entry(thread.works_for, struct served, root);
	if (!handler_stack())
		return NULL;
	list_walk(conn, &thread.rt->connections, struct connection, all) {
		for (unsigned i = 0; i < CONNECTION_SERVED_BUCKETS; i++) {
			for (const struct served *it = conn->served[i]; it; it = it->next) {
				if (!runs_here(it))
					continue;
				if (found)
					return NULL;
				found = it;
			}
		}
	}
	return found;
}

/* ---- the report ---- */

static void method_find(void)
{
	const struct served *served = running_call();

	if (served)
		crash.method = served->entry->method->full_name;
}

static void stack_unwind(void)
{
	cell_crash_unwind(&crash.stack, crash.context);
}

static void stack_resolve(void)
{
	cell_crash_resolve(&crash.stack);
}

static void line_write(void)
{
	static char text[CRASH_TEXT_MAX];
	const struct crash_facts facts = {
		.signal = crash.signal ? sigabbrev_np(crash.signal) : NULL,
		.reason = reason(),
		.method = crash.method,
		.stack = &crash.stack,
	};

	cell_crash_text(text, &facts);
	cell_log_write(CELL_LOG_ERR, "crash", "crashed", "%s", text);
}

/* Run STEP until it ends, faults, or is out of time. The last two come to on_signal(). */
static void attempt(void (*step)(void))
{
	const struct itimerspec limit = { .it_value.tv_sec = STEP_TIMEOUT_S };
	struct sigevent event = { .sigev_notify = SIGEV_THREAD_ID, .sigev_signo = SIGABRT };
	sigjmp_buf escape;
	timer_t timer;
	bool has_timer;

	event._sigev_un._tid = gettid();
	has_timer = timer_create(CLOCK_MONOTONIC, &event, &timer) == 0;
	if (sigsetjmp(escape, true) == 0) {
		thread.escape = &escape;
		if (has_timer)
			(void)timer_settime(timer, 0, &limit, NULL);
		step();
	}
	if (has_timer)
		(void)timer_delete(timer);
	thread.escape = NULL;
}

static void report(int number, const siginfo_t *info, ucontext_t *context)
{
	static atomic_flag is_taken = ATOMIC_FLAG_INIT;
	static mcontext_t registers;

	if (thread.has_crashed)
		return;
	thread.has_crashed = true;
	/* Another thread was first. It ends the process. */
	while (atomic_flag_test_and_set(&is_taken))
		(void)pause();
	crash.signal = number;
	crash.info = info;
	crash.context = context;
	if (context)
		registers = context->uc_mcontext;
	attempt(method_find);
	attempt(stack_unwind);
	if (context)
		context->uc_mcontext = registers;
	attempt(stack_resolve);
	attempt(line_write);
}

/* ---- signals ---- */

static const struct sigaction *previous_action(int number)
{
	size_t i = 0;

	while (fatal_signals[i] != number)
		i++;
	return &previous_actions[i];
}

static bool is_handler(const struct sigaction *action)
{
	return action->sa_handler != SIG_DFL && action->sa_handler != SIG_IGN;
}

static void pass_on(const struct sigaction *action, siginfo_t *info, void *context)
{
	if (action->sa_flags & SA_SIGINFO)
		action->sa_sigaction(info->si_signo, info, context);
	else
		action->sa_handler(info->si_signo);
}

/* Returns only for a fault. It happens once more, and a core dump shows that instruction. */
static void die(const siginfo_t *info)
{
	(void)signal(info->si_signo, SIG_DFL);
	if (is_fault(info))
		return;
	(void)raise(info->si_signo);
	/* Process 1 cannot signal itself. bwrap tells of a signal with this status, too. */
	_exit(128 + info->si_signo);
}

static void on_signal(int number, siginfo_t *info, void *context)
{
	const struct sigaction *previous = previous_action(number);
	int saved_errno = errno;

	if (thread.escape)
		siglongjmp(*thread.escape, 1);
	/* The program's own handler may know a way to go on. */
	if (is_handler(previous) && number != SIGABRT && !asan_is_present() &&
	    !is_handler_overflow(info)) {
		pass_on(previous, info, context);
		errno = saved_errno;
		return;
	}
	report(number, info, context);
	if (is_handler(previous))
		pass_on(previous, info, context);
	die(info);
}

/* The sanitizer has printed its own report, and exits after this. */
static void on_sanitizer_error(const char *)
{
	report(0, NULL, NULL);
}

static void handlers_install(void)
{
	static atomic_flag is_installed = ATOMIC_FLAG_INIT;
	struct sigaction action = { .sa_sigaction = on_signal,
				    .sa_flags = SA_SIGINFO | SA_ONSTACK | SA_NODEFER };

	if (atomic_flag_test_and_set(&is_installed))
		return;
	(void)sigemptyset(&action.sa_mask);
	for (size_t i = 0; i < N_FATAL_SIGNALS; i++)
		(void)sigaction(fatal_signals[i], &action, &previous_actions[i]);
	if (asan_is_present())
		__asan_set_error_report_callback(on_sanitizer_error);
}

/* ---- threads ---- */

/* Sanitizers give each thread one. */
static bool has_signal_stack(void)
{
	stack_t stack;

	return sigaltstack(NULL, &stack) < 0 || !(stack.ss_flags & SS_DISABLE);
}

void cell_crash_watch(struct runtime *rt)
{
	stack_t stack = { .ss_size = CRASH_STACK_SIZE };

	if (thread.rt)
		return;
	thread.rt = rt;
	handlers_install();
	if (has_signal_stack())
		return;
	stack.ss_sp = mmap(NULL, stack.ss_size, PROT_READ | PROT_WRITE,
			   MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
	if (stack.ss_sp == MAP_FAILED)
		return;
	thread.signal_stack = stack.ss_sp;
	(void)sigaltstack(&stack, NULL);
}

void cell_crash_unwatch(const struct runtime *rt)
{
	stack_t stack;

	if (thread.rt != rt)
		return;
	thread.rt = NULL;
	if (!thread.signal_stack)
		return;
	if (sigaltstack(NULL, &stack) == 0 && stack.ss_sp == thread.signal_stack)
		(void)sigaltstack(&(stack_t){ .ss_flags = SS_DISABLE }, NULL);
	(void)munmap(thread.signal_stack, CRASH_STACK_SIZE);
	thread.signal_stack = NULL;
}

void cell_crash_watch_worker(const struct call_root *root, void *stack)
{
	thread.works_for = root;
	if (!has_signal_stack())
		(void)sigaltstack(&(stack_t){ .ss_sp = stack, .ss_size = CRASH_STACK_SIZE },
				  NULL);
}
