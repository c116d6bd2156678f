package cell

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// A Code is the status of a call. Numbers and meanings are those of gRPC.
// A Code is also an error, so errors.Is(err, cell.NotFound) works.
type Code uint32

// The status codes.
const (
	OK                 Code = iota // the call succeeded
	Canceled                       // the caller gave up
	Unknown                        // the error has no better code
	InvalidArgument                // the request is wrong in any state
	DeadlineExceeded               // time ran out
	NotFound                       // the cell or the object does not exist
	AlreadyExists                  // the object exists already
	PermissionDenied               // the caller is known and not allowed
	ResourceExhausted              // a limit is reached
	FailedPrecondition             // the state forbids it; a retry does not help
	Aborted                        // the call lost a race; retry the whole transaction
	OutOfRange                     // the request reaches past the end
	Unimplemented                  // the cell has no such method
	Internal                       // the server has a bug
	Unavailable                    // nobody answers now; a retry may help
	DataLoss                       // stored bytes are damaged
	Unauthenticated                // the caller is not known
)

var codeNames = [...]string{
	"OK", "CANCELLED", "UNKNOWN", "INVALID_ARGUMENT", "DEADLINE_EXCEEDED", "NOT_FOUND",
	"ALREADY_EXISTS", "PERMISSION_DENIED", "RESOURCE_EXHAUSTED", "FAILED_PRECONDITION",
	"ABORTED", "OUT_OF_RANGE", "UNIMPLEMENTED", "INTERNAL", "UNAVAILABLE", "DATA_LOSS",
	"UNAUTHENTICATED",
}

// String returns the code's name in the protocol, such as "NOT_FOUND".
func (c Code) String() string {
	if c > Unauthenticated {
		return fmt.Sprintf("Code(%d)", uint32(c))
	}
	return codeNames[c]
}

// Error returns the code's name.
func (c Code) Error() string { return c.String() }

// asFailure returns c if a call can fail with it, and otherwise Unknown.
func (c Code) asFailure() Code {
	if c == OK || c > Unauthenticated {
		return Unknown
	}
	return c
}

// An Error describes a failed call.
type Error struct {
	Code    Code
	Message string // for people; programs look at Code
	Method  string // the full name of the method that a client called, or ""

	cause   error
	retry   retry
	details string // an encoded list
}

// Errorf returns an [*Error] with a code and a formatted message. It supports %w.
func Errorf(code Code, format string, args ...any) error {
	return errorf(code, format, args...)
}

func errorf(code Code, format string, args ...any) *Error {
	cause := fmt.Errorf(format, args...)
	return &Error{Code: code, Message: cause.Error(), cause: cause, details: detailsOf(cause)}
}

// Error returns the method, the code and the message.
func (e *Error) Error() string {
	text := e.Code.String()
	if e.Method != "" {
		text = e.Method + ": " + text
	}
	if e.Message != "" {
		text += ": " + e.Message
	}
	return text
}

// Unwrap returns the local cause of the error, if it has one.
func (e *Error) Unwrap() error { return e.cause }

// Is reports whether target is the error's code, or the error of package
// context that means the same.
func (e *Error) Is(target error) bool {
	switch target {
	case context.Canceled:
		return e.Code == Canceled
	case context.DeadlineExceeded:
		return e.Code == DeadlineExceeded
	}
	return target == e.Code
}

// CodeOf returns the code of err: OK for nil, and Unknown if err has none.
func CodeOf(err error) Code {
	if err == nil {
		return OK
	}
	var failure *Error
	var code Code
	switch {
	case errors.As(err, &failure):
		code = failure.Code
	case errors.As(err, &code):
	case errors.Is(err, context.Canceled):
		code = Canceled
	case errors.Is(err, context.DeadlineExceeded):
		code = DeadlineExceeded
	}
	return code.asFailure()
}

// toError returns err as an *Error that the caller may change.
func toError(err error) *Error {
	if failure, ok := err.(*Error); ok {
		clone := *failure
		return &clone
	}
	return &Error{Code: CodeOf(err), Message: err.Error(), cause: err, details: detailsOf(err)}
}

// breach returns the error for a peer that broke the protocol.
func breach(format string, args ...any) error {
	return errorf(Unavailable, "the peer broke the protocol: "+format, args...)
}

// cleanText cuts text to limit bytes of valid UTF-8 without control characters.
func cleanText(text string, limit int) string {
	var clean strings.Builder
	for _, r := range text {
		if unicode.IsControl(r) {
			r = ' '
		}
		if clean.Len()+utf8.RuneLen(r) > limit {
			break
		}
		clean.WriteRune(r)
	}
	return clean.String()
}
