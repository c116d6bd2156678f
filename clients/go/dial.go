package cell

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

const nameMax = 63

// dial connects to a cell. The caller must write preface before its hello.
func dial(rundir, name string) (socket *net.UnixConn, preface string, err error) {
	cell, node, hasNode := strings.Cut(name, "@")
	if !isCellName(cell) || hasNode && !isNodeName(node) {
		return nil, "", errorf(InvalidArgument, "%q is not the name of a cell", name)
	}
	if rundir == "" {
		if rundir, err = findRundir(); err != nil {
			return nil, "", err
		}
	}
	if !hasNode {
		socket, err = dialUnix(filepath.Join(rundir, "cells", name+".sock"))
	}
	if hasNode || errors.Is(err, fs.ErrNotExist) {
		socket, err = dialUnix(filepath.Join(rundir, "connect.sock"))
		preface = name + "\n"
	}
	if err != nil {
		return nil, "", dialError(rundir, err)
	}
	return socket, preface, nil
}

func dialUnix(path string) (*net.UnixConn, error) {
	return net.DialUnix("unix", nil, &net.UnixAddr{Net: "unix", Name: path})
}

func dialError(rundir string, err error) error {
	switch {
	case errors.Is(err, fs.ErrPermission):
		return errorf(PermissionDenied, "this user may not use the node at %s: %w", rundir, err)
	case errors.Is(err, syscall.EAGAIN): // the listen queue is full
		return errorf(Unavailable, "the node at %s is busy: %w", rundir, err).allow(retryAlways)
	}
	return errorf(Unavailable, "cannot reach a node at %s: %w", rundir, err)
}

func isCellName(name string) bool {
	return name != "" && len(name) <= nameMax && name[0] >= 'a' &&
		strings.Trim(name, "abcdefghijklmnopqrstuvwxyz0123456789-") == ""
}

// isNodeName checks only that name is one word. The node checks the rest.
func isNodeName(name string) bool {
	return name != "" && strings.IndexFunc(name, func(r rune) bool { return r <= ' ' }) < 0
}

// findRundir looks for a node in the same places as libcell.
func findRundir() (string, error) {
	if dir := os.Getenv("CELL_RUNDIR"); dir != "" {
		return dir, nil
	}
	standard := standardRundirs(os.Getuid())
	for _, dir := range append(rundirsAbove(), standard...) {
		if hasNode(dir) {
			return dir, nil
		}
	}
	return "", errorf(Unavailable, "no node runs at %s; start one, or set CELL_RUNDIR", standard[0])
}

// rundirsAbove lists the candidates in the working directory and its parents.
func rundirsAbove() (dirs []string) {
	// os.Getwd would prefer $PWD, whose parents differ if it has a symbolic link.
	dir, err := syscall.Getwd()
	if err != nil {
		return nil
	}
	for ; ; dir = filepath.Dir(dir) {
		dirs = append(dirs, filepath.Join(dir, "rundir"), filepath.Join(dir, "rundir", "node1"))
		if dir == filepath.Dir(dir) {
			return dirs
		}
	}
}

func standardRundirs(uid int) (dirs []string) {
	if uid == 0 {
		return []string{"/run/cell"}
	}
	if dir := os.Getenv("XDG_RUNTIME_DIR"); dir != "" {
		dirs = append(dirs, filepath.Join(dir, "cell"))
	}
	return append(dirs, fmt.Sprintf("/tmp/cell-%d", uid), fmt.Sprintf("/run/user/%d/cell", uid))
}

// hasNode reports whether dir has a node of this user or of root. Any other user
// could create a directory in /tmp and receive our calls.
func hasNode(dir string) bool {
	var stat syscall.Stat_t
	if syscall.Stat(dir, &stat) != nil || stat.Uid != 0 && int(stat.Uid) != os.Geteuid() {
		return false
	}
	_, err := os.Stat(filepath.Join(dir, "core.sock"))
	return err == nil
}
