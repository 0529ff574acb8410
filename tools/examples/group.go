// SPDX-License-Identifier: GPL-2.0

// Group joins a group, and multicasts each line of its input. It prints the views and the
// messages, which all members read in the same order. See group(7); group.rs is the same
// program in Rust. If the node is cut off, recvmsg(2) fails with ENOLINK, and the program exits.
//
//	go build group.go
//	./group NAME
//
// The packages net and syscall convert only the addresses that they know, so bind(2) and
// recvmsg(2) are raw system calls here.
package main

import (
	"bufio"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"syscall"
	"unsafe"
)

// These constants and the two structures are those of <linux/group.h>.
const (
	groupEvents     = 1
	groupEvView     = 0x01
	groupMsgMax     = 1 << 20
	msgNotification = 0x8000
)

type sockaddrGroup struct {
	family uint16
	kind   uint8
	_      uint8
	node   uint32
	inc    uint64
	port   uint32
	_      uint32
	name   [64]byte
}

// groupEvent is the beginning of struct group_event.
type groupEvent struct {
	kind, length                uint32
	epoch, seq                  uint64
	members, left, joined, rank uint32
}

// parameter returns a number that the module has chosen when it was loaded.
func parameter(name string) int {
	text, err := os.ReadFile("/sys/module/gsock/parameters/" + name)
	check("the module gsock is not loaded", err)
	number, err := strconv.Atoi(strings.TrimSpace(string(text)))
	check(name, err)
	return number
}

// join returns a socket that is a member of the group, and that receives its views.
func join(name string) int {
	family, level := parameter("family"), parameter("level")
	fd, err := syscall.Socket(family, syscall.SOCK_SEQPACKET|syscall.SOCK_CLOEXEC, 0)
	check("socket", err)
	check("setsockopt", syscall.SetsockoptInt(fd, level, groupEvents, groupEvView))

	// A name that fills the array has no terminating NUL, and the kernel refuses it.
	address := sockaddrGroup{family: uint16(family)}
	copy(address.name[:], name)
	_, _, errno := syscall.Syscall(syscall.SYS_BIND, uintptr(fd),
		uintptr(unsafe.Pointer(&address)), unsafe.Sizeof(address))
	if errno != 0 {
		check("bind", errno)
	}
	return fd
}

// receive reads one record into the buffer. It returns its length, its flags and its sender.
func receive(fd int, buffer []byte) (length int, flags int32, from sockaddrGroup) {
	data := syscall.Iovec{Base: &buffer[0]}
	data.SetLen(len(buffer))
	header := syscall.Msghdr{Name: (*byte)(unsafe.Pointer(&from)),
		Namelen: uint32(unsafe.Sizeof(from)), Iov: &data, Iovlen: 1}

	n, _, errno := syscall.Syscall(syscall.SYS_RECVMSG, uintptr(fd),
		uintptr(unsafe.Pointer(&header)), 0)
	if errno != 0 {
		check("recvmsg", errno)
	}
	return int(n), header.Flags, from
}

// sendLines multicasts the input in total order, which is the default, and then leaves.
func sendLines(fd int) {
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		_, err := syscall.Write(fd, lines.Bytes())
		check("send", err)
	}
	check("input", lines.Err())
	check("shutdown", syscall.Shutdown(fd, syscall.SHUT_WR))
}

func check(what string, err error) {
	if err != nil {
		log.Fatalf("group: %s: %v", what, err)
	}
}

func main() {
	log.SetFlags(0)
	if len(os.Args) != 2 {
		log.Fatal("usage: group NAME")
	}
	fd := join(os.Args[1])

	// A member that does not read blocks all senders, so another goroutine has to send.
	go sendLines(fd)

	buffer := make([]byte, groupMsgMax)
	event := (*groupEvent)(unsafe.Pointer(&buffer[0]))
	for {
		length, flags, from := receive(fd, buffer)
		switch {
		case flags&syscall.MSG_EOR == 0:
			return // This member has left, and has read all that came before.
		case flags&msgNotification == 0:
			fmt.Printf("%d/%d: %s\n", from.node, from.port, buffer[:length])
		case event.kind == groupEvView:
			fmt.Printf("view: %d members, %d joined, %d left\n",
				event.members, event.joined, event.left)
		}
	}
}
