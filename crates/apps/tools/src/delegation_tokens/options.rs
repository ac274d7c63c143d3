//! The options of `kafka-delegation-tokens` and their valid combinations.

use crate::command_line::{DISPLAY_VERSION, HELP, exclude, help_or_version, require, usage};
use crate::console::{Console, Stop};
use crate::jopt::{OptionSet, Row, flag, takes, takes_maybe};

pub(super) const OWNER: &str = "owner-principal";
pub(super) const RENEWER: &str = "renewer-principal";
pub(super) const MAX_LIFE: &str = "max-life-time-period";
pub(super) const RENEW_TIME: &str = "renew-time-period";
pub(super) const EXPIRY_TIME: &str = "expiry-time-period";

#[rustfmt::skip]
pub(super) const OPTIONS: &[Row] = &[
    HELP,
    DISPLAY_VERSION,
    takes(&["bootstrap-server"], "", "REQUIRED: server(s) to use for bootstrapping."),
    takes(&["command-config"], "", "REQUIRED: A property file containing configs to be passed to Admin Client. Token management operations are allowed in secure mode only. This config file is used to pass security related configs."),
    flag(&["create"], "Create a new delegation token. Use --renewer-principal option to pass renewer principals."),
    flag(&["renew"], "Renew delegation token. Use --renew-time-period option to set renew time period."),
    flag(&["expire"], "Expire delegation token. Use --expiry-time-period option to expire the token."),
    flag(&["describe"], "Describe delegation tokens for the given principals. Use --owner-principal to pass owner/renewer principals. If --owner-principal option is not supplied, all the user-owned tokens and tokens where the user has Describe permissions will be returned."),
    takes_maybe(&[OWNER], "", "owner is a Kafka principal. They should be in principalType:name format."),
    takes_maybe(&[RENEWER], "", "renewer is a Kafka principal. They should be in principalType:name format."),
    takes_maybe(&[MAX_LIFE], "", "Max life period for the token in milliseconds. If the value is -1, then token max life time will default to the server side config value of (delegation.token.max.lifetime.ms).").long(),
    takes_maybe(&[RENEW_TIME], "", "Renew time period in milliseconds. If the value is -1, then the renew time period will default to the server side config value of (delegation.token.expiry.time.ms).").long(),
    takes_maybe(&[EXPIRY_TIME], "", "Expiry time period in milliseconds. If the value is -1, then the token will get invalidated immediately.").long(),
    takes_maybe(&["hmac"], "", "HMAC of the delegation token"),
];

/// The tool's modes (`--create`, `--renew`, `--expire`, `--describe`), each with its required and
/// its forbidden options.
const ACTIONS: [(&str, &[&str], &[&str]); 4] = [
    ("create", &[MAX_LIFE], &["hmac", RENEW_TIME, EXPIRY_TIME]),
    ("renew", &["hmac", RENEW_TIME], &[RENEWER, MAX_LIFE, EXPIRY_TIME, OWNER]),
    ("expire", &["hmac", EXPIRY_TIME], &[MAX_LIFE, RENEW_TIME, OWNER]),
    ("describe", &[], &[RENEW_TIME, MAX_LIFE, "hmac", EXPIRY_TIME]),
];

/// Validates the options and returns the requested action.
pub(super) fn check(
    console: &mut Console,
    options: &OptionSet<'_>,
    arguments: &[String],
) -> Result<&'static str, Stop> {
    let about = "This tool helps to create, renew, expire, or describe delegation tokens.";
    help_or_version(console, options, arguments, about)?;
    let mut asked = ACTIONS.into_iter().filter(|(action, ..)| options.has(action));
    let (Some((action, needed, invalid)), None) = (asked.next(), asked.next()) else {
        let message =
            "Command must include exactly one action: --create, --renew, --expire or --describe";
        return Err(usage(console, OPTIONS, message));
    };
    require(console, options, &["bootstrap-server", "command-config"])?;
    require(console, options, needed)?;
    exclude(console, options, action, invalid)?;
    Ok(action)
}
