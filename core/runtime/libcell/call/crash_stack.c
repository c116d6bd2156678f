/* The only file that sees gcc's unwinder and libbacktrace. core/rules.mk links them into it.
 */
#include "crash_stack.h"

#include <dlfcn.h>
#include <link.h>
#include <string.h>
#include <unwind.h>

/* It lies among gcc's own headers, and clang must not see the others there. */
#ifdef LIBBACKTRACE_HEADER
#include LIBBACKTRACE_HEADER
#endif

#if defined(__x86_64__)
#define CONTEXT_PC(context) ((context)->uc_mcontext.gregs[REG_RIP])
#define CONTEXT_SP(context) ((context)->uc_mcontext.gregs[REG_RSP])
#elif defined(__aarch64__)
#define CONTEXT_PC(context) ((context)->uc_mcontext.pc)
#define CONTEXT_SP(context) ((context)->uc_mcontext.sp)
#endif

uintptr_t cell_crash_stack_pointer([[maybe_unused]] const ucontext_t *context)
{
#ifdef CONTEXT_SP
	return (uintptr_t)CONTEXT_SP(context);
#else
	return 0;
#endif
}

/* ---- addresses ---- */

#define INNERMOST_CALLS 20

struct unwinding {
	struct crash_stack *stack;
	bool is_in_handler; /* the frames of the signal handler are left out */
};

/* Beyond the innermost calls, each counts once. So a recursion leaves room for its caller. */
static bool is_repeat(const struct crash_stack *stack, uintptr_t address)
{
	if (stack->n_addresses < INNERMOST_CALLS)
		return false;
	for (size_t i = 0; i < stack->n_addresses; i++)
		if (stack->addresses[i] == address)
			return true;
	return false;
}

static _Unwind_Reason_Code on_address(struct _Unwind_Context *frame, void *userdata)
{
	struct unwinding *unwinding = userdata;
	struct crash_stack *stack = unwinding->stack;
	int was_interrupted = 0;
	uintptr_t address = _Unwind_GetIPInfo(frame, &was_interrupted);

	if (was_interrupted)
		unwinding->is_in_handler = false;
	if (unwinding->is_in_handler || !address)
		return _URC_NO_REASON;
	/* A return address may belong to the next line, or even to the next function. */
	if (!was_interrupted)
		address--;
	if (!is_repeat(stack, address))
		stack->addresses[stack->n_addresses++] = address;
	return stack->n_addresses < CRASH_FRAMES_MAX ? _URC_NO_REASON : _URC_END_OF_STACK;
}

/* No unwinder gets past a call through a null pointer. Make CONTEXT that of the caller. */
static void null_call_undo([[maybe_unused]] ucontext_t *context)
{
#if defined(__x86_64__)
	if (CONTEXT_PC(context) != 0)
		return;
	CONTEXT_PC(context) = *(const greg_t *)CONTEXT_SP(context) - 1;
	CONTEXT_SP(context) += sizeof(greg_t);
#elif defined(__aarch64__)
	if (CONTEXT_PC(context) == 0)
		CONTEXT_PC(context) = context->uc_mcontext.regs[30] - 1;
#endif
}

void cell_crash_unwind(struct crash_stack *stack, ucontext_t *context)
{
	struct unwinding unwinding = { .stack = stack, .is_in_handler = context != NULL };

	if (context)
		null_call_undo(context);
	(void)_Unwind_Backtrace(on_address, &unwinding);
}

/* ---- names ---- */

struct resolving {
	struct crash_stack *stack;
	struct crash_frame frame; /* what is known without debug data */
};

static int on_line(void *userdata, uintptr_t, const char *file, int line,
		   const char *function)
{
	struct resolving *resolving = userdata;
	struct crash_stack *stack = resolving->stack;
	struct crash_frame frame = resolving->frame;

	if (stack->n_frames == CRASH_FRAMES_MAX)
		return 1;
	frame.file = file;
	frame.line = line;
	if (function)
		frame.function = function;
	stack->frames[stack->n_frames++] = frame;
	return 0;
}

#ifdef LIBBACKTRACE_HEADER

struct object_visit {
	int (*callback)(struct dl_phdr_info *, size_t, void *);
	void *userdata;
};

static int on_object(struct dl_phdr_info *object, size_t size, void *userdata)
{
	const struct object_visit *visit = userdata;
	const char *path = object->dlpi_name;
	bool is_of_system =
		strncmp(path, "/lib", 4) == 0 || strncmp(path, "/usr/lib", 8) == 0;

	return is_of_system ? 0 : visit->callback(object, size, visit->userdata);
}

/*
 * libbacktrace calls this in place of dl_iterate_phdr(). It would unpack the debug data of
 * libc, where that is installed, and a cell's memory limit would end the process first.
 */
int cell_crash_objects_each(int (*callback)(struct dl_phdr_info *, size_t, void *),
			    void *userdata);
int cell_crash_objects_each(int (*callback)(struct dl_phdr_info *, size_t, void *),
			    void *userdata)
{
	return dl_iterate_phdr(on_object, &(struct object_visit){ callback, userdata });
}

/* A frame without debug data shows that by itself. */
static void on_error(void *, const char *, int)
{
}

static void on_symbol(void *userdata, uintptr_t, const char *name, uintptr_t, uintptr_t)
{
	struct resolving *resolving = userdata;

	if (name)
		resolving->frame.function = name;
}

static void debug_data_read(struct resolving *resolving, uintptr_t address)
{
	static struct backtrace_state *state;

	if (!state)
		state = backtrace_create_state(NULL, false, on_error, NULL);
	if (!state)
		return;
	(void)backtrace_syminfo(state, address, on_symbol, on_error, resolving);
	(void)backtrace_pcinfo(state, address, on_line, on_error, resolving);
}

#else

static void debug_data_read(struct resolving *, uintptr_t)
{
}

#endif

static struct crash_frame frame_locate(uintptr_t address)
{
	struct link_map *object;
	Dl_info info;

	/* The address is left out: on a damaged stack it may be the program's data. */
	if (!dladdr1((const void *)address, &info, (void **)&object, RTLD_DL_LINKMAP))
		return (struct crash_frame){ .object = NULL };
	return (struct crash_frame){
		.function = info.dli_sname,
		.object = info.dli_fname,
		.offset = address - object->l_addr,
		.is_in_program = !*object->l_name,
	};
}

void cell_crash_resolve(struct crash_stack *stack)
{
	for (size_t i = 0; i < stack->n_addresses; i++) {
		uintptr_t address = stack->addresses[i];
		struct resolving resolving = { .stack = stack,
					       .frame = frame_locate(address) };
		size_t n_before = stack->n_frames;

		debug_data_read(&resolving, address);
		if (stack->n_frames == n_before)
			(void)on_line(&resolving, address, NULL, 0, NULL);
	}
}
