//! `#[round] impl Round<P> for R`: the text of `send`, `update` and `ready`; and `MAY_BLOCK`, where
//! the text shows that no node ever has to wait in this round without limit. Without the attribute
//! it is true, which costs memory and changes nothing else.

use super::{ghost_copies, names, source, with_item};
use heardof_syntax::items;
use heardof_syntax::mentions::Owner;
use proc_macro2::TokenStream;
use quote::quote;
use syn::{ImplItem, Path, PathArguments, parse_quote};

/// The expansion.
pub(crate) fn expand(args: TokenStream, tokens: TokenStream) -> TokenStream {
    with_item(tokens, |item, errors| {
        let items::Round { mut item, path, functions, doc, may_block } =
            items::round(&args, item, errors)?;
        let checks = names::checks(Owner::Impl(&item), &functions, errors);
        let source = source(&functions, errors);
        if errors.is_empty() {
            let without_copies = ghost_copies::update_without(&item);
            names::reserve_provided(&mut item, provided_ready(&path));
            item.items.extend(without_copies);
        }
        if errors.is_empty() && !may_block {
            item.items.push(parse_quote!(
                const MAY_BLOCK: bool = false;
            ));
        }
        let (generics, _, bounds) = item.generics.split_for_impl();
        let (ty, process) = (&item.self_ty, path.segments.last().map(|s| &s.arguments));
        Ok(quote! {
            #item
            #checks
            #[automatically_derived]
            impl #generics ::heardof::__private::RoundText #process for #ty #bounds {
                #[inline]
                fn source() -> ::heardof::__private::Source { #source }
                fn doc() -> &'static str { #doc }
            }
        })
    })
}

/// The provided `ready` of `round`, which is `Round<P>`.
fn provided_ready(round: &Path) -> Option<ImplItem> {
    let PathArguments::AngleBracketed(arguments) = &round.segments.last()?.arguments else {
        return None;
    };
    let (process, private) = (arguments.args.first()?, quote!(::heardof::__private));
    let state = quote!(<#process as #private::State>);
    Some(parse_quote! {
        fn ready(
            _: &#process,
            __mailbox: &#private::Mailbox<<Self as #round>::Message>,
            __ctx: &#private::Context<#state::Parameters, #state::Request>,
        ) -> #private::Progress {
            #private::provided::ready(__mailbox.len(), __ctx.n())
        }
    })
}
