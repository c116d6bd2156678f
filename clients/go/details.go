package cell

import (
	"errors"
	"strings"
)

// Marks travel as empty details, and say where an error comes from: see cell-protocol(7).
const (
	markPassedOn    = "cell-passed-on"
	markServerFault = "cell-server-fault"
	markPermanent   = "cell-permanent"
)

func (e Entry) isMark() bool { return strings.HasPrefix(e.Name, "cell-") }

// isPassedOn reports whether err wraps the error of a call, or has no code and so is no refusal.
func isPassedOn(err error) bool {
	var failure *Error
	for at := err; errors.As(at, &failure); at = failure.cause {
		if failure.Method != "" {
			return true
		}
	}
	return failure == nil && CodeOf(err) == Unknown
}

// isPlain reports whether e has no detail or mark, but for the one that only the web needs.
func (e *Error) isPlain() bool {
	return e.details == "" || e.details == string(appendEntry(nil, Entry{Name: markPassedOn}))
}

// mark adds a mark to e, unless e has it or has no room. It returns e.
func (e *Error) mark(name string) *Error {
	entries, _ := decodeEntries([]byte(e.details))
	for _, entry := range entries {
		if entry.Name == name {
			return e
		}
	}
	if list := appendEntry([]byte(e.details), Entry{Name: name}); len(list) <= listMax {
		e.details = string(list)
	}
	return e
}

// Permanent returns err with a mark: a task or a subscriber that returns it is not retried.
func Permanent(err error) error {
	if err == nil {
		return nil
	}
	return toError(err).mark(markPermanent)
}

// WithEncodedDetails is like [WithDetails], for details in the form that [Details] returns.
func WithEncodedDetails(err error, details ...Entry) error {
	if err == nil {
		return nil
	}
	failure := toError(err)
	for _, detail := range details {
		if list := appendEntry([]byte(failure.details), detail); len(list) <= listMax {
			failure.details = string(list)
		}
	}
	return failure
}
