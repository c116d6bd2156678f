# What all stories share. node.bash, until.bash and registry.bash load it.

# Most stories load it several times.
! declare -F project_enter >/dev/null || return 0

# For `run -N COMMAND`, which fails the story unless COMMAND exits with N.
# In bats 1.8 it also overwrites the variable i.
bats_require_minimum_version 1.5.0

load "$CELL_TOP/tests/lib/untraced"

# folder_new NAME: print the path of a fresh folder, which sandboxed cells may enter
folder_new() {
	local folder
	folder=$(mktemp -d "${TMPDIR:-/tmp}/cell-$1.XXXXXX") && chmod 755 "$folder" && echo "$folder"
}

# node_folder NAME: such a folder as $dir; commands look for their node in it
node_folder() {
	dir=$(folder_new "$1")
	export CELL_RUNDIR=$dir/run CELL_STATEDIR=$dir/state
}

# project_enter FOLDER [PROGRAM]: make it a project of cellc, and change to it
project_enter() {
	mkdir -p "$1/.cell"
	cd "$1" || return
	[ $# -eq 1 ] || printf '[project]\nprogram = %s\n' "$2" >.cell/project
}
