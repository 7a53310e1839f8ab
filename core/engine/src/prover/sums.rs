//! Sums over the grid (step 3), and diagnostics for a witness that does not satisfy its program.

use super::evaluation::{
    add_weighted, present, store, zeros, Evaluation, Lane, Publics, Workspace,
};
use super::grid::{GridColumn, LaneReader};
use super::Prover;
use crate::domain::Cosets;
use crate::error::Result;
use crate::eval::Root;
use crate::parallel::for_lanes;
use ark_ff::{AdditiveGroup, Field};
use std::collections::{BTreeMap, BTreeSet};
use zkp_kernels::{FieldBackend, Fr, Portable};

/// Lanes inside a mask. The mask is the same polynomial on each, so it can be multiplied in after they are summed.
/// That lowers the degree by one and saves a coset.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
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

/// The sums over the lanes, at each position of the depth axis.
pub struct GridSums {
    /// `G_T`, where masks hide the blinding cells.
    pub values: Vec<Fr>,
    /// The share of the lanes inside masks, without the masks as factors.
    pub inside: BTreeMap<MaskInterior, Vec<Fr>>,
}

impl<P: FieldBackend> Prover<'_, P> {
    /// Nodes of all sums, with their masks and then without.
    pub fn sum_roots(&self) -> Vec<usize> {
        let sums = self.program.sums.iter();
        let terms = sums.clone().map(|s| s.term);
        terms.chain(sums.map(|s| s.expr)).collect()
    }

    /// Which of [`Prover::sum_roots`], whose degrees are given, are summed over the lane.
    pub fn roots_of_lane(&self, lane: usize, degrees: &[Option<usize>]) -> Vec<usize> {
        let sums = &self.program.sums;
        let root = |l: usize| match lane < self.program.publics[sums[l].mask].full_lanes() {
            true => sums.len() + l,
            false => l,
        };
        let roots = (0..sums.len()).map(root);
        roots.filter(|root| degrees[*root].is_some()).collect()
    }

    /// The accumulator for a root of [`Prover::sum_roots`], if that root omits its mask.
    pub fn inside(&self, root: &Root) -> Option<MaskInterior> {
        let sum = root.number.checked_sub(self.program.sums.len())?;
        Some(MaskInterior {
            mask: self.program.sums[sum].mask,
            degree: root.degree.max(1),
        })
    }

    /// The values of a mask on the lanes inside it.
    fn inside_mask(&self, mask: usize) -> Vec<Fr> {
        let ones = self.program.publics[mask].extent.data();
        let cells = (0..self.program.depth).map(|i| Fr::from(i < ones));
        cells.collect()
    }

    /// Adds the product of a mask (as it is on the lanes inside it) and a polynomial to values on some cosets. The
    /// polynomial is given by its values on the axis, and on as many cosets as its degree needs.
    pub fn add_inside(
        &self,
        cosets: &Cosets,
        mask: usize,
        values: Vec<&[Fr]>,
        on_cosets: &mut [Vec<Fr>],
    ) {
        let domain = &self.domains.depth;
        let with_axis = |of: &[Fr]| [&[Fr::ONE], of].concat();
        let polynomial = Cosets {
            shifts: with_axis(&cosets.shifts),
            kappas: with_axis(&cosets.kappas),
        };
        let values = values.into_iter().map(<[Fr]>::to_vec).collect();
        let polynomial = polynomial.interpolate(domain, values);
        let mask = domain.interpolate(self.inside_mask(mask));
        for (out, (shift, kappa)) in on_cosets
            .iter_mut()
            .zip(cosets.shifts.iter().zip(&cosets.kappas))
        {
            // Modulo Z^A - kappa.
            let mut low = vec![Fr::ZERO; domain.size];
            for part in polynomial.chunks_exact(domain.size).rev() {
                Portable.scale(&mut low, *kappa);
                Portable.add_assign(&mut low, part);
            }
            let low = domain.evaluate(&low, *shift);
            let mask = domain.evaluate(&mask, *shift);
            Portable.add_mul(out, &low, &mask);
        }
    }

    /// `G_T` on the depth axis.
    pub fn sum_on_grid(
        &self,
        grid: &[GridColumn],
        scalars: &[Option<Fr>],
        chis: &[Fr],
    ) -> Result<GridSums> {
        let (backend, depth) = (self.backend, self.program.depth);
        let packs = depth / P::WIDTH;
        let mut out = GridSums {
            values: vec![Fr::ZERO; depth],
            inside: BTreeMap::new(),
        };
        if self.program.sums.is_empty() {
            return Ok(out);
        }
        let roots = self.sum_roots();
        let wanted = |lane: usize, degrees: &[Option<usize>]| self.roots_of_lane(lane, degrees);
        let publics = Publics::new(backend, self.program).by_lanes();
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
            for k in terms.columns(j) {
                reader.read(&grid[*k], j, &mut columns[*k]);
            }
            terms.run(workspace, j, 0..packs, columns, |root, block, values| {
                if let Ok(place) = places.binary_search(&self.inside(root)) {
                    let chi = chis[root.number % self.program.sums.len()];
                    add_weighted(backend, &mut sums[place][block], values, chi);
                }
            });
            self.task.step(depth as u64)
        })?;
        for (i, place) in places.iter().enumerate() {
            let mut total = zeros::<P>(packs);
            for state in &states {
                backend.add_assign(&mut total, &state.sums[i]);
            }
            let mut total = store(backend, &total);
            if let Some(inside) = place {
                out.inside.insert(*inside, total.clone());
                Portable.mul_assign(&mut total, &self.inside_mask(inside.mask));
            }
            Portable.add_assign(&mut out.values, &total);
        }
        Ok(out)
    }

    /// Reports which sum differs from the value that the program claims.
    pub fn wrong_sum(&self, grid: &[GridColumn], scalars: &[Option<Fr>]) -> Result<String> {
        for (l, sum) in self.program.sums.iter().enumerate() {
            let only: Vec<Fr> = (0..self.program.sums.len())
                .map(|i| Fr::from(i == l))
                .collect();
            let found: Fr = self.sum_on_grid(grid, scalars, &only)?.values.iter().sum();
            if Some(found) != scalars[sum.value] {
                return Ok(format!("sum {l} has another value"));
            }
        }
        Ok("a sum has another value".into())
    }

    /// Reports which constraint is violated, and where.
    pub fn violation(&self, grid: &[GridColumn], scalars: &[Option<Fr>]) -> Result<String> {
        let (backend, depth, data) = (self.backend, self.program.depth, self.grid.data());
        let packs = depth / P::WIDTH;
        let roots = &self.program.constraints;
        let publics = Publics::new(backend, self.program);
        let constraints =
            Evaluation::new(backend, self.program, scalars, roots, publics, |_, d| {
                present(d)
            });
        let mut workspace = constraints.workspace();
        let mut reader = self.lane_reader();
        let mut columns = vec![zeros::<P>(packs); grid.len()];
        for j in 0..self.program.lanes() {
            for (column, lane) in grid.iter().zip(&mut columns) {
                reader.read(column, j, lane);
            }
            let mut values = vec![zeros::<P>(packs); roots.len()];
            constraints.run(&mut workspace, j, 0..packs, &columns, |root, block, v| {
                values[root.number][block].copy_from_slice(v);
            });
            for (m, values) in values.iter().enumerate() {
                let mut cells = store(backend, values).into_iter().take(data);
                if let Some(i) = cells.position(|x| x != Fr::ZERO) {
                    return Ok(format!(
                        "constraint {m} does not hold at lane {j}, position {i}"
                    ));
                }
            }
        }
        Ok("no proof could be made that verifies".into())
    }
}
