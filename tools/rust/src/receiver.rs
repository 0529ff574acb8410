// SPDX-License-Identifier: MIT

//! Receiving, and the rule that no interruption can be overlooked.

use std::ops::ControlFlow::{self, Break, Continue};
use std::os::unix::io::{AsFd, AsRawFd, BorrowedFd, OwnedFd, RawFd};
use std::sync::Arc;
use std::time::Duration;
use std::{fmt, io, mem};

use crate::abi::*;
use crate::decode::{self, Notification};
use crate::sys::{self, Control, Plain, Wait};
use crate::{Event, Interruption, Socket, State, StateReader, StateWriter, View};

/// The receiving half of a member.
///
/// A member that does not receive blocks all senders of its group. So dropping the receiver leaves
/// the group, even if a [`Sender`](crate::Sender) remains.
///
/// For an event loop, wait until the descriptor is readable, and call
/// [`try_recv`](Self::try_recv). The receiver never reads ahead.
pub struct Receiver {
    socket: Arc<Socket>,
    /// Room for the longest message. Pages that no record has reached occupy no memory.
    buffer: Vec<u8>,
    /// What the program has to act on before the next read.
    interruption: Option<Interruption>,
    /// A record was consumed but not understood, so reading on would hide a gap.
    broken: bool,
    /// There was a suspension since the last view, and no gap.
    suspended: bool,
    /// The last view without its changes, to be repeated after a suspension.
    view: Option<View>,
}

impl Receiver {
    pub(crate) fn new(socket: Arc<Socket>) -> Self {
        let buffer = vec![0; GROUP_MSG_MAX];
        Self { socket, buffer, interruption: None, broken: false, suspended: false, view: None }
    }

    /// Waits for the next event. Returns `None` when the member has left, and has received all
    /// that came before.
    ///
    /// # Errors
    ///
    /// - An [`Interruption`], on every call until the program has acted on it.
    /// - `ConnectionReset`, for good: the member was evicted, or the group has gone on without it
    ///   in a partition. Discard what was derived from its messages, and join again.
    /// - `WouldBlock` after the time of [`set_timeout`](Self::set_timeout), and `Interrupted`
    ///   after a signal, as for the sockets of `std::net`. Nothing is lost.
    /// - The other errors of `recv` in group(7), and of `accept` in group-state(7).
    pub fn recv(&mut self) -> io::Result<Option<Event>> {
        self.receive(Wait::Yes)
    }

    /// Like [`recv`](Self::recv), but fails with `WouldBlock` instead of waiting.
    pub fn try_recv(&mut self) -> io::Result<Option<Event>> {
        self.receive(Wait::No)
    }

    /// Limits the time for which [`recv`](Self::recv) waits. By default there is no limit.
    pub fn set_timeout(&self, timeout: Option<Duration>) -> io::Result<()> {
        sys::set_timeout(self.as_fd(), libc::SO_RCVTIMEO, timeout)
    }

    /// States that the program has acted on [`Interruption::Suspended`]. When the node is back,
    /// the member receives a view, [`Interruption::Gap`], or the error `ConnectionReset`.
    pub fn acknowledge_suspension(&mut self) {
        self.clear(Interruption::Suspended);
    }

    /// States that the program has acted on [`Interruption::Gap`]. A view follows.
    pub fn acknowledge_gap(&mut self) {
        self.clear(Interruption::Gap);
    }

    /// Gives up this member's state in favor of the group's, which resolves
    /// [`Interruption::Conflict`]. A [`State`] event follows.
    ///
    /// Returns false if the program must keep its state after all, because that state is current
    /// or the group has meanwhile chosen to resume from it.
    pub fn discard_state(&mut self) -> io::Result<bool> {
        let mut transfer = self.socket.transfer.unwrap_or_else(group_xfer::zeroed);
        transfer.flags |= GROUP_XFER_DISCARD;

        let discarded = match self.socket.set(GROUP_XFER, transfer) {
            Ok(()) => true,
            Err(error) if error.raw_os_error() == Some(libc::EBUSY) => false,
            Err(error) => return Err(error),
        };
        self.clear(Interruption::Conflict);
        Ok(discarded)
    }

    fn clear(&mut self, handled: Interruption) {
        if self.interruption == Some(handled) {
            self.interruption = None;
        }
    }

    /// Returns the error that prevents reading, whether or not the socket is readable.
    pub(crate) fn check_readable(&self) -> io::Result<()> {
        if self.broken {
            return Err(decode::malformed());
        }
        self.interruption.map_or(Ok(()), |interruption| Err(interruption.into()))
    }

    fn receive(&mut self, wait: Wait) -> io::Result<Option<Event>> {
        loop {
            self.check_readable()?;
            if let Break(event) = self.read_record(wait)? {
                return Ok(event);
            }
        }
    }

    /// Reads one record. `Continue` means that it yields no event.
    fn read_record(&mut self, wait: Wait) -> io::Result<ControlFlow<Option<Event>>> {
        let (mut from, mut control) = (sockaddr_group::zeroed(), Control::new());
        let (len, flags) = sys::recv_message(
            self.socket.as_fd(),
            &mut self.buffer,
            &mut from,
            &mut control,
            wait,
        )?;
        let bytes = &self.buffer[..len];

        // Only this flag tells an empty message from the end.
        if flags & libc::MSG_EOR == 0 {
            return Ok(Break(None));
        }
        if flags & (libc::MSG_TRUNC | libc::MSG_CTRUNC) != 0 {
            return Err(self.give_up());
        }

        let event = if flags & MSG_NOTIFICATION == 0 {
            let message = decode::message(bytes, &from, &control, self.socket.level);
            Some(message.ok_or_else(|| self.give_up())?)
        } else {
            let notification = Notification::parse(bytes).ok_or_else(|| self.give_up())?;
            self.on_notification(&notification)?
        };
        Ok(event.map_or(Continue(()), |event| Break(Some(event))))
    }

    fn give_up(&mut self) -> io::Error {
        self.broken = true;
        decode::malformed()
    }

    fn on_notification(&mut self, notification: &Notification) -> io::Result<Option<Event>> {
        Ok(match notification.head.r#type {
            GROUP_EV_VIEW => Some(self.on_view(notification.view())),
            GROUP_EV_SUSPENDED => {
                self.suspended = true;
                self.interruption = Some(Interruption::Suspended);
                None
            }
            GROUP_EV_RESUMED => self.on_resumed(notification.head.resumed),
            GROUP_EV_STATE => self.on_state(notification)?.map(Event::State),
            GROUP_EV_CLIENT_LEFT => Some(Event::ClientLeft(notification.departures().next())),
            _ => None,
        })
    }

    fn on_view(&mut self, view: View) -> Event {
        let unchanged = View { joined: vec![], merged: vec![], left: vec![], ..view.clone() };
        self.view = Some(unchanged);
        Event::View(View { resumed: mem::take(&mut self.suspended), ..view })
    }

    /// Every suspension ends with a view, as the kernel arranges for members that do not rejoin.
    /// A leader then needs only one rule: it leads from a view until the next view or error.
    fn on_resumed(&mut self, how: u32) -> Option<Event> {
        match how {
            GROUP_RESUMED_SAME => self.view.take().map(|view| self.on_view(view)),
            GROUP_RESUMED_NEXT => None,
            _ => {
                self.suspended = false;
                self.interruption = Some(Interruption::Gap);
                None
            }
        }
    }

    fn on_state(&mut self, notification: &Notification) -> io::Result<Option<State>> {
        Ok(match (notification.head.state, notification.peer(), notification.hint) {
            (GROUP_STATE_NONE, ..) => Some(State::Founder),
            (GROUP_STATE_KEEP, ..) => Some(State::Keep),
            (GROUP_STATE_WAIT, ..) => Some(State::Wait),
            (GROUP_STATE_DONOR, Some(recipient), Some(hint)) => {
                self.accept()?.map(|fd| State::Donor { writer: StateWriter(fd), recipient, hint })
            }
            (GROUP_STATE_RECIPIENT, Some(donor), _) => {
                self.accept()?.map(|fd| State::Recipient { reader: StateReader(fd), donor })
            }
            (GROUP_STATE_CONFLICT, ..) => {
                self.interruption = Some(Interruption::Conflict);
                None
            }
            _ => return Err(self.give_up()),
        })
    }

    /// Opens the transfer of the event that was just read. This cannot be left to the program,
    /// because a later accept(2) might open the transfer of a later event.
    fn accept(&self) -> io::Result<Option<OwnedFd>> {
        match sys::accept(self.as_fd()) {
            // The transfer has already failed, and the recipient gets another event.
            Err(error) if error.kind() == io::ErrorKind::ConnectionAborted => Ok(None),
            result => result.map(Some),
        }
    }
}

impl Drop for Receiver {
    fn drop(&mut self) {
        // This fails only if the socket is no longer in the group.
        let _ = self.socket.leave();
    }
}

impl AsFd for Receiver {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.socket.as_fd()
    }
}

impl AsRawFd for Receiver {
    fn as_raw_fd(&self) -> RawFd {
        self.socket.as_raw_fd()
    }
}

impl fmt::Debug for Receiver {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        f.debug_struct("Receiver")
            .field("socket", &self.socket)
            .field("interruption", &self.interruption)
            .finish_non_exhaustive()
    }
}
