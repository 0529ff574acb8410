// SPDX-License-Identifier: MIT

// The system calls, and all uses of unsafe. The functions of x/sys/unix convert only the
// addresses that they know, so a call that takes or returns an address is made directly.

package gsock

import (
	"errors"
	"os"
	"strconv"
	"strings"
	"sync"
	"unsafe"

	"golang.org/x/sys/unix"

	"gsock.invalid/gsock/internal/abi"
)

// bytesOf returns the memory of a structure of the package abi, or of a number.
func bytesOf[T any](value *T) []byte {
	return unsafe.Slice((*byte)(unsafe.Pointer(value)), unsafe.Sizeof(*value))
}

// decode returns the structure with which data begins. Fields that data lacks are zero.
func decode[T any](data []byte) (value T) {
	copy(bytesOf(&value), data)
	return value
}

// moduleParameter returns a number that the module has chosen when it was loaded. In a container
// without sysfs, it returns the default.
func moduleParameter(name string, fallback int) (int, error) {
	text, err := os.ReadFile("/sys/module/gsock/parameters/" + name)
	if err == nil {
		return strconv.Atoi(strings.TrimSpace(string(text)))
	}
	if !errors.Is(err, os.ErrNotExist) && !errors.Is(err, os.ErrPermission) {
		return 0, err
	}
	if errors.Is(err, os.ErrNotExist) && unix.Access("/sys/module", unix.F_OK) == nil {
		return 0, explain(`the module is not loaded: run "modprobe gsock"`, unix.EAFNOSUPPORT)
	}
	return fallback, nil
}

// A socket is a nonblocking group socket. None of its methods waits.
type socket struct {
	group  string
	family int
	level  int
	file   *os.File // registers the descriptor with the runtime's poller

	mu sync.RWMutex // held for reading during each system call
	fd int          // -1 once the socket is closed
}

func (s *socket) open(group string) (err error) {
	if len(group) > abi.GROUP_NAME_MAX {
		return explain(invalidName, unix.ENAMETOOLONG)
	}
	if group == "" || strings.IndexFunc(group, isInvalidInName) >= 0 {
		return explain(invalidName, unix.EINVAL)
	}
	s.group = group

	if s.family, err = moduleParameter("family", abi.AF_GROUP); err != nil {
		return err
	}
	if s.level, err = moduleParameter("level", abi.SOL_GROUP); err != nil {
		return err
	}

	s.fd, err = unix.Socket(s.family, unix.SOCK_SEQPACKET|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return explainDenial(err)
	}
	s.file = os.NewFile(uintptr(s.fd), "group "+group)
	return nil
}

// explainDenial names the likely cause of an error of socket(2).
func explainDenial(err error) error {
	switch err {
	case unix.EPERM:
		return explain("group sockets are not permitted here: attach the container, "+
			"or check seccomp", err)
	case unix.EAFNOSUPPORT:
		return explain("the address family is not available: load the module, "+
			"or add AF_ASH to RestrictAddressFamilies=", err)
	}
	return os.NewSyscallError("socket", err)
}

const invalidName = `invalid group name: use 1 to 63 ASCII characters, without blanks or "/"`

func isInvalidInName(r rune) bool { return r <= ' ' || r > '~' || r == '/' }

// watch calls onReadable and onWritable, each in a goroutine, whenever the socket may have
// become ready, until it is closed. Callers then wait on channels, and so can select on their
// contexts, which the poller's single deadline for each direction would not permit.
func (s *socket) watch(onReadable, onWritable func()) error {
	raw, err := s.file.SyscallConn()
	if err != nil {
		return err
	}

	go raw.Read(func(uintptr) bool { onReadable(); return false })
	go raw.Write(func(uintptr) bool { onWritable(); return false })
	return nil
}

func (s *socket) close() error {
	s.mu.Lock()
	s.fd = -1
	s.mu.Unlock()
	return s.file.Close()
}

// call makes a system call whose arguments are the descriptor, a pointer and a number.
//
// The socket is nonblocking, so the scheduler need not be told of the call. Telling it would wake
// the runtime's monitor thread after each idle period, which costs more than a small message.
func (s *socket) call(trap uintptr, pointer unsafe.Pointer, number uintptr) (int, error) {
	s.mu.RLock()
	defer s.mu.RUnlock()

	for s.fd >= 0 {
		result, _, errno := unix.RawSyscall(trap, uintptr(s.fd), uintptr(pointer), number)
		if errno == 0 {
			return int(result), nil
		}
		if errno != unix.EINTR {
			return 0, errno
		}
	}
	return 0, ErrClosed
}

// control calls f with the descriptor, which stays open meanwhile.
func (s *socket) control(f func(fd uintptr) unix.Errno) error {
	s.mu.RLock()
	defer s.mu.RUnlock()

	if s.fd < 0 {
		return ErrClosed
	}
	if errno := f(uintptr(s.fd)); errno != 0 {
		return errno
	}
	return nil
}

func (s *socket) address(kind uint8, member Member) abi.SockaddrGroup {
	address := abi.SockaddrGroup{
		SgrFamily: uint16(s.family),
		SgrKind:   kind,
		SgrNode:   member.Node,
		SgrPort:   member.Port,
		SgrInc:    member.Incarnation,
	}
	copy(address.SgrName[:], s.group)
	return address
}

// enter begins to join or to connect; trap is SYS_BIND or SYS_CONNECT.
func (s *socket) enter(trap uintptr) error {
	address := s.address(abi.GROUP_ADDR_NAME, Member{})
	_, err := s.call(trap, unsafe.Pointer(&address), unsafe.Sizeof(address))
	if err == unix.EINPROGRESS {
		return nil
	}
	return err
}

func (s *socket) shutdown() error {
	return s.control(func(fd uintptr) unix.Errno {
		_, _, errno := unix.Syscall(unix.SYS_SHUTDOWN, fd, unix.SHUT_RDWR, 0)
		return errno
	})
}

func (s *socket) self() (Member, error) {
	var address abi.SockaddrGroup
	size := uint32(unsafe.Sizeof(address))
	err := s.control(func(fd uintptr) unix.Errno {
		_, _, errno := unix.Syscall(unix.SYS_GETSOCKNAME, fd,
			uintptr(unsafe.Pointer(&address)), uintptr(unsafe.Pointer(&size)))
		return errno
	})
	return memberAt(&address), err
}

// accept returns the stream of the state transfer whose event was read last.
func (s *socket) accept() (stream *os.File, err error) {
	err = s.control(func(fd uintptr) unix.Errno {
		result, _, errno := unix.Syscall6(unix.SYS_ACCEPT4, fd, 0, 0,
			unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0, 0)
		if errno == 0 {
			stream = os.NewFile(result, "state of "+s.group)
		}
		return errno
	})
	return stream, err
}

// setOption sets an option of the level SOL_GROUP. The value must not be empty.
func (s *socket) setOption(option uintptr, value []byte) error {
	return s.control(func(fd uintptr) unix.Errno {
		_, _, errno := unix.Syscall6(unix.SYS_SETSOCKOPT, fd, uintptr(s.level), option,
			uintptr(unsafe.Pointer(&value[0])), uintptr(len(value)), 0)
		return errno
	})
}

func (s *socket) setNumber(option uintptr, value uint32) error {
	return s.setOption(option, bytesOf(&value))
}

func (s *socket) getOption(option uintptr, value []byte) error {
	size := uint32(len(value))
	return s.control(func(fd uintptr) unix.Errno {
		_, _, errno := unix.Syscall6(unix.SYS_GETSOCKOPT, fd, uintptr(s.level), option,
			uintptr(unsafe.Pointer(&value[0])), uintptr(unsafe.Pointer(&size)), 0)
		return errno
	})
}

func (s *socket) status() (status abi.GroupStatus, err error) {
	err = s.getOption(abi.GROUP_STATUS, bytesOf(&status))
	return status, err
}

// hasState reports whether the socket is now in this GROUP_STATUS_*, whatever has been read.
func (s *socket) hasState(state uint32) bool {
	status, err := s.status()
	return err == nil && status.State == state
}

// appendControl appends a control message to those in control.
func (s *socket) appendControl(control []byte, kind int32, value []byte) []byte {
	header := unix.Cmsghdr{Level: int32(s.level), Type: kind}
	header.SetLen(unix.CmsgLen(len(value)))

	start := len(control)
	control = append(control, make([]byte, unix.CmsgSpace(len(value)))...)
	copy(control[start:], bytesOf(&header))
	copy(control[start+unix.CmsgLen(0):], value)
	return control
}

// sendmsg sends one message. If to is nil, it is a multicast.
func (s *socket) sendmsg(data []byte, to *abi.SockaddrGroup, control []byte) error {
	var vector unix.Iovec
	header := unix.Msghdr{Iov: &vector, Iovlen: 1}
	if len(data) > 0 {
		vector.Base = &data[0]
		vector.SetLen(len(data))
	}
	if to != nil {
		header.Name = (*byte)(unsafe.Pointer(to))
		header.Namelen = uint32(unsafe.Sizeof(*to))
	}
	if len(control) > 0 {
		header.Control = &control[0]
		header.SetControllen(len(control))
	}

	_, err := s.call(unix.SYS_SENDMSG, unsafe.Pointer(&header), unix.MSG_NOSIGNAL)
	return err
}

// A record is a message or an event, as the kernel returns it.
type record struct {
	data  []byte // in buffer
	flags int32  // MSG_*
	from  abi.SockaddrGroup
	info  abi.GroupMsgInfo
	query abi.GroupQuery // its ID is 0 unless the message is a query
	reply abi.GroupReply // likewise

	buffer  []byte    // holds any message, and the largest view
	control [512]byte // also has room for the control messages of later kernels
}

// recvmsg replaces the contents of r by the next record.
func (s *socket) recvmsg(r *record) error {
	vector := unix.Iovec{Base: &r.buffer[0]}
	vector.SetLen(len(r.buffer))
	header := unix.Msghdr{
		Name:    (*byte)(unsafe.Pointer(&r.from)),
		Namelen: uint32(unsafe.Sizeof(r.from)),
		Iov:     &vector,
		Iovlen:  1,
		Control: &r.control[0],
	}
	header.SetControllen(len(r.control))

	length, err := s.call(unix.SYS_RECVMSG, unsafe.Pointer(&header), 0)
	if err != nil {
		return err
	}

	r.data, r.flags = r.buffer[:length], header.Flags
	s.parseControl(r, r.control[:header.Controllen])
	return nil
}

func (s *socket) parseControl(r *record, control []byte) {
	r.info, r.query, r.reply = abi.GroupMsgInfo{}, abi.GroupQuery{}, abi.GroupReply{}

	for offset := 0; offset+unix.SizeofCmsghdr <= len(control); {
		header := decode[unix.Cmsghdr](control[offset:])
		value := control[offset+unix.CmsgLen(0) : offset+int(header.Len)]
		offset += unix.CmsgSpace(len(value))
		if int(header.Level) != s.level {
			continue
		}

		switch header.Type {
		case abi.GROUP_CMSG_INFO:
			copy(bytesOf(&r.info), value)
		case abi.GROUP_CMSG_QUERY:
			copy(bytesOf(&r.query), value)
		case abi.GROUP_CMSG_REPLY:
			copy(bytesOf(&r.reply), value)
		}
	}
}
