//! Schema GUIDs: content hashes that identify a schema the same way in every registry.

use md5::{Digest, Md5};

/// Confluent's GUID of a schema: the MD5 of its stored text, of its references (name, subject,
/// version) and of `extra`, which is the encoded metadata and rule set. It is printed as a UUID
/// with no bits changed.
pub fn guid(canonical: &str, references: &[(&str, &str, i32)], extra: &[u8]) -> [u8; 16] {
    let mut hash = Md5::new_with_prefix(canonical);
    for (name, subject, version) in references {
        hash.update(name);
        hash.update(subject);
        hash.update(version.to_be_bytes());
    }
    hash.chain_update(extra).finalize().into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn references_are_hashed_as_confluent_does() {
        let recorded = 0x9cab12d1_6020_d501_c593_995cb6112f91_u128.to_be_bytes();
        assert_eq!(guid(r#"["I","O"]"#, &[("I", "inner", 1), ("O", "outer", 1)], &[]), recorded);
    }
}
