/* Many clients leave a cell while many others come. The cell and cellcore tell each other. */
#include "scene_fixture.h"
#include "test.h"

#include <signal.h>
#include <sys/resource.h>
#include <unistd.h>

/* Both fill the control socket, and make long queues behind it. */
#define LEAVING 2800
#define COMING  1200

static void setup(void)
{
	struct rlimit files;

	ck_assert_int_eq(getrlimit(RLIMIT_NOFILE, &files), 0);
	files.rlim_cur = files.rlim_max;
	ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &files), 0);
	scene_init(&scene);
	test_node_conf(&scene.node, "[quota owner]\nconnections = 4096\nring-bytes = 4G\n");
	scene_cell(&scene, "trial", "trial", "watchdog = none\n");
	scene_start(&scene);
	scene_join(&scene);
}

static int connect_one(void)
{
	struct cell_error err = { 0 };
	int life;

	ck_assert_ok(test_node_connect(&scene.node, "trial", &life, &err), &err);
	return life;
}

TEST(neither_waits_for_the_other_to_read, .before = setup, .after = scene_teardown,
     .timeout_s = 100)
{
	static int lives[LEAVING];
	pid_t pid;

	for (int i = 0; i < LEAVING; i++) {
		lives[i] = connect_one();
		if (i % 100 == 99) /* The cell keeps up. */
			(void)scene_stats(&scene, "trial");
	}
	pid = (pid_t)scene_instance(&scene, "trial").pid;
	ck_assert_int_eq(kill(pid, SIGSTOP), 0);
	for (int i = 0; i < LEAVING; i++)
		close(lives[i]);
	for (int i = 0; i < COMING; i++)
		close(connect_one());
	ck_assert_int_eq(kill(pid, SIGCONT), 0);
	for (int i = 0; i < 3000 && scene_instance(&scene, "trial").connections > 1; i++)
		usleep(10000);
	ck_assert_uint_eq(scene_instance(&scene, "trial").connections, 1);
	ck_assert_uint_eq(scene_instance(&scene, "trial").pid, pid);
}
