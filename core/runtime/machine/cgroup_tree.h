/*
 * cgroups by file. The two versions differ in where a group is (one tree, or one per
 * controller) and in the names of a few files; everything else is shared. Files are opened
 * with O_CREAT, which cgroupfs ignores, so that tests may give an ordinary folder as root.
 */
#pragma once

#include "cgroup.h"

#include <stddef.h>

/* Root, controller, path and a file's name. */
#define FILE_MAX (CELL_CGROUP_ROOT_MAX + CELL_CGROUP_PATH_MAX + 64)
/* The folder that holds all nodes. */
#define TOP "cell"
/* It stands for '/' in the name of a flat cgroup. No node or cell has it in its name. */
#define FLAT "@"
/* "-" and eight digits that say which run directory. */
#define MARK_MAX 10

/*
 * The trees of version 1 that we use. cpuacct only counts, so it is part of CPU here.
 *
 * At the top of the CPU tree, a cgroup weighs as much as one process. A folder of all
 * instances would starve beside a few busy processes, so that tree is flat:
 * cell@NODE@NAME-INSTANCE. Most machines mount cpu and cpuacct as one tree.
 */
struct cgroup_tree {
	const char *name;
	unsigned controller;
	bool is_flat;
};

#define N_TREES 4
extern const struct cgroup_tree cgroup_trees[N_TREES];

__attribute__((format(printf, 2, 3))) int cgroup_file_write(const char *path,
							    const char *format, ...);

bool cgroup_is_folder(const char *path);

/* Make PATH below BASE, folder by folder. */
int cgroup_folders_make(const char *base, const char *path);

/* The folder of tree I. False when there is no such tree, or on version 2 for all but one. */
bool cgroup_tree_folder(const struct cell_cgroup_root *root, size_t i, const char *path,
			char folder[FILE_MAX]);

bool cgroup_tree_is_flat(const struct cell_cgroup_root *root, size_t i);

/* The folder of an instance in tree I. False as for cgroup_tree_folder(). */
bool cgroup_instance_folder(const struct cell_cgroup *cgroup, size_t i,
			    char folder[FILE_MAX]);

/* Processes in the cgroup at FOLDER besides us, as far as one read tells; -errno. */
int cgroup_others_in(const char *folder, bool *ret_us);

bool cgroup_node_is_valid(const char *node);

void cgroup_rundir_mark(char ret[static MARK_MAX], const char *rundir);
