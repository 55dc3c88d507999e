//! The shape of a type with `#[derive(Data)]` or `#[derive(State)]`. A struct is a type with one
//! variant, so one piece of code serves structs and enums.

use crate::errors::Errors;
use crate::lower::types::has_name;
use proc_macro2::{Ident, TokenStream};
use quote::{ToTokens, quote};
use syn::ext::IdentExt;
use syn::{Data, DeriveInput, Fields, GenericParam, Generics, Index, Member, Type};

/// A field.
pub struct Field {
    /// Its name, or its number.
    pub member: Member,
    /// The same as text.
    pub name: String,
    /// Its type.
    pub ty: Type,
}

/// A variant of an enum, or the whole of a struct.
pub struct Variant {
    /// The name as text.
    pub name: String,
    /// `Self` or `Self::A`
    pub path: TokenStream,
    /// Its fields.
    pub fields: Vec<Field>,
    /// Whether they have names.
    pub named: bool,
}

/// A type to be derived for.
pub struct Shape {
    /// Its name.
    pub ident: Ident,
    /// Its generics.
    pub generics: Generics,
    /// Whether it is an enum.
    pub is_enum: bool,
    /// Its variants; one for a struct.
    pub variants: Vec<Variant>,
}

fn fields(fields: &Fields) -> Vec<Field> {
    let field = |(k, f): (usize, &syn::Field)| {
        let member = f.ident.clone().map_or_else(|| Member::Unnamed(Index::from(k)), Member::Named);
        Field {
            member,
            name: f.ident.as_ref().map_or_else(|| k.to_string(), |i| i.unraw().to_string()),
            ty: f.ty.clone(),
        }
    };
    fields.iter().enumerate().map(field).collect()
}

impl Shape {
    /// The fields whose types mention a generic parameter: the name, in an enum `Variant::field`,
    /// and the type as written.
    pub fn generic_fields(&self) -> Vec<(String, String)> {
        let parameters = self
            .generics
            .type_params()
            .map(|p| &p.ident)
            .chain(self.generics.const_params().map(|p| &p.ident));
        let parameters: Vec<String> = parameters.map(|name| name.unraw().to_string()).collect();
        let parameters: Vec<&str> = parameters.iter().map(String::as_str).collect();
        let fields = self
            .variants
            .iter()
            .flat_map(|variant| variant.fields.iter().map(move |field| (variant, field)));
        let generic = fields.filter(|(_, field)| has_name(field.ty.to_token_stream(), &parameters));
        let name = |v: &Variant, f: &Field| {
            if self.is_enum { format!("{}::{}", v.name, f.name) } else { f.name.clone() }
        };
        generic
            .map(|(variant, field)| (name(variant, field), field.ty.to_token_stream().to_string()))
            .collect()
    }

    /// The shape of `input`, if it is one of a value; otherwise there is an error.
    pub fn new(input: &DeriveInput, errors: &mut Errors) -> Option<Shape> {
        let name = input.ident.unraw().to_string();
        let (is_enum, variants) = match &input.data {
            Data::Struct(data) => {
                let named = matches!(data.fields, Fields::Named(_));
                (
                    false,
                    vec![Variant { name, path: quote!(Self), fields: fields(&data.fields), named }],
                )
            }
            Data::Enum(data) => {
                let variant = |v: &syn::Variant| {
                    let ident = &v.ident;
                    let named = matches!(v.fields, Fields::Named(_));
                    Variant {
                        name: ident.unraw().to_string(),
                        path: quote!(Self::#ident),
                        fields: fields(&v.fields),
                        named,
                    }
                };
                (true, data.variants.iter().map(variant).collect::<Vec<_>>())
            }
            Data::Union(_) => {
                errors.add(
                    &input.ident,
                    "a union is not a value of the language",
                    "write a struct or an enum",
                );
                return None;
            }
        };
        if is_enum && !(1..=256).contains(&variants.len()) {
            errors.add(
                &input.ident,
                "an enum of the language has 1 to 256 variants",
                "its tag is one byte on the wire",
            );
            return None;
        }
        for param in &input.generics.params {
            if let GenericParam::Lifetime(lifetime) = param {
                errors.add(
                    lifetime,
                    "a value of the language cannot borrow",
                    "own the data: `String`, `Set<T>`, `Map<K, V>`",
                );
                return None;
            }
        }
        Some(Shape {
            ident: input.ident.clone(),
            generics: input.generics.clone(),
            is_enum,
            variants,
        })
    }
}
