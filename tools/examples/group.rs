// SPDX-License-Identifier: GPL-2.0

//! Joins a group, and multicasts each line of the input. Prints the views and the messages,
//! which all members read in the same order. See group(7); group.go is the same program in Go.
//! If the node is cut off, recvmsg(2) fails with ENOLINK, and the program exits.
//!
//!     rustc --edition 2021 group.rs
//!     ./group NAME
//!
//! The standard library knows only its own address families, so this program calls the C
//! library. A larger one would take these declarations from the crate libc.

use std::error::Error;
use std::io::{self, BufRead, IoSliceMut};
use std::mem::size_of;
use std::os::raw::c_int;
use std::{env, fs, process, ptr, thread};

// From <sys/socket.h>.
const SOCK_SEQPACKET: c_int = 5;
const SOCK_CLOEXEC: c_int = 0x80000;
const SHUT_WR: c_int = 1;
const MSG_EOR: c_int = 0x80;

#[repr(C)]
struct MsgHdr<'a> {
    name: *mut SockaddrGroup,
    name_len: u32,
    iov: *mut IoSliceMut<'a>,
    iov_len: usize,
    control: *mut u8,
    control_len: usize,
    flags: c_int,
}

extern "C" {
    fn socket(family: c_int, kind: c_int, protocol: c_int) -> c_int;
    fn setsockopt(fd: c_int, level: c_int, option: c_int, value: &c_int, len: u32) -> c_int;
    fn bind(fd: c_int, address: &SockaddrGroup, len: u32) -> c_int;
    fn send(fd: c_int, data: *const u8, len: usize, flags: c_int) -> isize;
    fn recvmsg(fd: c_int, header: &mut MsgHdr, flags: c_int) -> isize;
    fn shutdown(fd: c_int, how: c_int) -> c_int;
}

// From <linux/group.h>.
const GROUP_EVENTS: c_int = 1;
const GROUP_EV_VIEW: c_int = 0x01;
const GROUP_MSG_MAX: usize = 1 << 20;
const MSG_NOTIFICATION: c_int = 0x8000;

#[repr(C)]
struct SockaddrGroup {
    family: u16,
    kind: u8,
    pad: u8,
    node: u32,
    inc: u64,
    port: u32,
    pad2: u32,
    name: [u8; 64],
}

const ADDRESS_LEN: u32 = size_of::<SockaddrGroup>() as u32;

impl SockaddrGroup {
    fn new(family: c_int) -> Self {
        let family = family as u16;
        Self { family, kind: 0, pad: 0, node: 0, inc: 0, port: 0, pad2: 0, name: [0; 64] }
    }
}

/// The beginning of struct group_event.
#[repr(C)]
struct GroupEvent {
    kind: c_int,
    len: u32,
    epoch: u64,
    seq: u64,
    members: u32,
    left: u32,
    joined: u32,
    rank: u32,
}

type Result<T> = std::result::Result<T, Box<dyn Error>>;

/// Turns the result of a system call into an error if it is negative.
fn check<T: Default + PartialOrd>(call: &str, result: T) -> Result<T> {
    if result < T::default() {
        return Err(format!("{call}: {}", io::Error::last_os_error()).into());
    }
    Ok(result)
}

/// Returns a number that the module has chosen when it was loaded.
fn parameter(name: &str) -> Result<c_int> {
    let text = fs::read_to_string(format!("/sys/module/gsock/parameters/{name}"))
        .map_err(|error| format!("the module gsock is not loaded: {error}"))?;
    Ok(text.trim().parse()?)
}

/// Returns a socket that is a member of the group, and that receives its views.
fn join(name: &str) -> Result<c_int> {
    let (family, level) = (parameter("family")?, parameter("level")?);

    // A name that fills the array has no terminating NUL, and the kernel refuses it.
    let mut address = SockaddrGroup::new(family);
    for (to, from) in address.name.iter_mut().zip(name.bytes()) {
        *to = from;
    }

    // SAFETY: each length is that of the value before it.
    unsafe {
        let fd = check("socket", socket(family, SOCK_SEQPACKET | SOCK_CLOEXEC, 0))?;
        check("setsockopt", setsockopt(fd, level, GROUP_EVENTS, &GROUP_EV_VIEW, 4))?;
        check("bind", bind(fd, &address, ADDRESS_LEN))?;
        Ok(fd)
    }
}

/// Reads one record into the buffer. Returns its length, its flags and its sender.
fn receive(fd: c_int, buffer: &mut [u8]) -> Result<(usize, c_int, SockaddrGroup)> {
    let mut from = SockaddrGroup::new(0);
    let mut data = IoSliceMut::new(buffer);
    let mut header = MsgHdr {
        name: &mut from,
        name_len: ADDRESS_LEN,
        iov: &mut data,
        iov_len: 1,
        control: ptr::null_mut(),
        control_len: 0,
        flags: 0,
    };

    // SAFETY: the header points to live values, and IoSliceMut has the layout of struct iovec.
    let len = check("recvmsg", unsafe { recvmsg(fd, &mut header, 0) })?;
    Ok((len as usize, header.flags, from))
}

/// Multicasts the input in total order, which is the default, and then leaves.
fn send_lines(fd: c_int) -> Result<()> {
    for line in io::stdin().lock().split(b'\n') {
        let line = line?;
        // SAFETY: the pointer and the length are those of one vector.
        check("send", unsafe { send(fd, line.as_ptr(), line.len(), 0) })?;
    }
    // SAFETY: this call touches no memory.
    check("shutdown", unsafe { shutdown(fd, SHUT_WR) })?;
    Ok(())
}

fn run() -> Result<()> {
    let fd = join(&env::args().nth(1).ok_or("usage: group NAME")?)?;

    // A member that does not read blocks all senders, so another thread has to send.
    thread::spawn(move || send_lines(fd).unwrap_or_else(fail));

    let mut buffer = vec![0; GROUP_MSG_MAX];
    loop {
        let (len, flags, from) = receive(fd, &mut buffer)?;
        if flags & MSG_EOR == 0 {
            return Ok(()); // This member has left, and has read all that came before.
        }
        if flags & MSG_NOTIFICATION == 0 {
            let text = String::from_utf8_lossy(&buffer[..len]);
            println!("{}/{}: {text}", from.node, from.port);
            continue;
        }

        // SAFETY: the buffer is longer than an event, and any bytes are valid integers.
        let GroupEvent { kind, members, joined, left, .. } =
            unsafe { ptr::read_unaligned(buffer.as_ptr().cast()) };
        if kind == GROUP_EV_VIEW {
            println!("view: {members} members, {joined} joined, {left} left");
        }
    }
}

fn fail(error: Box<dyn Error>) {
    eprintln!("group: {error}");
    process::exit(1);
}

fn main() {
    run().unwrap_or_else(fail);
}
