package cell

import (
	"context"
	"testing"
	"time"
)

func TestALentContextKeepsItsFirstError(t *testing.T) {
	inTime := &lentContext{parent: background, deadline: epoch.Add(1)}
	wantError(t, inTime.end(0), nil)
	wantError(t, inTime.Err(), context.Canceled)

	late := &lentContext{parent: background, deadline: epoch.Add(1)}
	wantError(t, late.end(2), context.DeadlineExceeded)
	wantError(t, late.Err(), context.DeadlineExceeded)
}

func TestALentContextFollowsItsParentAndEndsItsChildren(t *testing.T) {
	parent, cancel := context.WithTimeout(background, time.Hour)
	c := &lentContext{parent: parent, deadline: time.Now().Add(2 * time.Hour)}
	got, _ := c.Deadline()
	want, _ := parent.Deadline()
	wantEqual(t, got, want)
	child, stop := context.WithCancel(c)
	defer stop()
	cancel()
	wantError(t, child.Err(), context.Canceled)
	wantError(t, (&lentContext{parent: parent}).end(0), context.Canceled)
}
