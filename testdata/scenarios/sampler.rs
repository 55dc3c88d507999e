//! A process keeps a text that it has heard, takes a request if its coin is true, and counts down in silence.
use heardof::prelude::*;
#[derive(Data)]
pub struct Limits { pub credit: usize }
#[derive(State)]
#[parameters(Limits)]
#[requests(u8)]
pub struct Sampler { pub text: String, pub asked: Option<u8>, pub credit: usize, #[output] pub kept: Option<String> }
#[process]
impl Process for Sampler {
    type Input = String;
    type Rounds = (Offer, Ask);
    fn init(text: String, ctx: &Context<Limits, u8>) -> Self { Self { text, asked: None, credit: ctx.parameters().credit, kept: None } }
}
pub struct Offer;
#[round]
impl Round<Sampler> for Offer {
    type Message = String;
    fn send(p: &Sampler, _ctx: &Context<Limits, u8>) -> Outbox<String> { broadcast(p.text.clone()) }
    fn update(p: &mut Sampler, mailbox: &Mailbox<String>, _ctx: &Context<Limits, u8>) {
        if mailbox.is_empty() { p.credit -= 1; }
        p.kept = mailbox.pick(|_| true).cloned();
    }
}
pub struct Ask;
#[round]
impl Round<Sampler> for Ask {
    type Message = ();
    fn send(_p: &Sampler, _ctx: &Context<Limits, u8>) -> Outbox<()> { silent() }
    fn update(p: &mut Sampler, _mailbox: &Mailbox<()>, ctx: &Context<Limits, u8>) {
        if ctx.coin() { p.asked = ctx.request().cloned(); }
    }
}
#[spec]
impl Sampler {
    /// No process takes the request <b>9</b>.
    #[property]
    pub fn modest(s: &System<Self>) -> bool { s.forall(|i| s[i].asked != Some(9)) }
}
