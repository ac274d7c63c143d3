//! Owners of the library's buffers and names, and the conversion of its status codes.

use std::ffi::c_int;
use std::ptr::{null, null_mut};

use super::error::GssError;
use super::library::{Buffer, Functions, Handle, Library, Oid};

/// `GSS_S_COMPLETE`.
pub(super) const COMPLETE: u32 = 0;
/// `GSS_S_CONTINUE_NEEDED`.
pub(super) const CONTINUE_NEEDED: u32 = 1;

/// `GSS_C_GSS_CODE`.
const MAJOR_STATUS: c_int = 1;
/// `GSS_C_MECH_CODE`.
const MINOR_STATUS: c_int = 2;
/// The library numbers a minor status of zero from here, so such a status has no message.
const SUBSTITUTE_STATUSES: std::ops::Range<u32> = 100_000..200_000;

/// Calls a function with the place for its minor status. Any major status but `expected` is an
/// error.
pub(super) fn call(
    expected: u32,
    function: impl FnOnce(&Functions, &mut u32) -> u32,
) -> Result<(), GssError> {
    let library = Library::get()?;
    let mut minor = 0;
    let major = function(&library, &mut minor);
    if major == expected {
        return Ok(());
    }

    // The library keeps the details of an error for each thread, so read them at once.
    let has_minor = minor != 0 && !SUBSTITUTE_STATUSES.contains(&minor);
    let (status, kind) = if has_minor { (minor, MINOR_STATUS) } else { (major, MAJOR_STATUS) };
    let mut text = Output::new();
    // SAFETY: All arguments are valid references.
    unsafe {
        (library.gss_display_status)(&mut 0, status, kind, Oid::KERBEROS, &mut 0, &mut text.0);
    }

    // The message can quote a name from an unverified ticket.
    let message = String::from_utf8_lossy(text.bytes()).replace(char::is_control, "");
    Err(GssError::Call { minor, message })
}

/// Frees an object. That fails only for a null handle, for which there is nothing to do.
pub(super) fn release(function: impl FnOnce(&Functions, &mut u32) -> u32) {
    if let Ok(library) = Library::get() {
        function(&library, &mut 0);
    }
}

/// A buffer that the library allocates.
pub(super) struct Output(pub(super) Buffer);

impl Output {
    pub(super) fn new() -> Self {
        Self(Buffer { length: 0, value: null() })
    }

    pub(super) fn bytes(&self) -> &[u8] {
        if self.0.value.is_null() {
            return &[];
        }
        // SAFETY: The library has allocated this many bytes, and they last until `drop`.
        unsafe { std::slice::from_raw_parts(self.0.value, self.0.length) }
    }
}

impl Drop for Output {
    fn drop(&mut self) {
        // SAFETY: The buffer is empty, or the library has allocated it.
        release(|gss, minor| unsafe { (gss.gss_release_buffer)(minor, &mut self.0) });
    }
}

/// The name of a principal, or `GSS_C_NO_NAME`.
#[derive(Debug)]
pub(super) struct Name(pub(super) Handle);

// SAFETY: A name has one owner, and is not bound to a thread.
unsafe impl Send for Name {}

impl Name {
    pub(super) fn none() -> Self {
        Self(null_mut())
    }

    pub(super) fn import(text: &str, kind: &Oid) -> Result<Self, GssError> {
        let mut name = Self::none();
        // SAFETY: `text` outlives the call, which copies it.
        call(COMPLETE, |gss, minor| unsafe {
            (gss.gss_import_name)(minor, &Buffer::of(text.as_bytes()), kind, &mut name.0)
        })?;
        Ok(name)
    }

    pub(super) fn display(&self) -> Result<Vec<u8>, GssError> {
        let mut text = Output::new();
        // SAFETY: The handle is a live name, or null, which the function refuses.
        call(COMPLETE, |gss, minor| unsafe {
            (gss.gss_display_name)(minor, self.0, &mut text.0, null_mut())
        })?;
        Ok(text.bytes().to_vec())
    }
}

impl Drop for Name {
    fn drop(&mut self) {
        // SAFETY: The handle is null or a live name, and is not used again.
        release(|gss, minor| unsafe { (gss.gss_release_name)(minor, &mut self.0) });
    }
}
