package cell

import (
	"os"
	"path/filepath"
	"testing"
)

func TestFindsTheRundirAboveOrByVariable(t *testing.T) {
	top := must(filepath.EvalSymlinks(t.TempDir()))
	rundir, below := filepath.Join(top, "rundir/node1"), filepath.Join(top, "a/rundir")
	wantError(t, os.MkdirAll(rundir, 0o700), nil)
	wantError(t, os.MkdirAll(below, 0o700), nil)
	wantError(t, os.WriteFile(filepath.Join(rundir, "core.sock"), nil, 0o600), nil)
	defer os.Chdir(must(os.Getwd()))
	wantError(t, os.Chdir(below), nil)

	t.Setenv("CELL_RUNDIR", "")
	wantEqual(t, must(findRundir()), rundir)
	t.Setenv("CELL_RUNDIR", below)
	wantEqual(t, must(findRundir()), below)

	if os.Chown(rundir, os.Geteuid()+1, -1) == nil { // only root can give it away
		wantEqual(t, hasNode(rundir), false)
	}
}

func TestStandardRundirsAreThoseOfLibcell(t *testing.T) {
	t.Setenv("XDG_RUNTIME_DIR", "/x")
	wantEqual(t, standardRundirs(0), []string{"/run/cell"})
	wantEqual(t, standardRundirs(7), []string{"/x/cell", "/tmp/cell-7", "/run/user/7/cell"})
}
