//! The bases of a setup, as an agreement carries them (specification: ceremonies, "The file of bases").
//!
//! A recipient checks them with a few pairings, and needs no FFT. Unlike powers, they take no further contribution.

mod check;
mod generate;
mod served;
#[cfg(test)]
mod tests;

pub(crate) use check::LaterLanes;
pub use served::{first_points, install_first_points, lane_points};

use crate::encoding::{g1_to_bytes, points_from_bytes};
use crate::error::{Error, Result, argument};
use crate::key::{Shapes, VerificationKey};
use crate::srs::{Kind, Srs, unusable};
use crate::store::write_atomically;
use crate::task::Task;
use rayon::prelude::*;
use std::path::Path;
use zkp_kernels::G1Affine;
use zkp_kernels::affine::BATCH;

const MAGIC: &[u8; 16] = b"zkp-grid-bas/1\0\0";
pub(crate) const POINT_BYTES: usize = 32;
const DAMAGED: &str = "it is damaged, or it is no file of bases";

/// A verification key with the points that a prover needs. Nothing is trusted before [`SetupBases::check`].
pub struct SetupBases {
    key: VerificationKey,
    /// The lanes of the deepest grid.
    lanes: usize,
    /// Each kind, lane by lane.
    points: Vec<G1Affine>,
    /// Of the other grids, too, it has only the first file.
    is_served: bool,
    /// This process computed the points from their secret, so they need no check.
    is_own: bool,
}

impl SetupBases {
    /// The bases of an installed setup, with this many lanes of its deepest grid.
    ///
    /// # Errors
    /// As [`Srs::grid`].
    pub fn of(srs: &Srs, lanes: usize, task: &Task) -> Result<Self> {
        let key = VerificationKey::parse(srs.key().bytes())?;
        let shapes = key.shapes;
        check_lanes(shapes, lanes)?;
        let mut points = Vec::with_capacity(point_count(shapes, lanes));
        for kind in Kind::all(shapes) {
            points.extend(srs.by_lane(kind, kind.held(shapes, lanes), task)?);
        }
        Ok(SetupBases {
            key,
            lanes,
            points,
            is_served: false,
            is_own: false,
        })
    }

    /// The verification key.
    pub fn key(&self) -> &VerificationKey {
        &self.key
    }

    /// The number of lanes of the deepest grid.
    pub fn lanes(&self) -> usize {
        self.lanes
    }

    /// How many lanes of a kind it has.
    pub(crate) fn held(&self, kind: Kind) -> usize {
        if self.is_served {
            return kind.served_first(self.key.shapes);
        }
        kind.held(self.key.shapes, self.lanes)
    }

    /// The points of a kind, lane by lane.
    pub(crate) fn points_of(&self, kind: Kind) -> &[G1Affine] {
        let shapes = self.key.shapes;
        let count = |kind: Kind| self.held(kind) * kind.points();
        let earlier = Kind::all(shapes).take_while(|other| *other != kind);
        let start: usize = earlier.map(count).sum();
        &self.points[start..start + count(kind)]
    }

    /// Checks the bases unless they were just generated, and then installs them in a subfolder named after the setup's id.
    ///
    /// # Errors
    /// Those of [`SetupBases::check`], and [`crate::Error::Setup`] if the folder cannot be written.
    pub fn install(&self, folder: &Path, task: &Task) -> Result<Srs> {
        if !self.is_own {
            self.check(task)?;
        }
        Srs::install_bases(&folder.join(self.key.hex_id()), self, &[], task)
    }

    /// As [`SetupBases::read`] and [`SetupBases::install`], for the first lanes of the deepest grid. The others are
    /// stored as they are, and are decoded and checked when they are first needed.
    ///
    /// # Errors
    /// Those of both.
    pub fn install_file(path: &Path, folder: &Path, task: &Task) -> Result<Srs> {
        let bytes = std::fs::read(path).map_err(|e| unusable(path, e))?;
        let (key, _, encoded) = split(&bytes).ok_or_else(|| unusable(path, DAMAGED))?;
        let lanes = Kind::Grid(key.shapes.deepest()).first_file(key.shapes).end;
        let (first, later) = encoded.split_at(point_count(key.shapes, lanes));
        let bases = Self::decode(path, key, lanes, first, task)?;
        bases.check(task)?;
        Srs::install_bases(&folder.join(bases.key.hex_id()), &bases, later, task)
    }

    /// Writes the bases to a file atomically.
    ///
    /// # Errors
    /// [`crate::Error::Setup`] if that fails.
    pub fn write(&self, path: &Path) -> Result<()> {
        let key = self.key.bytes();
        let points: Vec<_> = self.points.par_iter().map(g1_to_bytes).collect();
        let parts: [&[u8]; 5] = [
            MAGIC,
            &(self.lanes as u32).to_be_bytes(),
            &(key.len() as u32).to_be_bytes(),
            key,
            points.as_flattened(),
        ];
        write_atomically(path, &parts, false).map_err(|e| unusable(path, e))
    }

    /// Reads what [`SetupBases::write`] wrote, and checks only that the points are on the curve.
    ///
    /// # Errors
    /// [`crate::Error::Setup`] if the file is unreadable or malformed, [`crate::Error::Interrupted`].
    pub fn read(path: &Path, task: &Task) -> Result<Self> {
        let bytes = std::fs::read(path).map_err(|e| unusable(path, e))?;
        let (key, lanes, encoded) = split(&bytes).ok_or_else(|| unusable(path, DAMAGED))?;
        Self::decode(path, key, lanes, encoded, task)
    }

    fn decode(
        path: &Path,
        key: VerificationKey,
        lanes: usize,
        encoded: &[[u8; POINT_BYTES]],
        task: &Task,
    ) -> Result<Self> {
        task.expect(encoded.len() as u64);
        let points = decode_points(encoded, task, &|| unusable(path, DAMAGED))?;
        Ok(SetupBases {
            key,
            lanes,
            points,
            is_served: false,
            is_own: false,
        })
    }
}

/// Decodes points, with one unit of progress for each. `damaged` gives the error for one that is not on the curve.
fn decode_points(
    encoded: &[[u8; POINT_BYTES]],
    task: &Task,
    damaged: &(dyn Fn() -> Error + Sync),
) -> Result<Vec<G1Affine>> {
    let mut points = vec![G1Affine::identity(); encoded.len()];
    let batches = points.par_chunks_mut(BATCH).zip(encoded.par_chunks(BATCH));
    batches.try_for_each(|(points, encoded)| {
        for (point, decoded) in points.iter_mut().zip(points_from_bytes(encoded)) {
            *point = decoded.ok_or_else(damaged)?;
        }
        task.step(points.len() as u64)
    })?;
    Ok(points)
}

/// The key, the lanes and the encoded points of a file.
fn split(bytes: &[u8]) -> Option<(VerificationKey, usize, &[[u8; POINT_BYTES]])> {
    let (lanes, rest) = bytes.strip_prefix(MAGIC)?.split_first_chunk()?;
    let (key_length, rest) = rest.split_first_chunk()?;
    let (key, rest) = rest.split_at_checked(u32::from_be_bytes(*key_length) as usize)?;
    let key = VerificationKey::parse(key).ok()?;
    let lanes = u32::from_be_bytes(*lanes) as usize;
    check_lanes(key.shapes, lanes).ok()?;
    let (points, extra) = rest.as_chunks();
    let is_complete = extra.is_empty() && points.len() == point_count(key.shapes, lanes);
    is_complete.then_some((key, lanes, points))
}

/// The lanes must end where a file of the installed grid ends.
fn check_lanes(shapes: Shapes, lanes: usize) -> Result<()> {
    let mut files = Kind::Grid(shapes.deepest()).files(shapes, shapes.lanes);
    if files.any(|file| file.end == lanes) {
        return Ok(());
    }
    argument("no file of bases has this number of lanes")
}

fn point_count(shapes: Shapes, lanes: usize) -> usize {
    let counts = Kind::all(shapes).map(|kind| kind.held(shapes, lanes) * kind.points());
    counts.sum()
}
