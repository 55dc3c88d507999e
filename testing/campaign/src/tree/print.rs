//! Prints a source as the file that rustc and the reader read.

use super::{Module, Part, STATE_NAME, Source, Symbol, Ty};
use std::fmt;

impl fmt::Display for Source {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut items = vec!["use heardof::prelude::*;\n".to_string()];
        for (alias, ty) in &self.aliases {
            items.push(self.in_module(
                Some(*alias),
                format!("pub type {} = {};\n", self[*alias].name, self.expanded(ty)),
            ));
        }
        for item in &self.items {
            let mut text = String::new();
            self.print(&item.parts, &mut text);
            items.push(self.in_module(item.declares, text));
        }
        let mut depth = 0usize;
        for line in items.join("\n").lines() {
            depth = depth.saturating_sub(usize::from(line.starts_with('}')));
            writeln!(f, "{}{line}", "    ".repeat(if line.is_empty() { 0 } else { depth }))?;
            depth += usize::from(line.ends_with('{'));
        }
        Ok(())
    }
}

impl Source {
    fn in_module(&self, declares: Option<Symbol>, text: String) -> String {
        let Some((symbol, module)) =
            declares.and_then(|symbol| Some((symbol, self[symbol].module?)))
        else {
            return text;
        };
        let name = module_name(symbol);
        let import =
            if module == Module::Glob { format!("pub use {name}::*;\n") } else { String::new() };
        format!("pub mod {name} {{\nuse super::*;\n{text}}}\n{import}")
    }

    fn path(&self, symbol: Symbol) -> String {
        match self[symbol].module {
            Some(Module::Qualified) => format!("{}::{}", module_name(symbol), self[symbol].name),
            Some(Module::Glob) | None => self[symbol].name.clone(),
        }
    }

    fn print(&self, parts: &[Part], out: &mut String) {
        for part in parts {
            match part {
                Part::Text(text) => out.push_str(text),
                Part::Declare(symbol) => out.push_str(&self[*symbol].name),
                Part::Use(symbol) => out.push_str(&self.path(*symbol)),
                Part::Type(ty) => out.push_str(&self.written(ty)),
                Part::Operand(node) if !node.tight => {
                    out.push('(');
                    self.print(&node.parts, out);
                    out.push(')');
                }
                Part::Node(node) | Part::Operand(node) => self.print(&node.parts, out),
                Part::Slot(_) => {}
            }
        }
    }

    fn written(&self, ty: &Ty) -> String {
        self.aliases
            .iter()
            .find(|(_, aliased)| aliased == ty)
            .map_or_else(|| self.expanded(ty), |(alias, _)| self.path(*alias))
    }

    /// The type without an alias for the whole of it.
    fn expanded(&self, ty: &Ty) -> String {
        let arguments = || {
            ty.components().into_iter().map(|ty| self.written(ty)).collect::<Vec<_>>().join(", ")
        };
        match ty {
            Ty::Unit => "()".into(),
            Ty::Bool => "bool".into(),
            Ty::Integer(integer) => integer.name.into(),
            Ty::Pid => "Pid".into(),
            Ty::Phase => "Phase".into(),
            Ty::Progress => "Progress".into(),
            Ty::Data(data) => self.path(data.name),
            Ty::System => format!("System<{STATE_NAME}>"),
            Ty::HeardOf => format!("HeardOf<{STATE_NAME}>"),
            Ty::Context(parameters, request)
                if **parameters == Ty::Unit && **request == Ty::Unit =>
            {
                "Context".into()
            }
            Ty::Context(parameters, request) => {
                format!("Context<{}, {}>", self.written(parameters), self.written(request))
            }
            Ty::Ref(_) => format!("&{}", arguments()),
            Ty::Tuple(_) => format!("({})", arguments()),
            Ty::Option(_) => format!("Option<{}>", arguments()),
            Ty::Set(_) => format!("Set<{}>", arguments()),
            Ty::Map(..) => format!("Map<{}>", arguments()),
            Ty::Mailbox(_) => format!("Mailbox<{}>", arguments()),
            Ty::Outbox(_) => format!("Outbox<{}>", arguments()),
        }
    }
}

fn module_name(item: Symbol) -> String {
    format!("module{}", item.0)
}
