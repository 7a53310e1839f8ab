//! The fold of the depth axis at `beta` (steps 5 and 7).

use super::Witness;
use super::evaluation::load;
use super::frequent_values::Combined;
use super::grid::GridColumn;
use super::shard::Shard;
use crate::column::Column;
use crate::commit::{PIECE, depth_sums, msm_of_cells, units};
use crate::domain::BLINDING;
use crate::error::Result;
use crate::parallel::{self, for_lanes};
use crate::program::Node;
use ark_ff::{AdditiveGroup, Field};
use zeroize::Zeroizing;
use zkp_kernels::{FieldBackend, Fr, G1Projective, Scalars, batch_invert, msm};

impl<P: FieldBackend> Shard<'_, P> {
    /// `f'_k(beta, b_j)` by column and lane, from the Lagrange polynomials at `beta`.
    pub fn fold(&self, grid: &[GridColumn], lagrange: &[Fr]) -> Result<Vec<Vec<Fr>>> {
        let (backend, depth) = (self.backend, self.program.depth);
        let weights = load(backend, lagrange);
        let new = || (Vec::new(), self.lane_reader(), weights.clone());
        let states = for_lanes(0..self.lanes, new, |(found, reader, lane), j| {
            let some = |column: &&GridColumn| j < column.lanes();
            for (k, column) in grid.iter().enumerate().filter(|(_, c)| some(c)) {
                let value = match column.flat(j, self.grid.data()) {
                    Some(flat) => flat.at(lagrange),
                    None => {
                        reader.read(column, j, lane);
                        backend.dot(lane, &weights)
                    }
                };
                found.push((k, j, value));
            }
            self.task.step(depth as u64)
        })?;
        let mut out = vec![vec![Fr::ZERO; self.lanes]; grid.len()];
        for (k, j, value) in states.into_iter().flat_map(|s| s.0) {
            out[k][j] = value;
        }
        Ok(out)
    }

    /// `[q]1`, the commitment to `(f* - g f*(beta, X)) / (Z - beta)`.
    pub fn fold_quotient(
        &self,
        witness: &Witness,
        scalars: &[Option<Fr>],
        grid: &[GridColumn],
        folded: &[Vec<Fr>],
        weights: &[Fr],
        beta: Fr,
    ) -> Result<G1Projective> {
        let domain = &self.domains.depth;
        let mut inverses: Vec<Fr> = domain.points.iter().map(|a| *a - beta).collect();
        batch_invert(&mut inverses);
        let at_beta = domain
            .data_vanishing(beta)
            .and_then(|z| z.inverse())
            .unwrap_or_default();
        let g = domain
            .data_vanishing_at_blinding()
            .into_iter()
            .map(|z| z * at_beta);
        let g: Vec<Fr> = g.collect();
        let blinding = (0..self.lanes).flat_map(|j| {
            let mut cells = [Fr::ZERO; BLINDING];
            for ((column, folded), weight) in grid.iter().zip(folded).zip(weights) {
                let of_column = column.blinding_of(j).into_iter().zip(&g);
                let pairs = cells.iter_mut().zip(of_column);
                pairs.for_each(|(cell, (b, g))| *cell += *weight * (b - *g * folded[j]));
            }
            let inverses = &inverses[domain.data()..];
            std::array::from_fn::<Fr, BLINDING, _>(|i| cells[i] * inverses[i])
        });
        let blinding: Vec<Fr> = blinding.collect();
        // On data cells g is zero.
        let data = || match self.uses_depth_sums(witness) {
            true => self.data_from_depth_sums(witness, scalars, weights, &inverses),
            false => self.data_from_cells(grid, weights, &inverses),
        };
        let (data, blinding) = parallel::join(&data, &|| self.grid.commit_blinding(&blinding));
        Ok(data? + blinding)
    }

    /// `sum f*_ij / (a_i - beta) G_ij` over the data cells that hold rows, some lanes at a time.
    fn data_from_cells(
        &self,
        grid: &[GridColumn],
        weights: &[Fr],
        inverses: &[Fr],
    ) -> Result<G1Projective> {
        self.task.phase("commit q");
        let combined = Combined { grid, weights };
        if let Some(sum) = self.data_from_frequent(&combined, inverses)? {
            return Ok(sum);
        }
        let data = self.grid.data();
        let factors = load(self.backend, inverses);
        let together = (PIECE / data).clamp(1, self.lanes);
        let mut cells = Zeroizing::new(vec![Fr::ZERO; together * data]);
        let mut total = G1Projective::ZERO;
        for start in (0..self.lanes).step_by(together) {
            let lanes = together.min(self.lanes - start);
            let cells = &mut cells[..lanes * data];
            let lanes = cells.chunks_exact_mut(data).enumerate();
            parallel::try_for_each_init(
                lanes,
                8,
                || self.combiner(),
                |combiner, (j, cells)| {
                    combiner.add(&combined, start + j);
                    combiner.backend.mul_assign(&mut combiner.sum, &factors);
                    cells.copy_from_slice(&combiner.store()[..data]);
                    self.task.step(self.program.depth as u64)
                },
            )?;
            let range = start * data..start * data + cells.len();
            total += msm_of_cells(self.task, &self.grid, range, Scalars::Field(cells))?;
        }
        Ok(total)
    }

    /// The same from the depth sums of the committed columns, `A` terms to each.
    fn data_from_depth_sums(
        &self,
        witness: &Witness,
        scalars: &[Option<Fr>],
        weights: &[Fr],
        inverses: &[Fr],
    ) -> Result<G1Projective> {
        let mut coefficients = vec![Fr::ZERO; witness.columns.len()];
        for (operand, weight) in self.program.operands.iter().zip(weights) {
            for (node, c) in operand {
                coefficients[*c] += *weight * scalars[*node].unwrap_or(Fr::ZERO);
            }
        }
        let (mut points, mut terms) = (Vec::new(), Vec::new());
        for (c, coefficient) in coefficients.iter().enumerate() {
            points.extend_from_slice(&depth_sums(
                self.task,
                &self.srs_id,
                &self.grid,
                witness.columns[c],
            )?);
            terms.extend(
                inverses[..self.grid.data()]
                    .iter()
                    .map(|i| *i * coefficient),
            );
        }
        self.task.step((self.program.depth * self.lanes) as u64)?;
        Ok(msm(&points, Scalars::Field(&terms)))
    }

    /// Whether the constraints force all columns to zero, as when two tables are proven equal.
    fn all_vanish(&self) -> bool {
        let nodes = &self.program.nodes;
        let masked = |constraint: &usize| match nodes[*constraint] {
            Node::Mul(mask, column) if matches!(nodes[mask], Node::Public(_)) => {
                Some(nodes[column])
            }
            _ => None,
        };
        let zero: Vec<Node> = self.program.constraints.iter().filter_map(masked).collect();
        (0..self.program.columns()).all(|k| zero.contains(&Node::Column(k)))
    }

    /// Whether step 7 is faster with depth sums. Every column must allow them, and computing the missing ones must
    /// cost less than the MSM they replace.
    pub fn uses_depth_sums(&self, witness: &Witness) -> bool {
        let program = self.program;
        let own_depth = program.commitments.iter().all(|c| c.depth == program.depth);
        own_depth
            && !self.all_vanish()
            && program.columns() == program.operands.len()
            && self.missing_depth_sums(witness)
                <= self.cells_in_use() as u64 * units(&Scalars::Field(&[]))
    }

    /// The work to compute the depth sums that are not known.
    pub fn missing_depth_sums(&self, witness: &Witness) -> u64 {
        let missing = witness.columns.iter().filter(|c| {
            c.known_depth_sums(&self.srs_id, self.program.depth)
                .is_none()
        });
        let rows = |c: &Column| c.rows().next_multiple_of(self.grid.data()) as u64;
        missing.map(|c| 2 * rows(c) * c.cells.units()).sum()
    }
}
