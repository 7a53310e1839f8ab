//! Lanes of a file of bases that wait for their first use, still compressed and unchecked (specification: ceremonies,
//! "Installed setups"). No caller gets their points before they have passed the check.

use super::{Kind, Srs, missing, unusable};
use crate::ceremony::{LaterLanes, POINT_BYTES};
use crate::domain::BLINDING;
use crate::error::{Error, Result};
use crate::store::{read_points, write_atomically};
use crate::task::Task;
use std::ops::Range;
use std::path::PathBuf;
use zkp_kernels::G1Affine;

impl Srs {
    /// Not `.bin`: those files are checked, and are sent to workers and to the nodes of a cluster.
    pub(super) fn packed_path(&self, kind: Kind, lanes: &Range<usize>) -> PathBuf {
        self.part(kind, lanes).0.with_extension("packed")
    }

    /// Whether these lanes wait to be unpacked.
    pub(super) fn is_packed(&self, kind: Kind, lanes: &Range<usize>) -> bool {
        let length = (lanes.len() * kind.points() * POINT_BYTES) as u64;
        let metadata = self.packed_path(kind, lanes).metadata();
        metadata.is_ok_and(|metadata| metadata.len() == length)
    }

    /// The files that a grid's first lanes lack, each with its lanes. The caller may store their encoded points there,
    /// lane by lane, which are checked on their first use.
    ///
    /// # Errors
    /// [`Error::Argument`] if the setup has no such grid.
    pub fn lacking(&self, depth: usize, lanes: usize) -> Result<Vec<(PathBuf, Range<usize>)>> {
        self.check_grid(depth, lanes)?;
        let kind = Kind::Grid(depth);
        let files = kind.files(self.key.shapes, lanes);
        // In this order, since another process may write the points and then delete the packed file.
        let lacking = files
            .filter(|lanes| !self.is_packed(kind, lanes) && !self.part(kind, lanes).0.exists());
        Ok(lacking
            .map(|lanes| (self.packed_path(kind, &lanes), lanes))
            .collect())
    }

    /// Stores the encoded points of one file of a grid, given lane by lane.
    pub(super) fn write_packed(
        &self,
        kind: Kind,
        lanes: &Range<usize>,
        encoded: &[[u8; POINT_BYTES]],
    ) -> Result<()> {
        let path = self.packed_path(kind, lanes);
        write_atomically(&path, &[encoded.as_flattened()], false).map_err(|e| unusable(&path, e))
    }

    /// Decodes and checks the points of one file of a grid. Wrong ones are deleted, so that the setup counts as
    /// damaged and can be installed again.
    ///
    /// # Errors
    /// [`Error::Rejected`] if they are wrong, [`Error::Setup`] if a file is unreadable, [`Error::Interrupted`].
    pub(super) fn unpack(
        &self,
        depth: usize,
        lanes: &Range<usize>,
        task: &Task,
    ) -> Result<Vec<G1Affine>> {
        let kind = Kind::Grid(depth);
        let path = self.packed_path(kind, lanes);
        let bytes = std::fs::read(&path).map_err(|e| unusable(&path, e))?;
        let later = LaterLanes {
            key: &self.key,
            depth,
            lanes: lanes.clone(),
        };
        let points = later.decode_and_check(bytes.as_chunks().0, &self.first_lane(depth)?, task);
        if matches!(points, Err(Error::Rejected(_))) {
            std::fs::remove_file(&path).map_err(|e| unusable(&path, e))?;
        }
        Ok(kind.in_order(&points?))
    }

    /// The checked points of lane 0.
    fn first_lane(&self, depth: usize) -> Result<Vec<G1Affine>> {
        let kind = Kind::Grid(depth);
        let lanes = kind.first_file(self.key.shapes);
        let (path, part) = self.part(kind, &lanes);
        let points = read_points(&path, &part).ok_or_else(|| missing(&path))?;
        let (data, blinding) = points.split_at(lanes.len() * (depth - BLINDING));
        Ok([&data[..depth - BLINDING], &blinding[..BLINDING]].concat())
    }
}
