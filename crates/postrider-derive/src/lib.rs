//! The derive macros of Postrider. Use them through the crate `postrider`, which describes them
//! with the traits of the same names.

use proc_macro::TokenStream;
use proc_macro2::TokenStream as Tokens;
use quote::quote;
use syn::meta::ParseNestedMeta;
use syn::{DeriveInput, Error, LitStr, Result, Type, parse_macro_input, parse_quote};

/// Implements `TypedJob` and `JobArguments`, as `#[job(kind = "…", output = Type)]` says. Without
/// `output`, the job has none.
#[proc_macro_derive(TypedJob, attributes(job))]
pub fn typed_job(input: TokenStream) -> TokenStream {
    let input = parse_macro_input!(input);
    job(&input).unwrap_or_else(Error::into_compile_error).into()
}

/// Implements `TypedEvent`, as `#[event(type = "…")]` says.
#[proc_macro_derive(TypedEvent, attributes(event))]
pub fn typed_event(input: TokenStream) -> TokenStream {
    let input = parse_macro_input!(input);
    event(&input).unwrap_or_else(Error::into_compile_error).into()
}

fn job(input: &DeriveInput) -> Result<Tokens> {
    let mut kind: Option<LitStr> = None;
    let mut output: Type = parse_quote!(());
    read_options(input, "job", |option| {
        if option.path.is_ident("kind") {
            kind = Some(option.value()?.parse()?);
        } else if option.path.is_ident("output") {
            output = option.value()?.parse()?;
        } else {
            return Err(
                option.error("expected `kind` or `output`; give other options to `job_with`")
            );
        }
        Ok(())
    })?;

    let name = &input.ident;
    let missing = r#"name the job's kind, as in #[job(kind = "mail.receipt")]"#;
    let kind = kind.ok_or_else(|| Error::new_spanned(name, missing))?;

    let (parameters, arguments, bounds) = input.generics.split_for_impl();
    Ok(quote! {
        impl #parameters ::postrider::JobArguments for #name #arguments #bounds {
            const KIND: &'static str = #kind;
        }

        impl #parameters ::postrider::TypedJob for #name #arguments #bounds {
            type Output = #output;
        }
    })
}

fn event(input: &DeriveInput) -> Result<Tokens> {
    let mut event_type: Option<LitStr> = None;
    read_options(input, "event", |option| {
        if !option.path.is_ident("type") {
            return Err(option.error("expected `type`"));
        }
        event_type = Some(option.value()?.parse()?);
        Ok(())
    })?;

    let name = &input.ident;
    let missing = r#"name the event's type, as in #[event(type = "order.placed")]"#;
    let event_type = event_type.ok_or_else(|| Error::new_spanned(name, missing))?;

    let (parameters, arguments, bounds) = input.generics.split_for_impl();
    Ok(quote! {
        impl #parameters ::postrider::TypedEvent for #name #arguments #bounds {
            const TYPE: &'static str = #event_type;
        }
    })
}

/// Calls `read` with each option of the attributes that have this name.
fn read_options(
    input: &DeriveInput,
    name: &str,
    mut read: impl FnMut(ParseNestedMeta<'_>) -> Result<()>,
) -> Result<()> {
    let mut attributes = input.attrs.iter().filter(|attribute| attribute.path().is_ident(name));
    attributes.try_for_each(|attribute| attribute.parse_nested_meta(&mut read))
}
