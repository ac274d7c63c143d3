//! `headwater users`: SCRAM users. A password is never an argument, where other users of the
//! machine could read it.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use headwater_base::acl::AclBinding;
use headwater_base::config::node::SaslMechanism;
use headwater_client::admin::ScramAlteration;
use headwater_client::{Admin, ErrorCode};
use headwater_tools::table::{Screen, Table};
use serde_json::json;

use super::arguments::refuse_name_before_verb;
use super::{acls, outcomes};
use crate::failure::Failure;
use crate::remote::admin::administer;
use crate::remote::servers::ServerOption;
use crate::terminal::OutputFormat;
use crate::{schema_file, storage};

const MECHANISMS: [SaslMechanism; 2] = [SaslMechanism::ScramSha256, SaslMechanism::ScramSha512];

/// The mechanisms of each user.
type Users = BTreeMap<String, Vec<SaslMechanism>>;

/// Arguments of `users`.
#[derive(Debug, clap::Args)]
pub struct UsersArguments {
    /// Describe this user.
    name: Option<String>,
    #[command(flatten)]
    server: ServerOption,
    /// The output format.
    #[arg(long, global = true, value_enum, default_value_t = OutputFormat::Text)]
    format: OutputFormat,
    #[command(subcommand)]
    command: Option<UsersCommand>,
}

#[derive(Debug, clap::Subcommand)]
enum UsersCommand {
    /// List the SCRAM users, as without a command. PLAIN users, such as admin, are in the node's
    /// configuration.
    List,
    /// Show a user's mechanisms and ACLs.
    #[command(visible_alias = "show")]
    Describe { name: String },
    /// Create a user for SCRAM-SHA-256 and SCRAM-SHA-512.
    Create(NewPassword),
    /// Give a user a new password.
    Password(NewPassword),
    /// Delete users, with their delegation tokens and open connections. Their ACLs stay.
    Delete {
        #[arg(required = true)]
        names: Vec<String>,
    },
}

#[derive(Debug, clap::Args)]
struct NewPassword {
    name: String,
    /// A file with the password, or - for standard input. Without it, a random password is printed.
    #[arg(long, value_name = "FILE")]
    password_file: Option<PathBuf>,
}

pub fn run(arguments: &UsersArguments) -> Result<ExitCode, Failure> {
    refuse_name_before_verb(arguments.name.as_ref(), arguments.command.is_some())?;
    let format = arguments.format;

    administer(&arguments.server, async |admin| {
        let mut users = Users::new();
        for (name, credentials) in admin.describe_user_scram_credentials(&[]).await? {
            users.insert(name, credentials?.into_iter().filter_map(|it| it.mechanism).collect());
        }

        match (&arguments.command, &arguments.name) {
            (Some(UsersCommand::List), _) | (None, None) => list(&users, format)?,
            (Some(UsersCommand::Describe { name }), _) | (None, Some(name)) => {
                describe(&admin, name, find(&users, name)?, format).await?;
            }
            (Some(UsersCommand::Create(NewPassword { name, .. })), _)
                if users.contains_key(name) =>
            {
                return Err(Failure(format!(
                    "The user {name} exists already. `headwater users password` changes a password."
                )));
            }
            (Some(UsersCommand::Create(new)), _) => {
                new.set(&admin, &MECHANISMS, "Created", format).await?
            }
            (Some(UsersCommand::Password(new)), _) => {
                new.set(&admin, find(&users, &new.name)?, "Updated", format).await?
            }
            (Some(UsersCommand::Delete { names }), _) => {
                let mut deleted = Vec::new();
                for name in names {
                    deleted.push((name.clone(), delete(&admin, &users, name).await));
                }
                return outcomes::report("Deleted", "user", format, deleted);
            }
        }
        Ok(ExitCode::SUCCESS)
    })
}

fn find<'a>(users: &'a Users, name: &str) -> Result<&'a [SaslMechanism], Failure> {
    let unknown =
        || Failure(format!("There is no SCRAM user {name}. `headwater users` lists them."));
    users.get(name).map(Vec::as_slice).ok_or_else(unknown)
}

fn names(mechanisms: &[SaslMechanism]) -> Vec<&'static str> {
    mechanisms.iter().map(|mechanism| mechanism.name()).collect()
}

fn list(users: &Users, format: OutputFormat) -> Result<(), Failure> {
    let mut table = Table::new(&["USER", "MECHANISMS"]);
    let mut listed = Vec::new();
    for (name, mechanisms) in users {
        table.row([name.clone(), names(mechanisms).join(",")]);
        listed.push(json!({ "user": name, "mechanisms": names(mechanisms) }));
    }
    let text = if users.is_empty() {
        "There is no SCRAM user.\n".to_owned()
    } else {
        table.render(Screen::of_process())
    };
    format.print(&text, &listed.into())
}

async fn acls_of(admin: &Admin, name: &str) -> Result<Vec<AclBinding>, Failure> {
    match acls::list(admin, Some(format!("User:{name}"))).await {
        Err(error) if error.is(ErrorCode::SecurityDisabled) => Ok(Vec::new()),
        listed => Ok(listed?),
    }
}

async fn describe(
    admin: &Admin,
    name: &str,
    mechanisms: &[SaslMechanism],
    format: OutputFormat,
) -> Result<(), Failure> {
    let (table, acls) = acls::render(&acls_of(admin, name).await?);
    let text =
        format!("User {name} authenticates with {}.\n{table}", names(mechanisms).join(" or "));
    format.print(&text, &json!({ "user": name, "mechanisms": names(mechanisms), "acls": acls }))
}

async fn delete(admin: &Admin, users: &Users, name: &str) -> Result<(), Failure> {
    let has_acls = acls_of(admin, name).await?.iter().any(|acl| acl.entry.principal != "User:*");
    alter(admin, find(users, name)?.iter().map(|it| ScramAlteration::delete(name, *it))).await?;
    if has_acls {
        eprintln!(
            "Warning: the ACLs of {name} stay, and apply to a new user of that name. `headwater \
             acls` lists them."
        );
    }
    Ok(())
}

/// Applies SCRAM credential changes with one request each, because a request may change a user only
/// once.
async fn alter(
    admin: &Admin,
    alterations: impl Iterator<Item = ScramAlteration>,
) -> Result<(), Failure> {
    for alteration in alterations {
        for (name, outcome) in admin.alter_user_scram_credentials(vec![alteration]).await? {
            outcome.map_err(|error| Failure::about(format!("user {name}"), error))?;
        }
    }
    Ok(())
}

impl NewPassword {
    async fn set(
        &self,
        admin: &Admin,
        mechanisms: &[SaslMechanism],
        done: &str,
        format: OutputFormat,
    ) -> Result<(), Failure> {
        let password = match &self.password_file {
            Some(file) => read_password(file)?,
            None => String::from_utf8_lossy(&storage::random_salt()?).into_owned(),
        };
        alter(
            admin,
            mechanisms.iter().map(|it| ScramAlteration::upsert(&self.name, *it, &password)),
        )
        .await?;
        let generated = self.password_file.is_none().then_some(password);
        let ending =
            generated.as_ref().map(|it| format!(" with the password {it}")).unwrap_or_default();
        format.print(
            &format!("{done} user {}{ending}\n", self.name),
            &json!({ "user": self.name, "password": generated }),
        )
    }
}

fn read_password(file: &Path) -> Result<String, Failure> {
    let file = if file == Path::new("-") { Path::new("/dev/stdin") } else { file };
    let text = schema_file::read_text_within(file, "a password", 1 << 20)?;
    let password = text.trim_end_matches(['\r', '\n']);
    if password.is_empty() || password.contains(['\r', '\n']) {
        return Err(Failure::about(file.display(), "expected one line with the password"));
    }
    Ok(password.to_owned())
}
