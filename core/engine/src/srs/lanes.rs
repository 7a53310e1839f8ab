//! A setup restricted to some lanes, for one shard of a distributed proof.

use super::{Grid, Kind, Srs, apart, missing, sort_cells};
use crate::domain::BLINDING;
use crate::error::{Result, argument};
use crate::key::VerificationKey;
use crate::store::read_some_points;
use crate::task::Task;
use std::ops::Range;
use std::path::PathBuf;
use zkp_kernels::Bases;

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
            let lane_of = |point: usize| match point.checked_sub(lanes.len() * width) {
                Some(blinding) => blinding / BLINDING,
                None => point / width,
            };
            let (path, part) = self.part(kind, &lanes);
            let points = read_some_points(&path, &part, |point| wanted[lane_of(point)]);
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
