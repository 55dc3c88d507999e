//! The writes and reads of a script. Either the script numbers its commands, as in
//! `write(world, 0, 1..=2)`, or the oracle does, as in `increment(world, 0)`.

use super::assert_no_error;
use crate::simulation::TIMEOUT;
use crate::simulation::ledger::{Answer, Command, REPLY, parse_reply, request};
use crate::simulation::operator::RECOVERY_TIME;
use crate::simulation::resources::Open;
use crate::simulation::world::World;
use crate::{Error, Pending};
use heardof_sim::platform::End;

/// How long a client waits for an answer that is due.
const PATIENCE: u64 = 100 * TIMEOUT;
/// The length of a command that costs no bandwidth.
pub(in crate::simulation) const SHORT: u64 = 10;

/// One connection to a bare replica, and so one session, with one request at a time.
pub(in crate::simulation) struct Client {
    host: usize,
    end: End,
}

impl Client {
    pub(in crate::simulation) fn connect(world: &World, host: usize) -> Client {
        Client { host, end: world.network.borrow_mut().connect(None, host) }
    }

    /// A new client that has sent a write.
    pub(in crate::simulation) fn writing(world: &World, host: usize, id: u32) -> Client {
        let client = Client::connect(world, host);
        client.send_write(world, id);
        client
    }

    /// A new client that has sent a read.
    pub(in crate::simulation) fn reading(world: &World, host: usize) -> Client {
        let client = Client::connect(world, host);
        world.network.borrow_mut().send(client.end, request(true, Command::default()));
        client
    }

    /// Sends a write, and waits for its answer.
    pub(in crate::simulation) fn write(&self, world: &mut World, id: u32) {
        self.send_write(world, id);
        self.await_answer(world);
    }

    /// Runs until the answer has arrived, at most for `duration`. Returns how many commands the
    /// answer has seen.
    pub(in crate::simulation) fn answer_within(
        &self,
        world: &mut World,
        duration: u64,
    ) -> Option<u32> {
        let has_answer =
            |world: &World| world.network.borrow().sockets[self.end].received.len() >= REPLY;
        world.run_until(duration, has_answer);

        let reply = std::mem::take(&mut world.network.borrow_mut().sockets[self.end].received);
        reply.first_chunk().map(|reply| parse_reply(reply).count)
    }

    /// The same for an answer that is due.
    pub(in crate::simulation) fn await_answer(&self, world: &mut World) -> u32 {
        let count = self.answer_within(world, PATIENCE);
        count.unwrap_or_else(|| panic!("host {} does not answer:\n{}", self.host, world.describe()))
    }

    fn send_write(&self, world: &World, id: u32) {
        let command = Command { id, amount: 1, ..Command::default() };
        world.network.borrow_mut().send(self.end, request(false, command));
    }
}

/// Executes the commands with these ids, one after the other.
pub(in crate::simulation) fn write(
    world: &mut World,
    host: usize,
    ids: impl IntoIterator<Item = u32>,
) {
    ids.into_iter().for_each(|id| world.write_directly(host, id));
}

/// Adds 1 to the counter 0, and waits for the answer.
pub(in crate::simulation) fn increment(world: &mut World, host: usize) {
    let order = world.order(0, 1);
    if world.shape.is_typed {
        world.execute(host, &order);
    } else {
        world.write_directly(host, order.command.id);
    }
}

/// A command that adds 1 to the counter 0, and that the oracle knows.
pub(in crate::simulation) fn new_increment(world: &World) -> Command {
    world.order(0, 1).command
}

/// Proposes a command without waiting for its answer.
pub(in crate::simulation) fn propose(
    world: &World,
    host: usize,
    command: Command,
) -> Pending<Answer> {
    world.wake(host);
    world.handle(host).expect("the script has waited for the handle").propose(command)
}

#[track_caller]
pub(in crate::simulation) fn await_outcome<T>(
    world: &mut World,
    host: usize,
    request: Pending<T>,
) -> Result<T, Error> {
    let outcome = world.wait_for(host, request, RECOVERY_TIME);
    outcome.unwrap_or_else(|| panic!("host {host} does not answer:\n{}", world.describe()))
}

/// Asserts that a write succeeds, and that no replica stops meanwhile.
#[track_caller]
pub(in crate::simulation) fn await_success(world: &mut World, host: usize, write: Pending<Answer>) {
    let answer = world.wait_for(host, write, RECOVERY_TIME);
    assert_no_error(world);
    assert!(matches!(answer, Some(Ok(_))), "a write at host {host} ends with {answer:?}");
}

#[track_caller]
pub(in crate::simulation) fn await_command(world: &mut World, command: &Open) {
    let is_answered = world.run_until(RECOVERY_TIME, |_| command.is_answered());
    assert!(is_answered, "a command gets no answer:\n{}", world.describe());
}

/// Executes a command of this length, and returns how long that takes.
#[track_caller]
pub(in crate::simulation) fn write_padded(world: &mut World, host: usize, length: u64) -> u64 {
    let began = world.now();
    let command = world.propose_padded(host, length);
    await_command(world, &command);
    world.now() - began
}
