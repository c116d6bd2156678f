/* catching [LIBRARY]: four tasks call throwing.cc. It prints how many kept their exception. */
#include <cell/cell.h>
#include <dlfcn.h>
#include <stdio.h>

#define N_TASKS 4

__attribute__((weak)) int rethrow(int number, void (*wait)(void *), void *call);

static const char *library;
static int n_started, n_ended, n_right;

static void wait_briefly(void *call)
{
	(void)cell_sleep_ms(call, 20);
}

static void task(struct cell_call *call, void *)
{
	typeof(rethrow) *function = rethrow;
	int number = n_started++;

	wait_briefly(call);
	if (library)
		function = dlsym(dlopen(library, RTLD_NOW), "rethrow");
	if (function(number, wait_briefly, call) == number)
		n_right++;
	n_ended++;
}

int main(int, char **argv)
{
	struct cell_call *call = cell_open("catching");

	library = argv[1];
	for (int i = 0; i < N_TASKS; i++)
		if (cell_spawn_task(call, task, NULL) < 0)
			return 1;
	while (n_ended < N_TASKS)
		wait_briefly(call);
	printf("%d\n", n_right);
	cell_close(call);
	return 0;
}
