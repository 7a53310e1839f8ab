//! The helper columns (step 2).

use super::evaluation::{Evaluation, Lane, Publics, Workspace, zeros};
use super::grid::{GridColumn, LaneReader};
use super::lookups::Lookups;
use super::shard::Shard;
use crate::commit::{msm_rows_of, units};
use crate::error::Result;
use crate::eval::Root;
use crate::parallel;
use ark_ff::AdditiveGroup;
use rayon::prelude::*;
use std::ops::Range;
use zeroize::Zeroizing;
use zkp_kernels::{FieldBackend, Fr, G1Projective, Scalars};

/// Cells whose denominators are inverted together, from a group of lanes or part of one. All their fractions fit in
/// the L2 cache.
const TOGETHER: usize = 1024;

/// Numerators and denominators, by their nodes.
type Fractions = Vec<(usize, usize)>;

/// The fractions of some helpers.
struct HelperFractions<P: FieldBackend> {
    /// All numerators, then all denominators.
    terms: Evaluation<P>,
    /// The number of fractions of each helper.
    counts: Vec<usize>,
}

/// A fraction on some packs of a lane.
struct FractionSlice {
    /// The lane's number in its group.
    lane: usize,
    fraction: usize,
    packs: Range<usize>,
    /// Where its numerators and denominators begin.
    start: usize,
}

struct State<P: FieldBackend> {
    workspace: Workspace<P>,
    reader: LaneReader<P>,
    columns: Vec<Lane<P>>,
    numerators: Lane<P>,
    denominators: Lane<P>,
    sum: Lane<P>,
    lane: Zeroizing<Vec<Fr>>,
}

impl<P: FieldBackend> Shard<'_, P> {
    /// Computes, blinds and commits to the helpers; appends them to `columns`.
    pub fn helpers(
        &self,
        columns: &mut Vec<GridColumn>,
        scalars: &[Option<Fr>],
    ) -> Result<Vec<G1Projective>> {
        let program = self.program;
        let mut points = Vec::new();
        if program.helpers.is_empty() {
            return Ok(points);
        }
        self.task.phase("helper values");
        let lookups = |helper: &Fractions| Lookups::of(program, helper, self.cells_in_use());
        let lookups: Vec<Option<Lookups>> = program.helpers.iter().map(lookups).collect();
        let pairs = program.helpers.iter().zip(&lookups);
        let others: Vec<&Fractions> = pairs.filter(|h| h.1.is_none()).map(|h| h.0).collect();
        let mut others = self.helper_values(&others, columns, scalars)?.into_iter();
        let computed = lookups.iter().map(|lookups| match lookups {
            Some(lookups) => self.look_up(lookups, columns, scalars),
            None => Ok((others.next().unwrap_or_default(), None)),
        });
        let computed: Vec<_> = computed.collect::<Result<_>>()?;
        self.task.phase("commit helpers");
        let lane_sums = self.lane_sums(computed.iter().flat_map(|(_, parts)| parts));
        for (k, (values, parts)) in computed.into_iter().enumerate() {
            let blinding = self.secrets.blinding("helper", k, self.lanes);
            let data = || match &parts {
                Some(parts) => self.commit_looked_up(parts, &lane_sums),
                None => msm_rows_of(self.task, &self.grid, Scalars::Field(&values)),
            };
            let (data, random) = parallel::join(&data, &|| self.grid.commit_blinding(&blinding));
            points.push(data? + random);
            columns.push(GridColumn {
                terms: vec![self.computed(values)],
                blinding,
            });
        }
        Ok(points)
    }

    /// Zeroed data cells for `lanes` lanes. All threads share the first write to the pages.
    pub fn empty_cells(&self, lanes: usize) -> Zeroizing<Vec<Fr>> {
        let zeros = rayon::iter::repeat_n(Fr::ZERO, lanes * self.grid.data());
        Zeroizing::new(zeros.with_min_len(1 << 14).collect())
    }

    /// Evaluates the sums of fractions on all lanes that hold rows. A fraction with numerator zero is zero, whatever
    /// its denominator.
    fn helper_values(
        &self,
        helpers: &[&Fractions],
        grid: &[GridColumn],
        scalars: &[Option<Fr>],
    ) -> Result<Vec<Zeroizing<Vec<Fr>>>> {
        if helpers.is_empty() {
            return Ok(Vec::new());
        }
        let (backend, depth, data) = (self.backend, self.program.depth, self.grid.data());
        let packs = depth / P::WIDTH;
        let fractions = helpers.iter().copied().flatten();
        let count = fractions.clone().count();
        let roots: Vec<usize> = fractions
            .clone()
            .map(|f| f.0)
            .chain(fractions.map(|f| f.1))
            .collect();
        let wanted = |_: usize, degrees: &[Option<usize>]| {
            let numerators = (0..count).filter(|f| degrees[*f].is_some());
            numerators.flat_map(|f| [f, count + f]).collect()
        };
        let publics = Publics::new(backend, self.program, scalars);
        let terms = Evaluation::new(backend, self.program, scalars, &roots, publics, wanted);
        let all = HelperFractions {
            terms,
            counts: helpers.iter().map(|helper| helper.len()).collect(),
        };
        // The helper of a small table is zero on most lanes, which are not stored.
        let (mut values, mut first) = (Vec::new(), 0);
        for count in &all.counts {
            let lanes = all.terms.lanes_with(&self.numbers, first..first + count);
            self.task
                .step(((self.lanes - lanes) * data) as u64 * units(&Scalars::Field(&[])))?;
            values.push(self.empty_cells(lanes));
            first += count;
        }
        let mut lanes: Vec<Vec<&mut [Fr]>> = (0..self.lanes).map(|_| Vec::new()).collect();
        for helper in &mut values {
            let mut chunks = helper.chunks_exact_mut(data);
            for outputs in &mut lanes {
                outputs.push(chunks.next().unwrap_or_default());
            }
        }
        let group = (TOGETHER / depth).max(1);
        let part = packs.min(TOGETHER / P::WIDTH);
        let state = || State::<P> {
            workspace: all.terms.workspace(),
            reader: self.lane_reader(),
            columns: vec![zeros::<P>(packs); grid.len()],
            numerators: zeros::<P>(part * count * group),
            denominators: zeros::<P>(part * count * group),
            sum: zeros::<P>(part),
            lane: Zeroizing::new(vec![Fr::ZERO; part * P::WIDTH]),
        };
        let groups = lanes.chunks_mut(group).enumerate();
        let min_len = (8 / group).max(1);
        parallel::try_for_each_init(groups, min_len, state, |state, (i, lanes)| {
            for start in (0..packs).step_by(part) {
                let range = start..start + part;
                self.fractions_of(grid, &all, state, i * group, &range, lanes);
            }
            self.task.step((depth * lanes.len()) as u64)
        })?;
        Ok(values)
    }

    /// Evaluates the sums of fractions on the packs `range` of a group of lanes. The lanes are read when the range
    /// starts at their first pack.
    fn fractions_of(
        &self,
        grid: &[GridColumn],
        all: &HelperFractions<P>,
        state: &mut State<P>,
        first: usize,
        range: &Range<usize>,
        lanes: &mut [Vec<&mut [Fr]>],
    ) {
        let backend = self.backend;
        // The denominators of the group lie together.
        let mut places = Vec::new();
        let mut end = 0;
        for lane in 0..lanes.len() {
            if range.start == 0 {
                for k in all.terms.columns(self.numbers[first + lane]) {
                    let column = &mut state.columns[*k];
                    state.reader.read(&grid[*k], first + lane, column);
                }
            }
            end = self.fractions(all, state, (first, lane), range, &mut places, end);
        }
        backend.invert(&mut state.denominators[..end]);
        let (sum, cells) = (&mut state.sum, &mut state.lane);
        let position = range.start * P::WIDTH;
        for (lane, outputs) in lanes.iter_mut().enumerate() {
            let first = places.partition_point(|p| p.lane < lane);
            let of_lane = places[first..].iter().take_while(|p| p.lane == lane);
            let mut first = 0;
            for (count, output) in all.counts.iter().zip(outputs) {
                let own = first..first + count;
                first = own.end;
                if output.is_empty() {
                    continue;
                }
                backend.fill(sum, Fr::ZERO);
                for place in of_lane.clone().filter(|p| own.contains(&p.fraction)) {
                    let values = place.start..place.start + place.packs.len();
                    let numerators = &state.numerators[values.clone()];
                    let inverses = &state.denominators[values];
                    let packs = place.packs.start - range.start..place.packs.end - range.start;
                    backend.add_mul(&mut sum[packs], numerators, inverses);
                }
                backend.store(cells, sum);
                let output = output.iter_mut().skip(position);
                output.zip(&**cells).for_each(|(o, cell)| *o = *cell);
            }
        }
    }

    /// Evaluates numerators and denominators on some packs of a lane, which is given as its group's first lane and an
    /// offset. Writes them from index `end` on, and returns the new end.
    fn fractions(
        &self,
        all: &HelperFractions<P>,
        state: &mut State<P>,
        (first, lane): (usize, usize),
        range: &Range<usize>,
        places: &mut Vec<FractionSlice>,
        mut end: usize,
    ) -> usize {
        let j = self.numbers[first + lane];
        let count = all.counts.iter().sum();
        for segment in all.terms.segments(j) {
            let packs = range.start.max(segment.packs.start)..range.end.min(segment.packs.end);
            if packs.is_empty() {
                continue;
            }
            let of_segment = places.len();
            let numbers = segment.roots().iter().map(|r| r.number);
            for fraction in numbers.filter(|f| *f < count) {
                places.push(FractionSlice {
                    lane,
                    fraction,
                    packs: packs.clone(),
                    start: end,
                });
                end += packs.len();
            }
            let places = &places[of_segment..];
            let keep = |root: &Root, block: Range<usize>, v: &[P::Pack]| {
                let (values, fraction) = match root.number.checked_sub(count) {
                    None => (&mut state.numerators, root.number),
                    Some(fraction) => (&mut state.denominators, fraction),
                };
                if let Some(place) = places.iter().find(|p| p.fraction == fraction) {
                    let start = place.start + block.start - packs.start;
                    values[start..start + v.len()].copy_from_slice(v);
                }
            };
            all.terms.run_segment(
                &mut state.workspace,
                j,
                segment,
                &packs,
                &state.columns,
                keep,
            );
        }
        end
    }
}
