//! Keytabs and ticket caches.

use std::ffi::{CStr, CString, c_int};
use std::ptr::null_mut;
use std::sync::atomic::{AtomicU64, Ordering};

use super::error::GssError;
use super::library::{Functions, Handle, KeyValue, KeyValueSet, Library, Oid, OidSet};
use super::objects::{COMPLETE, Name, call, release};

/// `GSS_C_INITIATE`.
const INITIATE: c_int = 1;
/// `GSS_C_ACCEPT`.
const ACCEPT: c_int = 2;
/// `GSS_C_INDEFINITE`.
const INDEFINITE: u32 = u32::MAX;

/// The keys or tickets of one principal. Each constructor blocks on files.
#[derive(Debug)]
pub struct Credential(pub(super) Handle);

impl Credential {
    /// The keys with which a service verifies tickets for `principal`, and for no other principal
    /// of the keytab. The KDC is not contacted.
    ///
    /// # Errors
    /// The keytab cannot be read, or has no key for the principal.
    pub fn for_acceptor(principal: &str, keytab: &str) -> Result<Self, GssError> {
        Self::acquire(Some(principal), ACCEPT, &[(c"keytab", &keytab_name(keytab)?)])
    }

    /// The tickets in `cache`. If it is empty, or half of their lifetime has passed, the library
    /// asks the KDC for new ones with the keytab.
    ///
    /// # Errors
    /// The keytab is unusable, or the KDC does not issue a ticket.
    pub fn from_keytab(
        principal: &str,
        keytab: &str,
        cache: &MemoryCache,
    ) -> Result<Self, GssError> {
        let name = keytab_name(keytab)?;
        let store = [(c"client_keytab", name.as_c_str()), (c"ccache", cache.0.as_c_str())];

        // For an unusable keytab the library only reports that the cache is empty.
        Self::acquire(Some(principal), INITIATE, &store)
            .map_err(|error| Self::for_acceptor(principal, keytab).err().unwrap_or(error))
    }

    /// The tickets that `kinit` has stored in the named cache, or in the user's default cache.
    ///
    /// # Errors
    /// The cache has no tickets of the principal.
    pub fn from_cache(principal: Option<&str>, cache: Option<&str>) -> Result<Self, GssError> {
        match cache {
            Some(cache) => Self::acquire(principal, INITIATE, &[(c"ccache", &c_string(cache)?)]),
            None => Self::acquire(principal, INITIATE, &[]),
        }
    }

    fn acquire(
        principal: Option<&str>,
        usage: c_int,
        store: &[(&CStr, &CStr)],
    ) -> Result<Self, GssError> {
        let name = match principal {
            Some(principal) => Name::import(principal, Oid::PRINCIPAL)?,
            None => Name::none(),
        };
        // Without this restriction an acceptor would also negotiate other mechanisms by SPNEGO.
        let mechanisms = OidSet { count: 1, elements: Oid::KERBEROS };

        let elements: Vec<_> = store
            .iter()
            .map(|(key, value)| KeyValue { key: key.as_ptr(), value: value.as_ptr() })
            .collect();
        let set = KeyValueSet { count: elements.len() as u32, elements: elements.as_ptr() };
        let store = (set.count > 0).then_some(&set);

        let mut credential = Self(null_mut());
        // SAFETY: The name, the sets and their strings outlive the call, which copies them.
        call(COMPLETE, |gss, minor| unsafe {
            (gss.gss_acquire_cred_from)(
                minor,
                name.0,
                INDEFINITE,
                &mechanisms,
                usage,
                store,
                &mut credential.0,
                null_mut(),
                null_mut(),
            )
        })?;
        Ok(credential)
    }
}

impl Drop for Credential {
    fn drop(&mut self) {
        // SAFETY: The handle is null or a live credential, and is not used again.
        release(|gss, minor| unsafe { (gss.gss_release_cred)(minor, &mut self.0) });
    }
}

/// A private ticket cache in this process's memory, which is initially empty.
#[derive(Debug)]
pub struct MemoryCache(CString);

impl Default for MemoryCache {
    fn default() -> Self {
        static NEXT: AtomicU64 = AtomicU64::new(0);

        let name = format!("MEMORY:headwater-{}", NEXT.fetch_add(1, Ordering::Relaxed));
        Self(CString::new(name).expect("the name has no NUL"))
    }
}

impl Drop for MemoryCache {
    fn drop(&mut self) {
        with_context(|krb5, context| {
            let mut cache = null_mut();
            // SAFETY: The context is live, and the cache is destroyed only if it was opened.
            unsafe {
                if (krb5.krb5_cc_resolve)(context, self.0.as_ptr(), &mut cache) == 0 {
                    (krb5.krb5_cc_destroy)(context, cache);
                }
            }
        });
    }
}

/// The `default_realm` of `krb5.conf`, if there is one.
#[must_use]
pub fn default_realm() -> Option<String> {
    with_context(|krb5, context| {
        let mut realm = null_mut();
        // SAFETY: The context is live. After a success `realm` is a C string until it is freed.
        unsafe {
            if (krb5.krb5_get_default_realm)(context, &mut realm) != 0 {
                return None;
            }
            let text = CStr::from_ptr(realm).to_string_lossy().into_owned();
            (krb5.krb5_free_default_realm)(context, realm);
            Some(text)
        }
    })?
}

/// Runs `work` with a `krb5_context`, unless the library or its configuration cannot be loaded.
fn with_context<T>(work: impl FnOnce(&Functions, Handle) -> T) -> Option<T> {
    let library = Library::get().ok()?;
    let mut context = null_mut();
    // SAFETY: The function has no preconditions.
    if unsafe { (library.krb5_init_context)(&mut context) } != 0 {
        return None;
    }

    let result = work(&library, context);
    // SAFETY: The context is live, and is not used again.
    unsafe { (library.krb5_free_context)(context) };
    Some(result)
}

/// The prefix keeps a colon in the path from selecting another type of keytab.
fn keytab_name(path: &str) -> Result<CString, GssError> {
    c_string(&format!("FILE:{path}"))
}

fn c_string(text: &str) -> Result<CString, GssError> {
    CString::new(text).map_err(|_| GssError::InvalidName)
}
