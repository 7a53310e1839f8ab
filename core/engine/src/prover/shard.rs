//! The part of the prover that reads cells: those of some lanes, or of all.
//!
//! A shard stores its lanes one after the other, so its columns and bases look like those of a smaller table. A lane's
//! index is its place in the shard; only public columns and lane weights need its number in the grid.

use super::Witness;
use super::cosets::coset_passes;
use super::lookups::Lookups;
use super::randomness::Randomness;
use crate::commit::units;
use crate::error::{Result, argument};
use crate::openings::Domains;
use crate::program::{Extent, Program};
use crate::srs::{Grid, Srs};
use crate::task::Task;
use std::sync::Arc;
use zkp_kernels::{FieldBackend, Scalars};

pub struct Shard<'a, P> {
    pub backend: P,
    pub program: &'a Program,
    /// The numbers of its lanes in the grid, ascending. Lanes in which all cells are zero are left out.
    pub numbers: Vec<usize>,
    /// How many lanes it has.
    pub lanes: usize,
    pub task: &'a Task,
    pub domains: Domains,
    pub grid: Arc<Grid>,
    pub srs_id: [u8; 32],
    pub secrets: Randomness,
}

impl<'a, P: FieldBackend> Shard<'a, P> {
    /// The shard of the lanes that the setup was restricted to.
    pub fn new(backend: P, srs: &Srs, program: &'a Program, task: &'a Task) -> Result<Self> {
        let numbers = srs.lanes_below(program.lanes_in_use());
        if numbers.is_empty() {
            return argument("the shard has no lane that the program uses");
        }
        Ok(Shard {
            backend,
            program,
            lanes: numbers.len(),
            task,
            domains: Domains::new(program),
            grid: srs.grid(program.depth, numbers.len(), task)?,
            numbers,
            srs_id: *srs.id(),
            secrets: Randomness::new()?,
        })
    }

    /// How many of its lanes have a number below `end`.
    pub fn lanes_below(&self, end: usize) -> usize {
        self.numbers.partition_point(|j| *j < end)
    }

    /// The rows of a column that lie in its lanes.
    pub fn own_rows(&self, extent: Extent) -> Extent {
        let rows = match self.lanes_below(extent.lanes()).checked_sub(1) {
            Some(full) => full * extent.data() + extent.rows_of_lane(self.numbers[full]).len(),
            None => 0,
        };
        Extent { rows, ..extent }
    }

    /// Refuses a witness that does not have the shard's rows of every column.
    pub fn check(&self, witness: &Witness) -> Result<()> {
        let program = self.program;
        let n = program.commitments.len();
        let seeds = if self.numbers[0] == 0 { n } else { 0 };
        if [
            witness.columns.len(),
            witness.labels.len(),
            witness.seeds.len(),
        ] != [n, n, seeds]
        {
            return argument(format!(
                "the program needs {n} columns, each with label and seed"
            ));
        }
        if witness.aux.len() != program.aux.len() {
            return argument(format!(
                "the program needs {} aux columns",
                program.aux.len()
            ));
        }
        let columns = witness
            .columns
            .iter()
            .zip(&program.commitments)
            .map(|p| ("column", p));
        let aux = witness
            .aux
            .iter()
            .zip(&program.aux)
            .map(|p| ("aux column", p));
        for (what, (column, extent)) in columns.chain(aux) {
            let rows = self.own_rows(*extent).rows;
            if column.rows() != rows {
                return argument(format!(
                    "{what} of {} rows where the program has {rows}",
                    column.rows()
                ));
            }
        }
        Ok(())
    }

    /// Adds the work of all steps to the task's progress total.
    pub fn announce(&self, witness: &Witness) {
        let (program, data) = (self.program, self.grid.data());
        let aux = witness
            .aux
            .iter()
            .zip(&program.aux)
            .map(|(column, extent)| {
                let extent = self.own_rows(*extent);
                let terms = match extent.depth == program.depth {
                    true => extent.rows,
                    false => extent.rows.div_ceil(extent.data()) * data,
                };
                terms as u64 * column.cells.units()
            });
        let full_msm = self.cells_in_use() as u64 * units(&Scalars::Field(&[]));
        let last_msm = match self.uses_depth_sums(witness) {
            true => self.missing_depth_sums(witness),
            false => full_msm,
        };
        let cells = self.cells_in_use();
        let lookups = |helper: &Vec<_>| Lookups::of(program, helper, cells).map(|l| l.units(cells));
        let lookups: Vec<u64> = program.helpers.iter().filter_map(lookups).collect();
        let others = program.helpers.len() - lookups.len();
        // Helpers, sums, the cosets, the fold and its quotient.
        let passes = lookups.len() + others.min(1) + program.sums.len().min(1) + 2;
        let passes =
            (passes as u64 + coset_passes(program) as u64) * (program.depth * self.lanes) as u64;
        let helpers = full_msm * others as u64 + lookups.iter().sum::<u64>();
        let msms = aux.sum::<u64>() + helpers + last_msm;
        self.task.expect(msms + passes);
    }

    /// Data cells of the lanes that hold rows.
    pub fn cells_in_use(&self) -> usize {
        self.lanes * self.grid.data()
    }
}
