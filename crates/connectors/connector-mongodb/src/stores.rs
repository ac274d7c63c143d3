//! Supports Java trust stores and key stores by converting them to temporary PEM files, the only
//! format that the MongoDB driver reads.

use std::io::{self, Write as _};

use headwater_connect_data::{ConfigProblem, Secret, settings};
use headwater_connector_api::{Context, FilePath};
use headwater_tls::{MAX_STORE_BYTES, Unusable, key_store_as_pem, trust_store_as_pem};
use mongodb::options::TlsOptions;
use tempfile::NamedTempFile;

settings! {
    /// The TLS trust store and key store settings. Each store's password setting is named after the
    /// store's setting, followed by `password_suffix`.
    pub struct StoresConfig(password_suffix: &str) {
        /// The trusted CAs, as JKS, PKCS12 or PEM.
        trust_store: Option<FilePath> = string("truststore").low();
        /// The password of the trust store.
        trust_store_password: Option<Secret> = password(format!("truststore{password_suffix}")).low();
        /// The client's certificate and key, as JKS, PKCS12 or PEM.
        key_store: Option<FilePath> = string("keystore").low();
        /// The password of the key store.
        key_store_password: Option<Secret> = password(format!("keystore{password_suffix}")).low();
    }
}

/// The contents of the TLS trust store and key store, in PEM format.
#[derive(Clone)]
pub struct Stores {
    trusted: Option<String>,
    identity: Option<String>,
}

type Conversion = fn(&[u8], Option<&str>) -> Result<String, Unusable>;

impl Stores {
    pub fn load(
        config: &StoresConfig,
        uses_tls: bool,
        context: &Context,
    ) -> Result<Self, ConfigProblem> {
        let load =
            |file: &Option<FilePath>, password: &Option<Secret>, convert: Conversion| match file {
                None => Ok(None),
                Some(file) if !uses_tls => {
                    Err(file.invalid("It needs tls=true in the connection string"))
                }
                Some(file) => convert(
                    &file.read(context, MAX_STORE_BYTES)?,
                    password.as_ref().map(Secret::expose),
                )
                .map(Some)
                .map_err(|why| file.invalid(why)),
            };
        Ok(Self {
            trusted: load(&config.trust_store, &config.trust_store_password, trust_store_as_pem)?,
            identity: load(&config.key_store, &config.key_store_password, key_store_as_pem)?,
        })
    }

    /// Writes the trusted CAs and the client's certificate and key to temporary PEM files, and sets
    /// their paths in `options`. Only the worker's OS user can read the returned files, and
    /// dropping them deletes them.
    pub fn apply(&self, options: &mut TlsOptions) -> io::Result<Vec<NamedTempFile>> {
        let mut files = Vec::new();
        for (pem, path) in [
            (&self.trusted, &mut options.ca_file_path),
            (&self.identity, &mut options.cert_key_file_path),
        ] {
            let Some(pem) = pem else { continue };
            let mut file = NamedTempFile::new()?;
            file.write_all(pem.as_bytes())?;
            *path = Some(file.path().to_owned());
            files.push(file);
        }
        Ok(files)
    }
}
