//! From Rust to text, one line each.

use super::*;
use syn::parse_quote;

fn lower(
    item: Item,
    sig: &str,
    body: &str,
    siblings: &[(&str, Sibling)],
) -> (String, Vec<String>, Errors) {
    let sig: Signature = syn::parse_str(sig).expect("a signature");
    let block: Block =
        syn::parse_str(&format!("{{ {body} }}")).unwrap_or_else(|e| panic!("{body}: {e}"));
    let rules =
        Rules { item, siblings: siblings.iter().map(|(n, s)| (n.to_string(), *s)).collect() };
    let mut errors = Errors::default();
    let lowered = function(&sig, &block, None, &rules, &mut errors);
    let helpers =
        lowered.helpers.iter().map(|p| quote::quote!(#p).to_string().replace(' ', "")).collect();
    (strip_places(&lowered.text), helpers, errors)
}

/// Takes `@12:5` off.
fn strip_places(text: &str) -> String {
    let mut out = String::new();
    let mut chars = text.chars().peekable();
    while let Some(c) = chars.next() {
        if c != '@' {
            out.push(c);
            continue;
        }
        while chars.peek().is_some_and(|c| c.is_ascii_digit() || *c == ':') {
            chars.next();
        }
    }
    out
}

const ROUND: &str = "fn update<V>(p: &mut X<V>, mailbox: &Mailbox<V>, ctx: &Context)";
const SPEC: &str = "fn locked<V>(s: &System<Self>, ho: &HeardOf<Self>, i: Pid, n: usize)";

fn body_of(text: &str, name: &str, params: &str) -> String {
    let head = format!("(fn {name} ({params}) ");
    without_erased(
        text.strip_prefix(&head)
            .and_then(|t| t.strip_suffix(')'))
            .unwrap_or_else(|| panic!("{text}")),
    )
}

/// The text without the marks of erased operations.
fn without_erased(text: &str) -> String {
    if text.starts_with("(ascribe \".complete\"") {
        let bodies = tree::Tree::parse(text).expect("it is shallow");
        return without_erased(&bodies.parts[0].parts[0].to_string());
    }
    let Some((before, mark)) = text.split_once("(ascribe \".") else { return text.to_string() };
    let (_, rest) = mark.split_once(' ').expect("a mark has a receiver");
    let mut depth = 0;
    let end = rest.find(|c| {
        depth += i32::from(c == '(') - i32::from(c == ')');
        depth < 0
    });
    let (receiver, after) = rest.split_at(end.expect("the list is closed"));
    without_erased(&format!("{before}{receiver}{}", &after[1..]))
}

#[test]
fn erased_operations_mark_their_receivers() {
    for (body, marked) in [
        ("p.x.clone()", "(ascribe \".clone\" (field p x))"),
        ("p.x.as_ref()", "(ascribe \".as_ref!\" (field p x))"),
        ("*ctx", "(ascribe \".*\" ctx)"),
        ("*p.x", "(ascribe \".*!\" (field p x))"),
        ("*&p.x", "(field p x)"),
    ] {
        assert_eq!(
            lower(Item::Round, ROUND, body, &[]).0,
            format!("(fn update (p mailbox ctx) {marked})")
        );
    }
}

#[test]
fn attribute_macros_are_refused_only_on_functions_with_a_text() {
    let errors = |function: &str| {
        let mut errors = Errors::default();
        let item =
            syn::parse_str(&format!("impl X {{ fn read() {{}} {function} }}")).expect("an item");
        assert!(crate::items::spec(&proc_macro2::TokenStream::new(), item, &mut errors).is_ok());
        errors.len()
    };
    assert_eq!(errors("#[log::traced] fn f() {}"), 1);
    assert_eq!(errors("#[native(\"a table\")] #[log::traced] fn f() {}"), 0);
}

/// A body of `update` and its text.
fn round(body: &str, want: &str) {
    let (text, _, errors) = lower(Item::Round, ROUND, body, &[]);
    assert_eq!(errors.messages(), Vec::<String>::new(), "{body}");
    assert_eq!(body_of(&text, "update", "p mailbox ctx"), want, "{body}");
}

/// A body of a specification function and its text.
fn spec(body: &str, want: &str) {
    let siblings =
        [("token", Sibling::Function), ("holds", Sibling::Method), ("locked", Sibling::Marked)];
    let (text, _, errors) = lower(Item::Spec, SPEC, body, &siblings);
    assert_eq!(errors.messages(), Vec::<String>::new(), "{body}");
    assert_eq!(body_of(&text, "locked", "s ho i n"), want, "{body}");
}

/// A body of `update` outside the subset, and the message without the hint.
fn refused(body: &str, message: &str) {
    let (_, _, errors) = lower(Item::Round, ROUND, body, &[]);
    let found: Vec<String> = errors
        .messages()
        .iter()
        .map(|m| m.lines().next().unwrap_or_default().to_string())
        .collect();
    assert_eq!(found, [message], "{body}");
    assert!(errors.messages().iter().all(|m| m.contains("\nhelp: ")), "{body}");
}

#[test]
fn values() {
    round("17", "17");
    round("17usize", "(ascribe \"usize\" 17)");
    round("0xff", "255");
    round("1_000", "1000");
    round("true", "true");
    round("()", "(unit)");
    round("mailbox", "mailbox");
    round("p.x", "(field p x)");
    round("p.pair.0.1", "(field (field (field p pair) 0) 1)");
    round("(p.x, 1)", "(tuple (field p x) 1)");
    round("(1,)", "(tuple 1)");
    round("((mailbox))", "mailbox");
    round("&p.x", "(field p x)");
    round("*p.x", "(field p x)");
    round("(*p).x", "(field p x)");
    round("p.clone()", "p");
    round("p.x.clone()", "(field p x)");
    round("p.decision.as_ref()", "(field p decision)");
    round("mailbox.min().cloned()", "(method min mailbox)");
    round("mailbox.min().copied()", "(method min mailbox)");
    round("r#mailbox", "mailbox");
}

#[test]
fn operators() {
    round("2 * mailbox.len() > ctx.n()", "(op > (op * 2 (method len mailbox)) (method n ctx))");
    round("1 + 2 - 3", "(op - (op + 1 2) 3)");
    round("7 / 2 % 3", "(op % (op / 7 2) 3)");
    round("1 == 2 && 3 != 4 || 5 <= 6", "(op || (op && (op == 1 2) (op != 3 4)) (op <= 5 6))");
    round("1 < 2 && 2 >= 1", "(op && (op < 1 2) (op >= 2 1))");
    round("!p.ready", "(not (field p ready))");
}

#[test]
fn structs_and_variants() {
    round("None", "(variant None ())");
    round("Option::None", "(variant None ())");
    round("None::<u8>", "(ascribe \"Option<u8>\" (variant None ()))");
    round("Some(p.x.clone())", "(variant Some ((0 (field p x))))");
    round("Option::Some(1)", "(variant Some ((0 1)))");
    round("Progress::Block", "(variant Progress::Block ())");
    round("heardof::Progress::Block", "(variant Progress::Block ())");
    round("Progress::Sync(3)", "(variant Progress::Sync ((0 3)))");
    round("Faults::Value { at_most: 1 }", "(variant Faults::Value ((at_most 1)))");
    round("Leader { first: 1, mailbox }", "(struct Leader ((first 1) (mailbox mailbox)))");
    round("a::Leader { first: 1, ..mailbox }", "(struct Leader ((first 1)) mailbox)");
    round("X { x: 1, ..p.clone() }", "(struct X ((x 1)) p)");
    round("Wrapper(1, 2)", "(struct Wrapper ((0 1) (1 2)))");
    round("Ping", "(struct Ping ())");
    spec("Self { x: 1 }", "(struct Self ((x 1)))");
}

#[test]
fn functions_of_the_language() {
    round("broadcast(p.x.clone())", "(call broadcast (field p x))");
    round(
        "broadcast_some(&p.vote)",
        "(match (field p vote) (arm (pv Some ((0 v))) (call broadcast v)) (arm (pv None ()) (call \
         silent)))",
    );
    round("to(ctx.coordinator(), ())", "(call to (method coordinator ctx) (unit))");
    round("to_all(&p.view, 1)", "(call to_all (field p view) 1)");
    round(
        "each(&p.view, |q| Some(q))",
        "(call each (field p view) (lam (q) (variant Some ((0 q)))))",
    );
    round("silent()", "(call silent)");
    round("silent::<V>()", "(call silent)");
    round("implies(true, false)", "(call implies true false)");
    round("Set::new()", "(call Set::new)");
    round("Set::<V>::new()", "(call Set::new)");
    round("Set::<Slot>::new()", "(ascribe \"Set<Slot?>\" (call Set::new))");
    round("Set::of([1, 2])", "(call Set::of 1 2)");
    round("Map::on(&p.view, |_| 0)", "(call Map::on (field p view) (lam (_) 0))");
    round("Phase::new(0)", "(call Phase::new 0)");
    round("heardof::prelude::silent()", "(call silent)");
}

#[test]
fn methods_of_the_language() {
    round("mailbox.count(|m| m == p.x)", "(method count mailbox (lam (m) (op == m (field p x))))");
    round(
        "mailbox.from(ctx.id()).is_some()",
        "(method is_some (method from mailbox (method id ctx)))",
    );
    round("mailbox.max_by_key(|(_, ts)| *ts)", "(method max_by_key mailbox (lam ((tp _ ts)) ts))");
    round(
        "mailbox.any(|&m| m.0 && !m.1)",
        "(method any mailbox (lam (m) (op && (field m 0) (not (field m 1)))))",
    );
    round("1.min(2)", "(method min 1 2)");
    round("mailbox.merge(|m| m.1.clone())", "(method merge mailbox (lam (m) (field m 1)))");
    round("p.known.merge(&p.other)", "(method merge (field p known) (field p other))");
    round(
        "p.silent.get(&1).map_or(0, |k| *k + 1)",
        "(method map_or (method get (field p silent) 1) 0 (lam (k) (op + k 1)))",
    );
    round(
        "ctx.phase().rotate_from(p.first, 3)",
        "(method rotate_from (method phase ctx) (field p first) 3)",
    );
    round("p.decision.is(&p.x)", "(method is (field p decision) (field p x))");
    round(
        "mailbox.all(|x: &V| *x == 1)",
        "(method all mailbox (lam ((typed x \"&V\")) (op == x 1)))",
    );
    round(
        "ctx.request().is_none_or(|_| true)",
        "(method is_none_or (method request ctx) (lam (_) true))",
    );
}

#[test]
fn statements() {
    round("", "(unit)");
    round("p.x = 1;", "(set (field p x) 1)");
    round("p.x = 1", "(set (field p x) 1)");
    round("*p = X { x: 1 };", "(set p (struct X ((x 1))))");
    round("p.pair.0 = 1;", "(set (field (field p pair) 0) 1)");
    round("p.x = 1; p.y = 2;", "(block (set (field p x) 1) (set (field p y) 2))");
    round("p.x += 1;", "(set (field p x) (op + (field p x) 1))");
    round("p.x -= p.y;", "(set (field p x) (op - (field p x) (field p y)))");
    round("let a = 1; p.x = a;", "(block (let a 1) (set (field p x) a))");
    round("let a = 1;", "(block (let a 1) (unit))");
    round(
        "let (a, _) = p.pair; p.x = a;",
        "(block (let (tp a _) (field p pair)) (set (field p x) a))",
    );
    round(
        "let Thresholds { t, e: f, .. } = ctx.parameters(); t + f",
        "(block (let (ps Thresholds ((t t) (e f))) (method parameters ctx)) (op + t f))",
    );
    round("let X { x, .. } = p; *x", "(block (let (ps X ((x x))) p) x)");
    round("let a: usize = 1; a", "(block (let a (ascribe \"usize\" 1)) a)");
    round(
        "let a: &(Option<u8>, V, m::Slot<V>) = 1; a",
        "(block (let a (ascribe \"(Option<u8>, _, m::Slot<_>?)\" 1)) a)",
    );
    round("p.seen.insert(1);", "(method insert (field p seen) 1)");
    round("p.known.insert(ctx.id(), 1);", "(method insert (field p known) (method id ctx) 1)");
    round("p.seen.remove(&1)", "(method remove (field p seen) 1)");
    round(
        "let mut a = Set::new(); a.insert(1); p.seen = a;",
        "(block (let a (call Set::new)) (method insert a 1) (set (field p seen) a))",
    );
    round(
        "p.seen = { let mut a = Set::new(); a.insert(1); a };",
        "(set (field p seen) (block (let a (call Set::new)) (method insert a 1) a))",
    );
    round("mailbox.len();", "(block (method len mailbox) (unit))");
    round("{ p.x = 1; }", "(set (field p x) 1)");
    round("{ 1 }", "1");
}

#[test]
fn choices() {
    round("if p.ready { p.x = 1; }", "(if (field p ready) (set (field p x) 1) (unit))");
    round("if p.ready { 1 } else { 2 }", "(if (field p ready) 1 2)");
    round("if p.a { 1 } else if p.b { 2 } else { 3 }", "(if (field p a) 1 (if (field p b) 2 3))");
    round(
        "if let Some(v) = mailbox.min() { p.x = v.clone(); }",
        "(if (letc (pv Some ((0 v))) (method min mailbox)) (set (field p x) v) (unit))",
    );
    round(
        "if p.ready && let Some((v, _)) = mailbox.min() && v == 1 { p.x = v; }",
        "(if (op && (op && (field p ready) (letc (pv Some ((0 (tp v _)))) (method min mailbox))) \
         (op == v 1)) (set (field p x) v) (unit))",
    );
    round(
        "match &p.vote { Some(v) if p.ready => broadcast(v.clone()), _ => silent() }",
        "(match (field p vote) (arm (pv Some ((0 v))) (field p ready) (call broadcast v)) (arm _ \
         (call silent)))",
    );
    round("match p { X { x, .. } => *x }", "(match p (arm (ps X ((x x))) x))");
}

#[test]
fn patterns() {
    let pattern = |pat: &str, want: &str| {
        round(
            &format!("match p.x {{ {pat} => 1, _ => 2 }}"),
            &format!("(match (field p x) (arm {want} 1) (arm _ 2))"),
        )
    };
    pattern("0", "0");
    pattern("true", "true");
    pattern("v", "v");
    pattern("mut v", "v");
    pattern("ref v", "v");
    pattern("&v", "v");
    pattern("(a, (b, _))", "(tp a (tp b _))");
    pattern("None", "(pv None ())");
    pattern("Option::None", "(pv None ())");
    pattern("Some(Some(v))", "(pv Some ((0 (pv Some ((0 v))))))");
    pattern("Kind::A", "(pv Kind::A ())");
    pattern("Kind::B(a, ..)", "(pv Kind::B ((0 a)))");
    pattern("Kind::B(..)", "(pv Kind::B ())");
    pattern("Kind::C { x, y: 1, .. }", "(pv Kind::C ((x x) (y 1)))");
    pattern("1 | 2", "(or 1 2)");
    pattern("v @ (1 | 2)", "(at v (or 1 2))");
    pattern("Wrapper(a)", "(ps Wrapper ((0 a)))");
    pattern("Leader { first }", "(ps Leader ((first first)))");
    pattern("Pair { 0: a }", "(ps Pair ((0 a)))");
    pattern("()", "_");
}

#[test]
fn specifications() {
    spec("s[i].x", "(field (index s i) x)");
    spec("s[s.coordinator()].vote", "(field (index s (method coordinator s)) vote)");
    spec("s[i].decision().is_some()", "(method is_some (method decision (index s i)))");
    spec(
        "s.forall_pairs(|i, j| s[i].x == s[j].x)",
        "(method forall_pairs s (lam (i j) (op == (field (index s i) x) (field (index s j) x))))",
    );
    spec(
        "s.exists_value(|v: &V| s[i].x == *v)",
        "(method exists_value s (lam ((typed v \"&V\")) (op == (field (index s i) x) v)))",
    );
    spec("s.initially(i).x", "(field (method initially s i) x)");
    spec(
        "ho.of(i).is_subset(ho.kernel_before())",
        "(method is_subset (method of ho i) (method kernel_before ho))",
    );
    spec("Self::token(s, i)", "(call token s i)");
    spec("s[i].holds(1)", "(method holds (index s i) 1)");
    spec(
        "s.image(|i| s[i].x.clone()).len() <= n",
        "(op <= (method len (method image s (lam (i) (field (index s i) x)))) n)",
    );
}

#[test]
fn helpers_are_named() {
    let (text, helpers, errors) =
        lower(Item::Round, ROUND, "p.x = quorum::most::<V>(majority(mailbox), majority(1));", &[]);
    assert!(errors.is_empty());
    assert_eq!(
        body_of(&text, "update", "p mailbox ctx"),
        "(set (field p x) (call most (call majority mailbox) (call majority 1)))"
    );
    assert_eq!(helpers, ["quorum::__heardof_pure_most", "__heardof_pure_majority"]);
}

#[test]
fn places_are_those_of_operators_and_names() {
    let rules = Rules::of(Item::Helper);
    let sig: Signature = parse_quote!(fn f<T>(a: &T, _: &T));
    let block: Block = syn::parse_str("{\n  a + a.min(2) }").expect("a block");
    let text = function(&sig, &block, None, &rules, &mut Errors::default()).text;
    assert_eq!(text, "(fn f (a _) (op@2:5 + a (method@2:9 min a 2)))");
    assert_eq!(
        function(&sig, &block, Some("a \"tree\""), &rules, &mut Errors::default()).text,
        r#"(native f (a _) "a \"tree\"")"#
    );
}

#[test]
fn outside_the_subset() {
    refused("while true { }", "`while` and `loop` are outside the subset");
    refused("loop { }", "`while` and `loop` are outside the subset");
    refused("0.5", "floating point is outside the subset");
    refused("\"a\"", "strings and characters are outside the subset");
    refused("println!(\"\")", "the macro `println!` is outside the subset");
    refused("println!(\"\");", "the macro `println!` is outside the subset");
    refused("unsafe { }", "`unsafe` is outside the subset");
    refused("async { }", "`async` and `await` are outside the subset");
    refused("let Some(v) = mailbox.min() else { 1 };", "the `else` of a `let` must not go on");
    refused("let (a, b);", "a pattern without a value is outside the subset");
    refused("for k in 0.. { }", "a range without both bounds is outside the subset here");
    refused("break;", "this `break` has nothing to leave");
    refused("for q in mailbox { mailbox.any(|m| continue); }", "this `continue` has no loop");
    refused("todo![]", "the macro `todo!` is outside the subset");
    refused("assert_eq!(1)", "these are not the arguments of `assert_eq!`");
    refused("mailbox.count(|m, n| true)", "a closure with 1 parameter is expected here");
    refused("mailbox.len(|m| true)", "`len` does not take these arguments");
    refused("each(&p.view, 1)", "`each` takes a closure here");
    refused("Some(|x| x)", "a closure as a value is outside the subset");
    refused("ctx(1)", "a call of the variable `ctx` is outside the subset");
    refused("(p.f)(1)", "a call of a computed function is outside the subset");
    refused("mailbox.shuffle(|m| 1)", "the method `shuffle` with a closure is not in the subset");
    refused(
        "p.log.dedup_by(|a, b| 1)",
        "the method `dedup_by` with a closure is not in the subset",
    );
    refused("fn f() {}", "an item inside a function is outside the subset");
    refused("match p.x { (a, ..) => 1, _ => 2 }", "`..` in a tuple is outside the subset");
    refused(
        "match p.x { [a] | [a, _] => 1 }",
        "alternatives with variables and a range, a constant or a slice are outside the subset",
    );
    refused("Self::send(1)", "this use of an algorithm is outside the subset");
    refused("Detector::halted(1)", "this use of an algorithm is outside the subset");
    refused("Vec::from_iter(1)", "the associated function `Vec::from_iter` is outside the subset");
    refused("<V as Ord>::max(1, 2)", "`<T as Trait>::f(..)` is outside the subset");
    refused("use quorum::*; 1", "inside a function, `*` can import only the variants of an enum");
    refused(
        "use std::cmp::max; let max = max(1, 2);",
        "`max` is imported here, and is also a name in a pattern",
    );
    refused("Self::token(1)", "`Self::token` is not known here");
    refused("Self { x: 1 }", "`Self` is not the state here");
    refused("unknown", "`unknown` is not a variable of this function");
    refused("mailbox.any::<V>(|m| true)", "type arguments of this method are outside the subset");
    refused("Set::of(p.x)", "`Set::of` takes one array literal");
}

#[test]
fn changes_behind_references_are_refused() {
    let alias = "`p` alone is a mutable reference";
    refused("let q = Some(p);", alias);
    refused("let mut q = if p.a { p } else { p.b };", alias);
    refused("let f = |q| q; f(p);", alias);
    refused("None.unwrap_or(p);", alias);
    let value = "a mutable reference as a value is outside the subset";
    refused("let q = if p.a { &mut p.x } else { 1 };", value);
    refused("let mut q = &mut p.x; q = &mut p.y;", value);
    refused("p.o.as_mut().map(|mut k| k.x = 1);", value);
    refused(
        "p.v.iter_mut().map(|mut k| k.x = 1);",
        "this use of an iterator over mutable references is outside the subset",
    );
    refused(
        "let o = p.v.get_mut(1);",
        "`o` would hold a mutable reference inside an option or a tuple",
    );
    refused(
        "f(p.m.entry(1).or_default());",
        "this mutable reference is outside the subset as an argument",
    );
    refused("let s = &mut p.v[1..];", "a change of a slice is outside the subset");
    refused(
        "match &mut p.x { K::A(k) | K::B(k) => *k = 1 }",
        "`k` does not point to one place that can change here",
    );
    refused(
        "p.m.retain(|_, mut v| { v.x = 1; true });",
        "`v` does not point to one place that can change here",
    );
    refused("if let Some(v) = mailbox.min() { v.x = 1; }", "`v` is not mutable");
    refused("let mut v = &p.x; *v = 1;", "what this reference points to cannot be changed");
    refused("mailbox.min().insert(1);", "this expression cannot be changed");
    refused("p.log.get(&1).insert(1);", "this expression cannot be changed");
    let frozen = "`p` changes inside a closure, a debug assertion or a guard of alternatives";
    refused("p.a.is_some_and(|v| { p.x = v; true });", frozen);
    refused("let f = || p.seen.insert(1);", frozen);
    refused("debug_assert!(p.seen.insert(1));", frozen);
    refused("match p.x { (1, _) | (_, 1) if p.seen.insert(1) => 1 }", frozen);
    refused(
        "let mut f = || p.x = 1; mailbox.any(|m| f());",
        "`f` may change variables, so another closure cannot call it",
    );
}

#[test]
fn an_order_of_evaluation_that_the_text_cannot_keep_is_refused() {
    refused(
        "let mut k = 1; { k = 2; p.o }.map(move |x| k);",
        "`k` may change just before this closure copies it",
    );
    refused("p.v[p.o?] = 1;", "an exit in the index of a mutable place is outside the subset");
    refused(
        "p.tag.later(p.next()?);",
        "an argument that may leave the function and use the receiver is outside the subset",
    );
    refused(
        "p.v.drain(..).zip(p.o?..);",
        "the start of this range may depend on the order of evaluation",
    );
    refused(
        "for (x, y) in p.v.iter().zip(&mut p.w[p.k]) { }",
        "a computed place in `zip` is outside the subset",
    );
}

#[test]
fn exits_become_branches() {
    round(
        "if p.a { return; } p.x = p.y + 1;",
        "(if (field p a) (unit) (set (field p x) (op + (field p y) 1)))",
    );
    round(
        "if p.a { if p.b { return; } } p.x = p.y + 1;",
        "(if (op && (field p a) (field p b)) (unit) (set (field p x) (op + (field p y) 1)))",
    );
    round(
        "let Some(k) = p.o else { return }; p.x = k;",
        "(if (letc (pv Some ((0 k))) (field p o)) (set (field p x) k) (unit))",
    );
    round(
        "for k in mailbox { if k { continue; } p.x = k; }",
        "(for mailbox (lam (k) (if k (unit) (set (field p x) k))))",
    );
    round(
        "for k in mailbox { if k { return false; } } true",
        "(block (let done false) (for mailbox (lam (k) (if k (set done true) (unit))) done) \
         (if done false true))",
    );
    round(
        "if p.a { let ctx = 1; if ctx { return; } } else { return; } ctx",
        "(if (field p a) (block (let ctx_2 1) (if ctx_2 (unit) ctx)) (unit))",
    );
}

#[test]
fn a_reference_that_changes_nothing_stays_a_copy() {
    round(
        "let X { a, b } = p; *a = b.len();",
        "(block (let (ps X ((a a) (b b))) p) (set (field p X.a) (method len b)))",
    );
    round(
        "p.x += f(&mut *p);",
        "(block (let value (call f p)) (set (field p x) (op + (field p x) value)))",
    );
    round(
        "p.x += f(p) + p.v.len();",
        "(set (field p x) (op + (field p x) (op + (call f p) (method len (field p v)))))",
    );
}

#[test]
fn the_text_is_linear_in_the_source_or_refused() {
    let size =
        |statement: &str, count| lower(Item::Round, ROUND, &statement.repeat(count), &[]).0.len();
    for statement in [
        "if p.a { if p.b { return; } p.x = 1; }",
        "if p.a && p.o? { p.x = 1; } else { p.y = p.x + 2; }",
    ] {
        assert!(
            (2 * size(statement, 10)..4 * size(statement, 10)).contains(&size(statement, 30)),
            "{statement}"
        );
    }
    let doubling = "let f = || 1;".to_string() + &"let f = || f() + f();".repeat(30);
    refused(&doubling, "the closures of this function are called too often");
    refused(
        &"if p.a { return; } p.x = 1;".repeat(210),
        "`update` has expressions that are nested more than 200 deep",
    );
    refused(
        &"let Some(k) = p.o else { return };".repeat(410),
        "`update` has expressions that are nested more than 200 deep",
    );
}

#[test]
fn signatures_outside_the_subset() {
    let check = |sig: &str, message: &str| {
        let (_, _, errors) = lower(Item::Helper, sig, "1", &[]);
        assert_eq!(errors.messages()[0].lines().next(), Some(message), "{sig}");
    };
    check("fn f(p: &mut X) -> &mut V", "a `&mut` as a result is outside the subset");
    check("fn f(mut p: &mut X)", "a `&mut` parameter that is itself `mut` is outside the subset");
    let (_, _, errors) = lower(Item::Helper, "fn f(a: usize) -> usize", "f(a)", &[]);
    assert!(errors.messages()[0].starts_with("recursion is outside the subset"));
}
