//! What `derive(Data)` and `derive(State)` write alike: `impl`s for the shape of a type, and the
//! standard traits on it.
//!
//! A struct is a type with one variant, so one piece of code serves structs and enums:
//!
//! ```text
//! match self { Self { x: field_0, ts: field_1 } => .. }                  a struct
//! match self { Self::A { 0: field_0 } => .., Self::B {} => .. }          an enum; tuple-like and unit variants too
//! ```

use heardof_syntax::items::{Field, Shape, Variant};
use heardof_syntax::visit::{self, Visit};
use proc_macro2::{Ident, TokenStream};
use quote::{format_ident, quote, quote_spanned};
use syn::spanned::Spanned;
use syn::{Type, WherePredicate};

/// `impl`s for a type, and the arms of a `match` over it.
pub(crate) trait Derive {
    /// `impl<..> #name for X<..> { #body }`, where every type parameter is a `Value`, and so are
    /// the types of fields built from them: `Set<V>` is a value only if `V` is ordered as well.
    /// `more` are further bounds.
    fn implement(
        &self,
        name: &TokenStream,
        body: &TokenStream,
        more: Vec<WherePredicate>,
    ) -> TokenStream;
    /// The same, and only where every field has the trait `name` too. The lifetime, which is
    /// nowhere used, makes rustc accept a bound on a type without parameters that does not hold.
    fn implement_where_fields(&self, name: &TokenStream, body: &TokenStream) -> TokenStream;
    /// One arm for each variant, over `self`: the pattern binds the fields to `field_0`, `field_1`,
    /// ..
    fn arms(&self, f: impl Fn(usize, &Variant, &[Ident]) -> TokenStream) -> TokenStream;
    /// One arm for each variant, over `(self, other)` of that same variant, then `otherwise`.
    fn pairs(
        &self,
        f: impl Fn(&Variant, &[Ident], &[Ident]) -> TokenStream,
        otherwise: &TokenStream,
    ) -> TokenStream;
    /// The number of the variant that `value` is.
    fn tag(&self, value: &TokenStream) -> TokenStream;
}

impl Derive for Shape {
    fn implement(
        &self,
        name: &TokenStream,
        body: &TokenStream,
        more: Vec<WherePredicate>,
    ) -> TokenStream {
        let mut generics = self.generics.clone();
        let params: Vec<Ident> = generics.type_params().map(|p| p.ident.clone()).collect();
        let clause = generics.make_where_clause();
        for param in &params {
            clause.predicates.push(syn::parse_quote!(#param: ::heardof::__private::Value));
        }
        for field in
            self.variants.iter().flat_map(|v| &v.fields).filter(|f| mentions(&f.ty, &params))
        {
            let ty = &field.ty;
            clause.predicates.push(syn::parse_quote!(#ty: ::heardof::__private::Value));
        }
        clause.predicates.extend(more);
        let (generics, types, bounds) = generics.split_for_impl();
        let ident = &self.ident;
        quote! {
            #[automatically_derived]
            impl #generics #name for #ident #types #bounds { #body }
        }
    }

    fn implement_where_fields(&self, name: &TokenStream, body: &TokenStream) -> TokenStream {
        let bound = |field: &Field| {
            let ty = &field.ty;
            syn::parse_quote!(for<'__field> #ty: #name)
        };
        self.implement(
            name,
            body,
            self.variants.iter().flat_map(|v| &v.fields).map(bound).collect(),
        )
    }

    fn arms(&self, f: impl Fn(usize, &Variant, &[Ident]) -> TokenStream) -> TokenStream {
        let arm = |(k, v): (usize, &Variant)| {
            let names = v.binders("field");
            let (pattern, body) = (v.pattern(&names), f(k, v, &names));
            quote!(#pattern => #body)
        };
        let arms = self.variants.iter().enumerate().map(arm);
        quote!(match self { #(#arms),* })
    }

    fn pairs(
        &self,
        f: impl Fn(&Variant, &[Ident], &[Ident]) -> TokenStream,
        otherwise: &TokenStream,
    ) -> TokenStream {
        let arm = |v: &Variant| {
            let (left, right) = (v.binders("left"), v.binders("right"));
            let (p, q, body) = (v.pattern(&left), v.pattern(&right), f(v, &left, &right));
            quote!((#p, #q) => #body)
        };
        let arms = self.variants.iter().map(arm);
        let rest = (self.variants.len() > 1).then(|| quote!(_ => #otherwise));
        quote!(match (self, other) { #(#arms,)* #rest })
    }

    fn tag(&self, value: &TokenStream) -> TokenStream {
        let arms = self.variants.iter().enumerate().map(|(k, v)| {
            let path = &v.path;
            quote!(#path { .. } => #k)
        });
        quote!(match #value { #(#arms),* })
    }
}

/// Patterns and values of a variant.
pub(crate) trait Parts {
    /// `prefix_0`, `prefix_1`, ..
    fn binders(&self, prefix: &str) -> Vec<Ident>;
    /// `Self::A { x: field_0 }`
    fn pattern(&self, names: &[Ident]) -> TokenStream;
    /// `Self::A { x: value }`, with the value of each field from `f`.
    fn build(&self, f: impl Fn(usize, &Field) -> TokenStream) -> TokenStream;
}

impl Parts for Variant {
    fn binders(&self, prefix: &str) -> Vec<Ident> {
        (0..self.fields.len()).map(|k| format_ident!("{prefix}_{k}")).collect()
    }
    fn pattern(&self, names: &[Ident]) -> TokenStream {
        let (path, members) = (&self.path, self.fields.iter().map(|f| &f.member));
        quote!(#path { #(#members: #names),* })
    }
    fn build(&self, f: impl Fn(usize, &Field) -> TokenStream) -> TokenStream {
        let path = &self.path;
        let fields = self.fields.iter().enumerate().map(|(k, field)| {
            let (member, value) = (&field.member, f(k, field));
            quote!(#member: #value)
        });
        quote!(#path { #(#fields),* })
    }
}

/// Whether a type names one of these type parameters and is more than just it.
fn mentions(ty: &Type, params: &[Ident]) -> bool {
    struct Finder<'a>(&'a [Ident], bool);
    impl<'ast> Visit<'ast> for Finder<'_> {
        fn visit_path(&mut self, path: &'ast syn::Path) {
            self.1 |= path.segments.first().is_some_and(|s| self.0.contains(&s.ident));
            visit::visit_path(self, path);
        }
    }
    if matches!(ty, Type::Path(path) if path.path.get_ident().is_some_and(|i| params.contains(i))) {
        return false;
    }
    let mut finder = Finder(params, false);
    finder.visit_type(ty);
    finder.1
}

/// `Clone`, `PartialEq`, `Eq`, `Hash`, `Debug`, and `PartialOrd`, `Ord` where the fields have it.
pub(crate) fn standard(shape: &Shape) -> TokenStream {
    let std = quote!(::heardof::__private::std);
    let clone = shape.arms(|_, v, names| {
        v.build(|k, field| {
            let (copy, name) = (part(&field.ty, "copy"), &names[k]);
            quote!(#copy(#name))
        })
    });
    let eq = shape.pairs(
        |v, a, b| {
            let same = v.fields.iter().map(|f| part(&f.ty, "same"));
            quote!(true #(&& #same(#a, #b))*)
        },
        &quote!(false),
    );
    let hash = shape.arms(|k, v, names| {
        let tag = shape.is_enum.then(|| quote!(#std::hash::Hash::hash(&#k, __state);));
        let hash = v.fields.iter().map(|f| part(&f.ty, "hash_to"));
        quote!({ #tag #(#hash(#names, __state);)* })
    });
    let debug = shape.arms(|_, v, names| debug(v, names));
    let implement = |name: TokenStream, body: TokenStream| shape.implement(&name, &body, vec![]);
    let mut out: TokenStream = [
        implement(quote!(#std::clone::Clone), quote!(fn clone(&self) -> Self { #clone })),
        implement(quote!(#std::cmp::PartialEq), quote!(fn eq(&self, other: &Self) -> bool { #eq })),
        implement(quote!(#std::cmp::Eq), quote!()),
        implement(quote!(#std::hash::Hash), quote!(fn hash<__H: #std::hash::Hasher>(&self, __state: &mut __H) { #hash })),
        implement(quote!(#std::fmt::Debug), quote!(fn fmt(&self, __f: &mut #std::fmt::Formatter<'_>) -> #std::fmt::Result { #debug })),
    ]
    .into_iter()
    .collect();
    out.extend(order(shape, &std));
    out
}

/// `PartialOrd`, `Ord`: by declaration, then field by field.
fn order(shape: &Shape, std: &TokenStream) -> TokenStream {
    let (mine, theirs) = (shape.tag(&quote!(self)), shape.tag(&quote!(other)));
    let partial_cmp = shape.pairs(
        |_, a, b| {
            quote!({
                #(match #std::cmp::PartialOrd::partial_cmp(#a, #b) {
                    #std::option::Option::Some(#std::cmp::Ordering::Equal) => {}
                    unequal => return unequal,
                })*
                #std::option::Option::Some(#std::cmp::Ordering::Equal)
            })
        },
        &quote!(#std::cmp::PartialOrd::partial_cmp(&#mine, &#theirs)),
    );
    let cmp = shape.pairs(
        |_, a, b| quote!(#std::cmp::Ordering::Equal #(.then_with(|| #std::cmp::Ord::cmp(#a, #b)))*),
        &quote!(#std::cmp::Ord::cmp(&#mine, &#theirs)),
    );
    let partial = quote!(fn partial_cmp(&self, other: &Self) -> #std::option::Option<#std::cmp::Ordering> { #partial_cmp });
    let total = quote!(fn cmp(&self, other: &Self) -> #std::cmp::Ordering { #cmp });
    let partial = shape.implement_where_fields(&quote!(#std::cmp::PartialOrd), &partial);
    let total = shape.implement_where_fields(&quote!(#std::cmp::Ord), &total);
    quote!(#partial #total)
}

fn debug(v: &Variant, names: &[Ident]) -> TokenStream {
    let (name, labels) = (&v.name, v.fields.iter().map(|f| &f.name));
    let shown = v.fields.iter().map(|f| part(&f.ty, "shown"));
    match (v.named, v.fields.is_empty()) {
        (_, true) => quote!(__f.write_str(#name)),
        (true, _) => quote!(__f.debug_struct(#name)#(.field(#labels, #shown(#names)))*.finish()),
        (false, _) => quote!(__f.debug_tuple(#name)#(.field(#shown(#names)))*.finish()),
    }
}

/// `<Type as Part>::function`, at the type, so that a type that is no value is reported there; see
/// `Part` in the facade.
pub(crate) fn part(ty: &Type, function: &str) -> TokenStream {
    let function = Ident::new(function, ty.span());
    quote_spanned!(ty.span()=> <#ty as ::heardof::__private::Part>::#function)
}
