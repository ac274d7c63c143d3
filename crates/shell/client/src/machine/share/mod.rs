//! The rules of a share consumer (KIP-932): its membership, and its share session with each
//! partition leader.

mod member;
mod session;

pub(crate) use member::ShareMember;
pub(crate) use session::{Acknowledgements, Run, SessionRequest, ShareSession, gaps, kind};
