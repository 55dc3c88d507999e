//! The part of `derive(Data)` by which a value is stored with the names of its fields and variants.
//!
//! It implements no trait of serde, because a file may derive those itself.

use super::derive::{Derive, Parts, part};
use heardof_syntax::items::{Shape, Variant};
use proc_macro2::TokenStream;
use quote::quote;
use syn::ext::IdentExt;

/// The items of `impl Value`.
pub(super) fn value_items(shape: &Shape) -> TokenStream {
    let named = quote!(::heardof::__private::named);
    let is_key = match &shape.variants[..] {
        [Variant { fields, named: false, .. }] if !shape.is_enum && fields.len() == 1 => {
            part(&fields[0].ty, "IS_KEY")
        }
        variants => {
            let is_plain = shape.is_enum && variants.iter().all(is_unit);
            quote!(#is_plain)
        }
    };

    quote! {
        const HEARDOF_IS_KEY: bool = #is_key;
        #[inline]
        fn heardof_write<__W: #named::Writer>(&self, __writer: __W) -> __W::Output {
            #named::Writer::composite(__writer, self)
        }
        #[inline]
        fn heardof_read<__R: #named::Reader>(
            __reader: __R,
        ) -> ::heardof::__private::std::result::Result<Self, __R::Error> {
            #named::Reader::composite(__reader)
        }
        #[inline]
        fn heardof_decrement(__number: u64) -> u64 { __number - 1 }
    }
}

/// `impl Composite`.
pub(super) fn implement(shape: &Shape) -> TokenStream {
    let named = quote!(::heardof::__private::named);
    let name = shape.ident.unraw().to_string();
    let variants = shape.variants.iter().filter(|_| shape.is_enum).map(|v| &v.name);
    let fields = shape.variants.iter().map(|v| {
        let (names, count) = (v.fields.iter().map(|f| &f.name), v.fields.len());
        match v.named {
            _ if is_unit(v) => quote!(#named::Fields::Unit),
            true => quote!(#named::Fields::Named(&[#(#names),*])),
            false => quote!(#named::Fields::Positional(#count)),
        }
    });

    let write = shape.arms(|k, v, names| {
        let (write, indices) = (v.fields.iter().map(|f| part(&f.ty, "write_to")), 0..names.len());
        quote!(if __K == #k { #(#write(#names, #indices, __sink);)* })
    });
    let read = by_number(shape, |_, v| read(v));
    let of_enum = shape.is_enum.then(|| {
        let variant = shape.tag(&quote!(self));
        let calls = by_number(shape, |k, _| quote!(#named::ForVariant::call::<#k>(__work)));
        quote! {
            #[inline]
            fn variant(&self) -> usize { #variant }
            #[inline]
            fn for_variant<__F: #named::ForVariant>(__variant: usize, __work: __F) -> __F::Output {
                match __variant { #calls }
            }
        }
    });

    let body = quote! {
        const LAYOUT: #named::Layout =
            #named::Layout { name: #name, variants: &[#(#variants),*], fields: &[#(#fields),*] };
        #of_enum
        #[inline]
        fn write_fields<const __K: usize, __S: #named::FieldSink>(&self, __sink: &mut __S) { #write }
        #[inline]
        fn read_fields<const __K: usize, __S: #named::FieldSource>(
            __source: &mut __S,
        ) -> ::heardof::__private::std::result::Result<Self, __S::Error> {
            ::heardof::__private::std::result::Result::Ok(match __K { #read })
        }
    };
    shape.implement(&quote!(#named::Composite), &body, vec![])
}

/// The arms of a `match` over the number of a variant.
fn by_number(shape: &Shape, body: impl Fn(usize, &Variant) -> TokenStream) -> TokenStream {
    let arms = shape.variants.iter().enumerate().map(|(k, v)| {
        let pattern = if k + 1 == shape.variants.len() { quote!(_) } else { quote!(#k) };
        let body = body(k, v);
        quote!(#pattern => #body,)
    });
    arms.collect()
}

fn is_unit(v: &Variant) -> bool {
    v.fields.is_empty() && !v.named
}

fn read(v: &Variant) -> TokenStream {
    let places = v.binders("__place");
    let value = v.build(|k, field| {
        let (or_missing, place) = (part(&field.ty, "or_missing"), &places[k]);
        quote!(#or_missing(#place, #k, __source)?)
    });
    if places.is_empty() && !v.named {
        return value;
    }

    let option = quote!(::heardof::__private::std::option::Option);
    let (read, indices) = (v.fields.iter().map(|f| part(&f.ty, "read_into")), 0..places.len());
    quote!({
        #(let mut #places = #option::None;)*
        while let #option::Some(__index) = ::heardof::__private::named::FieldSource::next_field(__source)? {
            match __index {
                #(#indices => #read(&mut #places, __source),)*
                _ => ::heardof::__private::std::result::Result::Ok(()),
            }?;
        }
        #value
    })
}
