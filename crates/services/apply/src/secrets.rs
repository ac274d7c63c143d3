//! The passwords of SCRAM users. Each is a file `NAME/KEY` below the directory of secrets, which is
//! how Kubernetes mounts the Secret `NAME`.

use std::fs::{self, DirBuilder, File};
use std::io::{self, ErrorKind, Write as _};
use std::os::unix::fs::{DirBuilderExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};

use headwater_client::Runtime;
use headwater_definition::{Authentication, User};

use crate::files::read_text;
use crate::{Error, Result};

/// The key under which Strimzi stores a generated password, in a Secret with the user's name.
const GENERATED_KEY: &str = "password";

/// Where a user's password is.
pub(crate) struct PasswordFile {
    path: PathBuf,
    /// Whether a password is generated if the file is missing.
    is_generated: bool,
}

impl PasswordFile {
    pub fn of(directory: Option<&Path>, name: &str, user: &User) -> Result<PasswordFile> {
        let (secret, key, is_generated) = match &user.authentication {
            Authentication::Scram { secret: Some(secret), .. } => {
                (&*secret.name, &*secret.key, false)
            }
            _ => (name, GENERATED_KEY, true),
        };

        let is_file_name = |part: &str| !part.contains('/') && part != "." && part != "..";
        let message = match directory {
            _ if !is_file_name(secret) || !is_file_name(key) => {
                format!("{secret}/{key} cannot be the name and the key of a secret.")
            }
            Some(directory) => {
                return Ok(PasswordFile { path: directory.join(secret).join(key), is_generated });
            }
            None if is_generated => format!(
                "The user {name} needs a password. With --secrets DIR it is read from \
                 DIR/{secret}/{key}, or generated there."
            ),
            None => {
                format!("The user {name} needs --secrets DIR, with the file DIR/{secret}/{key}.")
            }
        };
        Err(Error::Refused(message))
    }

    /// Checks the file without writing it.
    pub fn check(&self, user_exists: bool) -> Result<()> {
        match self.is_generated && !self.path.exists() {
            true if user_exists => Err(Error::Refused(format!(
                "{} is missing, and a generated password would lock out the existing user.",
                self.path.display()
            ))),
            true => Ok(()),
            false => self.read().map(drop),
        }
    }

    /// A new password is on disk before it is returned, so that no user gets one that is lost.
    pub fn read_or_generate(&self, runtime: &Runtime) -> Result<String> {
        if self.is_generated && !self.path.exists() {
            self.generate(runtime).map_err(Error::of_file(&self.path))?;
        }
        self.read()
    }

    fn read(&self) -> Result<String> {
        let text = read_text(&self.path)?;
        let password = text.trim_end_matches(['\r', '\n']);

        if password.is_empty() || password.contains(['\r', '\n']) {
            let file = self.path.display();
            return Err(Error::Refused(format!("{file}: expected one line with the password")));
        }
        Ok(password.to_owned())
    }

    fn generate(&self, runtime: &Runtime) -> io::Result<()> {
        let random_text = || {
            let mut bytes = [0; 16];
            runtime.random_bytes(&mut bytes);
            format!("{:032x}", u128::from_be_bytes(bytes))
        };

        let directory = self.path.parent().expect("the path has a secret's name");
        DirBuilder::new().recursive(true).mode(0o700).create(directory)?;
        let temporary = directory.join(format!(".{}", random_text()));
        let mut file = File::options().write(true).create_new(true).mode(0o600).open(&temporary)?;
        file.write_all(random_text().as_bytes())?;
        file.sync_all()?;

        // Unlike a rename, a link fails if a simultaneous run has stored a password first.
        let linked = fs::hard_link(&temporary, &self.path);
        fs::remove_file(&temporary)?;
        match linked {
            Err(error) if error.kind() != ErrorKind::AlreadyExists => Err(error),
            _ => File::open(directory)?.sync_all(),
        }
    }
}
