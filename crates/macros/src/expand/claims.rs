//! `#[spec]` on a `Sequential` object: declares its claims to the tools.
//!
//! Example: `#[spec] impl Lock { .. }` gets the function `Lock::__heardof_claims`, which the derive
//! of `Lock` calls, as it does for [members](super::members).

use super::{Undocumented, members};
use heardof_syntax::Errors;
use heardof_syntax::items::{Claim, Claims};
use heardof_syntax::lower::hidden_member;
use heardof_syntax::parse::marks::MarkKind;
use proc_macro2::{Ident, TokenStream};
use quote::{quote, quote_spanned};
use syn::ext::IdentExt;

/// The expansion of `#[spec]` on an object.
pub(crate) fn expand(Claims { members, claims, .. }: &Claims, errors: &Errors) -> TokenStream {
    let block = members::expand(members, errors);
    let Some(owner) = members.owner.segments.last().filter(|_| errors.is_empty()) else {
        return block;
    };

    let (private, ty) = (quote!(::heardof::__private), &members.item.self_ty);
    let name = owner.ident.unraw().to_string();
    let claims = claims.iter().map(|claim| declaration(&owner.ident, claim));
    quote! {
        #block
        impl #ty {
            #Undocumented
            pub fn __heardof_claims<__T>(_: __T) -> #private::Offer {
                #private::std::option::Option::Some(|__declarations| {
                    __declarations.object_claims(#name, #private::std::vec![#(#claims),*]);
                })
            }
        }
    }
}

/// The expression `Claim { .. }`. rustc reports a wrong signature at the name of the function.
fn declaration(owner: &Ident, claim: &Claim) -> TokenStream {
    let Claim { name, kind, references, reads_time, doc, .. } = claim;
    let private = quote!(::heardof::__private);
    let kind = match kind {
        MarkKind::Property => quote!(Property),
        MarkKind::Sometimes => quote!(Sometimes),
        _ => quote!(Invariant),
    };

    let all = [quote!(_old), quote!(_new), quote!(_operation), quote!(_answer)];
    let (form, offered) = match references {
        1 => (quote!(State), &all[..1]),
        2 => (quote!(Step), &all[..2]),
        _ => (quote!(Call), &all[..]),
    };
    let (taken, now) = (&all[..*references], quote!(_now));
    let time = reads_time.then_some(&now);
    // With its result written out, clippy never calls the closure redundant.
    let code = quote_spanned! {name.span()=>
        #private::alone::Code::<Self, _, _>::#form(
            |#(#offered,)* #now| -> #private::std::primitive::bool { Self::#name(#(#taken,)* #time) }
        )
        .erased()
    };

    let (twin, name) = (hidden_member(owner, name), name.unraw().to_string());
    let subject = references - 1;
    quote! {
        #private::object::Claim {
            name: #name,
            mark: #private::object::Mark::#kind,
            subject: #private::object::Subject::ALL[#subject],
            reads_time: #reads_time,
            doc: #private::std::convert::From::from(#doc),
            texts: #private::texts(Self::#twin()),
            code: #code,
        }
    }
}
