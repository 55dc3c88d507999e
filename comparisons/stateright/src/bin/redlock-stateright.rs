//! Checks `testdata/suite/redlock.rs` for three servers and two clients with Stateright, on one thread,
//! and prints the number of states. `comparisons/compare.sh` runs it.
//!
//! A state is 16 bytes. It omits what follows from the round: the attempt of the clients, its
//! lifetime, and their old messages. An action is one combination of the processes' distinct outcomes.
//!
//! Example: `redlock-stateright 7 --symmetry` explores seven phases.

use stateright::{Checker, Model, Property};
use std::process::ExitCode;

const USAGE: &str = "\
usage: redlock-stateright PHASES [--symmetry]

  PHASES      1 to 12
  --symmetry  renames the servers and the clients

Example: redlock-stateright 7 --symmetry";

const SERVERS: usize = 3;
const CLIENTS: u8 = 2;
const TTL: u8 = 3;
/// So many attempts of each client fit into a byte.
const MAX_ATTEMPTS: u8 = 4;
const ONE_HOLDER: &str = "one_holder";

/// Sets of pairs of a client and an attempt have the bit `client * MAX_ATTEMPTS + attempt`.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
struct Server {
    /// At most one pair.
    key: u8,
    busy_for: u8,
    /// The grants that it has sent.
    sent: u8,
    /// The clients that have its grant, as a mask. It is their state, but stands here so that servers
    /// can be sorted.
    granted: u8,
}

#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Debug)]
struct State {
    servers: [Server; SERVERS],
    round: u32,
}

impl std::hash::Hash for State {
    fn hash<H: std::hash::Hasher>(&self, hasher: &mut H) {
        let word = |it: Server| u32::from_le_bytes([it.key, it.busy_for, it.sent, it.granted]);
        let [a, b, c] = self.servers.map(|server| u64::from(word(server)));
        hasher.write_u64(a << 32 | b);
        hasher.write_u64(c << 32 | u64::from(self.round));
    }
}

impl State {
    fn representative(&self) -> State {
        let exchange = |it: Server| Server {
            key: it.key.rotate_left(MAX_ATTEMPTS.into()),
            sent: it.sent.rotate_left(MAX_ATTEMPTS.into()),
            granted: it.granted >> 1 | (it.granted & 1) << 1,
            ..it
        };

        let mut forms = [self.servers, self.servers.map(exchange)];
        forms.iter_mut().for_each(|servers| servers.sort_unstable());
        State { servers: forms[0].min(forms[1]), ..*self }
    }

    fn is_holder(&self, client: u8) -> bool {
        2 * self.servers.iter().filter(|it| it.granted >> client & 1 == 1).count() > SERVERS
    }
}

/// The distinct outcomes of a server, with what the clients make of its grants.
#[derive(Default)]
struct Outcomes {
    all: [Server; 2 + (CLIENTS * MAX_ATTEMPTS) as usize],
    count: usize,
}

impl Outcomes {
    fn of(server: Server, round: u32) -> Outcomes {
        let phase = (round / 2) as u8;
        let mut outcomes = Outcomes::default();
        match round % 2 {
            0 => outcomes.acquire(server, phase / TTL),
            _ => outcomes.grant(server, phase),
        }
        outcomes
    }

    fn acquire(&mut self, server: Server, attempt: u8) {
        self.add_with_restart(server);
        for client in (0..CLIENTS).filter(|_| server.busy_for == 0) {
            for asked in 0..=attempt {
                self.add(Server { key: pair(client, asked), busy_for: TTL, ..server });
            }
        }
    }

    fn grant(&mut self, server: Server, phase: u8) {
        let busy_for = server.busy_for.saturating_sub(1);
        let key = if busy_for == 0 { 0 } else { server.key };
        let sent = server.sent | server.key;
        if phase % TTL == TTL - 1 {
            return self.add_with_restart(Server { key, busy_for, sent, granted: 0 });
        }

        let is_offered = |client: &u8| sent & pair(*client, phase / TTL) != 0;
        let offered: u8 = (0..CLIENTS).filter(is_offered).map(|client| 1 << client).sum();
        for heard in (0..1 << CLIENTS).filter(|heard| heard & (!offered | server.granted) == 0) {
            self.add_with_restart(Server { key, busy_for, sent, granted: server.granted | heard });
        }
    }

    fn add_with_restart(&mut self, server: Server) {
        self.add(server);
        let restarted = Server { key: 0, busy_for: TTL, ..server };
        if restarted != server {
            self.add(restarted);
        }
    }

    fn add(&mut self, server: Server) {
        self.all[self.count] = server;
        self.count += 1;
    }

    fn iter(&self) -> impl Iterator<Item = Server> {
        self.all[..self.count].iter().copied()
    }
}

fn pair(client: u8, attempt: u8) -> u8 {
    1 << (client * MAX_ATTEMPTS + attempt)
}

struct Redlock {
    rounds: u32,
}

impl Model for Redlock {
    type State = State;
    type Action = [Server; SERVERS];

    fn init_states(&self) -> Vec<State> {
        vec![State::default()]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Self::Action>) {
        if state.round == self.rounds {
            return;
        }

        let [first, second, third] = state.servers.map(|it| Outcomes::of(it, state.round));
        for a in first.iter() {
            for b in second.iter() {
                actions.extend(third.iter().map(|c| [a, b, c]));
            }
        }
    }

    fn next_state(&self, state: &State, servers: Self::Action) -> Option<State> {
        Some(State { servers, round: state.round + 1 })
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always(ONE_HOLDER, |_, it: &State| !(it.is_holder(0) && it.is_holder(1)))]
    }
}

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let phases = arguments.first().and_then(|phases| phases.parse::<u8>().ok());
    let phases = phases.filter(|phases| (1..=TTL * MAX_ATTEMPTS).contains(phases));
    let checker = phases.map(|it| Redlock { rounds: 2 * u32::from(it) }.checker().threads(1));

    let checker = match (checker, arguments.get(1..).unwrap_or_default()) {
        (Some(checker), []) => checker,
        (Some(checker), [flag]) if flag == "--symmetry" => {
            checker.symmetry_fn(State::representative)
        }
        _ => {
            eprintln!("{USAGE}");
            return ExitCode::from(2);
        }
    };

    let checker = checker.spawn_dfs().join();
    if let Some(path) = checker.discovery(ONE_HOLDER) {
        eprintln!("violated: {ONE_HOLDER}");
        path.into_states().iter().for_each(|state| eprintln!("{state:?}"));
        return ExitCode::FAILURE;
    }

    println!("holds: {} states, {} generated", checker.unique_state_count(), checker.state_count());
    ExitCode::SUCCESS
}
