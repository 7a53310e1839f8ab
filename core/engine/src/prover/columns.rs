//! The operands and aux columns (steps 1 and 2).

use super::evaluation::load;
use super::frequent_values::Combined;
use super::grid::{GridColumn, Source, Term};
use super::messages::Secret;
use super::shard::Shard;
use super::{MIN_FAST_SIZE, Witness};
use crate::commit::commit_cells;
use crate::domain::{BLINDING, Domain, horner};
use crate::error::Result;
use crate::parallel;
use crate::program::Extent;
use crate::transcript::commitment_blinding;
use ark_ff::{AdditiveGroup, Field};
use rustc_hash::FxHashMap;
use std::collections::BTreeSet;
use zeroize::Zeroizing;
use zkp_kernels::{FieldBackend, Fr, G1Projective, Portable};

/// An operand with at least this many terms is summed once and cached if the program has helpers, because the proof
/// then reads it four times.
const MANY_TERMS: usize = 4;

/// The `(coefficient, commitment)` terms without pairs that cancel. Such pairs, with equal cells and opposite
/// coefficients, come from columns that a step leaves unchanged.
fn uncancelled(witness: &Witness, terms: &[(Fr, usize)]) -> Vec<(Fr, usize)> {
    let cells = |t: usize| &witness.columns[terms[t].1].cells;
    let mut left: Vec<_> = terms.iter().copied().map(Some).collect();
    let mut unpaired: FxHashMap<Fr, usize> = FxHashMap::default();
    for (t, (coefficient, _)) in terms.iter().enumerate() {
        match unpaired.remove(&-*coefficient) {
            Some(other) if cells(other) == cells(t) => (left[other], left[t]) = (None, None),
            _ => _ = unpaired.insert(*coefficient, t),
        }
    }
    left.into_iter().flatten().collect()
}

impl<'a, P: FieldBackend> Shard<'a, P> {
    /// Blinds and commits to the aux columns.
    pub fn aux<'w>(&self, witness: &Witness<'w>) -> Result<Vec<(G1Projective, GridColumn<'w>)>> {
        parallel::try_map(witness.aux.len(), &|k| {
            let column = &witness.aux[k];
            let extent = &self.program.aux[k];
            let blinding =
                self.secrets
                    .blinding("aux", k, self.lanes_below(extent.lanes_blinded()));
            let (data, random) = parallel::join(
                &|| commit_cells(self.task, &self.grid, extent.depth, &column.cells),
                &|| self.grid.commit_blinding(&blinding),
            );
            let terms = vec![Term {
                coefficient: Fr::ONE,
                cells: Source::Witness(&column.cells),
                extent: self.own_rows(*extent),
            }];
            Ok((data? + random, GridColumn { terms, blinding }))
        })
    }

    /// The blinded operands `f'_k`, each with the coefficients of its `e_k`, lane by lane.
    pub fn operands<'w>(
        &self,
        witness: &Witness<'w>,
        scalars: &[Option<Fr>],
    ) -> Result<Vec<(GridColumn<'w>, Secret)>> {
        let data = self.grid.data();
        let own: Zeroizing<Vec<Fr>> = Zeroizing::new(
            (0..witness.seeds.len())
                .map(|c| {
                    let own = self.program.commitments[c].depth;
                    commitment_blinding(&witness.seeds[c], &self.srs_id, own, witness.labels[c])
                })
                .collect(),
        );
        let vanishing = self.domains.depth.data_vanishing_at_blinding();
        let blinding_points = &self.domains.depth.points[data..];
        parallel::try_map(self.program.operands.len(), &|k| {
            let operand = &self.program.operands[k];
            let lanes = self.lanes_below(self.program.lanes_of(k));
            // e_k(Z, w_B^j) by its three coefficients.
            let e = self.secrets.blinding("operand", k, lanes);
            let terms: Vec<(Fr, usize)> = operand
                .iter()
                .map(|(node, c)| (scalars[*node].unwrap_or(Fr::ZERO), *c))
                .collect();
            let mut column = self.combine(witness, &terms, &own, lanes);
            if column.terms.len() >= MANY_TERMS && !self.program.helpers.is_empty() {
                column.terms = vec![self.added_up(&column)?];
            }
            let cells = column.blinding.as_chunks_mut::<BLINDING>().0;
            for (cells, e) in cells.iter_mut().zip(e.as_chunks::<BLINDING>().0) {
                for ((cell, b), vanishing) in cells.iter_mut().zip(blinding_points).zip(vanishing) {
                    *cell += vanishing * horner(e, *b);
                }
            }
            self.task.step(0)?;
            Ok((column, e))
        })
    }

    /// A linear combination of committed columns. A column of smaller depth is a polynomial of lower degree, and is
    /// extended here to the program's depth.
    fn combine<'w>(
        &self,
        witness: &Witness<'w>,
        terms: &[(Fr, usize)],
        own: &[Fr],
        lanes: usize,
    ) -> GridColumn<'w> {
        let (depth, data) = (self.program.depth, self.grid.data());
        let mut out = GridColumn {
            terms: Vec::new(),
            blinding: Zeroizing::new(vec![Fr::ZERO; BLINDING * lanes]),
        };
        let (whole, small): (Vec<(Fr, usize)>, Vec<_>) =
            (terms.iter()).partition(|(_, c)| self.program.commitments[*c].depth == depth);
        if self.numbers.first() == Some(&0) {
            out.blinding[0] = whole.iter().map(|(factor, c)| own[*c] * factor).sum();
        }
        for (coefficient, c) in uncancelled(witness, &whole) {
            out.terms.push(Term {
                coefficient,
                cells: Source::Witness(&witness.columns[c].cells),
                extent: self.own_rows(self.program.commitments[c]),
            });
        }
        if small.is_empty() {
            return out;
        }
        let mut values = self.empty_cells(lanes);
        let blinding = out.blinding.as_chunks_mut::<BLINDING>().0;
        let lanes = values.chunks_exact_mut(data).zip(blinding);
        parallel::for_each(lanes.enumerate(), |(j, (cells, blinding))| {
            let lane = Zeroizing::new(self.combine_lane(witness, &small, own, j));
            let (data, beyond) = lane.split_at(data);
            cells.copy_from_slice(data);
            blinding.iter_mut().zip(beyond).for_each(|(b, x)| *b += x);
        });
        out.terms.push(self.computed(values));
        out
    }

    fn combine_lane(
        &self,
        witness: &Witness,
        terms: &[(Fr, usize)],
        own: &[Fr],
        j: usize,
    ) -> Vec<Fr> {
        let depth = self.program.depth;
        let mut lane = vec![Fr::ZERO; depth];
        let depths: BTreeSet<usize> = (terms.iter())
            .map(|(_, c)| self.program.commitments[*c].depth)
            .collect();
        for of in depths {
            let mut small = vec![Fr::ZERO; of];
            for (coefficient, c) in terms {
                let extent = self.own_rows(self.program.commitments[*c]);
                if extent.depth != of {
                    continue;
                }
                witness.columns[*c].cells.add_scaled(
                    extent.rows_of_lane(j),
                    *coefficient,
                    &mut small,
                );
                if self.numbers[j] == 0 {
                    small[of - BLINDING] += *coefficient * own[*c];
                }
            }
            if small.iter().any(|x| *x != Fr::ZERO) {
                let axis = Domain::of(of);
                let mut values = match of < MIN_FAST_SIZE {
                    true => {
                        small = axis.interpolate(small);
                        small.resize(depth, Fr::ZERO);
                        load(self.backend, &small)
                    }
                    false => {
                        let mut values = load(self.backend, &small);
                        self.backend.ifft(&mut values, &axis.twiddles);
                        values.resize(depth / P::WIDTH, P::Pack::default());
                        values
                    }
                };
                self.backend.fft(&mut values, &self.domains.depth.twiddles);
                small.resize(depth, Fr::ZERO);
                self.backend.store(&mut small, &values);
                Portable.add_assign(&mut lane, &small);
            }
        }
        lane
    }

    /// Sums the terms of a column into one.
    fn added_up<'w>(&self, column: &GridColumn) -> Result<Term<'w>> {
        let data = self.grid.data();
        let alone = Combined {
            grid: std::slice::from_ref(column),
            weights: &[Fr::ONE],
        };
        let mut values = self.empty_cells(column.lanes());
        let lanes = values.chunks_exact_mut(data).enumerate();
        parallel::try_for_each_init(
            lanes,
            8,
            || self.combiner(),
            |combiner, (j, cells)| {
                combiner.add(&alone, j);
                cells.copy_from_slice(&combiner.store()[..data]);
                self.task.step(0)
            },
        )?;
        Ok(self.computed(values))
    }

    /// A term made of computed values, one for each data cell of the first lanes.
    pub fn computed<'w>(&self, values: Zeroizing<Vec<Fr>>) -> Term<'w> {
        Term {
            coefficient: Fr::ONE,
            extent: Extent {
                depth: self.program.depth,
                rows: values.len(),
            },
            cells: Source::Computed(values),
        }
    }
}
