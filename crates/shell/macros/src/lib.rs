//! [`macro@boxed`] compiles an `async fn` once, in the crate that defines it.
//!
//! Without boxing, rustc compiles an `async fn`'s state machine, and those of all functions that it
//! awaits, again in every crate that polls it. A `dyn Future` avoids that. `async-trait` and
//! `async-recursion` also box futures, but they change function signatures, which would show in the
//! client's public API.

use proc_macro2::TokenStream;
use quote::{format_ident, quote};
use syn::visit_mut::{self, VisitMut};
use syn::{
    Error, FnArg, Ident, ItemFn, Lifetime, Pat, ReturnType, Signature, TypeReference, parse_quote,
};

/// Runs the body of a non-generic `async fn` as a boxed `dyn Future`, and keeps its signature.
///
/// Each call of a `#[boxed]` function allocates, so avoid it on per-record paths. The future has
/// only the auto traits that the attribute names, as in `#[boxed(Send)]`. A function without `self`
/// cannot use `Self`.
///
/// ```
/// struct Topic(String);
///
/// impl Topic {
///     #[headwater_macros::boxed(Send)]
///     async fn rename(&mut self, name: &str) -> String {
///         std::mem::replace(&mut self.0, name.to_owned())
///     }
/// }
/// ```
#[proc_macro_attribute]
pub fn boxed(
    bounds: proc_macro::TokenStream,
    item: proc_macro::TokenStream,
) -> proc_macro::TokenStream {
    let expanded = syn::parse(item).and_then(|function| expand(&bounds.into(), function));
    expanded.unwrap_or_else(Error::into_compile_error).into()
}

/// Expands an async function `NAME` into three: `NAME_body` has the original body, `NAME_boxed`
/// boxes its future, and `NAME` awaits that boxed future.
fn expand(bounds: &TokenStream, function: ItemFn) -> syn::Result<TokenStream> {
    let ItemFn { attrs, vis, sig, block, .. } = function;
    if sig.asyncness.is_none() || !sig.generics.params.is_empty() {
        return Err(Error::new_spanned(
            &sig,
            "#[boxed] needs an async function without generic parameters",
        ));
    }
    let body = Signature { ident: format_ident!("{}_body", sig.ident), ..sig.clone() };
    let outer = sig;
    let arguments = outer.inputs.iter().map(argument_name).collect::<syn::Result<Vec<_>>>()?;
    let boxing = boxing_signature(&outer, bounds);

    let is_method = outer.receiver().is_some();
    let path = |name: &Ident| if is_method { quote!(Self::#name) } else { quote!(#name) };
    let body_path = path(&body.ident);
    let boxing_path = path(&boxing.ident);
    let private = quote! {
        #[inline(never)]
        #[allow(unused_mut)]
        #boxing { ::std::boxed::Box::pin(#body_path(#(#arguments),*)) }
        #body #block
    };
    let head = quote!(#(#attrs)* #[allow(unused_mut)] #vis #outer);
    let call = quote!(#boxing_path(#(#arguments),*).await);
    Ok(if is_method { quote!(#head { #call } #private) } else { quote!(#head { #private #call }) })
}

fn argument_name(input: &FnArg) -> syn::Result<Ident> {
    match input {
        FnArg::Receiver(receiver) => Ok(receiver.self_token.into()),
        FnArg::Typed(typed) => match &*typed.pat {
            Pat::Ident(pattern) => Ok(pattern.ident.clone()),
            pattern => Err(Error::new_spanned(pattern, "#[boxed] needs a name for each parameter")),
        },
    }
}

/// Builds the signature of the `_boxed` function, which returns a boxed future. All elided
/// lifetimes become `'boxed`, because a trait object has only one lifetime bound.
fn boxing_signature(outer: &Signature, bounds: &TokenStream) -> Signature {
    let output = match &outer.output {
        ReturnType::Default => quote!(()),
        ReturnType::Type(_, output) => quote!(#output),
    };
    let mut signature = Signature {
        asyncness: None,
        ident: format_ident!("{}_boxed", outer.ident),
        generics: parse_quote!(<'boxed>),
        output: parse_quote! {
            -> ::std::pin::Pin<::std::boxed::Box<dyn ::std::future::Future<Output = #output> + 'boxed + #bounds>>
        },
        ..outer.clone()
    };
    if outer.receiver().is_some() {
        signature.generics.where_clause = Some(parse_quote!(where Self: 'boxed));
    }
    NameLifetimes.visit_signature_mut(&mut signature);
    signature
}

struct NameLifetimes;

impl VisitMut for NameLifetimes {
    fn visit_receiver_mut(&mut self, receiver: &mut syn::Receiver) {
        if let syn::ReceiverKind::Reference(_, lifetime, _) = &mut receiver.kind {
            lifetime.get_or_insert_with(|| parse_quote!('boxed));
        }
        visit_mut::visit_receiver_mut(self, receiver);
    }

    fn visit_type_reference_mut(&mut self, reference: &mut TypeReference) {
        reference.lifetime.get_or_insert_with(|| parse_quote!('boxed));
        visit_mut::visit_type_reference_mut(self, reference);
    }

    fn visit_lifetime_mut(&mut self, lifetime: &mut Lifetime) {
        if lifetime.ident == "_" {
            *lifetime = parse_quote!('boxed);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unsupported_functions_are_refused_with_the_reason() {
        let cases = [
            ("fn f() {}", "an async function"),
            ("async fn f<T>(value: T) {}", "without generic parameters"),
            ("async fn f((a, b): (u8, u8)) {}", "a name for each parameter"),
        ];
        for (source, reason) in cases {
            let function = syn::parse_str(source).expect("a function");
            let error = expand(&TokenStream::new(), function).expect_err(source);
            assert!(error.to_string().contains(reason), "{source}: {error}");
        }
    }
}
