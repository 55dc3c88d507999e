//! Which threads must not wait for a replica: those that run one in their own event loop would wait
//! for themselves.

use std::cell::Cell;
use std::marker::PhantomData;
use std::sync::Arc;
use std::task::{Context, Poll, Wake, Waker};

thread_local! {
    static LOCAL_REPLICAS: Cell<usize> = const { Cell::new(0) };
}

/// Marks the current thread for as long as it exists. It cannot be sent to another one.
#[derive(Debug)]
pub(crate) struct NoBlocking(PhantomData<*const ()>);

impl NoBlocking {
    pub(crate) fn enter() -> NoBlocking {
        LOCAL_REPLICAS.set(LOCAL_REPLICAS.get() + 1);
        NoBlocking(PhantomData)
    }
}

impl Drop for NoBlocking {
    fn drop(&mut self) {
        LOCAL_REPLICAS.set(LOCAL_REPLICAS.get() - 1);
    }
}

pub(crate) fn may_block() -> bool {
    LOCAL_REPLICAS.get() == 0
}

pub(crate) fn assert_may_block() {
    assert!(
        may_block(),
        "`wait` would block the thread that runs a `LocalReplica`: use `.await`, or wait in \
         another thread"
    );
}

/// Blocks this thread until `poll` is ready.
pub(crate) fn block_on<T>(mut poll: impl FnMut(&mut Context<'_>) -> Poll<T>) -> T {
    // An answer that is there needs no waker.
    if let Poll::Ready(value) = poll(&mut Context::from_waker(Waker::noop())) {
        return value;
    }

    let waker = Waker::from(Arc::new(Unparker(std::thread::current())));
    loop {
        if let Poll::Ready(value) = poll(&mut Context::from_waker(&waker)) {
            return value;
        }
        assert_may_block();
        std::thread::park();
    }
}

struct Unparker(std::thread::Thread);

impl Wake for Unparker {
    fn wake(self: Arc<Self>) {
        self.0.unpark();
    }
}
