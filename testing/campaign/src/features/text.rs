//! Writes a design as Rust, with the features or with an explicit encoding of them.
//!
//! The encoding shares no mechanism with the tools:
//!
//! | feature | encoding |
//! |---|---|
//! | late messages | the sender also sends all earlier messages, and the receiver chooses one |
//! | restarts | `update` ends with a choice whether to restart |
//! | a property of steps | ghost fields keep the state before that choice, and it is stated of both halves |
//! | a limit, `--late K` | a state beyond it satisfies every claim, and has no successor |
//! | good phases | a process whose coin is true chooses neither a late message nor a restart |
//! | roles | a parameter with one `Set<Pid>` for each role |

use super::design::{Claim, Design, Kind, Late, Roles, Round};

/// A way to write a design.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Form {
    /// With the features.
    Featured,
    /// With the explicit encoding.
    Explicit,
    /// Without late messages and restarts. If it has neither, all processes have the first role.
    Baseline,
}

pub(super) fn source(design: &Design, form: Form) -> String {
    let text = Text { design, form };
    let rounds = design.rounds.iter().enumerate().map(|(k, round)| text.round(k, round));
    let parts = [text.parameters(), text.process(), rounds.collect(), text.specification()];
    format!("use heardof::prelude::*;\n{}", parts.concat())
}

struct Text<'a> {
    design: &'a Design,
    form: Form,
}

/// A field of the state.
struct Field {
    mark: String,
    name: String,
    ty: String,
    initial: String,
}

impl Text<'_> {
    fn has_features(&self) -> bool {
        self.form == Form::Featured
    }

    fn encodes_late(&self) -> bool {
        self.form == Form::Explicit && self.design.late != Late::Never
    }

    /// The bound on late messages, if this text has to encode it.
    fn encoded_bound(&self) -> Option<u8> {
        match self.design.late {
            Late::Bounded { count, .. } if self.form == Form::Explicit => Some(count),
            _ => None,
        }
    }

    /// The limit on restarts, if this text has to encode it.
    fn encoded_limit(&self) -> Option<&str> {
        self.design.restart.as_ref()?.limit.as_deref().filter(|_| self.form == Form::Explicit)
    }

    /// A condition that is false in good phases.
    fn unless_calm(&self) -> &'static str {
        if self.design.extras.has_liveness { "!ctx.coin()" } else { "true" }
    }

    fn parameters(&self) -> String {
        let Some(Roles { names, is_nested, .. }) = &self.design.roles else {
            return "type Config = ();\n".into();
        };

        let mut text = format!("#[derive(Data, Copy)]\npub enum Role {{ {} }}\n", names.join(", "));
        let table = if self.has_features() {
            text += "use heardof::roles::Roles;\n";
            "Roles<Role>"
        } else {
            text += &role_table(names);
            "Table"
        };

        if *is_nested {
            text + &format!(
                "#[derive(Data)]\npub struct Config {{ pub is_set: bool, pub roles: {table} }}\n"
            )
        } else {
            text + &format!("type Config = {table};\n")
        }
    }

    fn fields(&self) -> Vec<Field> {
        let Design { extras, initial, rounds, .. } = self.design;
        let mut fields = vec![];
        let mut add = |mark: &str, name: &str, ty: &str, initial: &str| {
            let [mark, name, ty, initial] = [mark, name, ty, initial].map(String::from);
            fields.push(Field { mark, name, ty, initial });
        };

        for (name, initial) in ["a", "b", "c"].into_iter().zip(initial) {
            add("", name, "bool", initial);
        }
        if extras.has_peer {
            add("", "peer", "Option<Pid>", "None");
        }
        if extras.has_ghost {
            add("#[ghost]", "seen", "bool", "false");
        }
        if extras.has_counter {
            add(
                if self.has_features() { "#[restarts]" } else { "#[ghost]" },
                "restarts",
                "usize",
                "0",
            );
        }

        for (k, round) in rounds.iter().enumerate() {
            let (name, ty) = (format!("sent_{k}"), format!("Set<(Pid, {})>", round.envelope.ty));
            if self.encodes_late() {
                add("", &name, &ty, "Set::new()");
            } else if self.has_features() && extras.has_histories {
                add(&format!("#[sent(Round{k})]"), &name, &ty, "Set::new()");
            }
        }
        if self.encoded_bound().is_some() {
            add("#[ghost]", "delayed", "usize", "0");
        }
        if self.encoded_limit().is_some() {
            add("#[ghost]", "has_restarted", "bool", "false");
        }
        for (name, ty, initial) in self.copied_fields() {
            add("#[ghost]", &format!("mid_{name}"), ty, initial);
        }
        fields
    }

    /// The fields that an encoded restart may change, each with the type and first value of its copy.
    fn copied_fields(&self) -> Vec<(&'static str, &'static str, &'static str)> {
        let Design { extras, restart, .. } = self.design;
        let mut fields = Vec::from(["a", "b", "c"].map(|name| (name, "bool", "false")));
        fields.extend(extras.has_peer.then_some(("peer", "Option<Pid>", "None")));
        fields.extend(extras.has_counter.then_some(("restarts", "usize", "0")));
        fields.retain(|_| self.form == Form::Explicit && restart.is_some());
        fields
    }

    /// A property of steps, of the round and of a restart that changes a field which it reads.
    fn of_both_steps(&self, body: &str) -> String {
        let (mut round, mut restart) = (body.to_string(), body.to_string());
        let mut unchanged = vec![];
        for (name, ..) in self.copied_fields() {
            for p in ["i", "j"] {
                let copy = format!("new[{p}].mid_{name}");
                round = round.replace(&format!("new[{p}].{name}"), &copy);
                restart = restart.replace(&format!("old[{p}].{name}"), &copy);
            }
            if body.contains(&format!("].{name}")) {
                unchanged.push(format!("new[i].mid_{name} == new[i].{name}"));
            }
        }

        if unchanged.is_empty() {
            return round;
        }
        let restart = restart.replace("old", "new");
        format!("({round}) && (new.forall(|i| {}) || {restart})", unchanged.join(" && "))
    }

    fn process(&self) -> String {
        let Design { extras, roles, members, late, .. } = self.design;
        let fields = self.fields();
        let declared = fields.iter().map(|f| format!("    {} pub {}: {},\n", f.mark, f.name, f.ty));
        let declared: String = declared.collect();
        let values: String =
            fields.iter().map(|f| format!("{}: {}, ", f.name, f.initial)).collect();

        let parameters = if roles.is_some() { "#[parameters(Config)]\n" } else { "" };
        let (requests, request) =
            if extras.has_requests { ("#[requests(bool)]\n", ", bool") } else { ("", "") };
        let input = if extras.has_input { "bool" } else { "()" };
        let rounds: String = (0..self.design.rounds.len()).map(|k| format!("Round{k},")).collect();

        let declares_late = self.has_features() && late.is_declared();
        let late = if declares_late { "const LATE_MESSAGES: bool = true;" } else { "" };
        let (restart, helper) = self.restart(&fields);

        format!(
            "type Ctx = Context<Config{request}>;
#[derive(State)]
{parameters}{requests}pub struct Case {{
{declared}}}
#[process]
impl Process for Case {{
    type Input = {input};
    type Rounds = ({rounds});
    fn init(input: {input}, ctx: &Ctx) -> Self {{ Self {{ {values}}} }}
    {late} {members}
    {restart}
}}
{helper}"
        )
    }

    /// The item of `impl Process`, and the helper that encodes it.
    fn restart(&self, fields: &[Field]) -> (String, String) {
        let Some(restart) = self.design.restart.as_ref().filter(|_| self.form != Form::Baseline)
        else {
            return (String::new(), String::new());
        };

        let lost = fields.iter().filter(|field| field.name != "a");
        if self.has_features() {
            let values: String = lost.map(|f| format!(", {}: {}", f.name, f.initial)).collect();
            let whole = format!("*p = Case {{ a: p.a{values} }};");
            let body = restart.statements.as_ref().unwrap_or(&whole);
            return (format!("fn restart(p: &mut Self, ctx: &Ctx) {{ {body} }}"), String::new());
        }

        let lost = lost.filter(|field| ["b", "c", "peer"].contains(&field.name.as_str()));
        let resets: String = lost.map(|f| format!("p.{} = {}; ", f.name, f.initial)).collect();
        let body = restart.statements.as_ref().unwrap_or(&resets);
        (String::new(), format!("fn forget(p: &mut Case, ctx: &Ctx) {{ {body} }}\n"))
    }

    fn round(&self, k: usize, round: &Round) -> String {
        let Round { envelope, guard, flag, outbox, receives, update } = round;
        let ty = envelope.ty;
        let message = format!("let flag = {flag}; let m = {};", envelope.packed);
        let mut send = format!("{message} if {guard} {{ {outbox} }} else {{ silent() }}");
        let mut update = format!("let heard = mailbox.map(|m| {}); {update}", envelope.accepted);
        let mut carried = ty.to_string();
        let mut helpers = String::new();

        if self.form == Form::Explicit {
            helpers += &format!(
                "fn step_{k}(p: &mut Case, mailbox: &Mailbox<{ty}>, ctx: &Ctx) {{ {update} }}\n"
            );
            update = format!("step_{k}(p, mailbox, ctx);{}", self.encoded_restart());
        }
        if self.encodes_late() {
            helpers += &format!(
                "fn current_{k}(p: &Case, ctx: &Ctx, q: Pid) -> Option<{ty}> {{
    {message} (({guard}) && ({receives})).then_some(m)
}}\n"
            );
            carried = format!("(Pid, Option<{ty}>, Set<Option<{ty}>>)");
            send = format!(
                "each(&ctx.processes(), |q| Some((ctx.id(), current_{k}(p, ctx, q), \
                 p.sent_{k}.filter(|e| e.0 == q).map(|e| Some(e.1)))))"
            );
            update = self.encoded_delivery(k) + &update;
        }

        format!(
            "pub struct Round{k};
#[round]
impl Round<Case> for Round{k} {{
    type Message = {carried};
    fn send(p: &Case, ctx: &Ctx) -> Outbox<{carried}> {{
        {send}
    }}
    fn update(p: &mut Case, mailbox: &Mailbox<{carried}>, ctx: &Ctx) {{
        {update}
    }}
}}
{helpers}"
        )
    }

    /// Statements that record what `p` has sent, and choose a message of each sender. A loop must
    /// not choose, so there is a statement for each process.
    fn encoded_delivery(&self, k: usize) -> String {
        let mut text = format!(
            "for q in ctx.processes() {{
            if let Some(m) = current_{k}(p, ctx, q) {{ p.sent_{k}.insert((q, m)); }}
        }}\n"
        );

        let mut selection = String::new();
        for q in 0..self.design.bounds.n {
            let count = self.encoded_bound().map_or(String::new(), |bound| {
                format!("if from_{q} != offer.1 && p.delayed <= {bound} {{ p.delayed += 1; }}")
            });
            text += &format!(
                "        let mut from_{q} = None;
        if let Some(offer) = mailbox.get(Pid::new({q})) {{
            let mut choices = Set::of([offer.1]);
            if {} {{ choices = choices.union(&offer.2); }}
            from_{q} = ctx.choose_from(&choices).flatten();
            {count}
        }}\n",
                self.unless_calm()
            );
            selection += &format!("if offer.0 == Pid::new({q}) {{ from_{q} }} else ");
        }
        text + &format!(
            "        let mailbox = &mailbox.map(|offer| {selection}{{ None }});\n        "
        )
    }

    fn encoded_restart(&self) -> String {
        if self.design.restart.is_none() {
            return String::new();
        }

        let count = if self.design.extras.has_counter { "p.restarts += 1;" } else { "" };
        let mark = self.encoded_limit().map_or("", |_| "p.has_restarted = restarts;");
        let copy = |(name, ..): (&str, &str, &str)| format!("p.mid_{name} = p.{name}; ");
        let copies = String::from_iter(self.copied_fields().into_iter().map(copy));
        format!(
            "
        {copies}
        let restarts = ctx.choose_from(&Set::of([false, {}])) == Some(true);
        if restarts {{ forget(p, ctx); {count} }}
        {mark}",
            self.unless_calm()
        )
    }

    fn specification(&self) -> String {
        let Design { network, restart, roles, bounds, claims, .. } = self.design;
        let mut text = roles.as_ref().map_or(String::new(), |roles| self.resilience(roles));

        if let Some(network) = network {
            text += &function("#[safety]", "network", "ho: &HeardOf<Self>", network);
        }
        if bounds.has_clock {
            text += &function("#[property]", "clock", STATE, "s.round() < 1000");
        }

        let limit = restart.as_ref().and_then(|restart| restart.limit.as_ref());
        if let Some(limit) = limit.filter(|_| self.has_features()) {
            text += &function("#[restart_limit]", "limit", STATE, limit);
        }
        if let Some(within) = self.within_limits() {
            let parameters = "s: &System<Self>, ho: &HeardOf<Self>";
            text += &function("", "is_within_limits", STATE, &within);
            text += &function("#[safety]", "goes_on", parameters, "Self::is_within_limits(s)");
        }

        text.extend(claims.iter().map(|claim| self.claim(claim)));
        format!("#[spec]\nimpl Case {{\n{text}}}\n")
    }

    fn resilience(&self, Roles { names, is_nested, sizes }: &Roles) -> String {
        let roles = if *is_nested { "&config.roles" } else { "config" };
        let has_only_roles = self.design.late == Late::Never && self.design.restart.is_none();
        let mut body = match self.form {
            Form::Baseline if has_only_roles => "roles.count(Role::First) == n".to_string(),
            _ => sizes.clone(),
        };

        if !self.has_features() {
            // The sets are a partition of the processes.
            let sets = Vec::from_iter(names.iter().map(|name| format!("roles.{}", field(name))));
            let union = sets.join(".union(&") + &")".repeat(sets.len() - 1);
            body = format!("{}.len() == n && {union}.len() == n && {body}", sets.join(".len() + "));
        }
        let body = format!("let roles = {roles}; {body}");
        function("#[resilience]", "sizes", "n: usize, config: &Config", &body)
    }

    /// The condition that the step to `s` has respected the encoded limit and bound.
    fn within_limits(&self) -> Option<String> {
        let limit = self.encoded_limit();
        let limit = limit.map(|limit| format!("(s.forall(|i| !s[i].has_restarted) || {limit})"));
        let bound = self.encoded_bound().map(|bound| {
            let counts = (0..=bound).map(|k| format!("s.count(|i| s[i].delayed > {k})"));
            format!("{} <= {bound}", Vec::from_iter(counts).join(" + "))
        });
        limit.into_iter().chain(bound).reduce(|limit, bound| format!("{limit} && {bound}"))
    }

    fn claim(&self, Claim { name, kind, body }: &Claim) -> String {
        let last = if *kind == Kind::Step { "new" } else { "s" };
        let body = if *kind == Kind::Step { self.of_both_steps(body) } else { body.clone() };
        let body = match self.within_limits() {
            Some(_) => format!("!Self::is_within_limits({last}) || {body}"),
            None => body,
        };

        match kind {
            Kind::Step => function("#[property]", name, STEP, &body),
            // Without the declaration, `--late` leaves out the invariants.
            Kind::State if self.design.late.is_undeclared() => {
                function("#[property]", name, STATE, &body)
            }
            Kind::Filled | Kind::Staged | Kind::Consecutive if self.form == Form::Baseline => {
                String::new()
            }
            Kind::State | Kind::Filled => function("#[invariant(always)]", name, STATE, &body),
            Kind::Staged => {
                self.good_phases("#[liveness]")
                    + &function("#[progress(stage = 1)]", "stage", STATE, &body)
                    + &function("#[termination]", name, STATE, &body)
            }
            Kind::Consecutive => {
                self.good_phases("#[liveness(eventually_always)]")
                    + &function("#[termination]", name, STATE, &body)
            }
        }
    }

    fn good_phases(&self, mark: &str) -> String {
        let calm = if self.form == Form::Explicit { " && ho.forall(|i| ho.coin(i))" } else { "" };
        function(mark, "good", "ho: &HeardOf<Self>", &format!("ho.min_len() == ho.n(){calm}"))
    }
}

const STATE: &str = "s: &System<Self>";
const STEP: &str = "old: &System<Self>, new: &System<Self>";

fn function(mark: &str, name: &str, parameters: &str, body: &str) -> String {
    format!("    {mark} pub fn {name}({parameters}) -> bool {{ {body} }}\n")
}

/// The field of `Table` with the members of a role.
fn field(role: &str) -> String {
    role.to_lowercase()
}

/// A struct with the methods of `Roles`. In the baseline, `only` is the first of several processes.
fn role_table(names: &[&str]) -> String {
    let each = |part: &dyn Fn(&str, String) -> String| -> String {
        names.iter().map(|name| part(name, field(name))).collect()
    };
    let fields = each(&|_, field| format!("pub {field}: Set<Pid>, "));
    let arms = each(&|name, field| format!("Role::{name} => self.{field}.clone(), "));
    let tests =
        each(&|name, field| format!("if self.{field}.contains(&q) {{ Role::{name} }} else "));

    format!(
        "#[derive(Data)]
pub struct Table {{ {fields}}}
impl Table {{
    pub fn members(&self, role: Role) -> Set<Pid> {{ match role {{ {arms}}} }}
    pub fn of(&self, q: Pid) -> Role {{ {tests}{{ Role::First }} }}
    pub fn is(&self, q: Pid, role: Role) -> bool {{ self.members(role).contains(&q) }}
    pub fn count(&self, role: Role) -> usize {{ self.members(role).len() }}
    pub fn only(&self, role: Role) -> Pid {{ *self.members(role).first().unwrap() }}
}}
"
    )
}
