//! The combined column `f*`, and a faster MSM over it when a few values fill most cells (step 7).
//!
//! A value is *frequent* if, on average, it occurs at the same position in more than one lane. Its bases at that
//! position are summed first. That costs one addition per cell, and one full-size scalar per value and position.

use super::evaluation::{Lane, zeros};
use super::grid::{GridColumn, LaneReader};
use super::shard::Shard;
use crate::commit::{PIECE, units};
use crate::error::Result;
use crate::parallel;
use ark_ff::AdditiveGroup;
use rustc_hash::FxHashMap;
use zeroize::Zeroizing;
use zkp_kernels::{FieldBackend, Fr, G1Projective, Scalars, msm_bases};

/// Number of cells that are sampled before the full scan.
const SAMPLE: usize = 1 << 14;

/// `f*`, a sum of columns with weights.
pub struct Combined<'a> {
    pub grid: &'a [GridColumn<'a>],
    pub weights: &'a [Fr],
}

/// Working memory of one thread to add up the columns of lanes.
pub struct Combiner<P: FieldBackend> {
    pub backend: P,
    /// A lane of `f*`.
    pub sum: Lane<P>,
    reader: LaneReader<P>,
    cells: Zeroizing<Vec<Fr>>,
}

impl<P: FieldBackend> Combiner<P> {
    /// Sets the data cells of `sum` to those of lane `j`.
    pub fn add(&mut self, of: &Combined, j: usize) {
        let columns = of.grid.iter().zip(of.weights.iter().copied());
        self.reader.add_up(columns, j, &mut self.sum);
    }

    /// The cells of `sum`.
    pub fn store(&mut self) -> &[Fr] {
        self.backend.store(&mut self.cells, &self.sum);
        &self.cells
    }
}

/// The index of each frequent value, keyed by its Montgomery form.
type Numbers = FxHashMap<[u64; 4], u32>;

/// The cells of `f*`, split into frequent and other values.
struct ClassifiedCells {
    /// For each cell, the index of its value plus one, or 0 if the value is not frequent.
    codes: Vec<u32>,
    /// The indices of the other non-zero cells.
    places: Vec<u32>,
    /// The values of those cells, divided by `a_i - beta`.
    others: Zeroizing<Vec<Fr>>,
}

impl<P: FieldBackend> Shard<'_, P> {
    /// Allocates working memory for one thread.
    pub fn combiner(&self) -> Combiner<P> {
        Combiner {
            backend: self.backend,
            sum: zeros::<P>(self.program.depth / P::WIDTH),
            reader: self.lane_reader(),
            cells: Zeroizing::new(vec![Fr::ZERO; self.program.depth]),
        }
    }

    /// `sum f*_ij / (a_i - beta) G_ij` over the data cells that hold rows. `None` if too few values are frequent.
    pub fn data_from_frequent(
        &self,
        combined: &Combined,
        inverses: &[Fr],
    ) -> Result<Option<G1Projective>> {
        let Some(numbers) = self.frequent(combined) else {
            return Ok(None);
        };
        let data = self.grid.data();
        let ClassifiedCells {
            codes,
            places,
            others,
        } = self.classify(combined, inverses, &numbers)?;
        let points = self.grid.bases.gather(0, &places);
        let others = msm_bases(&points, 0..places.len(), Scalars::Field(&others));

        let mut values = vec![Fr::ZERO; numbers.len()];
        for (value, number) in &numbers {
            values[*number as usize].0.0 = *value;
        }
        let threads = rayon::current_num_threads();
        let parts = threads * codes.len().div_ceil(PIECE * threads);
        let step = data.div_ceil(parts);
        let parts: Vec<_> = inverses[..data].chunks(step).collect();
        let sums = parallel::try_map(parts.len(), &|part| {
            let inverses = parts[part];
            let sum = self.frequent_in(part * step, inverses, &values, &codes);
            let cells = inverses.len() * self.lanes;
            self.task.step(cells as u64 * units(&Scalars::Field(&[])))?;
            Ok(sum)
        });
        let frequent: G1Projective = sums?.into_iter().sum();
        Ok(Some(frequent + others))
    }

    /// Separates the cells with frequent values from the others.
    fn classify(
        &self,
        combined: &Combined,
        inverses: &[Fr],
        numbers: &Numbers,
    ) -> Result<ClassifiedCells> {
        let data = self.grid.data();
        let mut codes = vec![0; self.cells_in_use()];
        let of_lane = |combiner: &mut Combiner<P>, (j, codes): (usize, &mut [u32])| {
            combiner.add(combined, j);
            let mut others = Vec::new();
            for (i, (cell, code)) in combiner.store().iter().zip(codes).enumerate() {
                match numbers.get(&cell.0.0) {
                    Some(number) => *code = number + 1,
                    None if *cell == Fr::ZERO => {}
                    None => others.push(((j * data + i) as u32, *cell * inverses[i])),
                }
            }
            self.task.step(self.program.depth as u64)?;
            Ok(Zeroizing::new(others))
        };
        let lanes = codes.chunks_exact_mut(data).enumerate();
        let mut others = vec![Zeroizing::default(); lanes.len()];
        parallel::try_for_each_init(
            lanes.zip(&mut others),
            8,
            || self.combiner(),
            |combiner, (lane, others)| {
                *others = of_lane(combiner, lane)?;
                Ok(())
            },
        )?;
        let others = others.iter().flat_map(|of_lane| of_lane.iter().copied());
        let (places, others): (Vec<u32>, Vec<Fr>) = others.unzip();
        Ok(ClassifiedCells {
            codes,
            places,
            others: Zeroizing::new(others),
        })
    }

    /// The contribution of the frequent values at a range of positions that starts at `first`.
    fn frequent_in(
        &self,
        first: usize,
        inverses: &[Fr],
        values: &[Fr],
        codes: &[u32],
    ) -> G1Projective {
        let (data, count) = (self.grid.data(), values.len());
        // A number for each value in each place.
        let in_place = |(i, code): (usize, &u32)| match *code {
            0 => 0,
            code => (i * count) as u32 + code,
        };
        let places = first..first + inverses.len();
        let of_lane = |codes: &[u32]| -> Vec<u32> {
            codes[places.clone()]
                .iter()
                .enumerate()
                .map(in_place)
                .collect()
        };
        let lanes: Vec<Vec<u32>> = codes.chunks_exact(data).map(of_lane).collect();
        let list = |(j, codes)| -> (usize, &[u32]) { (j * data + first, codes) };
        let lists: Vec<_> = lanes
            .iter()
            .map(Vec::as_slice)
            .enumerate()
            .map(list)
            .collect();
        let joined = self.grid.bases.joined(&lists, inverses.len() * count);
        let scalars = inverses
            .iter()
            .flat_map(|i| values.iter().map(move |value| *value * i));
        let scalars: Vec<Fr> = scalars.collect();
        msm_bases(&joined, 0..scalars.len(), Scalars::Field(&scalars))
    }

    /// Finds the frequent values from a sample of lanes. `None` if they would not halve the number of MSM terms.
    fn frequent(&self, combined: &Combined) -> Option<Numbers> {
        let data = self.grid.data();
        let some = SAMPLE.div_ceil(data).min(self.lanes);
        let mut combiner = self.combiner();
        let mut counts: FxHashMap<[u64; 4], usize> = FxHashMap::default();
        for k in 0..some {
            // The first lanes hold the range table's side, too.
            combiner.add(combined, (2 * k + 1) * self.lanes / (2 * some));
            for cell in &combiner.store()[..data] {
                *counts.entry(cell.0.0).or_default() += 1;
            }
        }
        let zeros = counts.remove(&Fr::ZERO.0.0).unwrap_or(0);
        let present = some * data - zeros;
        let a_place = (some * data).div_ceil(self.lanes);
        counts.retain(|_, count| *count > a_place);
        let others = present - counts.values().sum::<usize>();
        let numbers = counts.into_keys().zip(0..).collect::<Numbers>();
        (others + numbers.len() * a_place < present / 2).then_some(numbers)
    }
}
