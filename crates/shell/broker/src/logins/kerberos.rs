//! The server side of SASL/GSSAPI (RFC 4752, section 3.2).
//!
//! ```text
//! client  ticket and authenticator    server  proof of its identity, if the client asks for it
//! client  (empty, only after a proof) server  "no security layer"
//! client  "no security layer"         server  (empty)
//! ```
//!
//! A listener never contacts the KDC. It reads its keytab for each ticket, so a new key needs no
//! restart. That and the replay cache block, so tickets are verified on a separate thread.

use std::collections::BTreeMap;
use std::pin::Pin;
use std::sync::Arc;

use headwater_base::config::kerberos::{KerberosService, Keytab, RULES, TicketSource};
use headwater_base::config::login::Login;
use headwater_base::config::node::{NodeConfig, SaslMechanism};
use headwater_runtime::gssapi::{self, Accepted, Credential, GssError, SecurityContext};
use headwater_runtime::{IoPool, Runtime};
use headwater_security::gssapi::{NO_SECURITY_LAYER, is_acceptable_choice};
use headwater_security::{
    Authenticated, InvalidRule, KerberosRules, Refusal, Step, UnmappedPrincipal, quoted,
};

/// The most tickets in a listener's queue. Further connections wait for a place.
const MAX_QUEUED_TICKETS: usize = 64;
/// The most characters of an error in the log. It can quote an unverified ticket.
const MAX_DETAIL_CHARS: usize = 512;

/// Why a node cannot use GSSAPI.
#[derive(Debug, thiserror::Error)]
pub enum KerberosError {
    #[error(transparent)]
    Library(#[from] GssError),
    #[error("the keytab {} cannot be used for {}: {cause}", .keytab.path, .keytab.principal)]
    Keytab { keytab: Keytab, cause: GssError },
    #[error("{RULES}: {0}")]
    Rules(InvalidRule),
    #[error(
        "{RULES} would reject every client: add a rule, or set default_realm in /etc/krb5.conf or \
         in the file that KRB5_CONFIG names"
    )]
    NoApplicableRule,
    #[error("cannot start the thread for Kerberos: {0}")]
    Thread(std::io::Error),
}

/// Why a client's GSSAPI authentication fails.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Rejection {
    #[error(transparent)]
    Library(#[from] GssError),
    #[error("principal {}: {cause}", quoted(.principal))]
    Unmapped { principal: String, cause: UnmappedPrincipal },
    #[error("the principal is not valid UTF-8")]
    Encoding,
    #[error("the client asks for a SASL security layer")]
    SecurityLayer,
    #[error("the node's file does not enable GSSAPI on this listener")]
    NotConfigured,
}

impl Rejection {
    /// Whether the connection closes without a response, so that the client tries again. Kafka does
    /// that for a replay, because two honest clients can create equal authenticators.
    pub(crate) fn is_retriable(&self) -> bool {
        matches!(self, Self::Library(error) if error.is_retriable())
    }

    pub(crate) fn refusal(&self) -> Refusal {
        let detail: String = self.to_string().chars().take(MAX_DETAIL_CHARS).collect();
        Refusal::invalid(SaslMechanism::Gssapi, detail)
    }
}

/// The exchange that follows a valid ticket, and the server's first message.
pub(crate) type Verification = Result<(GssapiExchange, Vec<u8>), Rejection>;
pub(crate) type PendingVerification = Pin<Box<dyn Future<Output = Verification>>>;

/// The verifiers of Kerberos tickets, by listener name.
pub(crate) struct TicketVerifiers(BTreeMap<String, Arc<TicketVerifier>>);

impl TicketVerifiers {
    /// Checks the library, the rules and the keytabs, including those for connections to other
    /// nodes. A node without GSSAPI does not load the library.
    pub(crate) fn load(runtime: &Runtime, config: &NodeConfig) -> Result<Self, KerberosError> {
        for link in [&config.links.brokers, &config.links.controllers] {
            let Some(Login::Kerberos(login)) = &link.login else { continue };
            match &login.source {
                TicketSource::Keytab(keytab) => check_keytab(keytab)?,
                TicketSource::Cache(_) | TicketSource::CacheOrKeytab(..) => gssapi::load()?,
            }
        }

        let mut verifiers = BTreeMap::new();
        for name in config.listeners.bound.iter().map(|listener| &listener.name) {
            if let Some(service) = config.logins(name).and_then(|it| it.kerberos.as_ref()) {
                verifiers.insert(name.clone(), Arc::new(TicketVerifier::new(runtime, service)?));
            }
        }
        Ok(Self(verifiers))
    }

    /// Verifies a client's first message.
    pub(crate) fn verify(&self, listener: &str, token: Vec<u8>) -> PendingVerification {
        let verifier = self.0.get(listener).cloned();

        Box::pin(async move {
            let verifier = verifier.ok_or(Rejection::NotConfigured)?;
            let thread = verifier.thread.clone();
            thread.run(move || verifier.verify(&token)).await
        })
    }
}

fn check_keytab(keytab: &Keytab) -> Result<(), KerberosError> {
    gssapi::load()?;
    Credential::for_acceptor(&keytab.principal, &keytab.path)
        .map(drop)
        .map_err(|cause| KerberosError::Keytab { keytab: keytab.clone(), cause })
}

struct TicketVerifier {
    keytab: Keytab,
    rules: KerberosRules,
    /// Each listener has its own thread, so that clients cannot delay the other nodes.
    thread: IoPool,
}

impl TicketVerifier {
    fn new(runtime: &Runtime, service: &KerberosService) -> Result<Self, KerberosError> {
        check_keytab(&service.keytab)?;

        let rules = KerberosRules::parse(&service.rules, gssapi::default_realm())
            .map_err(KerberosError::Rules)?;
        if !rules.can_apply() {
            return Err(KerberosError::NoApplicableRule);
        }

        let thread =
            runtime.io_pool("gssapi", 1, MAX_QUEUED_TICKETS).map_err(KerberosError::Thread)?;
        Ok(Self { keytab: service.keytab.clone(), rules, thread })
    }

    fn verify(&self, token: &[u8]) -> Verification {
        let credential = Credential::for_acceptor(&self.keytab.principal, &self.keytab.path)?;
        let Accepted { mut context, principal, reply } =
            SecurityContext::accept(&credential, token)?;

        let principal = String::from_utf8(principal).map_err(|_| Rejection::Encoding)?;
        let user = self
            .rules
            .user(&principal)
            .map_err(|cause| Rejection::Unmapped { principal, cause })?;

        let offer = context.wrap_message(&NO_SECURITY_LAYER)?;
        let (message, unsent_offer) =
            if reply.is_empty() { (offer, None) } else { (reply, Some(offer)) };
        Ok((GssapiExchange { context, user, unsent_offer }, message))
    }
}

/// The steps after the ticket, in which the client proves that it has the session key. They do not
/// block.
pub(crate) struct GssapiExchange {
    context: SecurityContext,
    user: String,
    unsent_offer: Option<Vec<u8>>,
}

impl GssapiExchange {
    pub(crate) fn expects_empty_message(&self) -> bool {
        self.unsent_offer.is_some()
    }

    pub(crate) fn step(&mut self, message: &[u8]) -> Result<Step, Rejection> {
        if let Some(offer) = self.unsent_offer.take() {
            return Ok(Step::Continue(offer));
        }
        if !is_acceptable_choice(&self.context.unwrap_message(message)?) {
            return Err(Rejection::SecurityLayer);
        }

        // As in Kafka, a session outlasts its ticket unless `connections.max.reauth.ms` is set.
        let client = Authenticated { user: self.user.clone(), expires_ms: None, credential: None };
        Ok(Step::Complete { answer: Vec::new(), client })
    }
}
