//! The queue from handles in any thread to the replica's thread.

use super::pending::Sender;
use super::requests::{Question, Requests};
use super::status::{Board, Status};
use super::strings::Strings;
use crate::{Embedded, Protocol, ReplicaHandle};
use crate::{Error, Log, State};
use heardof_net::Waker;
use std::cell::RefCell;
use std::rc::Rc;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// Encoded commands, each with the channel for its answer.
type Proposals<S> = Strings<Sender<<S as State>::Answer>>;

/// What handles and the replica share.
pub(crate) struct Queue<S: State> {
    waiting: Mutex<Waiting<S>>,
    pub(crate) board: Arc<Board>,
}

/// What the replica has not taken yet.
struct Waiting<S: State> {
    commands: Proposals<S>,
    questions: Vec<Question<S>>,
    waker: Option<Waker>,
    /// The replica was woken, and has not looked since.
    woken: bool,
    /// The channel for the first handle, which is sent when the replica takes part.
    opening: Option<Sender<Log<S>>>,
    life: Life,
}

/// What has become of the replica.
enum Life {
    Runs,
    /// It is to end; these wait for that.
    Closing(Vec<Sender<()>>),
    Ended(Error),
}

impl<S: State> Queue<S> {
    pub(crate) fn new(opening: Sender<Log<S>>) -> Queue<S> {
        let opening = Some(opening);
        let waiting = Waiting { commands: Strings::default(), questions: vec![], waker: None, woken: false, opening, life: Life::Runs };
        Queue { waiting: Mutex::new(waiting), board: Arc::default() }
    }

    fn waiting(&self) -> MutexGuard<'_, Waiting<S>> {
        self.waiting.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The queue, or why there is no replica to take anything from it.
    fn open(&self) -> Result<MutexGuard<'_, Waiting<S>>, Error> {
        let waiting = self.waiting();
        match &waiting.life {
            Life::Runs => Ok(waiting),
            Life::Closing(_) => Err(Error::Closed),
            Life::Ended(why) => Err(why.clone()),
        }
    }

    pub(crate) fn propose(&self, command: &[u8], answer: Sender<S::Answer>, wakes: bool) {
        match self.open() {
            Ok(mut waiting) => {
                waiting.commands.push(answer, |out| out.extend_from_slice(command));
                if wakes {
                    wake(waiting);
                }
            }
            // The caller may have stopped waiting.
            Err(why) => _ = answer.send(Err(why)),
        }
    }

    pub(crate) fn wake(&self) {
        wake(self.waiting());
    }

    pub(crate) fn ask(&self, question: Question<S>) {
        match self.open() {
            Ok(mut waiting) => {
                waiting.questions.push(question);
                wake(waiting);
            }
            Err(why) => question(Err(why)),
        }
    }

    /// Asks the replica to end; `ended` is told when it has.
    pub(crate) fn close(&self, ended: Option<Sender<()>>) {
        let mut waiting = self.waiting();
        match &mut waiting.life {
            Life::Runs => waiting.life = Life::Closing(ended.into_iter().collect()),
            Life::Closing(senders) => senders.extend(ended),
            Life::Ended(_) => ended.into_iter().for_each(|ended| _ = ended.send(Ok(()))),
        }
        wake(waiting);
    }

    /// The replica has ended, and takes nothing any more.
    pub(crate) fn end(&self, why: &Error) {
        let mut waiting = self.waiting();
        let life = std::mem::replace(&mut waiting.life, Life::Ended(why.clone()));
        let (mut commands, questions) = (std::mem::take(&mut waiting.commands), std::mem::take(&mut waiting.questions));
        let opening = waiting.opening.take();
        drop(waiting);
        opening.into_iter().for_each(|opening| _ = opening.send(Err(why.clone())));
        commands.drain(|_, answer| _ = answer.send(Err(why.clone())));
        questions.into_iter().for_each(|question| question(Err(why.clone())));
        self.board.end(why);
        if let Life::Closing(senders) = life {
            senders.into_iter().for_each(|ended| _ = ended.send(Ok(())));
        }
    }
}

/// Wakes the replica after the lock is released: it would wait for the lock at once.
fn wake<S: State>(mut waiting: MutexGuard<'_, Waiting<S>>) {
    if let Some(waker) = waiting.waker.as_ref().filter(|_| !waiting.woken).cloned() {
        waiting.woken = true;
        drop(waiting);
        waker.wake();
    }
}

/// The program's side of the replica's loop.
pub(crate) struct Program<S: State> {
    queue: Arc<Queue<S>>,
    requests: Rc<RefCell<Requests<S>>>,
    version: u16,
    /// Changes places with the queue, so that both keep their memory.
    taken: Proposals<S>,
    /// The first handle was given out.
    is_open: bool,
}

impl<S: State> Program<S> {
    pub(crate) fn new(queue: Arc<Queue<S>>, requests: Rc<RefCell<Requests<S>>>, version: u16) -> Program<S> {
        Program { queue, requests, version, taken: Strings::default(), is_open: false }
    }

    /// Takes what handles have put into the queue.
    fn take(&mut self) {
        let mut waiting = self.queue.waiting();
        waiting.woken = false;
        std::mem::swap(&mut waiting.commands, &mut self.taken);
        let questions = std::mem::take(&mut waiting.questions);
        drop(waiting);
        let mut requests = self.requests.borrow_mut();
        self.taken.drain(|command, answer| requests.put_command(self.version, command, answer));
        questions.into_iter().for_each(|question| requests.put_question(question));
    }

    fn post_status(&mut self, replica: &dyn ReplicaHandle) {
        let figures = replica.figures();
        let health = replica.health().cloned().unwrap_or_default();
        let has_started = figures.takes_part || health.is_ready;
        self.queue.board.post(Status {
            applied: figures.applied,
            takes_part: figures.takes_part,
            leader: replica.leader(),
            leads: figures.leads,
            replicas: figures.replicas,
            open: figures.open,
            health,
        });
        if has_started && !std::mem::replace(&mut self.is_open, true) {
            let opening = self.queue.waiting().opening.take();
            // If the caller has stopped waiting, the last handle is dropped here, which closes the replica.
            opening.into_iter().for_each(|opening| _ = opening.send(Ok(Log::of(self.queue.clone()))));
        }
    }
}

impl<S: State> Embedded for Program<S> {
    fn begin(&mut self, waker: Waker) {
        self.requests.borrow_mut().submit_again();
        self.queue.waiting().waker = Some(waker);
    }

    fn submit(&mut self, kind: crate::Requests, replica: &mut dyn ReplicaHandle) -> bool {
        match kind {
            crate::Requests::Commands => {
                self.take();
                self.post_status(replica);
                let mut requests = self.requests.borrow_mut();
                while replica.room() > 0
                    && let Some(record) = requests.submit()
                {
                    replica.submit(record);
                }
                requests.has_commands()
            }
            crate::Requests::Reads => {
                let mut requests = self.requests.borrow_mut();
                while replica.room() > 0
                    && let Some(record) = requests.ask()
                {
                    replica.submit(&record);
                }
                requests.has_questions()
            }
        }
    }

    fn ends(&self) -> bool {
        matches!(self.queue.waiting().life, Life::Closing(_))
    }
}

impl<S: State> Protocol for Program<S> {
    type Connection = ();

    /// Only replicas have something to say at this port.
    fn hear(&mut self, (): &mut (), _bytes: &[u8], _replica: &mut dyn ReplicaHandle) -> Option<usize> {
        None
    }
    fn answer(&mut self, (): &mut (), _answer: &[u8], _out: &mut Vec<u8>) {}
    fn embedded(&mut self) -> Option<&mut dyn Embedded> {
        Some(self)
    }
}
