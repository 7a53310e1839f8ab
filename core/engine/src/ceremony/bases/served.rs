//! The bases of a setup, as a server sends them to its team (specification: ceremonies, "A server's setup").
//!
//! A client first gets the *first points*: all monomials and blinding points, and the first file of each grid. It asks
//! for later lanes when a table needs them. The key may be that of a development setup, since the check of the points
//! does not rely on a ceremony.

use super::{POINT_BYTES, SetupBases, decode_points};
use crate::ceremony::members;
use crate::encoding::g1_to_bytes;
use crate::error::{Error, Result};
use crate::key::VerificationKey;
use crate::srs::{Kind, Srs};
use crate::task::Task;
use rayon::prelude::*;
use std::ops::Range;
use std::path::Path;
use zkp_kernels::G1Affine;

/// The encoded first points of a setup.
///
/// # Errors
/// As [`Srs::grid`].
pub fn first_points(srs: &Srs, task: &Task) -> Result<Vec<u8>> {
    let shapes = srs.key().shapes;
    let mut bytes = Vec::new();
    for kind in Kind::all(shapes) {
        bytes.extend(encode(&srs.by_lane(
            kind,
            kind.served_first(shapes),
            task,
        )?));
    }
    Ok(bytes)
}

/// The encoded points of some lanes of a grid, lane by lane. They must lie in one of its files.
///
/// # Errors
/// As [`Srs::grid`], and [`Error::Argument`] for other lanes.
pub fn lane_points(srs: &Srs, depth: usize, lanes: Range<usize>, task: &Task) -> Result<Vec<u8>> {
    Ok(encode(&srs.some_lanes(depth, lanes, task)?))
}

/// Checks the [`first_points`] of a key, and installs them in a subfolder named after the setup's id.
///
/// # Errors
/// [`Error::Rejected`] if they are wrong, [`Error::Argument`] for a malformed key, [`Error::Setup`] if the folder
/// cannot be written, [`Error::Interrupted`].
pub fn install_first_points(key: &[u8], bytes: &[u8], folder: &Path, task: &Task) -> Result<Srs> {
    let key = VerificationKey::parse(key)?;
    members(&key)?;
    let damaged = || Error::Rejected("the first points of the set-up are damaged".into());
    let shapes = key.shapes;
    let counts = Kind::all(shapes).map(|kind| kind.served_first(shapes) * kind.points());
    if bytes.len() != counts.sum::<usize>() * POINT_BYTES {
        return Err(damaged());
    }
    let encoded = bytes.as_chunks().0;
    task.expect(encoded.len() as u64);
    let bases = SetupBases {
        points: decode_points(encoded, task, &damaged)?,
        key,
        lanes: Kind::Grid(shapes.deepest()).served_first(shapes),
        is_served: true,
        is_own: false,
    };
    bases.check_points(task)?;
    Srs::install_bases(&folder.join(bases.key.hex_id()), &bases, &[], task)
}

fn encode(points: &[G1Affine]) -> Vec<u8> {
    let encoded: Vec<_> = points.par_iter().map(g1_to_bytes).collect();
    encoded.into_flattened()
}
