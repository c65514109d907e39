//! The byte stream of an inner connection, across the flows that carry it in turn.

use std::io::{self, IoSlice};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use mesh::timers::PARKED_MAX;
use mesh::transport::{Framing, LEAVE, Migration, ReadStep, WriteStep};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::sync::{mpsc, oneshot};
use tokio::time::{Sleep, sleep};

use super::old_flows::OldFlows;
use crate::io::stream::{Io, written_parts};

enum Command<S> {
    /// Boxed, because every channel has room for 32 commands.
    Attach(Box<S>),
    Park,
}

/// Moves a connection. After it is dropped, the connection stays on its newest flow, or fails if it is parked.
pub(crate) struct MoveHandle<S> {
    commands: mpsc::UnboundedSender<Command<S>>,
    old_flows: Arc<OldFlows>,
}

impl<S> MoveHandle<S> {
    pub(crate) fn attach(&self, flow: S) {
        // A connection that has ended needs no flow.
        let _ = self.commands.send(Command::Attach(Box::new(flow)));
    }

    pub(crate) fn park(&self) {
        let _ = self.commands.send(Command::Park);
    }

    /// Whether a connection that has ended broke off before an old flow was empty.
    pub(crate) fn was_cut(&self) -> bool {
        self.old_flows.was_cut()
    }

    /// Resolves when the connection has ended.
    pub(crate) async fn ended(&self) {
        self.commands.closed().await;
    }
}

/// A stream of records that can continue on another flow.
///
/// **Invariant:** one task reads and writes, and it reads whenever it is woken. The flows buffer no writes.
pub struct Movable<S> {
    /// The oldest first.
    flows: Vec<S>,
    /// `None` for a connection that will never leave its first flow, such as one within a cluster.
    moving: Option<Box<Moving<S>>>,
}

struct Moving<S> {
    migration: Migration,
    commands: mpsc::UnboundedReceiver<Command<S>>,
    old_flows: Arc<OldFlows>,
    /// One for each released flow that the peer has not closed yet.
    deliveries: Vec<oneshot::Receiver<()>>,
    /// How much of [`LEAVE`] has been written.
    leave_written: usize,
    /// The flow whose shutdown is under way. It takes no more bytes, not even [`LEAVE`].
    shutting_down: Option<usize>,
    parked_until: Option<Pin<Box<Sleep>>>,
    /// Why the connection cannot move on. What has arrived can still be read.
    failure: Option<String>,
}

impl<S: Io> Movable<S> {
    /// Wraps the first flow before its first byte.
    pub(crate) fn new(flow: S, framing: Framing) -> (Self, MoveHandle<S>) {
        let (handle, commands) = mpsc::unbounded_channel();
        let old_flows = Arc::default();
        let moving = Moving {
            migration: Migration::new(framing),
            commands,
            old_flows: Arc::clone(&old_flows),
            deliveries: Vec::new(),
            leave_written: 0,
            shutting_down: None,
            parked_until: None,
            failure: None,
        };
        (Self { flows: vec![flow], moving: Some(Box::new(moving)) }, MoveHandle { commands: handle, old_flows })
    }

    /// The newest flow, to configure it.
    pub(crate) fn flow_mut(&mut self) -> Option<&mut S> {
        self.flows.last_mut()
    }

    fn upkeep(&mut self, cx: &mut Context<'_>) {
        let Some(moving) = &mut self.moving else { return };
        let has_handle = moving.take_commands(cx, &mut self.flows);
        if moving.migration.has_moved() {
            moving.continue_move(cx, &mut self.flows, has_handle);
        } else if !has_handle {
            self.moving = None;
        }
    }

    /// The flow to write to, and the most bytes for it.
    fn poll_writable(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<(usize, usize)>> {
        self.upkeep(cx);
        let Some(moving) = &self.moving else { return Poll::Ready(Ok((0, usize::MAX))) };
        moving.check()?;
        match moving.migration.next_write() {
            _ if moving.migration.should_yield() => Poll::Pending,
            WriteStep::Flow(flow) => Poll::Ready(Ok((flow, usize::MAX))),
            WriteStep::RestOfRecord(flow, most) => Poll::Ready(Ok((flow, most))),
            WriteStep::Leave(_) | WriteStep::Parked => Poll::Pending,
            WriteStep::End => Poll::Ready(Err(io::ErrorKind::BrokenPipe.into())),
        }
    }

    fn wrote(&mut self, cx: &mut Context<'_>, bytes: &[u8]) {
        let Some(moving) = &mut self.moving else { return };
        moving.migration.wrote(bytes);
        // The caller may have nothing more to write.
        if matches!(moving.migration.next_write(), WriteStep::Leave(_)) {
            self.upkeep(cx);
        }
    }
}

impl<S: Io> Moving<S> {
    /// Returns whether more can come.
    fn take_commands(&mut self, cx: &mut Context<'_>, flows: &mut Vec<S>) -> bool {
        while let Poll::Ready(command) = self.commands.poll_recv(cx) {
            match command {
                Some(Command::Attach(flow)) => match self.migration.attach() {
                    Ok(()) => {
                        self.old_flows.note_move();
                        flows.push(*flow);
                    }
                    Err(error) => self.fail(cx, error),
                },
                Some(Command::Park) => self.migration.park(),
                None => return false,
            }
            // The other direction may be parked.
            cx.waker().wake_by_ref();
        }
        true
    }

    fn continue_move(&mut self, cx: &mut Context<'_>, flows: &mut Vec<S>, has_handle: bool) {
        if self.failure.is_some() || self.shutting_down.is_some() {
            return;
        }
        if let Poll::Ready(Err(error)) = self.poll_leave(cx, flows) {
            return self.fail(cx, error);
        }
        while self.migration.release() {
            self.deliveries.push(Arc::clone(&self.old_flows).close(flows.remove(0)));
        }
        while self.deliveries.first_mut().is_some_and(|delivery| Pin::new(delivery).poll(cx).is_ready()) {
            drop(self.deliveries.remove(0));
            self.migration.delivered();
            cx.waker().wake_by_ref();
        }
        if !self.migration.is_parked() {
            self.parked_until = None;
            return;
        }
        let deadline = self.parked_until.get_or_insert_with(|| Box::pin(sleep(PARKED_MAX)));
        if !has_handle || deadline.as_mut().poll(cx).is_ready() {
            self.fail(cx, "its gateway has exited, and no other has taken over");
        }
    }

    fn poll_leave(&mut self, cx: &mut Context<'_>, flows: &mut [S]) -> Poll<io::Result<()>> {
        while let WriteStep::Leave(flow) = self.migration.next_write() {
            match ready!(Pin::new(&mut flows[flow]).poll_write(cx, &LEAVE[self.leave_written..]))? {
                0 => return Poll::Ready(Err(io::ErrorKind::WriteZero.into())),
                count => self.leave_written += count,
            }
            if self.leave_written == LEAVE.len() {
                self.leave_written = 0;
                self.migration.wrote_leave();
                // A write may have waited for this.
                cx.waker().wake_by_ref();
            }
        }
        Poll::Ready(Ok(()))
    }

    fn fail(&mut self, cx: &Context<'_>, why: impl std::fmt::Display) {
        self.failure.get_or_insert_with(|| format!("the connection could not move: {why}"));
        self.commands.close();
        cx.waker().wake_by_ref();
    }

    fn check(&self) -> io::Result<()> {
        self.failure.as_ref().map_or(Ok(()), |why| Err(io::Error::new(io::ErrorKind::ConnectionReset, why.clone())))
    }
}

impl<S: Io> AsyncRead for Movable<S> {
    fn poll_read(self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let this = self.get_mut();
        let before = buffer.filled().len();
        while buffer.remaining() > 0 && buffer.filled().len() == before {
            this.upkeep(cx);
            let Some(moving) = &mut this.moving else { return Pin::new(&mut this.flows[0]).poll_read(cx, buffer) };
            let read = match moving.migration.next_read() {
                ReadStep::Flow(flow) => Pin::new(&mut this.flows[flow]).poll_read(cx, buffer)?,
                ReadStep::Parked => Poll::Pending,
                ReadStep::End => break,
            };
            if read.is_pending() {
                moving.check()?;
                return Poll::Pending;
            }
            let count = moving.migration.read(&buffer.filled()[before..]);
            buffer.set_filled(before + count);
        }
        Poll::Ready(Ok(()))
    }
}

impl<S: Io> AsyncWrite for Movable<S> {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        let (flow, most) = ready!(self.poll_writable(cx))?;
        let count = ready!(Pin::new(&mut self.flows[flow]).poll_write(cx, &bytes[..most.min(bytes.len())]))?;
        self.wrote(cx, &bytes[..count]);
        Poll::Ready(Ok(count))
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let (flow, usize::MAX) = ready!(self.poll_writable(cx))? else {
            return self.poll_write(cx, slices.iter().find(|slice| !slice.is_empty()).map_or(&[], |slice| slice));
        };
        let count = ready!(Pin::new(&mut self.flows[flow]).poll_write_vectored(cx, slices))?;
        if let Some(moving) = &mut self.moving {
            written_parts(slices, count).for_each(|part| moving.migration.wrote(part));
        }
        Poll::Ready(Ok(count))
    }

    fn is_write_vectored(&self) -> bool {
        self.flows.last().is_some_and(AsyncWrite::is_write_vectored)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.flows.last_mut().map_or(Poll::Ready(Ok(())), |flow| Pin::new(flow).poll_flush(cx))
    }

    fn poll_shutdown(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let this = self.get_mut();
        let flow = match this.moving.as_deref() {
            Some(moving) if moving.migration.next_write() == WriteStep::End => return Poll::Ready(Ok(())),
            Some(Moving { shutting_down: Some(flow), .. }) => *flow,
            _ => ready!(this.poll_writable(cx))?.0,
        };
        let Some(moving) = &mut this.moving else { return Pin::new(&mut this.flows[0]).poll_shutdown(cx) };
        moving.shutting_down = Some(flow);
        ready!(Pin::new(&mut this.flows[flow]).poll_shutdown(cx))?;
        moving.shutting_down = None;
        moving.migration.finish();
        moving.old_flows.note_shutdown();
        this.upkeep(cx);
        Poll::Ready(Ok(()))
    }
}
