// SPDX-License-Identifier: MIT

//! The streams of a state transfer.

use std::io::{self, Read, Write};
use std::os::unix::io::{AsFd, AsRawFd, BorrowedFd, OwnedFd, RawFd};

use crate::sys::{self, Wait};

/// The snapshot that a recipient reads. A read fails with `ConnectionReset` if the donor has not
/// finished, so a partial snapshot never looks complete.
///
/// The member receives nothing until the snapshot is confirmed or this stream is dropped. Without
/// the confirmation, the state is requested again. Like a file, the stream has no buffer.
#[derive(Debug)]
pub struct StateReader(pub(crate) OwnedFd);

impl StateReader {
    /// Tells the group that this member has the state. Replace the old state only if the call
    /// succeeds, and before handling the next event.
    ///
    /// The call waits for the end of the snapshot, and fails with `InvalidData` if a part of the
    /// snapshot is still unread.
    pub fn confirm(self) -> io::Result<()> {
        self.confirm_at_end(Wait::Yes)
    }

    /// The kernel accepts the confirmation only after a read has returned 0, which a program that
    /// knows the length of the snapshot has no other reason to try.
    pub(crate) fn confirm_at_end(&self, wait: Wait) -> io::Result<()> {
        if sys::recv(self.as_fd(), &mut [0], wait)? != 0 {
            let text = "the snapshot is longer than what the program has read";
            return Err(io::Error::new(io::ErrorKind::InvalidData, text));
        }
        sys::shutdown(self.as_fd())
    }
}

impl Read for StateReader {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        sys::recv(self.as_fd(), buffer, Wait::Yes)
    }
}

/// The snapshot that a donor writes. A write fails with `ConnectionReset` if the recipient has
/// gone, which is no reason for the donor to end.
///
/// Dropping the stream without [`finish`](Self::finish) aborts the transfer. Like a file, the
/// stream has no buffer.
#[derive(Debug)]
pub struct StateWriter(pub(crate) OwnedFd);

impl StateWriter {
    /// Marks the snapshot as complete. The call does not wait for the recipient.
    pub fn finish(self) -> io::Result<()> {
        sys::shutdown(self.as_fd())
    }
}

impl Write for StateWriter {
    fn write(&mut self, data: &[u8]) -> io::Result<usize> {
        sys::send(self.as_fd(), data, Wait::Yes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

macro_rules! descriptor {
    ($stream:ty) => {
        impl AsFd for $stream {
            fn as_fd(&self) -> BorrowedFd<'_> {
                self.0.as_fd()
            }
        }

        impl AsRawFd for $stream {
            fn as_raw_fd(&self) -> RawFd {
                self.0.as_raw_fd()
            }
        }

        impl From<$stream> for OwnedFd {
            fn from(stream: $stream) -> Self {
                stream.0
            }
        }
    };
}

descriptor!(StateReader);
descriptor!(StateWriter);
