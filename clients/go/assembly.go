package cell

// A message is a complete body that has arrived.
type message struct {
	metadata []byte // checked records
	data     []byte
	cost     uint32 // in credit
}

// An assembly is a body that is arriving in fragments.
type assembly struct {
	body  []byte // its capacity is the announced total
	kind  kind
	flags uint16
}

// assembleLocked adds a frame to the body that is arriving. An error with the code
// ResourceExhausted must end the call. Any other error must end the connection.
func (c *call) assembleLocked(f frame) (m message, complete bool, err error) {
	a := &c.arriving
	if a.body == nil {
		if !f.hasMore() && (f.total == 0 || int(f.total) == len(f.body)) {
			return parseMessage(append(c.buffer[:0], f.body...), f.flags)
		}
		if err := c.beginAssemblyLocked(f); err != nil {
			return message{}, false, err
		}
	}
	missing := cap(a.body) - len(a.body) - len(f.body)
	if f.kind != a.kind || missing < 0 || f.hasMore() != (missing > 0) {
		return message{}, false, breach("the fragments of call %d do not add up", f.id)
	}
	a.body = append(a.body, f.body...)
	if f.hasMore() {
		return message{}, false, nil
	}
	defer c.dropAssemblyLocked()
	return parseMessage(a.body, a.flags)
}

func (c *call) beginAssemblyLocked(f frame) error {
	t, total := c.t, int(f.total)
	switch {
	case !f.hasMore():
		return breach("%v frame of %d bytes with total %d", f.kind, len(f.body), f.total)
	case f.total > t.ours.messageMax:
		return errorf(ResourceExhausted, "a message of %d bytes, limit %d",
			f.total, t.ours.messageMax)
	case t.unfinished == unfinishedMax, t.unfinishedBytes+total > unfinishedBytesMax:
		return errorf(ResourceExhausted, "%d messages with %d bytes are arriving already",
			t.unfinished, t.unfinishedBytes)
	}
	t.unfinished++
	t.unfinishedBytes += total
	c.arriving = assembly{make([]byte, 0, total), f.kind, f.flags}
	return nil
}

func (c *call) dropAssemblyLocked() {
	if c.arriving.body != nil {
		c.t.unfinished--
		c.t.unfinishedBytes -= cap(c.arriving.body)
		c.arriving = assembly{}
	}
}

func parseMessage(body []byte, flags uint16) (m message, ok bool, err error) {
	m = message{data: body, cost: uint32(len(body)) + itemCost}
	if flags&flagMetadata != 0 {
		m.metadata, m.data, err = cutMetadata(body)
	}
	return m, err == nil, err
}
