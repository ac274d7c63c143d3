//! Uses every public name of the crate: functions with their types, structs written out, enums
//! matched without a rest, traits implemented. `every_name`, with the broker in `$BOOTSTRAP`. It
//! ends with `every name works`.
#![allow(clippy::all, clippy::print_stdout, clippy::expect_used)]
#![allow(deprecated)]

/// Types that have these traits.
macro_rules! has {
    ($($kind:ty: $($bound:path),+;)*) => {
        $({
            fn it<T: $($bound +)+>() {}
            it::<$kind>();
        })*
    };
}

/// Functions of these types, which are not called.
macro_rules! are {
    ($($kind:ty = $($function:expr),+;)*) => { $($(let _: $kind = $function;)+)* };
}

mod administration;
mod clusters;
mod configuration;
mod connections;
mod consumers;
mod errors;
mod members;
mod producers;
mod readers;
mod typed;

use headwater_client::{Error, Runtime};

async fn all(runtime: Runtime, bootstrap: String) -> Result<(), Error> {
    errors::check();
    configuration::check()?;
    connections::check()?;
    clusters::check();
    members::check();
    readers::check()?;
    administration::ask(&runtime, &bootstrap).await?;
    producers::write(&runtime, &bootstrap).await?;
    typed::write_and_read(&runtime, &bootstrap).await?;
    consumers::read(&runtime, &bootstrap).await
}

fn main() {
    let bootstrap = std::env::var("BOOTSTRAP").unwrap_or_else(|_| "localhost:9092".to_owned());
    match headwater_client::run(|runtime| all(runtime, bootstrap)) {
        Ok(()) => println!("every name works"),
        Err(error) => println!("{error:#}"),
    }
}
