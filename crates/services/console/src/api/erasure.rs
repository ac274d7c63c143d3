//! The erasure of a key in a topic with key versions. The key is in the body, so that no log of
//! requests has it.
//!
//! | Route | Request | Response |
//! | --- | --- | --- |
//! | `POST /topics/{topic}/erasure-preview` | [`KeyToErase`]; changes nothing | [`ErasurePreview`] |
//! | `POST /topics/{topic}/erasure` | [`EraseKey`]; `conflict` if the key has changed | [`Erasure`] |

use serde::{Deserialize, Serialize};

use super::Int64;

#[derive(Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct KeyToErase {
    /// The key's bytes in Base64.
    pub key: String,
}

#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct ErasurePreview {
    pub version: Int64,
    /// What would be erased, such as `3 records`; `null` if the key is erased already.
    pub amount: Option<String>,
    /// The copies that the erasure does not reach, each as a sentence.
    pub unreached: Vec<String>,
}

#[derive(Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct EraseKey {
    /// The key's bytes in Base64.
    pub key: String,
    /// The version in the preview.
    pub version: Int64,
}

/// An erasure whose records are hidden. Repeating its request returns its present state.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Erasure {
    /// What this request has erased, such as `3 records`; `null` if the key was erased already.
    pub amount: Option<String>,
    /// Whether all replicas have removed the bytes.
    pub is_complete: bool,
    /// Sentences that say so, or name the brokers that have not.
    pub progress: String,
}
