//! `kafka-delegation-tokens`: creates, renews, expires and describes tokens
//! (`org.apache.kafka.tools.DelegationTokenCommand`).
//!
//! `--describe` without an owner lists all visible tokens, as the help says. Kafka sends an empty
//! owner list and prints none.

mod options;

use headwater_base::Principal;
use headwater_client::admin::DelegationToken;
use headwater_client::{Admin, Error};
use headwater_login::base64;

use crate::cluster::{client_properties, with_admin};
use crate::console::{Console, Stop, Thrown};
use crate::java::DateFormat;
use crate::jopt::{OptionSet, parse};
use options::{EXPIRY_TIME, MAX_LIFE, OWNER, RENEW_TIME, RENEWER};

const DATE: &str = "yyyy-MM-dd'T'HH:mm";

pub fn main(arguments: &[String], console: &mut Console) -> i32 {
    match run(arguments, console) {
        Ok(()) => 0,
        Err(Stop::Exit(code)) => code,
        Err(Stop::Thrown(thrown)) => {
            // Print the error and the first line of the stack trace; Kafka prints the whole trace.
            console.error_line(format!("{}\n{}\n", thrown.text(), thrown.described()));
            1
        }
    }
}

fn run(arguments: &[String], console: &mut Console) -> Result<(), Stop> {
    let options = parse(options::OPTIONS, false, arguments)?;
    let action = options::check(console, &options, arguments)?;
    let (file, servers) = (options.value("command-config")?, options.value("bootstrap-server")?);
    with_admin(&client_properties(file.as_deref(), servers.as_deref())?, async |admin| match action
    {
        "create" => create(admin, &options, console).await,
        "describe" => describe(admin, &options, console).await,
        _ => change(admin, &options, action, console).await,
    })
}

async fn create(admin: &Admin, options: &OptionSet<'_>, console: &mut Console) -> Result<(), Stop> {
    let renewers = principals(options, RENEWER)?;
    let lifetime_ms = period_ms(options, MAX_LIFE)?;
    let named = list(&renewers);
    console.line(format!(
        "Calling create token operation with renewers :{named} , max-life-time-period \
         :{lifetime_ms}"
    ));
    let owners = principals(options, OWNER)?;
    let token = admin
        .create_delegation_token(owners.first(), renewers, lifetime_ms)
        .await
        .map_err(failed)?;
    console.line(format!("Created delegation token with tokenId : {}", token.id));
    show(&[token], console)
}

/// Renews or expires a delegation token (`--renew`, `--expire`).
async fn change(
    admin: &Admin,
    options: &OptionSet<'_>,
    action: &str,
    console: &mut Console,
) -> Result<(), Stop> {
    let is_renewal = action == "renew";
    let text = options.value("hmac")?.unwrap_or_default();
    let period_ms = period_ms(options, if is_renewal { RENEW_TIME } else { EXPIRY_TIME })?;
    console.line(format!(
        "Calling {action} token operation with hmac :{text} , {action}-time-period :{period_ms}"
    ));
    // Pad the HMAC before decoding it, because Java accepts base64 without padding.
    let padded = format!("{text:=<0$}", text.len().next_multiple_of(4).min(u16::MAX.into()));
    let hmac = base64::decode(&padded)
        .ok_or_else(|| Thrown::illegal_argument("--hmac is not in base64"))?;
    let ends_ms = if is_renewal {
        admin.renew_delegation_token(hmac, period_ms).await.map_err(failed)?
    } else {
        admin.expire_delegation_token(hmac, period_ms).await.map_err(failed)?
    };
    let date = DateFormat::new(DATE)?.format(ends_ms);
    console.text(format!("Completed {action} operation. New expiry date : {date}"));
    Ok(())
}

async fn describe(
    admin: &Admin,
    options: &OptionSet<'_>,
    console: &mut Console,
) -> Result<(), Stop> {
    let owners = principals(options, OWNER)?;
    let whose = if owners.is_empty() {
        "current user.".to_owned()
    } else {
        format!("owners: {}", list(&owners))
    };
    console.line(format!("Calling describe token operation for {whose}"));
    let tokens = admin.describe_delegation_tokens(&owners).await.map_err(failed)?;
    console.text(format!("Total number of tokens : {}", tokens.len()));
    show(&tokens, console)
}

fn failed(error: Error) -> Thrown {
    Thrown::from(error).wrapped("java.util.concurrent.ExecutionException")
}

fn show(tokens: &[DelegationToken], console: &mut Console) -> Result<(), Stop> {
    let date = DateFormat::new(DATE)?;
    let mut row = |cells: [&str; 8]| {
        let cells = cells
            .iter()
            .zip([15, 30, 15, 15, 25, 15, 15, 15])
            .map(|(cell, width)| format!("{cell:width$}"));
        console.line(format!("\n{}", cells.collect::<Vec<_>>().join(" ")));
    };

    row([
        "TOKENID",
        "HMAC",
        "OWNER",
        "REQUESTER",
        "RENEWERS",
        "ISSUEDATE",
        "EXPIRYDATE",
        "MAXDATE",
    ]);

    for DelegationToken {
        id,
        hmac,
        owner,
        requester,
        renewers,
        issued_ms,
        expiry_ms,
        max_ms,
        ..
    } in tokens
    {
        let [issued, expires, ends] = [issued_ms, expiry_ms, max_ms].map(|ms| date.format(*ms));
        let owner = owner.to_string();
        let requester = requester.to_string();
        row([
            id,
            &base64::encode(hmac),
            &owner,
            &requester,
            &list(renewers),
            &issued,
            &expires,
            &ends,
        ]);
    }
    Ok(())
}

fn period_ms(options: &OptionSet<'_>, name: &str) -> Result<i64, Stop> {
    Ok(options
        .long(name)?
        .ok_or_else(|| Thrown::illegal_argument(format!("--{name} needs a number")))?)
}

fn principals(options: &OptionSet<'_>, name: &str) -> Result<Vec<Principal>, Stop> {
    let parse = |text: &str| {
        let message =
            format!("expected a string in format principalType:principalName but got {text}");
        Principal::parse(text).ok_or_else(|| Thrown::illegal_argument(message).into())
    };
    options.values(name)?.iter().map(|text| parse(text.trim())).collect()
}

fn list(principals: &[Principal]) -> String {
    format!("[{}]", principals.iter().map(Principal::to_string).collect::<Vec<_>>().join(", "))
}
