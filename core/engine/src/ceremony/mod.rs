//! Multi-party trusted setup (specification: ceremonies).
//!
//! A ceremony is one file that the participants pass on. Each multiplies the secret `tau` by a random factor and
//! discards that factor, so forging a proof needs all of them to collude. The file can be installed as a setup after
//! any contribution. Its verification key then lists the participants, with proofs that can be checked without the
//! file.

mod bases;
mod certificate;
mod powers;
mod ptau;
mod record;

pub(crate) use bases::{LaterLanes, POINT_BYTES};
pub use bases::{SetupBases, first_points, install_first_points, lane_points};
pub use certificate::{Participants, Start, members};
pub use powers::Powers;
pub use ptau::read as read_ptau;
