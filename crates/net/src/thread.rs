//! Nodes without a thread of their own: several share one, or an application polls one in its event
//! loop. Each is a future that yields where it would wait for the network.

use crate::clock::now;
use mio::{Events, Poll, Registry, Token};
use std::cell::Cell;
use std::collections::BTreeMap;
use std::io;
use std::pin::{Pin, pin};
use std::rc::Rc;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, Sender, TryRecvError, channel};
use std::task::{self, Context, Waker};
use std::time::{Duration, Instant};

/// A thread without nodes looks so often whether it is still needed.
const IDLE: Duration = Duration::from_secs(1);
/// A node whose network cannot be watched has a turn so often.
const UNWATCHED: Duration = Duration::from_millis(1);

/// The nodes run code of their applications, such as decoding deeply nested values.
const STACK_BYTES: usize = 32 << 20;

type Task = Pin<Box<dyn Future<Output = ()>>>;
type Start = Box<dyn FnOnce(Scheduler) -> Task + Send>;

/// A thread on which nodes take turns. It ends when all of them have ended and the last clone is
/// dropped.
#[derive(Clone, Debug)]
pub struct SharedThread {
    starts: Sender<Start>,
    waker: Arc<mio::Waker>,
}

/// A node in the event loop of an application. On Unix, its file descriptor becomes readable when
/// it needs a [turn](PolledNode::turn).
#[non_exhaustive]
pub struct PolledNode {
    /// The node has a new event queue each time it is served, and the application watches one
    /// descriptor.
    poll: Poll,
    events: Events,
    waiter: Rc<Waiter>,
    task: Option<Task>,
}

/// How a node waits: by blocking its own thread, or by yielding to a [`SharedThread`] or to the
/// owner of a [`PolledNode`].
#[derive(Debug)]
pub struct Scheduler(Option<Rc<Waiter>>);

/// A node that yields.
#[derive(Debug)]
struct Waiter {
    registry: Rc<Registry>,
    token: Token,
    /// When it has its next turn at the latest.
    due: Cell<Instant>,
    /// Its current event queue is registered.
    is_watched: Cell<bool>,
}

impl SharedThread {
    /// Starts the thread.
    ///
    /// # Errors
    /// If the system has no more threads or open files.
    pub fn new() -> io::Result<SharedThread> {
        let (poll, (starts, started)) = (Poll::new()?, channel());
        let (waker, registry) =
            (mio::Waker::new(poll.registry(), Token(0))?.into(), poll.registry().try_clone()?);
        std::thread::Builder::new()
            .name("heardof-shared".into())
            .stack_size(STACK_BYTES)
            .spawn(move || take_turns(poll, &registry.into(), &started))?;
        Ok(SharedThread { starts, waker })
    }

    /// Runs a node here. It may await nothing but [`serve_on`](crate::serve_on), and has to catch
    /// its panics.
    ///
    /// # Errors
    /// If the thread has ended by a panic.
    pub fn spawn(&self, node: impl AsyncFnOnce(Scheduler) + Send + 'static) -> io::Result<()> {
        let start: Start = Box::new(|scheduler| Box::pin(node(scheduler)));
        self.starts.send(start).map_err(|_| io::Error::other("the shared thread has ended"))?;
        self.waker.wake()
    }
}

fn take_turns(mut poll: Poll, registry: &Rc<Registry>, started: &Receiver<Start>) {
    let (mut nodes, mut events, mut token) =
        (BTreeMap::<Token, (Rc<Waiter>, Task)>::new(), Events::with_capacity(256), Token(0));
    loop {
        match started.try_recv() {
            Ok(start) => {
                token.0 += 1;
                let waiter = Rc::new(Waiter::new(registry.clone(), token));
                nodes.insert(token, (waiter.clone(), start(Scheduler(Some(waiter)))));
                continue;
            }
            Err(TryRecvError::Disconnected) if nodes.is_empty() => return,
            Err(_) => {}
        }
        let due = nodes.values().map(|(waiter, _)| waiter.due.get()).min();
        // A wait that is interrupted is repeated.
        let _ = poll
            .poll(&mut events, Some(due.map_or(IDLE, |due| due.saturating_duration_since(now()))));
        let now = now();
        events
            .iter()
            .filter_map(|event| nodes.get(&event.token()))
            .for_each(|(waiter, _)| waiter.due.set(now));
        nodes.retain(|_, (waiter, task)| {
            waiter.due.get() > now
                || task.as_mut().poll(&mut Context::from_waker(Waker::noop())).is_pending()
        });
    }
}

impl PolledNode {
    /// Prepares a node, which starts in its first turn. It may await nothing but
    /// [`serve_on`](crate::serve_on).
    ///
    /// # Errors
    /// If the system has no more open files.
    pub fn new(node: impl AsyncFnOnce(Scheduler) + 'static) -> io::Result<PolledNode> {
        let poll = Poll::new()?;
        let waiter = Rc::new(Waiter::new(poll.registry().try_clone()?.into(), Token(0)));
        let task: Task = Box::pin(node(Scheduler(Some(waiter.clone()))));
        Ok(PolledNode { poll, events: Events::with_capacity(4), waiter, task: Some(task) })
    }

    /// Runs one turn of the node. Returns the longest time until the next one, or `None` if the
    /// node has ended.
    pub fn turn(&mut self) -> Option<Duration> {
        // Linux derives the readiness of nested event queues from the innermost one. Elsewhere only
        // polling resets it.
        if cfg!(not(target_os = "linux")) {
            let _ = self.poll.poll(&mut self.events, Some(Duration::ZERO));
        }
        self.task
            .take_if(|task| task.as_mut().poll(&mut Context::from_waker(Waker::noop())).is_ready());
        self.task.as_ref().map(|_| self.waiter.due.get().saturating_duration_since(now()))
    }
}

#[cfg(unix)]
impl std::os::fd::AsFd for PolledNode {
    fn as_fd(&self) -> std::os::fd::BorrowedFd<'_> {
        self.poll.registry().as_fd()
    }
}

impl std::fmt::Debug for PolledNode {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("PolledNode")
            .field("has_ended", &self.task.is_none())
            .finish_non_exhaustive()
    }
}

impl Scheduler {
    /// Runs a node on the current thread.
    ///
    /// # Panics
    /// If it awaits anything but [`serve_on`](crate::serve_on).
    pub fn block_on<T>(node: impl AsyncFnOnce(Scheduler) -> T) -> T {
        match pin!(node(Scheduler(None))).poll(&mut Context::from_waker(Waker::noop())) {
            task::Poll::Ready(result) => result,
            task::Poll::Pending => {
                panic!("a node run by `Scheduler::block_on` must await nothing but `serve_on`")
            }
        }
    }

    /// The node has a new event queue.
    pub(crate) fn begin(&self) {
        self.0.as_ref().inspect(|waiter| waiter.is_watched.set(false));
    }

    /// Lets other nodes run until `network` has events, at most so long. Returns how long the node
    /// may still block.
    pub(crate) async fn wait(&self, network: &Registry, at_most: Duration) -> Duration {
        let Some(waiter) = &self.0 else { return at_most };
        waiter.is_watched.set(waiter.is_watched.get() || waiter.watch(network).is_ok());
        waiter
            .due
            .set(now() + if waiter.is_watched.get() { at_most } else { at_most.min(UNWATCHED) });
        let mut has_yielded = false;
        std::future::poll_fn(|_| {
            if std::mem::replace(&mut has_yielded, true) {
                task::Poll::Ready(())
            } else {
                task::Poll::Pending
            }
        })
        .await;
        Duration::ZERO
    }
}

impl Waiter {
    fn new(registry: Rc<Registry>, token: Token) -> Waiter {
        Waiter { registry, token, due: now().into(), is_watched: false.into() }
    }

    /// The queue of a node's events is readable when it has some. Registering it reports those that
    /// are there already.
    #[cfg(unix)]
    fn watch(&self, network: &Registry) -> io::Result<()> {
        let queue = std::os::fd::AsRawFd::as_raw_fd(network);
        let (queue, readable) = (&mut mio::unix::SourceFd(&queue), mio::Interest::READABLE);
        self.registry
            .reregister(queue, self.token, readable)
            .or_else(|_| self.registry.register(queue, self.token, readable))
    }

    #[cfg(not(unix))]
    fn watch(&self, _: &Registry) -> io::Result<()> {
        Err(io::ErrorKind::Unsupported.into())
    }
}
