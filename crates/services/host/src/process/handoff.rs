//! What a node passes to its child process over a Unix socket: the listening sockets, then the
//! options as JSON.
//!
//! The options are not passed on the command line, where any user of the machine could read the
//! secrets in them.

use std::io::{self, BufReader, IoSlice, IoSliceMut, Write as _};
use std::mem::MaybeUninit;
use std::net::TcpListener;
use std::os::fd::AsFd as _;
use std::os::unix::net::UnixStream;

use rustix::io::{FdFlags, fcntl_setfd};
use rustix::net::{
    RecvAncillaryBuffer, RecvAncillaryMessage, RecvFlags, SendAncillaryBuffer,
    SendAncillaryMessage, SendFlags, recvmsg, sendmsg,
};
use serde::{Deserialize, Serialize};

use crate::config::Options;
use crate::listener::Listeners;

/// The size of the control message that passes all listening sockets to the child process.
const CONTROL_BYTES: usize = rustix::cmsg_space!(ScmRights(16));

pub(super) const VERSION: &str = env!("CARGO_PKG_VERSION");

#[derive(Serialize, Deserialize)]
pub(super) struct Message {
    /// The node's process id.
    pub(super) parent: u32,
    /// The parent node's version, which can differ from the child's: on macOS, a child started
    /// after an upgrade runs the new executable.
    pub(super) version: String,
    pub(super) options: Options,
}

/// Sends the listening sockets and the options to the child process, then closes the socket to end
/// the message.
pub(super) fn send(
    mut socket: UnixStream,
    message: &Message,
    listeners: &Listeners,
) -> io::Result<()> {
    let descriptors: Vec<_> = listeners.sockets.iter().map(TcpListener::as_fd).collect();
    let mut space = [MaybeUninit::uninit(); CONTROL_BYTES];
    let mut control = SendAncillaryBuffer::new(&mut space);
    if !control.push(SendAncillaryMessage::ScmRights(&descriptors)) {
        return Err(io::Error::other("too many listeners"));
    }
    sendmsg(&socket, &[IoSlice::new(&[0])], &mut control, SendFlags::empty())?;
    socket.write_all(&serde_json::to_vec(message)?)
}

pub(super) fn receive(socket: &UnixStream) -> io::Result<(Message, Listeners)> {
    let mut space = [MaybeUninit::uninit(); CONTROL_BYTES];
    let mut control = RecvAncillaryBuffer::new(&mut space);
    recvmsg(socket, &mut [IoSliceMut::new(&mut [0])], &mut control, RecvFlags::empty())?;
    let mut sockets = Vec::new();
    for message in control.drain() {
        if let RecvAncillaryMessage::ScmRights(descriptors) = message {
            sockets.extend(descriptors.map(TcpListener::from));
        }
    }
    // Set close-on-exec on the received sockets. No child process can have inherited them yet,
    // because none has been started.
    sockets.iter().try_for_each(|socket| fcntl_setfd(socket, FdFlags::CLOEXEC))?;
    Ok((serde_json::from_reader(BufReader::new(socket))?, Listeners::of(sockets)?))
}
