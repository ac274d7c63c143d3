//! Reads and writes DER (ASN.1) elements.

pub(crate) const INTEGER: u8 = 0x02;
pub(crate) const BIT_STRING: u8 = 0x03;
pub(crate) const OCTET_STRING: u8 = 0x04;
pub(crate) const OBJECT_IDENTIFIER: u8 = 0x06;
pub(crate) const SEQUENCE: u8 = 0x30;
pub(crate) const SET: u8 = 0x31;

/// One DER-encoded ASN.1 element: its tag, its content and its complete encoding.
pub(crate) struct Element<'a> {
    pub(crate) tag: u8,
    pub(crate) content: &'a [u8],
    /// The whole encoding, including tag and length.
    pub(crate) whole: &'a [u8],
}

impl<'a> Element<'a> {
    /// Consumes the next DER element; `None` if it is malformed or its tag is not `tag`.
    pub(crate) fn read(bytes: &mut &'a [u8], tag: u8) -> Option<Self> {
        Self::read_any(bytes).filter(|element| element.tag == tag)
    }

    pub(crate) fn read_any(bytes: &mut &'a [u8]) -> Option<Self> {
        let all = *bytes;
        let (tag, rest) = all.split_first()?;
        let (first, rest) = rest.split_first()?;
        let (length, rest) = match first {
            0..=0x7f => (usize::from(*first), rest),
            0x81..=0x83 => {
                let (length, rest) = rest.split_at_checked(usize::from(first & 0x7f))?;
                (length.iter().fold(0, |length, byte| length << 8 | usize::from(*byte)), rest)
            }
            _ => return None,
        };
        let (content, rest) = rest.split_at_checked(length)?;
        *bytes = rest;
        Some(Self { tag: *tag, content, whole: &all[..all.len() - rest.len()] })
    }
}

/// Encodes a DER element whose content is the concatenation of `parts`.
pub(crate) fn element(tag: u8, parts: &[&[u8]]) -> Vec<u8> {
    let content = parts.concat();
    let length = content.len().to_be_bytes();
    let mut bytes = vec![tag];
    if content.len() < 0x80 {
        bytes.push(length[length.len() - 1]);
    } else {
        let zeros = length.iter().take_while(|byte| **byte == 0).count();
        bytes.push(0x80 | (length.len() - zeros) as u8);
        bytes.extend_from_slice(&length[zeros..]);
    }
    bytes.extend_from_slice(&content);
    bytes
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn elements_round_trip() {
        for len in [0, 1, 127, 128, 255, 256, 70_000] {
            let first = vec![7; len / 2];
            let second = vec![8; len - len / 2];
            let bytes = element(SEQUENCE, &[&first, &second]);
            let mut rest = &bytes[..];
            let read = Element::read(&mut rest, SEQUENCE).expect("an element");
            assert!(read.content == [first, second].concat() && rest.is_empty(), "{len}");
        }
    }
}
