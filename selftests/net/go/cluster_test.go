// SPDX-License-Identifier: GPL-2.0

// The tests of the Go package, which go_package.sh runs on the nodes n1 to n3. This file has
// what they share.
package gsock_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"reflect"
	"runtime"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"gsock.invalid/gsock"
)

// A test has a group of its own name, and a deadline for all its calls.
type test struct {
	*testing.T
	ctx context.Context
}

func begin(t *testing.T) test {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	t.Cleanup(cancel)
	return test{t, ctx}
}

// briefly returns a context for a call that is expected to wait in vain.
func (t test) briefly() context.Context {
	ctx, cancel := context.WithTimeout(t.ctx, 300*time.Millisecond)
	t.Cleanup(cancel)
	return ctx
}

func (t test) ok(err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (t test) fails(err error, wanted ...error) {
	t.Helper()
	for _, target := range wanted {
		if !errors.Is(err, target) {
			t.Fatalf("got the error %v, want %v", err, target)
		}
	}
}

func (t test) equal(got, wanted any) {
	t.Helper()
	if !reflect.DeepEqual(got, wanted) {
		t.Fatalf("got %+v, want %+v", got, wanted)
	}
}

// second and background shorten the calls of which only the error matters.
func second[T any](_ T, err error) error { return err }

func background(call func() error) <-chan error {
	result := make(chan error, 1)
	go func() { result <- call() }()
	return result
}

// on calls f in the network namespace of a node. The thread ends with its goroutine.
func (t test) on(node int, f func() error) error {
	return <-background(func() error {
		runtime.LockOSThread()
		namespace, err := os.Open(fmt.Sprintf("/run/netns/n%d", node))
		if err != nil {
			return err
		}
		defer namespace.Close()

		if err := unix.Setns(int(namespace.Fd()), unix.CLONE_NEWNET); err != nil {
			return err
		}
		return f()
	})
}

func (t test) tryJoin(node int, name string, config *gsock.Config) (g *gsock.Group, err error) {
	err = t.on(node, func() error {
		g, err = gsock.Join(t.ctx, name, config)
		return err
	})
	if err == nil {
		t.Cleanup(func() { g.Close() })
	}
	return g, err
}

func (t test) join(node int, config *gsock.Config) *gsock.Group {
	t.Helper()
	g, err := t.tryJoin(node, t.Name(), config)
	t.ok(err)
	return g
}

func (t test) tryDial(node int, properties *gsock.Properties) (c *gsock.Client, err error) {
	err = t.on(node, func() error {
		c, err = gsock.Dial(t.ctx, t.Name(), properties)
		return err
	})
	if err == nil {
		t.Cleanup(func() { c.Close() })
	}
	return c, err
}

func (t test) dial(node int) *gsock.Client {
	t.Helper()
	c, err := t.tryDial(node, nil)
	t.ok(err)
	return c
}

// members returns a member on each of these nodes. All have received the view of all.
func (t test) members(config *gsock.Config, nodes ...int) (groups []*gsock.Group) {
	t.Helper()
	for _, node := range nodes {
		groups = append(groups, t.join(node, config))
	}
	for _, g := range groups {
		t.viewOf(g, len(nodes))
	}
	return groups
}

// next skips events until there is one of the type E.
func next[E gsock.Event](t test, g *gsock.Group) E {
	t.Helper()
	for {
		event, err := g.Receive(t.ctx)
		t.ok(err)
		if wanted, ok := event.(E); ok {
			return wanted
		}
	}
}

func (t test) viewOf(g *gsock.Group, members int) *gsock.View {
	t.Helper()
	for {
		if view := next[*gsock.View](t, g); len(view.Members) == members {
			return view
		}
	}
}

func (t test) text(g *gsock.Group) string {
	t.Helper()
	return string(next[*gsock.Message](t, g).Data)
}

// drain skips events, and returns the first error.
func (t test) drain(g *gsock.Group) error {
	for {
		if _, err := g.Receive(t.ctx); err != nil {
			return err
		}
	}
}

func (t test) self(socket interface{ Self() (gsock.Member, error) }) gsock.Member {
	t.Helper()
	self, err := socket.Self()
	t.ok(err)
	return self
}

// fill sends until flow control blocks the sender.
func (t test) fill(g *gsock.Group) {
	t.Helper()
	var err error
	for err == nil {
		err = g.Send(t.briefly(), make([]byte, 200000))
	}
	t.fails(err, context.DeadlineExceeded)
}

func (t test) setLinks(state string, nodes ...int) {
	for _, node := range nodes {
		t.ok(exec.Command("ip", "link", "set", fmt.Sprint("v", node), state).Run())
	}
}

// cut disconnects nodes until they are healed, or else until the test ends.
func (t test) cut(nodes ...int) {
	t.setLinks("down", nodes...)
	t.Cleanup(func() {
		// The cluster is whole again when a group can have a new member on each node.
		t.setLinks("up", nodes...)
		for node := 1; node <= 3; node++ {
			t.ok(second(t.tryJoin(node, "healed", nil)))
		}
	})
}

func (t test) heal(node int) { t.setLinks("up", node) }
