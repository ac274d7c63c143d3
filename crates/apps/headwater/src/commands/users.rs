//! `headwater users`: SCRAM users. A password is never an argument, where other users of the
//! machine could read it.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use headwater_base::acl::AclBinding;
use headwater_client::{Admin, ErrorCode};
use headwater_operations::passwords::{self, MECHANISMS, Mechanisms};
use headwater_tools::table::{Screen, Table};
use serde_json::json;

use super::arguments::refuse_name_before_verb;
use super::start::admin_password;
use super::{acls, outcomes};
use crate::failure::Failure;
use crate::remote::admin::administer;
use crate::remote::servers::ServerOption;
use crate::terminal::OutputFormat;
use crate::{schema_file, storage};

/// The mechanisms of each user.
type Users = BTreeMap<String, Mechanisms>;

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
    /// Replace the password of admin in the data directory of `start --secure`. The nodes must be
    /// stopped.
    RotateAdmin {
        /// The data directory of a node, or of `start --cluster`. Default: that of `start`.
        #[arg(long, value_name = "DIR")]
        data: Option<PathBuf>,
        /// A file with the password, or - for standard input. Without it, the password is random.
        #[arg(long, value_name = "FILE")]
        password_file: Option<PathBuf>,
    },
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
    if let Some(UsersCommand::RotateAdmin { data, password_file }) = &arguments.command {
        let password = password_file.as_deref().map(read_password).transpose()?;
        let file = admin_password::rotate(data.as_deref(), password)?.display().to_string();
        let text = format!(
            "The new password of admin is in {file}. The metrics token changes too, and the \
             next start removes the delegation tokens of admin.\n"
        );
        return format.print(&text, &json!({ "file": file })).map(|()| ExitCode::SUCCESS);
    }

    administer(&arguments.server, async |admin| {
        let users = passwords::users(&admin).await?;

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
                new.set(&admin, &MECHANISMS.into(), "Created", format).await?
            }
            (Some(UsersCommand::Password(new)), _) => {
                passwords::check_replaceable(&admin, &new.name).await?;
                new.set(&admin, find(&users, &new.name)?, "Updated", format).await?
            }
            (Some(UsersCommand::RotateAdmin { .. }), _) => unreachable!("it needs no broker"),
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

fn find<'a>(users: &'a Users, name: &str) -> Result<&'a Mechanisms, Failure> {
    let unknown =
        || Failure(format!("There is no SCRAM user {name}. `headwater users` lists them."));
    users.get(name).ok_or_else(unknown)
}

fn names(mechanisms: &Mechanisms) -> Vec<&'static str> {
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
    mechanisms: &Mechanisms,
    format: OutputFormat,
) -> Result<(), Failure> {
    let (table, acls) = acls::render(&acls_of(admin, name).await?);
    let text =
        format!("User {name} authenticates with {}.\n{table}", names(mechanisms).join(" or "));
    format.print(&text, &json!({ "user": name, "mechanisms": names(mechanisms), "acls": acls }))
}

async fn delete(admin: &Admin, users: &Users, name: &str) -> Result<(), Failure> {
    let has_acls = acls_of(admin, name).await?.iter().any(|acl| acl.entry.principal != "User:*");
    let credentials = Vec::from_iter(find(users, name)?.iter().map(|it| (name, *it)));
    passwords::only(passwords::remove(admin, &credentials).await?)?;
    if has_acls {
        eprintln!(
            "Warning: the ACLs of {name} stay, and apply to a new user of that name. `headwater \
             acls` lists them."
        );
    }
    Ok(())
}

impl NewPassword {
    async fn set(
        &self,
        admin: &Admin,
        mechanisms: &Mechanisms,
        done: &str,
        format: OutputFormat,
    ) -> Result<(), Failure> {
        let password = match &self.password_file {
            Some(file) => read_password(file)?,
            None => String::from_utf8_lossy(&storage::random_salt()?).into_owned(),
        };
        let (user, mechanisms) = (self.name.clone(), mechanisms.clone());
        let new = passwords::NewPassword { user, password: password.clone(), mechanisms };
        passwords::only(passwords::set(admin, &[new]).await?)
            .map_err(|error| Failure::about(format!("user {}", self.name), error))?;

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
