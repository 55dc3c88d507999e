//! One server of the `raft` crate, with the JSON of the model `election.rs`.
//!
//! The crate counts servers from 1, and the model from 0.

use raft::prelude::{Config, Entry, Message, MessageType, RawNode};
use raft::storage::MemStorage;
use serde_json::{Map, Value, json};

pub type Fallible<T> = Result<T, Box<dyn std::error::Error + Send + Sync>>;

pub struct Server {
    node: RawNode<MemStorage>,
    outbox: Map<String, Value>,
}

impl Server {
    /// The server that an `init` describes.
    pub fn new(init: &Value) -> Fallible<Server> {
        Server::start(number(&init["id"]) + 1, first_storage(init)?)
    }

    /// Loses everything but the storage.
    pub fn restart(&mut self) -> Fallible<()> {
        *self = Server::start(self.node.raft.id, self.node.store().clone())?;
        Ok(())
    }

    /// The messages since the last call, by receiver.
    pub fn take_messages(&mut self) -> Map<String, Value> {
        std::mem::take(&mut self.outbox)
    }

    fn start(id: u64, storage: MemStorage) -> Fallible<Server> {
        let logger = slog::Logger::root(slog::Discard, slog::o!());
        Ok(Server { node: RawNode::new(&Config::new(id), storage, &logger)?, outbox: Map::new() })
    }

    /// Handles the timer in `request`, and then the messages in `mailbox`.
    pub fn update(&mut self, call: &Value) -> Fallible<()> {
        match call["request"].as_str() {
            Some("Election") => self.node.campaign()?,
            Some("Heartbeat") => self.node.ping(),
            _ => {}
        }
        self.persist()?;

        for (sender, rpc) in call["mailbox"].as_object().into_iter().flatten() {
            let from = sender.parse::<u64>()? + 1;
            self.node.step(Message { from, to: self.node.raft.id, ..decode(rpc) })?;
            self.persist()?;
        }
        Ok(())
    }

    /// Stores what the crate asks to store, which is all that a restart leaves.
    fn persist(&mut self) -> Fallible<()> {
        let mut ready = self.node.ready();
        self.node.store().wl().append(ready.entries())?;
        if let Some(hard_state) = ready.hs() {
            self.node.store().wl().set_hardstate(hard_state.clone());
        }

        let mut messages = [ready.take_messages(), ready.take_persisted_messages()].concat();
        messages.extend(self.node.advance(ready).take_messages());

        // The model has no replication, so these messages are lost.
        for message in messages.iter().filter(|it| it.msg_type != MessageType::MsgAppend) {
            let earlier = self.outbox.insert((message.to - 1).to_string(), encode(message));
            assert_eq!(earlier, None, "a round has one message for each receiver");
        }
        Ok(())
    }

    /// The fields of the model.
    pub fn state(&self) -> Value {
        let raft = &self.node.raft;
        let voters = |granted: bool| {
            let votes = raft.prs().votes().iter().filter(|(_, vote)| **vote == granted);
            Vec::from_iter(votes.map(|(id, _)| id - 1))
        };
        json!({
            "term": raft.term,
            "vote": raft.vote.checked_sub(1),
            "last_term": raft.raft_log.last_term(),
            "last_index": raft.raft_log.last_index(),
            "role": format!("{:?}", raft.state),
            "leader": raft.leader_id.checked_sub(1),
            "granted": voters(true),
            "rejected": voters(false),
            "outbox": self.outbox,
        })
    }
}

fn first_storage(init: &Value) -> Fallible<MemStorage> {
    let terms: &[u64] = match init["input"].as_str() {
        Some("One") => &[1],
        Some("OneOne") => &[1, 1],
        Some("Two") => &[2],
        Some("OneTwo") => &[1, 2],
        _ => &[],
    };

    let storage = MemStorage::new_with_conf_state((1..=number(&init["n"]), []));
    for (&term, index) in terms.iter().zip(1..) {
        storage.wl().append(&[Entry { term, index, ..Entry::default() }])?;
        storage.wl().mut_hard_state().term = term;
    }
    Ok(storage)
}

fn decode(rpc: &Value) -> Message {
    let body = &rpc["body"];
    let mut message = Message { term: number(&rpc["term"]), ..Message::default() };
    message.msg_type = if let Some(request) = body.get("RequestVote") {
        message.log_term = number(&request["last_term"]);
        message.index = number(&request["last_index"]);
        MessageType::MsgRequestVote
    } else if let Some(vote) = body.get("Vote") {
        message.reject = vote["granted"] == false;
        MessageType::MsgRequestVoteResponse
    } else if body == "Heartbeat" {
        MessageType::MsgHeartbeat
    } else {
        MessageType::MsgHeartbeatResponse
    };
    message
}

fn encode(message: &Message) -> Value {
    let body = match message.msg_type {
        MessageType::MsgRequestVote => {
            json!({ "RequestVote": { "last_term": message.log_term, "last_index": message.index } })
        }
        MessageType::MsgRequestVoteResponse => json!({ "Vote": { "granted": !message.reject } }),
        other => json!(format!("{other:?}").trim_start_matches("Msg")),
    };
    json!({ "term": message.term, "body": body })
}

fn number(value: &Value) -> u64 {
    value.as_u64().expect("the model has a number here")
}
