// expect: prove => exit 1 3
use heardof::prelude::*;

#[derive(State)]  pub struct P{pub bad:bool,pub done:bool,}
#[process] impl Process for P{type Input=(); type Rounds=(A,);
    fn init(input:(),ctx:&Context)->Self{Self{bad:false,done:false,}} }
pub struct A;
#[round] impl Round<P> for A{type Message=u64;
    fn send(p:&P,ctx:&Context)->Outbox<u64>{broadcast(0)}
    fn update(p:&mut P,mailbox:&Mailbox<u64>,ctx:&Context){ p.done|=ctx.round()<3 && !mailbox.is_empty(); }
    }
#[spec] impl P{#[termination] pub fn end(s:&System<Self>)->bool{s.forall(|i| s[i].done)} #[progress(stage=1)] pub fn one(s:&System<Self>)->bool{s.forall(|i| s[i].done)} #[liveness(eventually_always)] pub fn good(ho:&HeardOf<Self>)->bool{ho.round()<3 && ho.min_len()>0} 
    #[invariant(always)] pub fn never_bad(s:&System<Self>)->bool{s.forall(|i| !s[i].bad)}}
