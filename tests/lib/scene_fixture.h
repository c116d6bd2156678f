/* A scene for each test: TEST_DEFAULTS(.before = scene_setup, .after = scene_teardown). */
#pragma once

#include "scene.h"

static struct scene scene;

static inline void scene_setup(void)
{
	scene_init(&scene);
}

static inline void scene_teardown(void)
{
	scene_deinit(&scene);
}
