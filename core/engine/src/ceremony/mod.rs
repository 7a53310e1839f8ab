//! Set-ups that several people make together, so that nobody knows the secret (specification: ceremonies).
//!
//! A ceremony is one file that goes from hand to hand. Whoever has it multiplies the secret `tau` by a number of their
//! own and forgets that number: all of them would have to work together to forge. At any time the file can be
//! installed as a set-up. Its verification key then names who took part, with proofs that any reader can check
//! without the file.

mod certificate;
mod lagrange;
mod powers;
mod ptau;
mod record;

pub use certificate::{members, Participants, Start};
pub use powers::Powers;
pub use ptau::read as read_ptau;
