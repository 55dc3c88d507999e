//! A server numbers the queries of its clients, asks a database, and routes each answer back by its
//! number. An answer is represented by the query that it matches.

use heardof::prelude::*;

#[derive(Data)]
pub struct Setup {
    pub server: Pid,
    pub database: Pid,
}

#[derive(State)]
#[parameters(Setup)]
#[requests(V)]
pub struct ClientServerDb<V: Value + Ord> {
    pub query: Option<V>,
    pub asked: Set<V>,
    pub answered: Set<V>,
    /// At the server.
    pub next: u64,
    pub client_of: Map<u64, Pid>,
    pub lookup: Option<(u64, V)>,
    pub reply: Option<(Pid, V)>,
    /// At the database: the latest answer, which is repeated.
    pub row: Option<(u64, V)>,
}

#[process]
impl<V: Value + Ord> Process for ClientServerDb<V> {
    type Input = ();
    type Rounds = (Ask, Look, Return, Reply);
    fn init(_input: (), _ctx: &Context<Setup, V>) -> Self {
        Self {
            query: None,
            asked: Set::new(),
            answered: Set::new(),
            next: 0,
            client_of: Map::new(),
            lookup: None,
            reply: None,
            row: None,
        }
    }
}

pub struct Ask;

#[round]
impl<V: Value + Ord> Round<ClientServerDb<V>> for Ask {
    type Message = V;
    fn send(p: &ClientServerDb<V>, ctx: &Context<Setup, V>) -> Outbox<Self::Message> {
        match &p.query {
            Some(query) => to(ctx.parameters().server, query.clone()),
            None => silent(),
        }
    }
    fn update(
        p: &mut ClientServerDb<V>,
        mailbox: &Mailbox<Self::Message>,
        ctx: &Context<Setup, V>,
    ) {
        if let Some(client) = ctx.choose_from(&mailbox.senders())
            && let Some(query) = mailbox.from(client)
        {
            p.client_of.insert(p.next, client);
            p.lookup = Some((p.next, query.clone()));
            p.next += 1;
        }
        if let Some(query) = ctx.request() {
            p.query = Some(query.clone());
            p.asked.insert(query.clone());
        }
    }
}

pub struct Look;

#[round]
impl<V: Value + Ord> Round<ClientServerDb<V>> for Look {
    type Message = (u64, V);
    fn send(p: &ClientServerDb<V>, ctx: &Context<Setup, V>) -> Outbox<Self::Message> {
        match &p.lookup {
            Some(lookup) => to(ctx.parameters().database, lookup.clone()),
            None => silent(),
        }
    }
    fn update(
        p: &mut ClientServerDb<V>,
        mailbox: &Mailbox<Self::Message>,
        ctx: &Context<Setup, V>,
    ) {
        if let Some(lookup) = mailbox.from(ctx.parameters().server) {
            p.row = Some(lookup.clone());
        }
    }
}

pub struct Return;

#[round]
impl<V: Value + Ord> Round<ClientServerDb<V>> for Return {
    type Message = (u64, V);
    fn send(p: &ClientServerDb<V>, ctx: &Context<Setup, V>) -> Outbox<Self::Message> {
        match &p.row {
            Some(row) => to(ctx.parameters().server, row.clone()),
            None => silent(),
        }
    }
    fn update(
        p: &mut ClientServerDb<V>,
        mailbox: &Mailbox<Self::Message>,
        ctx: &Context<Setup, V>,
    ) {
        if let Some((number, answer)) = mailbox.from(ctx.parameters().database)
            && let Some(client) = p.client_of.get(number)
        {
            p.reply = Some((*client, answer.clone()));
        }
    }
}

pub struct Reply;

#[round]
impl<V: Value + Ord> Round<ClientServerDb<V>> for Reply {
    type Message = V;
    fn send(p: &ClientServerDb<V>, _ctx: &Context<Setup, V>) -> Outbox<Self::Message> {
        match &p.reply {
            Some((client, answer)) => to(*client, answer.clone()),
            None => silent(),
        }
    }
    fn update(
        p: &mut ClientServerDb<V>,
        mailbox: &Mailbox<Self::Message>,
        ctx: &Context<Setup, V>,
    ) {
        if let Some(answer) = mailbox.from(ctx.parameters().server) {
            p.answered.insert(answer.clone());
        }
    }
}

#[spec]
impl<V: Value + Ord> ClientServerDb<V> {
    #[property]
    pub fn only_own_answers(s: &System<Self>) -> bool {
        s.forall(|i| s[i].answered.is_subset(&s[i].asked))
    }
    #[sometimes]
    pub fn served(s: &System<Self>) -> bool {
        s.exists(|i| i != s.parameters().server && !s[i].answered.is_empty())
    }
}
