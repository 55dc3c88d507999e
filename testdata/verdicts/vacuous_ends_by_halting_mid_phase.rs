// expect: prove => exit 1 3
use heardof::prelude::*;
pub struct B; #[round] impl Round<P> for B{type Message=u64; fn send(p:&P,ctx:&Context)->Outbox<u64>{broadcast(0)} fn update(p:&mut P,mailbox:&Mailbox<u64>,ctx:&Context){p.bad=mailbox.len()<ctx.n();} }
#[derive(State)]  pub struct P{pub bad:bool,pub done:bool,}
#[process] impl Process for P{type Input=(); type Rounds=(A,B);
    fn init(input:(),ctx:&Context)->Self{Self{bad:false,done:false,}} fn halted(&self)->bool{self.done}}
pub struct A;
#[round] impl Round<P> for A{type Message=u64;
    fn send(p:&P,ctx:&Context)->Outbox<u64>{broadcast(0)}
    fn update(p:&mut P,mailbox:&Mailbox<u64>,ctx:&Context){ p.done=ctx.id().index()==0; }
    }
#[spec] impl P{#[resilience] pub fn size(n:usize,_:&())->bool{n>1} #[safety] pub fn assumed(ho:&HeardOf<Self>)->bool{ho.min_len()==ho.n()} 
    #[invariant(always)] pub fn never_bad(s:&System<Self>)->bool{s.forall(|i| !s[i].bad)}}
