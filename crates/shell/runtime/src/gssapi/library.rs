//! Loads MIT Kerberos at run time, and declares the part of its C interface that Headwater calls
//! (RFC 2744, `gssapi_ext.h` and `krb5.h`).

use std::ffi::{CStr, c_char, c_int, c_void};
use std::ops::Deref;
use std::sync::{LazyLock, PoisonError, RwLock, RwLockReadGuard};
use std::time::Duration;

use super::error::GssError;

const FILE: &CStr = c"libgssapi_krb5.so.2";
/// How long an exiting process waits for calls in progress.
const EXIT_WAIT_MS: u32 = 200;

/// An opaque object of the library.
pub(super) type Handle = *mut c_void;

/// `gss_buffer_desc`.
#[repr(C)]
pub(super) struct Buffer {
    pub(super) length: usize,
    pub(super) value: *const u8,
}

impl Buffer {
    pub(super) fn of(bytes: &[u8]) -> Self {
        Self { length: bytes.len(), value: bytes.as_ptr() }
    }
}

/// `gss_OID_desc`.
#[repr(C)]
pub(super) struct Oid {
    length: u32,
    elements: *const u8,
}

impl Oid {
    /// The Kerberos V5 mechanism, 1.2.840.113554.1.2.2.
    pub(super) const KERBEROS: &Self = &Self::of(b"\x2a\x86\x48\x86\xf7\x12\x01\x02\x02");
    /// The type of names such as `kafka/host@REALM`, 1.2.840.113554.1.2.2.1.
    pub(super) const PRINCIPAL: &Self = &Self::of(b"\x2a\x86\x48\x86\xf7\x12\x01\x02\x02\x01");
    /// The type of names such as `kafka@host`, 1.2.840.113554.1.2.1.4.
    pub(super) const SERVICE: &Self = &Self::of(b"\x2a\x86\x48\x86\xf7\x12\x01\x02\x01\x04");

    const fn of(encoded: &'static [u8]) -> Self {
        Self { length: encoded.len() as u32, elements: encoded.as_ptr() }
    }
}

/// `gss_OID_set_desc`.
#[repr(C)]
pub(super) struct OidSet {
    pub(super) count: usize,
    pub(super) elements: *const Oid,
}

/// `gss_key_value_element_desc`.
#[repr(C)]
pub(super) struct KeyValue {
    pub(super) key: *const c_char,
    pub(super) value: *const c_char,
}

/// `gss_key_value_set_desc`.
#[repr(C)]
pub(super) struct KeyValueSet {
    pub(super) count: u32,
    pub(super) elements: *const KeyValue,
}

/// Declares [`Functions`], with one field for each C function.
macro_rules! functions {
    ($(fn $name:ident($($parameter:ident: $type:ty),* $(,)?) $(-> $result:ty)?;)*) => {
        pub(super) struct Functions {
            $(pub(super) $name: unsafe extern "C" fn($($parameter: $type),*) $(-> $result)?,)*
        }

        impl Functions {
            fn resolve(library: Handle) -> Option<Self> {
                Some(Self {
                    // SAFETY: The library is open, the name ends with NUL, and the type is that of
                    // the C declaration. A null pointer becomes `None`.
                    $($name: unsafe {
                        let name = concat!(stringify!($name), "\0");
                        std::mem::transmute::<
                            Handle,
                            Option<unsafe extern "C" fn($($type),*) $(-> $result)?>,
                        >(libc::dlsym(library, name.as_ptr().cast()))?
                    },)*
                })
            }
        }
    };
}

// Headwater passes null for each optional result, and those have raw pointer types.
functions! {
    fn gss_import_name(minor: &mut u32, text: &Buffer, kind: &Oid, name: &mut Handle) -> u32;
    fn gss_display_name(minor: &mut u32, name: Handle, text: &mut Buffer, kind: *mut Handle) -> u32;
    fn gss_release_name(minor: &mut u32, name: &mut Handle) -> u32;
    fn gss_release_buffer(minor: &mut u32, buffer: &mut Buffer) -> u32;
    fn gss_display_status(
        minor: &mut u32, status: u32, kind: c_int, mechanism: &Oid, next: &mut u32,
        text: &mut Buffer,
    ) -> u32;

    fn gss_acquire_cred_from(
        minor: &mut u32, name: Handle, lifetime: u32, mechanisms: &OidSet, usage: c_int,
        store: Option<&KeyValueSet>, credential: &mut Handle, actual_mechanisms: *mut Handle,
        actual_lifetime: *mut u32,
    ) -> u32;
    fn gss_release_cred(minor: &mut u32, credential: &mut Handle) -> u32;

    fn gss_init_sec_context(
        minor: &mut u32, credential: Handle, context: &mut Handle, target: Handle, mechanism: &Oid,
        flags: u32, lifetime: u32, bindings: Handle, input: &Buffer, actual_mechanism: *mut Handle,
        output: &mut Buffer, actual_flags: *mut u32, actual_lifetime: *mut u32,
    ) -> u32;
    fn gss_accept_sec_context(
        minor: &mut u32, context: &mut Handle, credential: Handle, input: &Buffer, bindings: Handle,
        client: &mut Handle, mechanism: *mut Handle, output: &mut Buffer, flags: *mut u32,
        lifetime: *mut u32, delegated: *mut Handle,
    ) -> u32;
    fn gss_delete_sec_context(minor: &mut u32, context: &mut Handle, output: *mut Buffer) -> u32;
    fn gss_wrap(
        minor: &mut u32, context: Handle, encrypts: c_int, quality: u32, input: &Buffer,
        is_encrypted: *mut c_int, output: &mut Buffer,
    ) -> u32;
    fn gss_unwrap(
        minor: &mut u32, context: Handle, input: &Buffer, output: &mut Buffer,
        is_encrypted: *mut c_int, quality: *mut u32,
    ) -> u32;

    fn krb5_init_context(context: &mut Handle) -> i32;
    fn krb5_free_context(context: Handle);
    fn krb5_get_default_realm(context: Handle, realm: &mut *mut c_char) -> i32;
    fn krb5_free_default_realm(context: Handle, realm: *mut c_char);
    fn krb5_cc_resolve(context: Handle, name: *const c_char, cache: &mut Handle) -> i32;
    fn krb5_cc_destroy(context: Handle, cache: Handle) -> i32;
}

static FUNCTIONS: LazyLock<Result<Functions, GssError>> = LazyLock::new(open);
/// Each call holds a read lock, and the exiting process takes the write lock.
static CALLS: RwLock<()> = RwLock::new(());

/// Access to the library for the duration of one operation.
pub(super) struct Library {
    functions: &'static Functions,
    _call: RwLockReadGuard<'static, ()>,
}

impl Library {
    /// Loads the library at the first call. It is never unloaded.
    pub(super) fn get() -> Result<Self, GssError> {
        let functions = FUNCTIONS.as_ref().map_err(Clone::clone)?;
        Ok(Self { functions, _call: CALLS.read().unwrap_or_else(PoisonError::into_inner) })
    }
}

impl Deref for Library {
    type Target = Functions;

    fn deref(&self) -> &Functions {
        self.functions
    }
}

fn open() -> Result<Functions, GssError> {
    // SAFETY: The name is a C string, and the library's initializers have no preconditions.
    let library = unsafe { libc::dlopen(FILE.as_ptr(), libc::RTLD_NOW | libc::RTLD_LOCAL) };
    if library.is_null() {
        return Err(loader_error());
    }
    let functions = Functions::resolve(library).ok_or_else(loader_error)?;

    // SAFETY: The handler neither unwinds nor exits.
    unsafe { libc::atexit(block_calls) };
    Ok(functions)
}

fn loader_error() -> GssError {
    // SAFETY: `dlerror` returns null, or a C string that lasts until this thread's next call.
    let reason = unsafe {
        let text = libc::dlerror();
        if text.is_null() { FILE } else { CStr::from_ptr(text) }
    };
    GssError::MissingLibrary { reason: reason.to_string_lossy().into_owned() }
}

/// Keeps other threads out of the library while the process exits. The library's finalizers destroy
/// its mutexes, after which a call would abort the process.
extern "C" fn block_calls() {
    for _ in 0..EXIT_WAIT_MS {
        if let Ok(exclusive) = CALLS.try_write() {
            std::mem::forget(exclusive);
            return;
        }
        std::thread::sleep(Duration::from_millis(1));
    }
}
