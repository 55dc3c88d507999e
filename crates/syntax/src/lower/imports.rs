//! `use` inside a function. The translation knows a path by its spelling, so each imported name is
//! replaced by its path first.
//!
//! Example: `{ use Role::Leader as Head; p.role = Head }` becomes `{ p.role = Role::Leader }`.
//!
//! A macro does not know the variants that `use Role::*` imports. So the glob stays, and a name in
//! camel case gets the enums to search: see `candidates`. Every other name must not be a variant
//! of these enums, which reader and rustc check.

use super::types::has_name;
use super::{builtins, names};
use crate::errors::Errors;
use crate::visit::{self, Visit};
use proc_macro2::{Delimiter, Group, Ident, Spacing, Span, TokenStream, TokenTree};
use quote::{ToTokens, quote, quote_spanned};
use std::borrow::Cow;
use syn::ext::IdentExt;
use syn::{Block, Item, ItemEnum, Path, Stmt, UseTree};

/// A glob import of an enum, with the names in its scope that must not be variants of the enum.
#[non_exhaustive]
pub struct Glob {
    /// The path of the enum in the module.
    pub of: Path,
    /// The names that the text takes for something else.
    pub other_names: Vec<Ident>,
}

/// The body without its named imports, and its globs.
pub(crate) fn expand<'b>(body: &'b Block, errors: &mut Errors) -> (Cow<'b, Block>, Vec<Glob>) {
    if !has_name(body.to_token_stream(), &["use"]) {
        return (Cow::Borrowed(body), vec![]);
    }

    let mut expander = Expander { scopes: vec![], globs: vec![], errors };
    let count = expander.errors.len();
    let tokens = expander.tokens(body.to_token_stream());
    let Expander { globs, errors, .. } = expander;
    match syn::parse2(tokens) {
        Ok(expanded) => (Cow::Owned(expanded), globs),
        Err(error) => {
            if errors.len() == count {
                let message = "the tools cannot replace an imported name here";
                errors.add(Ident::new("use", error.span()), message, "write its whole path");
            }
            (Cow::Owned(Block { stmts: vec![], ..body.clone() }), globs)
        }
    }
}

/// The enums that an [expanded](expand) block imports by a glob.
pub(crate) fn globs(block: &Block) -> Vec<Path> {
    imports(block).iter().filter(|import| import.name.is_none()).map(Import::to_path).collect()
}

/// Whether the meaning of this name is looked up in the globs around it.
pub(crate) fn may_be_variant(name: &str) -> bool {
    names::camel(name) && !names::constant(name) && !matches!(name, "Some" | "None" | "Self")
}

/// The name in the text of `name` inside these globs, of which the last is the innermost:
/// `Kind|a/Role|Leader`. Assembly takes the first enum that has the variant, or else the name alone.
pub(crate) fn candidates(globs: &[Path], name: &str) -> String {
    let enums = globs.iter().rev().filter(|_| may_be_variant(name));
    enums.map(|path| names::segments(path).join("/") + "|").collect::<String>() + name
}

/// The enums among these items.
pub fn enums(items: &[Item]) -> Vec<ItemEnum> {
    items
        .iter()
        .filter_map(|item| if let Item::Enum(item) = item { Some(item.clone()) } else { None })
        .collect()
}

/// Makes each `use Kind::*;` of one of these enums also import by name the variants that are not
/// spelled like one, such as `A` or `None`, as far as the item mentions them.
pub fn name_variants(item: &mut Item, enums: &[ItemEnum]) {
    let tokens = item.to_token_stream();
    if has_name(tokens.clone(), &["use"])
        && !matches!(item, Item::Use(_) | Item::Mod(_))
        && let Ok(named) = syn::parse2(with_named_variants(tokens, enums))
    {
        *item = named;
    }
}

fn with_named_variants(block: TokenStream, enums: &[ItemEnum]) -> TokenStream {
    let tokens: Vec<TokenTree> = block.clone().into_iter().collect();
    let mut result = TokenStream::new();
    for (k, token) in tokens.iter().enumerate() {
        let imported = match &tokens[..k] {
            [.., TokenTree::Ident(word), TokenTree::Ident(of), _, _]
                if word == "use" && is_sign(Some(token), '*') =>
            {
                enums.iter().find(|item| item.ident.unraw() == of.unraw())
            }
            _ => None,
        };
        let variants =
            imported.iter().flat_map(|item| &item.variants).map(|variant| &variant.ident);
        let unusual: Vec<Ident> = variants
            .filter(|name| {
                let name = name.unraw().to_string();
                !may_be_variant(&name) && has_name(block.clone(), &[&name])
            })
            .map(|name| at(name, token.span()))
            .collect();

        result.extend(match token {
            // The span keeps rustc from reporting a glob that has become unused.
            _ if !unusual.is_empty() => quote!({ *, #(#unusual),* }),
            TokenTree::Group(group) => regrouped(group, with_named_variants(group.stream(), enums)),
            other => other.clone().into(),
        });
    }
    result
}

/// A leaf of the tree of a `use`.
#[derive(Clone)]
struct Import {
    is_absolute: bool,
    path: Vec<Ident>,
    /// `None` for a glob.
    name: Option<Ident>,
}

impl Import {
    /// The path at the position `span`.
    fn tokens(&self, span: Span) -> TokenStream {
        let start = self.is_absolute.then(|| quote_spanned!(span=> ::));
        let path = self.path.iter().map(|segment| at(segment, span));
        quote_spanned!(span=> #start #(#path)::*)
    }

    fn to_path(&self) -> Path {
        Path {
            leading_colon: self.is_absolute.then(Default::default),
            segments: self.path.iter().cloned().map(syn::PathSegment::from).collect(),
        }
    }

    fn is_called(&self, name: &Ident) -> bool {
        self.name.as_ref().is_some_and(|own| own.unraw() == name.unraw())
    }
}

/// The imports that are statements of the block.
fn imports(block: &Block) -> Vec<Import> {
    fn add(tree: &UseTree, outer: &Import, found: &mut Vec<Import>) {
        // `use a::{self}` imports `a`.
        let with = |last: &Ident, name: Option<&Ident>| {
            let last = Some(last).filter(|last| *last != "self" || outer.path.is_empty());
            let path = outer.path.iter().chain(last).cloned().collect();
            Import { path, name: name.cloned(), ..*outer }
        };
        match tree {
            UseTree::Path(tree) => add(&tree.tree, &with(&tree.ident, None), found),
            UseTree::Name(leaf) => {
                let name = outer.path.last().filter(|_| leaf.ident == "self");
                found.push(with(&leaf.ident, name.or(Some(&leaf.ident))));
            }
            UseTree::Rename(leaf) => found.push(with(&leaf.ident, Some(&leaf.rename))),
            UseTree::Glob(_) => found.push(outer.clone()),
            UseTree::Group(group) => group.items.iter().for_each(|tree| add(tree, outer, found)),
        }
    }

    let mut found = vec![];
    for statement in &block.stmts {
        if let Stmt::Item(Item::Use(item)) = statement {
            let root =
                Import { is_absolute: item.leading_colon.is_some(), path: vec![], name: None };
            add(&item.tree, &root, &mut found);
        }
    }
    found.retain(|import| !import.path.is_empty());
    found
}

/// The variants of an enum of std or of the language.
fn known_variants(name: &str) -> &'static [&'static str] {
    match name {
        "Bound" => &["Included", "Excluded", "Unbounded"],
        "Option" => &["Some", "None"],
        "Ordering" => &["Less", "Equal", "Greater"],
        "Result" => &["Ok", "Err"],
        other => builtins::variants(other),
    }
}

/// What one block declares. As in Rust, it applies to all of the block.
#[derive(Default)]
struct Scope {
    /// With their paths in the module. The first of a name counts.
    named: Vec<Import>,
    /// The imported names that are modules, and so do not hide a variable or a function.
    modules: Vec<Ident>,
    constants: Vec<Ident>,
    /// Indices of [`Expander::globs`].
    globs: Vec<usize>,
}

struct Expander<'e> {
    /// Innermost last.
    scopes: Vec<Scope>,
    globs: Vec<Glob>,
    errors: &'e mut Errors,
}

impl Expander<'_> {
    fn tokens(&mut self, tokens: TokenStream) -> TokenStream {
        let tokens: Vec<TokenTree> = tokens.into_iter().collect();
        let mut result = TokenStream::new();
        for (k, token) in tokens.iter().enumerate() {
            let (before, after) = (&tokens[..k], &tokens[k + 1..]);
            let replacement = match token {
                // An attribute.
                TokenTree::Group(_) if is_sign(before.last(), '#') => None,
                TokenTree::Group(group) => Some(regrouped(group, self.group(group))),
                TokenTree::Ident(name) if starts_path(before, after) => self.name(name, after),
                _ => None,
            };
            result.extend(replacement.unwrap_or_else(|| token.clone().into()));
        }
        result
    }

    /// The new contents of a group.
    fn group(&mut self, group: &Group) -> TokenStream {
        let is_keyword =
            |token| matches!(token, TokenTree::Ident(word) if word == "use" || word == "const");
        let has_items =
            group.delimiter() == Delimiter::Brace && group.stream().into_iter().any(is_keyword);
        let parsed = has_items.then(|| syn::parse2::<Block>(group.to_token_stream()).ok());
        let Some(block) = parsed.flatten() else { return self.tokens(group.stream()) };

        let scope = self.scope(&block);
        let enums = scope.globs.iter().map(|k| &self.globs[*k].of);
        let mut result = quote!(#(use #enums::*;)*);

        self.scopes.push(scope);
        for statement in &block.stmts {
            if !matches!(statement, Stmt::Item(Item::Use(_))) {
                result.extend(self.tokens(statement.to_token_stream()));
            }
        }
        self.scopes.pop();
        result
    }

    fn scope(&mut self, block: &Block) -> Scope {
        let mut scope = Scope::default();
        for statement in &block.stmts {
            if let Stmt::Item(Item::Const(item)) = statement {
                scope.constants.push(item.ident.unraw());
            }
        }

        let written = imports(block);
        let mut variants = vec![];
        for import in &written {
            let import = self.resolved(import, &written);
            match &import.name {
                None => variants.extend(self.add_glob(&import, &mut scope)),
                Some(name) if name == "_" => {}
                Some(name) => {
                    let is_module = is_prefix(block.to_token_stream(), name);
                    if self.check_name(name, is_module, block, &scope) {
                        scope.modules.extend(is_module.then(|| name.unraw()));
                        scope.named.push(import);
                    }
                }
            }
        }

        // A path of one name could mean something else where it is inserted.
        let has_local_names =
            |scope: &Scope| !scope.globs.is_empty() || !scope.constants.is_empty();
        if self.scopes.iter().chain([&scope]).any(has_local_names) {
            for import in scope.named.iter().filter(|import| import.path.len() == 1) {
                let message = "the tools cannot tell what this import stands for";
                self.errors.add(&import.path[0], message, "write its path, such as `self::name`");
            }
        }

        scope.named.extend(variants);
        scope
    }

    /// Adds a glob to the scope. Returns the variants that are known without the enum's declaration.
    fn add_glob(&mut self, glob: &Import, scope: &mut Scope) -> Vec<Import> {
        let path = glob.to_path();
        let segments = names::segments(&path);
        let known = known_variants(&segments[segments.len() - 1]);
        let is_foreign = matches!(segments[0].as_str(), "std" | "core" | "heardof");
        if !names::is_type(&path) || is_foreign && known.is_empty() {
            let message = "inside a function, `*` can import only the variants of an enum";
            let help = "import each name by itself, or move the `use` out of the function";
            self.errors.add(&path, message, help);
        } else if !is_foreign {
            scope.globs.push(self.globs.len());
            self.globs.push(Glob { of: path, other_names: vec![] });
        }

        let variant = |name: &&str| {
            let name = Ident::new(name, glob.path[0].span());
            let path = glob.path.iter().chain([&name]).cloned().collect();
            Import { path, name: Some(name), ..*glob }
        };
        known.iter().map(variant).collect()
    }

    /// Whether an imported name has no further meaning in its block. Reports it otherwise.
    fn check_name(&mut self, name: &Ident, is_module: bool, block: &Block, scope: &Scope) -> bool {
        struct Finder(Ident, bool);
        impl<'ast> Visit<'ast> for Finder {
            fn visit_pat_ident(&mut self, pattern: &'ast syn::PatIdent) {
                self.1 |= pattern.ident.unraw() == self.0;
                visit::visit_pat_ident(self, pattern);
            }
        }

        let mut finder = Finder(name.unraw(), false);
        finder.visit_block(block);
        if scope.named.iter().any(|other| other.is_called(name)) {
            self.errors.add(name, format!("`{name}` is imported twice"), "delete one of the two");
            false
        } else if finder.1 && !is_module && !finder.0.to_string().starts_with(char::is_uppercase) {
            let message = format!("`{name}` is imported here, and is also a name in a pattern");
            self.errors.add(name, message, "give the variable another name");
            false
        } else {
            true
        }
    }

    /// The import with its path in the module. `siblings` are the imports of its block.
    fn resolved(&self, import: &Import, siblings: &[Import]) -> Import {
        let mut import = import.clone();
        let prepend = |import: &mut Import, prefix: &Import| {
            import.path.splice(..1, prefix.path.iter().cloned());
            import.is_absolute = prefix.is_absolute;
        };

        // No import depends on itself, so each sibling applies at most once.
        let mut unused: Vec<&Import> = siblings.iter().collect();
        unused.retain(|other| import.name.as_ref().is_none_or(|name| !other.is_called(name)));
        while !import.is_absolute
            && let Some(k) = unused.iter().position(|other| other.is_called(&import.path[0]))
        {
            prepend(&mut import, unused.remove(k));
        }

        let mut outer = self.scopes.iter().rev().flat_map(|scope| &scope.named);
        if let Some(prefix) = outer.find(|other| other.is_called(&import.path[0]))
            && !import.is_absolute
        {
            prepend(&mut import, prefix);
        }
        import
    }

    /// The path for a name at the start of a path, if it is imported. `after` follows the name.
    fn name(&mut self, name: &Ident, after: &[TokenTree]) -> Option<TokenStream> {
        let is_macro =
            is_sign(after.first(), '!') && matches!(after.get(1), Some(TokenTree::Group(_)));
        let is_whole = !is_macro && !continues_path(after);
        let text = name.unraw().to_string();

        let mut passed: Vec<usize> = vec![];
        let mut found = None;
        for scope in self.scopes.iter().rev() {
            let is_other = is_whole
                && !text.starts_with(char::is_uppercase)
                && scope.modules.contains(&name.unraw());
            found = scope.named.iter().find(|import| import.is_called(name) && !is_other);
            if found.is_some() || scope.constants.contains(&name.unraw()) {
                break;
            }
            passed.extend(&scope.globs);
        }

        let is_keyword = syn::parse2::<Ident>(name.to_token_stream()).is_err();
        if is_whole && !is_keyword && (found.is_some() || !may_be_variant(&text)) {
            for k in passed {
                let others = &mut self.globs[k].other_names;
                if others.iter().all(|other| other.unraw() != text) {
                    others.push(name.clone());
                }
            }
        }

        let import = found?;
        let path = import.tokens(name.span());
        // A variable or a constant of the function must not capture the inserted name.
        let needs_prefix = is_whole && import.path.len() == 1 && !import.is_absolute;
        Some(if needs_prefix { quote_spanned!(name.span()=> self::#path) } else { path })
    }
}

fn is_sign(token: Option<&TokenTree>, sign: char) -> bool {
    matches!(token, Some(TokenTree::Punct(punct)) if punct.as_char() == sign)
}

/// Whether these tokens are `sign` twice, without a space.
fn is_double(pair: Option<&[TokenTree; 2]>, sign: char) -> bool {
    matches!(pair, Some([TokenTree::Punct(first), TokenTree::Punct(second)])
        if first.spacing() == Spacing::Joint && [first.as_char(), second.as_char()] == [sign; 2])
}

/// Whether a name between these tokens begins a path. A field, a method or a label does not.
fn starts_path(before: &[TokenTree], after: &[TokenTree]) -> bool {
    let is_member = is_sign(before.last(), '.') && !is_double(before.last_chunk(), '.');
    let is_declared = is_sign(after.first(), ':') && !is_double(after.first_chunk(), ':');
    !is_member
        && !is_declared
        && !is_double(before.last_chunk(), ':')
        && !is_sign(before.last(), '\'')
}

/// Whether these tokens begin with a further segment of a path.
fn continues_path(after: &[TokenTree]) -> bool {
    is_double(after.first_chunk(), ':') && !is_sign(after.get(2), '<')
}

/// Whether a path of several segments begins with `name`.
fn is_prefix(tokens: TokenStream, name: &Ident) -> bool {
    let tokens: Vec<TokenTree> = tokens.into_iter().collect();
    tokens.iter().enumerate().any(|(k, token)| match token {
        TokenTree::Group(group) => is_prefix(group.stream(), name),
        TokenTree::Ident(word) => {
            let after = &tokens[k + 1..];
            word.unraw() == name.unraw()
                && starts_path(&tokens[..k], after)
                && continues_path(after)
        }
        _ => false,
    })
}

/// The name at another position, with its own hygiene.
fn at(name: &Ident, span: Span) -> Ident {
    let mut moved = name.clone();
    moved.set_span(name.span().located_at(span));
    moved
}

fn regrouped(group: &Group, tokens: TokenStream) -> TokenStream {
    let mut result = Group::new(group.delimiter(), tokens);
    result.set_span(group.span());
    TokenTree::Group(result).into()
}
