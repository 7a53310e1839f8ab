//! Sums over the grid (step 3), and diagnostics for a witness that does not satisfy its program.

use super::evaluation::{
    Evaluation, Lane, Publics, Workspace, add_weighted, present, store, zeros,
};
use super::grid::{GridColumn, LaneReader};
use super::messages::{Key, Reply};
use super::shard::Shard;
use crate::error::{Error, Result};
use crate::eval::Root;
use crate::parallel::for_lanes;
use ark_ff::AdditiveGroup;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use zkp_kernels::{FieldBackend, Fr};

/// Lanes inside a mask. The mask is the same polynomial on each, so it can be multiplied in after they are summed.
/// That lowers the degree by one and saves a coset.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct MaskInterior {
    /// Number of the mask.
    pub mask: usize,
    /// Degree of the expressions without it.
    pub degree: usize,
}

struct State<P: FieldBackend> {
    workspace: Workspace<P>,
    reader: LaneReader<P>,
    columns: Vec<Lane<P>>,
    sums: Vec<Lane<P>>,
}

impl<P: FieldBackend> Shard<'_, P> {
    /// Nodes of all sums, with their masks and then without.
    pub fn sum_roots(&self) -> Vec<usize> {
        let sums = self.program.sums.iter();
        let terms = sums.clone().map(|s| s.term);
        terms.chain(sums.map(|s| s.expr)).collect()
    }

    /// Which of [`Shard::sum_roots`], whose degrees are given, are summed over the lane.
    pub fn roots_of_lane(&self, lane: usize, degrees: &[Option<usize>]) -> Vec<usize> {
        let sums = &self.program.sums;
        let root = |l: usize| match lane < self.program.publics[sums[l].mask].full_lanes() {
            true => sums.len() + l,
            false => l,
        };
        let roots = (0..sums.len()).map(root);
        roots.filter(|root| degrees[*root].is_some()).collect()
    }

    /// The accumulator for a root of [`Shard::sum_roots`], if that root omits its mask.
    pub fn inside(&self, root: &Root) -> Option<MaskInterior> {
        let sum = root.number.checked_sub(self.program.sums.len())?;
        Some(MaskInterior {
            mask: self.program.sums[sum].mask,
            degree: root.degree.max(1),
        })
    }

    /// The sums over the lanes, at each position of the depth axis.
    pub fn sum_on_grid(
        &self,
        grid: &[GridColumn],
        scalars: &[Option<Fr>],
        chis: &[Fr],
    ) -> Result<Reply> {
        let (backend, depth) = (self.backend, self.program.depth);
        let packs = depth / P::WIDTH;
        let mut out = Reply::default();
        if self.program.sums.is_empty() {
            return Ok(out);
        }
        let roots = self.sum_roots();
        let wanted = |lane: usize, degrees: &[Option<usize>]| self.roots_of_lane(lane, degrees);
        let publics = Publics::new(backend, self.program, scalars).by_lanes();
        let terms = Evaluation::new(backend, self.program, scalars, &roots, publics, wanted);
        let found = terms.all_segments().flat_map(|s| s.roots());
        let places: BTreeSet<Option<MaskInterior>> = found.map(|r| self.inside(r)).collect();
        let places: Vec<Option<MaskInterior>> = places.into_iter().collect();
        let new = || State::<P> {
            workspace: terms.workspace(),
            reader: self.lane_reader(),
            columns: vec![zeros::<P>(packs); grid.len()],
            sums: vec![zeros::<P>(packs); places.len()],
        };
        let states = for_lanes(0..self.lanes, new, |state, j| {
            let State {
                workspace,
                reader,
                columns,
                sums,
            } = state;
            let number = self.numbers[j];
            for k in terms.columns(number) {
                reader.read(&grid[*k], j, &mut columns[*k]);
            }
            terms.run(
                workspace,
                number,
                0..packs,
                columns,
                |root, block, values| {
                    if let Ok(place) = places.binary_search(&self.inside(root)) {
                        let chi = chis[root.number % self.program.sums.len()];
                        add_weighted(backend, &mut sums[place][block], values, chi);
                    }
                },
            );
            self.task.step(depth as u64)
        })?;
        for (i, place) in places.iter().enumerate() {
            let mut total = zeros::<P>(packs);
            for state in &states {
                backend.add_assign(&mut total, &state.sums[i]);
            }
            out.put(Key::Sums(*place), store(backend, &total));
        }
        Ok(out)
    }

    /// Fails with the first violated constraint and its place, if there is one.
    pub fn check_constraints(&self, grid: &[GridColumn], scalars: &[Option<Fr>]) -> Result<()> {
        let (backend, depth, data) = (self.backend, self.program.depth, self.grid.data());
        let packs = depth / P::WIDTH;
        let roots = &self.program.constraints;
        let publics = Publics::new(backend, self.program, scalars);
        let constraints =
            Evaluation::new(backend, self.program, scalars, roots, publics, |_, d| {
                present(d)
            });
        let mut workspace = constraints.workspace();
        let mut reader = self.lane_reader();
        let mut columns = vec![zeros::<P>(packs); grid.len()];
        for (own, &j) in self.numbers.iter().enumerate() {
            for (column, lane) in grid.iter().zip(&mut columns) {
                reader.read(column, own, lane);
            }
            let mut values = vec![zeros::<P>(packs); roots.len()];
            constraints.run(&mut workspace, j, 0..packs, &columns, |root, block, v| {
                values[root.number][block].copy_from_slice(v);
            });
            for (m, values) in values.iter().enumerate() {
                let mut cells = store(backend, values).into_iter().take(data);
                if let Some(i) = cells.position(|x| x != Fr::ZERO) {
                    return Err(Error::StatementFalse(format!(
                        "constraint {m} does not hold at lane {j}, position {i}"
                    )));
                }
            }
        }
        Ok(())
    }
}
