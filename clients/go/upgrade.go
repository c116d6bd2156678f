package cell

import (
	"bufio"
	"errors"
	"io"
	"net"
	"syscall"
)

// errNoRings means that the server has moved to rings, and we cannot follow. A proxy
// may have dropped the descriptors.
var errNoRings = errors.New("the rings did not arrive")

const fdsMax = 4

// readWithFDs reads bytes, and the descriptors that come with them.
func readWithFDs(socket *net.UnixConn, b []byte) (n int, fds []int, err error) {
	control := make([]byte, syscall.CmsgSpace(4*fdsMax))
	n, size, _, _, err := socket.ReadMsgUnix(b, control)
	if errors.Is(err, io.EOF) || err == nil && n == 0 {
		err = io.EOF
	}
	if err != nil {
		return 0, nil, err
	}
	if messages, _ := syscall.ParseSocketControlMessage(control[:size]); len(messages) > 0 {
		fds, _ = syscall.ParseUnixRights(&messages[0])
	}
	return n, fds, nil
}

// An fdReader reads a socket, and keeps the first descriptors that come.
type fdReader struct {
	socket   *net.UnixConn
	wantsFDs bool
	fds      []int
}

func (r *fdReader) Read(b []byte) (n int, err error) {
	if !r.wantsFDs || r.fds != nil {
		return r.socket.Read(b)
	}
	n, r.fds, err = readWithFDs(r.socket, b)
	return n, err
}

// take returns the descriptors. The kernel closes any later ones.
func (r *fdReader) take() (fds []int) {
	fds, r.fds, r.wantsFDs = r.fds, nil, false
	return fds
}

// readRings reads the answer to our offer. It returns nil if the connection stays a stream.
func readRings(in *bufio.Reader, source *fdReader) (*ring, error) {
	header, err := peek(in, headerSize)
	if err != nil {
		return nil, err
	}
	if f, _, err := parseHeader(header); err != nil || f.kind != kindHello {
		return nil, err
	}
	if f, err := readFrame(in); err != nil || f.code == 0 {
		return nil, err
	}
	r, err := openRing(source.take(), clientSide)
	if err != nil {
		return nil, errNoRings
	}
	return r, nil
}
