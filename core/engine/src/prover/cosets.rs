//! Evaluates constraints and sums on cosets of the depth axis (step 4).

use super::constant_lanes::Basis;
use super::evaluation::{Evaluation, Lane, Publics, Workspace, present, store, zeros};
use super::grid::{GridColumn, LaneReader};
use super::messages::{Key, Reply};
use super::pass::{Class, Pass, Roots};
use super::shard::Shard;
use crate::domain::{BLINDING, Cosets, powers};
use crate::error::Result;
use crate::eval::Output;
use crate::parallel::{self, for_lanes};
use crate::program::Program;
use std::collections::{BTreeMap, BTreeSet};
use zkp_kernels::{FieldBackend, Fr, batch_invert};

/// The largest degree of a sum, its mask included.
pub fn sum_degree(program: &Program) -> usize {
    largest_degree(program, program.sums.iter().map(|s| s.term))
}

fn largest_degree(program: &Program, nodes: impl Iterator<Item = usize>) -> usize {
    let degrees = nodes.map(|n| program.degrees[n] as usize);
    degrees.max().unwrap_or(0)
}

/// Number of cosets on which step 4 works on many lanes.
pub fn coset_passes(program: &Program) -> usize {
    let inside = program.sums.iter().map(|s| s.expr);
    let constraints = program.constraints.iter().copied();
    largest_degree(program, constraints.chain(inside)).saturating_sub(1)
}

/// All cosets of step 4.
pub fn cosets_of(program: &Program) -> Cosets {
    let of_sums = sum_degree(program).saturating_sub(1);
    Cosets::new(program.depth, coset_passes(program).max(of_sums))
}

struct State<P: FieldBackend> {
    reader: LaneReader<P>,
    workspace: Workspace<P>,
    coefficients: Vec<Lane<P>>,
    values: Vec<Lane<P>>,
    /// By pass, then by class.
    sums: Vec<Vec<Lane<P>>>,
}

impl<P: FieldBackend> Shard<'_, P> {
    /// `u(b_j, sigma)` for the shard's lanes.
    fn lane_weights(&self, sigma: Fr) -> Vec<Fr> {
        let points = &self.domains.lanes.points;
        let mut weights: Vec<Fr> = self.numbers.iter().map(|j| points[*j] - sigma).collect();
        batch_invert(&mut weights);
        let factor = -self.domains.lanes.vanishing(sigma);
        weights.iter_mut().for_each(|w| *w *= factor);
        weights
    }

    /// The constraints and sums of each class, summed over the lanes: on each coset, then on the blinding cells.
    pub fn sum_on_cosets(
        &self,
        grid: &[GridColumn],
        scalars: &[Option<Fr>],
        chis: &[Fr],
        sigma: Fr,
        theta: Fr,
    ) -> Result<Reply> {
        let thetas = powers(theta, self.program.constraints.len());
        let passes = self.passes(&cosets_of(self.program), scalars, chis, &thetas);
        let sums = self.evaluate(grid, &passes, &self.lane_weights(sigma))?;
        let mut reply = Reply::default();
        for (number, (pass, sums)) in passes.iter().zip(sums).enumerate() {
            for (class, values) in pass.classes.iter().zip(sums) {
                reply.put(Key::Pass(number, *class), values);
            }
        }
        Ok(reply)
    }

    /// One pass per coset, and one for the blinding cells.
    fn passes(
        &self,
        cosets: &Cosets,
        scalars: &[Option<Fr>],
        chis: &[Fr],
        thetas: &[Fr],
    ) -> Vec<Pass<P>> {
        let (backend, program, domain) = (self.backend, self.program, &self.domains.depth);
        let constraints = program.constraints.len();
        let nodes = [program.constraints.clone(), self.sum_roots()].concat();
        let chis = &chis[..program.sums.len()];
        let factors = [thetas, chis, chis].concat();
        let roots = Roots {
            constraints,
            masks: program.sums.iter().map(|s| s.mask).collect(),
        };
        let pass = |publics, coset, wanted: &dyn Fn(Class) -> bool| {
            let some = |lane: usize, degrees: &[Option<usize>]| {
                let (of_constraints, of_sums) = degrees.split_at(constraints);
                let sums = self.roots_of_lane(lane, of_sums).into_iter();
                let all = present(of_constraints)
                    .into_iter()
                    .chain(sums.map(|s| constraints + s));
                // What belongs to a class is added up before it is weighed.
                let mut sums: BTreeMap<Class, Vec<(usize, Fr)>> = BTreeMap::new();
                for number in all {
                    let class = roots.class(number, degrees[number].unwrap_or(0));
                    if wanted(class) {
                        sums.entry(class)
                            .or_default()
                            .push((number, factors[number]));
                    }
                }
                sums.into_values().map(Output::Sum).collect::<Vec<_>>()
            };
            let terms = Evaluation::new(backend, program, scalars, &nodes, publics, some);
            let found = terms.all_segments().flat_map(|s| s.roots());
            let classes: BTreeSet<Class> = found.map(|r| roots.class(r.number, r.degree)).collect();
            Pass {
                terms,
                classes: classes.into_iter().collect(),
                roots: roots.clone(),
                coset,
            }
        };
        let on_axis = Publics::new(backend, program, scalars);
        let coefficients = on_axis.coefficients(backend, domain);
        let sums = sum_degree(program);
        let on_coset = |c: usize| {
            let coset = domain.twiddles.coset(cosets.shifts[c]);
            let publics = coefficients.on_coset(backend, &coset);
            pass(publics, Some(coset), &|class| match class {
                Class::Constraints(degree) => degree > c + 1,
                Class::MaskInterior(inside) => inside.degree > c + 1,
                Class::Sums => sums > c + 1,
            })
        };
        let mut passes = parallel::map(cosets.shifts.len(), &on_coset);
        let cells = Publics::new(backend, program, scalars).by_lanes();
        let few = |class| matches!(class, Class::Constraints(degree) if degree <= BLINDING);
        passes.push(pass(cells, None, &few));
        passes
    }

    /// All passes over the lanes that hold rows; values by coset and class, then those on the packs that
    /// hold the blinding cells.
    fn evaluate(
        &self,
        grid: &[GridColumn],
        passes: &[Pass<P>],
        weights: &[Fr],
    ) -> Result<Vec<Vec<Vec<Fr>>>> {
        let (backend, domain) = (self.backend, &self.domains.depth);
        let depth = domain.size;
        let packs = depth / P::WIDTH;
        let [on_cosets @ .., blinding] = passes else {
            return Ok(Vec::new());
        };
        let tail = packs - BLINDING.div_ceil(P::WIDTH)..packs;
        let reads = |k: usize, j: usize| passes.iter().any(|p| p.terms.columns(j).contains(&k));
        let cosets: Vec<_> = on_cosets.iter().flat_map(|pass| &pass.coset).collect();
        let bases = parallel::map(cosets.len(), &|c| Basis::new(backend, domain, cosets[c]));
        let zero_sums = || {
            let cosets = on_cosets
                .iter()
                .map(|p| vec![zeros::<P>(packs); p.classes.len()]);
            let last = vec![zeros::<P>(tail.len()); blinding.classes.len()];
            cosets.chain([last]).collect()
        };
        let new = || State::<P> {
            reader: self.lane_reader(),
            workspace: blinding.terms.workspace(),
            coefficients: vec![zeros::<P>(packs); grid.len()],
            values: vec![zeros::<P>(packs); grid.len()],
            sums: zero_sums(),
        };
        let states = for_lanes(0..self.lanes, new, |state, j| {
            let State {
                reader,
                workspace,
                coefficients,
                values,
                sums,
            } = state;
            let number = self.numbers[j];
            let wanted: Vec<usize> = (0..grid.len()).filter(|k| reads(*k, number)).collect();
            for k in &wanted {
                reader.read(&grid[*k], j, &mut coefficients[*k]);
            }
            blinding.add(
                backend,
                workspace,
                number,
                tail.clone(),
                coefficients,
                weights[j],
                &mut sums[on_cosets.len()],
            );
            let flat: Vec<_> = grid.iter().map(|c| c.flat(j, domain.data())).collect();
            for k in wanted.iter().filter(|k| flat[**k].is_none()) {
                backend.ifft(&mut coefficients[*k], &domain.twiddles);
            }
            for (c, (pass, sums)) in on_cosets.iter().zip(sums).enumerate() {
                for k in pass.terms.columns(number) {
                    if let Some(flat) = &flat[*k] {
                        flat.on(backend, &bases[c], &mut values[*k]);
                        continue;
                    }
                    match c + 1 == on_cosets.len() {
                        // Nobody needs the coefficients after it.
                        true => std::mem::swap(&mut values[*k], &mut coefficients[*k]),
                        false => values[*k].copy_from_slice(&coefficients[*k]),
                    }
                    backend.coset_fft(&mut values[*k], cosets[c]);
                }
                pass.add(
                    backend,
                    workspace,
                    number,
                    0..packs,
                    values,
                    weights[j],
                    sums,
                );
                if c < coset_passes(self.program) {
                    self.task.step(depth as u64)?;
                }
            }
            self.task.step(0)
        })?;
        let mut totals: Vec<Vec<Lane<P>>> = zero_sums();
        for state in &states {
            let of_state = state.sums.iter().flatten();
            totals
                .iter_mut()
                .flatten()
                .zip(of_state)
                .for_each(|(t, s)| backend.add_assign(t, s));
        }
        let to_fields = |sums: &Vec<Lane<P>>| sums.iter().map(|s| store(backend, s)).collect();
        Ok(totals.iter().map(to_fields).collect())
    }
}
