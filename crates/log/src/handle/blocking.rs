//! Which threads must not wait for a replica: those that run one in their own event loop would wait
//! for themselves.

use std::cell::Cell;
use std::marker::PhantomData;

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
