// SPDX-License-Identifier: MIT

//! Safe wrappers of the system calls. All unsafe code of the crate is in this module.

use std::mem::{self, size_of, size_of_val};
use std::os::unix::io::{AsRawFd, BorrowedFd, FromRawFd, OwnedFd};
use std::time::Duration;
use std::{io, ptr, slice};

use libc::{c_int, c_short, socklen_t};

use crate::abi::*;

/// A type that is exchanged with the kernel as bytes.
///
/// # Safety
///
/// The type must have no padding, and every bit pattern must be a valid value.
pub unsafe trait Plain: Copy {
    fn zeroed() -> Self {
        // SAFETY: every bit pattern is valid.
        unsafe { mem::zeroed() }
    }

    fn as_bytes(&self) -> &[u8] {
        // SAFETY: the slice covers exactly this value, which has no uninitialized padding.
        unsafe { slice::from_raw_parts((self as *const Self).cast(), size_of::<Self>()) }
    }

    fn as_bytes_mut(&mut self) -> &mut [u8] {
        // SAFETY: as in as_bytes(), and whatever is written leaves a valid value.
        unsafe { slice::from_raw_parts_mut((self as *mut Self).cast(), size_of::<Self>()) }
    }

    /// Reads a value from the start of `bytes`, which may be unaligned.
    fn read(bytes: &[u8]) -> Option<Self> {
        let mut value = Self::zeroed();
        value.as_bytes_mut().copy_from_slice(bytes.get(..size_of::<Self>())?);
        Some(value)
    }
}

macro_rules! plain {
    ($($name:ty),*) => {$(
        // SAFETY: these types consist of integers, and <linux/group.h> leaves no holes.
        unsafe impl Plain for $name {}
    )*};
}

plain!(i32, u32, sockaddr_group, group_view_id, group_msg_info, group_query, group_reply);
plain!(group_member, group_view, group_identity, group_event, group_xfer, group_props);
plain!(group_owner, group_status);

const ADDRESS_LEN: socklen_t = size_of::<sockaddr_group>() as socklen_t;

/// Whether a call may sleep. Descriptors stay in blocking mode, so threads can choose separately.
#[derive(Clone, Copy)]
pub enum Wait {
    Yes,
    No,
}

impl Wait {
    fn flags(self) -> c_int {
        match self {
            Wait::Yes => 0,
            Wait::No => libc::MSG_DONTWAIT,
        }
    }
}

fn check(result: c_int) -> io::Result<c_int> {
    if result < 0 {
        return Err(io::Error::last_os_error());
    }
    Ok(result)
}

fn check_len(result: isize) -> io::Result<usize> {
    usize::try_from(result).map_err(|_| io::Error::last_os_error())
}

/// Rounds up to a range of 1 to `i32::MAX`, since the kernel takes 0 for "no limit".
pub fn milliseconds(time: Duration) -> u32 {
    let rounded_up = time.saturating_add(Duration::from_nanos(999_999));
    rounded_up.as_millis().clamp(1, i32::MAX as u128) as u32
}

pub fn socket(family: c_int) -> io::Result<OwnedFd> {
    // SAFETY: the call takes no pointer.
    let fd = check(unsafe { libc::socket(family, libc::SOCK_SEQPACKET | libc::SOCK_CLOEXEC, 0) })?;
    // SAFETY: the descriptor is new, so nothing else owns it.
    Ok(unsafe { OwnedFd::from_raw_fd(fd) })
}

pub fn accept(fd: BorrowedFd) -> io::Result<OwnedFd> {
    // SAFETY: null pointers ask for no address.
    let fd = check(unsafe {
        libc::accept4(fd.as_raw_fd(), ptr::null_mut(), ptr::null_mut(), libc::SOCK_CLOEXEC)
    })?;
    // SAFETY: the descriptor is new, so nothing else owns it.
    Ok(unsafe { OwnedFd::from_raw_fd(fd) })
}

pub fn bind(fd: BorrowedFd, address: &sockaddr_group) -> io::Result<()> {
    let address = address.as_bytes().as_ptr().cast();
    // SAFETY: the address has ADDRESS_LEN bytes.
    check(unsafe { libc::bind(fd.as_raw_fd(), address, ADDRESS_LEN) }).map(drop)
}

/// Begins to connect. As after `bind`, the socket becomes writable when the result is known.
pub fn start_connect(fd: BorrowedFd, address: &sockaddr_group) -> io::Result<()> {
    let address = address.as_bytes().as_ptr().cast();

    set_nonblocking(fd, true)?;
    // SAFETY: the address has ADDRESS_LEN bytes.
    match check(unsafe { libc::connect(fd.as_raw_fd(), address, ADDRESS_LEN) }) {
        Err(error) if error.raw_os_error() != Some(libc::EINPROGRESS) => Err(error),
        _ => set_nonblocking(fd, false),
    }
}

fn set_nonblocking(fd: BorrowedFd, on: bool) -> io::Result<()> {
    let on = c_int::from(on);
    // SAFETY: FIONBIO reads one int.
    check(unsafe { libc::ioctl(fd.as_raw_fd(), libc::FIONBIO, &on) }).map(drop)
}

pub fn local_address(fd: BorrowedFd) -> io::Result<sockaddr_group> {
    let mut address = sockaddr_group::zeroed();
    let (to, mut len) = (address.as_bytes_mut().as_mut_ptr().cast(), ADDRESS_LEN);
    // SAFETY: the kernel writes at most `len` bytes, which is the size of the address.
    check(unsafe { libc::getsockname(fd.as_raw_fd(), to, &mut len) })?;
    Ok(address)
}

pub fn shutdown(fd: BorrowedFd) -> io::Result<()> {
    // SAFETY: the call takes no pointer.
    check(unsafe { libc::shutdown(fd.as_raw_fd(), libc::SHUT_RDWR) }).map(drop)
}

/// Returns false if the socket has neither had one of the events nor failed within the time.
pub fn poll(fd: BorrowedFd, events: c_short, timeout: Option<Duration>) -> io::Result<bool> {
    let mut entry = libc::pollfd { fd: fd.as_raw_fd(), events, revents: 0 };
    let timeout = match timeout {
        None => -1,
        Some(Duration::ZERO) => 0,
        Some(time) => milliseconds(time) as c_int,
    };
    // SAFETY: the array has one entry.
    Ok(check(unsafe { libc::poll(&mut entry, 1, timeout) })? > 0)
}

fn set_raw<T: ?Sized>(fd: BorrowedFd, level: c_int, name: c_int, value: &T) -> io::Result<()> {
    let (from, len) = ((value as *const T).cast(), size_of_val(value) as socklen_t);
    // SAFETY: the kernel reads at most `len` bytes, which is the size of the value.
    check(unsafe { libc::setsockopt(fd.as_raw_fd(), level, name, from, len) }).map(drop)
}

pub fn set_option(fd: BorrowedFd, level: c_int, name: c_int, value: &[u8]) -> io::Result<()> {
    set_raw(fd, level, name, value)
}

/// Sets `SO_RCVTIMEO` or `SO_SNDTIMEO`.
pub fn set_timeout(fd: BorrowedFd, name: c_int, timeout: Option<Duration>) -> io::Result<()> {
    let ms = timeout.map_or(0, milliseconds);
    let value = libc::timeval { tv_sec: (ms / 1000) as _, tv_usec: (ms % 1000 * 1000) as _ };
    set_raw(fd, libc::SOL_SOCKET, name, &value)
}

/// Returns the number of bytes that the kernel has written to `value`.
pub fn option(fd: BorrowedFd, level: c_int, name: c_int, value: &mut [u8]) -> io::Result<usize> {
    let (to, mut len) = (value.as_mut_ptr().cast(), value.len() as socklen_t);
    // SAFETY: the kernel writes at most `len` bytes, which is the size of the slice.
    check(unsafe { libc::getsockopt(fd.as_raw_fd(), level, name, to, &mut len) })?;
    Ok(len as usize)
}

pub fn send(fd: BorrowedFd, data: &[u8], wait: Wait) -> io::Result<usize> {
    let flags = wait.flags() | libc::MSG_NOSIGNAL;
    // SAFETY: the pointer and the length are those of one slice.
    check_len(unsafe { libc::send(fd.as_raw_fd(), data.as_ptr().cast(), data.len(), flags) })
}

pub fn recv(fd: BorrowedFd, buffer: &mut [u8], wait: Wait) -> io::Result<usize> {
    let to = buffer.as_mut_ptr().cast();
    // SAFETY: the pointer and the length are those of one slice.
    check_len(unsafe { libc::recv(fd.as_raw_fd(), to, buffer.len(), wait.flags()) })
}

/// Control messages, as in cmsg(3). No call has more than three, and they fit easily.
#[repr(C, align(8))]
pub struct Control {
    bytes: [u8; 256],
    len: usize,
}

/// `struct cmsghdr` as the kernel defines it. That of musl divides the length into two fields.
#[derive(Clone, Copy)]
#[repr(C)]
struct ControlHeader {
    len: usize,
    level: c_int,
    kind: c_int,
}

// SAFETY: a word and two ints leave no padding, whether a word has four or eight bytes.
unsafe impl Plain for ControlHeader {}

const HEADER_LEN: usize = size_of::<ControlHeader>();

/// `CMSG_ALIGN`: each control message begins at a multiple of the word size.
fn word_aligned(len: usize) -> usize {
    let mask = size_of::<usize>() - 1;
    (len + mask) & !mask
}

impl Control {
    pub fn new() -> Self {
        Self { bytes: [0; 256], len: 0 }
    }

    pub fn push<T: Plain>(&mut self, level: c_int, kind: c_int, value: T) {
        let header = ControlHeader { len: HEADER_LEN + size_of::<T>(), level, kind };
        let space = &mut self.bytes[self.len..][..header.len];

        space[..HEADER_LEN].copy_from_slice(header.as_bytes());
        space[HEADER_LEN..].copy_from_slice(value.as_bytes());
        self.len += word_aligned(header.len);
    }

    /// Returns the value of a control message, without the fields that a later kernel may add.
    pub fn find<T: Plain>(&self, level: c_int, kind: c_int) -> Option<T> {
        let mut rest = self.bytes.get(..self.len)?;
        loop {
            let header = ControlHeader::read(rest)?;
            let value = rest.get(HEADER_LEN..header.len)?;
            if header.level == level && header.kind == kind {
                return T::read(value);
            }
            rest = rest.get(word_aligned(header.len)..)?;
        }
    }
}

fn empty_header() -> libc::msghdr {
    // SAFETY: the structure consists of integers and raw pointers, for which zero is valid.
    unsafe { mem::zeroed() }
}

pub fn send_message(
    fd: BorrowedFd,
    data: &[u8],
    to: Option<&sockaddr_group>,
    control: &Control,
    wait: Wait,
) -> io::Result<()> {
    let mut vector = libc::iovec { iov_base: data.as_ptr() as *mut _, iov_len: data.len() };
    let mut header = empty_header();

    header.msg_iov = &mut vector;
    header.msg_iovlen = 1;
    if let Some(address) = to {
        header.msg_name = address.as_bytes().as_ptr() as *mut _;
        header.msg_namelen = ADDRESS_LEN;
    }
    header.msg_control = control.bytes.as_ptr() as *mut _;
    header.msg_controllen = control.len as _;

    let flags = wait.flags() | libc::MSG_NOSIGNAL;
    // SAFETY: each pointer in the header refers to a live value of the given length, and the
    // kernel only reads through them.
    check_len(unsafe { libc::sendmsg(fd.as_raw_fd(), &header, flags) }).map(drop)
}

/// Reads one record. Returns its length and its `msg_flags`.
pub fn recv_message(
    fd: BorrowedFd,
    buffer: &mut [u8],
    from: &mut sockaddr_group,
    control: &mut Control,
    wait: Wait,
) -> io::Result<(usize, c_int)> {
    let mut vector = libc::iovec { iov_base: buffer.as_mut_ptr().cast(), iov_len: buffer.len() };
    let mut header = empty_header();

    header.msg_iov = &mut vector;
    header.msg_iovlen = 1;
    header.msg_name = from.as_bytes_mut().as_mut_ptr().cast();
    header.msg_namelen = ADDRESS_LEN;
    header.msg_controllen = control.bytes.len() as _;
    header.msg_control = control.bytes.as_mut_ptr().cast();

    // SAFETY: each pointer in the header refers to exclusively borrowed bytes of the given length.
    let len = check_len(unsafe { libc::recvmsg(fd.as_raw_fd(), &mut header, wait.flags()) })?;
    control.len = header.msg_controllen as _;
    Ok((len, header.msg_flags))
}
