// SPDX-License-Identifier: GPL-2.0

package gsock_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand"
	"syscall"
	"testing"
	"time"

	"gsock.invalid/gsock"
)

// A blob is a state of any bytes. A test can replace either of its methods.
type blob struct {
	data     []byte
	snapshot func() (io.WriterTo, error)
	restore  func(io.Reader) error
}

func (b *blob) Snapshot() (io.WriterTo, error) {
	if b.snapshot != nil {
		return b.snapshot()
	}
	return bytes.NewReader(b.data), nil
}

func (b *blob) Restore(snapshot io.Reader) error {
	if b.restore != nil {
		return b.restore(snapshot)
	}
	data, err := io.ReadAll(snapshot)
	if err == nil {
		b.data = data
	}
	return err
}

// A writing function is a snapshot that is produced while it is sent.
type writing func(io.Writer) error

func (f writing) WriteTo(w io.Writer) (int64, error) { return 0, f(w) }

func (t test) stateOf(g *gsock.Group) gsock.StateKind {
	t.Helper()
	return next[*gsock.StateEvent](t, g).Kind
}

func (t test) founder(node int, state *blob) *gsock.Group {
	t.Helper()
	g := t.join(node, &gsock.Config{State: state})
	t.equal(t.stateOf(g), gsock.StateFounded)
	return g
}

func TestLargeState(tt *testing.T) {
	t := begin(tt)
	original, copied := &blob{data: make([]byte, 2<<20)}, &blob{}
	rand.Read(original.data)
	go t.drain(t.founder(1, original))

	t.equal(t.stateOf(t.join(2, &gsock.Config{State: copied})), gsock.StateRestored)
	t.equal(bytes.Equal(copied.data, original.data), true)
}

// The donor has read ahead of its event. The snapshot must lack the message that follows that.
func TestPlaceOfSnapshot(tt *testing.T) {
	t := begin(tt)
	original, copied := &blob{}, &blob{}
	donor := t.founder(1, original)
	server := t.join(3, nil)
	t.serve(server, t.echo)
	t.ok(donor.Send(t.ctx, []byte("before ")))

	accepted := make(chan struct{})
	copied.restore = func(snapshot io.Reader) (err error) {
		close(accepted)
		copied.data, err = io.ReadAll(snapshot)
		return err
	}
	recipient := t.join(2, &gsock.Config{State: copied})
	restored := background(func() error {
		for {
			event, err := recipient.Receive(t.ctx)
			if _, ok := event.(*gsock.StateEvent); ok || err != nil {
				return err
			}
		}
	})
	<-accepted
	t.ok(donor.Send(t.ctx, []byte("after")))
	t.ok(second(donor.Call(t.ctx, nil)))

	for i := 0; i < 2; i++ {
		text := t.text(donor)
		original.data = append(original.data, text...)
	}
	t.ok(<-restored)
	t.equal([]string{string(copied.data), t.text(recipient)}, []string{"before ", "after"})
}

func TestFailedSnapshotIsNotInstalled(tt *testing.T) {
	t := begin(tt)
	broken := errors.New("the disk is broken")
	original, copied := &blob{data: []byte("whole")}, &blob{}
	original.snapshot = func() (io.WriterTo, error) {
		original.snapshot = nil
		return writing(func(w io.Writer) error {
			io.WriteString(w, "half")
			return broken
		}), nil
	}

	donor := t.founder(1, original)
	failure := background(func() error {
		defer func() { go t.drain(donor) }()
		return t.drain(donor)
	})
	t.equal(t.stateOf(t.join(2, &gsock.Config{State: copied})), gsock.StateRestored)
	t.equal(string(copied.data), "whole")
	t.fails(<-failure, broken)
}

func TestFailedRestoreIsRepeated(tt *testing.T) {
	t := begin(tt)
	go t.drain(t.founder(1, &blob{data: []byte("whole")}))

	corrupt := errors.New("the snapshot is corrupt")
	copied := &blob{restore: func(io.Reader) error { return corrupt }}
	g := t.join(2, &gsock.Config{State: copied})
	t.fails(t.drain(g), corrupt)

	// Only Leave may end Receive with io.EOF, which is how a decoder reports an empty snapshot.
	copied.restore = func(io.Reader) error { return fmt.Errorf("decode: %w", io.EOF) }
	err := t.drain(g)
	t.equal(errors.Is(err, io.EOF), false)
	t.fails(err, io.ErrUnexpectedEOF)

	// Like a decoder, this does not read to the end of file.
	copied.restore = func(snapshot io.Reader) error { return second(snapshot.Read([]byte{0})) }
	t.equal(t.stateOf(g), gsock.StateRestored)
}

func TestContextOfRestore(tt *testing.T) {
	t := begin(tt)
	go t.drain(t.founder(1, &blob{snapshot: func() (io.WriterTo, error) {
		return writing(func(w io.Writer) error {
			time.Sleep(time.Second)
			return second(io.WriteString(w, "slow"))
		}), nil
	}}))

	ctx, cancel := context.WithCancel(t.ctx)
	copied := &blob{restore: func(snapshot io.Reader) error {
		cancel()
		return second(io.ReadAll(snapshot))
	}}
	g := t.join(2, &gsock.Config{State: copied})
	for ctx.Err() == nil {
		event, _ := g.Receive(ctx)
		_, isRestored := event.(*gsock.StateEvent)
		t.equal(isRestored, false)
	}

	// The next transfer takes longer than any of these timeouts.
	copied.restore = nil
	for copied.data == nil {
		t.ok(t.ctx.Err())
		g.Receive(t.briefly())
	}
}

func TestRoles(tt *testing.T) {
	t := begin(tt)
	follower := t.join(1, &gsock.Config{State: &blob{}, NeverDonate: true})
	t.equal(t.stateOf(follower), gsock.StateWaiting)
	late := t.join(2, &gsock.Config{State: &blob{}, NeverFound: true})
	t.equal(t.stateOf(late), gsock.StateWaiting)

	founder := t.founder(3, &blob{})
	t.fails(founder.DiscardState(), syscall.EBUSY)
	go t.drain(founder)
	t.equal(t.stateOf(follower), gsock.StateRestored)
	t.equal(t.stateOf(late), gsock.StateRestored)
}
