//! A setup restricted to some lanes, for one shard of a distributed proof.

use super::{Grid, Kind, Srs, apart, missing, sort_cells};
use crate::domain::BLINDING;
use crate::error::{Result, argument};
use crate::fixed_base::multiples;
use crate::key::VerificationKey;
use crate::store::read_some_points;
use crate::task::Task;
use std::ops::Range;
use std::path::PathBuf;
use zeroize::Zeroizing;
use zkp_kernels::{Bases, G1Affine};

impl Srs {
    /// The same setup, whose grids consist of these lanes alone. It reads their points from existing files, and has
    /// no trapdoor. Commitments and shards under it take the rows in those lanes, one lane after the other.
    ///
    /// # Errors
    /// [`crate::Error::Argument`] unless the lanes are ascending, and the setup has them.
    pub fn restricted(&self, lanes: Vec<usize>) -> Result<Self> {
        let known = lanes
            .last()
            .is_some_and(|last| *last < self.key.shapes.lanes);
        if !known || !lanes.is_sorted_by(|a, b| a < b) {
            return argument("the lanes of a shard must be ascending lanes of the setup");
        }
        let mut srs = Self::new(
            VerificationKey::parse(self.key.bytes())?,
            self.folder.clone(),
            None,
        );
        srs.only = Some(lanes);
        Ok(srs)
    }

    /// The numbers of its lanes below `end`.
    pub(crate) fn lanes_below(&self, end: usize) -> Vec<usize> {
        match &self.only {
            Some(only) => only[..only.partition_point(|j| *j < end)].to_vec(),
            None => (0..end).collect(),
        }
    }

    /// The files with the points of a grid's first lanes, each with its lanes. Missing files are generated,
    /// and no points are kept in memory.
    ///
    /// # Errors
    /// As [`Srs::grid`].
    pub fn grid_files(
        &self,
        depth: usize,
        lanes: usize,
        task: &Task,
    ) -> Result<Vec<(PathBuf, Range<usize>)>> {
        self.check_grid(depth, lanes)?;
        let kind = Kind::Grid(depth);
        let files = kind.files(self.key.shapes, lanes);
        let files: Vec<_> = files
            .map(|lanes| (self.part(kind, &lanes).0, lanes))
            .collect();
        let absent: Vec<_> = files.iter().filter(|(path, _)| !path.exists()).collect();
        task.expect(absent.iter().map(|(_, lanes)| self.work(kind, lanes)).sum());
        for (_, lanes) in absent {
            apart(|| self.points_of_file(kind, lanes, self.work(kind, lanes), task))?;
        }
        Ok(files)
    }

    /// The points of some lanes of one file of a grid, lane by lane. A development setup computes only these.
    pub(crate) fn some_lanes(
        &self,
        depth: usize,
        wanted: Range<usize>,
        task: &Task,
    ) -> Result<Vec<G1Affine>> {
        self.check_grid(depth, wanted.end)?;
        let kind = Kind::Grid(depth);
        let file = kind.files(self.key.shapes, wanted.end).last();
        let Some(file) = file.filter(|file| !wanted.is_empty() && file.start <= wanted.start)
        else {
            return argument("the lanes must lie in one file of the grid");
        };
        if let Some(tau) = self.tau {
            task.expect((wanted.len() * depth) as u64);
            let scalars = Zeroizing::new(kind.scalars(tau, wanted));
            return Ok(kind.by_lane(multiples(&scalars, task)?));
        }
        self.grid_files(depth, wanted.end, task)?;
        let (path, part) = self.part(kind, &file);
        let is_wanted = |point| wanted.contains(&(file.start + lane_of(point, file.len(), depth)));
        let points = read_some_points(&path, &part, is_wanted).ok_or_else(|| missing(&path))?;
        Ok(kind.by_lane(points))
    }

    /// The grid of the first `count` of some lanes.
    pub(super) fn restricted_grid(
        &self,
        depth: usize,
        only: &[usize],
        count: usize,
    ) -> Result<Grid> {
        let Some(only @ [.., last]) = only.get(..count.max(1)) else {
            return argument("the shard has more rows than its lanes hold");
        };
        let (kind, width) = (Kind::Grid(depth), depth - BLINDING);
        let (mut data, mut blinding) = (Vec::with_capacity(only.len() * width), Vec::new());
        for lanes in kind.files(self.key.shapes, last + 1) {
            let wanted: Vec<bool> = lanes
                .clone()
                .map(|j| only.binary_search(&j).is_ok())
                .collect();
            if !wanted.contains(&true) {
                continue;
            }
            let (path, part) = self.part(kind, &lanes);
            let points = read_some_points(&path, &part, |point| {
                wanted[lane_of(point, lanes.len(), depth)]
            });
            sort_cells(
                &points.ok_or_else(|| missing(&path))?,
                depth,
                &mut data,
                &mut blinding,
            );
        }
        let (bases, blinding) = (Bases::new(&data), Bases::new(&blinding));
        Ok(Grid {
            depth,
            bases,
            blinding,
        })
    }
}

/// The lane of a point in a file with this many lanes of a grid.
fn lane_of(point: usize, lanes: usize, depth: usize) -> usize {
    let width = depth - BLINDING;
    match point.checked_sub(lanes * width) {
        Some(blinding) => blinding / BLINDING,
        None => point / width,
    }
}
