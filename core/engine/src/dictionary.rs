//! Dictionary encoding for committing to low-cardinality columns (specification: argument, section 3).
//!
//! Summing the bases of equal cells first costs one addition per row, instead of one per row and MSM window. Only the
//! distinct values then need full-size scalars.

use crate::column::Cells;
use ark_ff::AdditiveGroup;
use rustc_hash::FxHashMap;
use zkp_kernels::Fr;

/// Number of rows that are sampled before the full scan.
const SAMPLE: usize = 1 << 14;
/// Minimum average number of occurrences of a value.
const REPEATED: usize = 4;

/// A dictionary-encoded column.
pub(crate) struct Dictionary {
    /// For each row, the index of its value plus one, or 0 if the value is zero.
    pub codes: Vec<u32>,
    /// The first row of each distinct non-zero value.
    first: Vec<u32>,
}

impl Dictionary {
    /// `None` unless most values are repeated.
    pub fn of(cells: &[Fr]) -> Option<Self> {
        if cells.len() > REPEATED * SAMPLE {
            // Of n / k cells that occur equally often, k s^2 / 2n among s are repeated ones.
            let repeated = REPEATED * SAMPLE * SAMPLE / (2 * cells.len());
            Self::within(&cells[..SAMPLE], SAMPLE - repeated)?;
        }
        Self::within(cells, cells.len() / REPEATED)
    }

    /// `None` if there are more than `most` distinct values.
    fn within(cells: &[Fr], most: usize) -> Option<Self> {
        let mut numbers: FxHashMap<[u64; 4], u32> = FxHashMap::default();
        let mut codes = Vec::with_capacity(cells.len());
        let mut first = Vec::new();
        for (row, cell) in cells.iter().enumerate() {
            if *cell == Fr::ZERO {
                codes.push(0);
                continue;
            }
            let code = *numbers.entry(cell.0 .0).or_insert_with(|| {
                first.push(row as u32);
                first.len() as u32
            });
            if first.len() > most {
                return None;
            }
            codes.push(code);
        }
        Some(Dictionary { codes, first })
    }

    /// The number of distinct non-zero values.
    pub fn len(&self) -> usize {
        self.first.len()
    }

    /// The distinct values.
    pub fn different(&self, cells: &[Fr]) -> Vec<Fr> {
        self.first.iter().map(|row| cells[*row as usize]).collect()
    }

    /// The value of another column for each code. `None` if rows with the same code differ in that column.
    pub fn values(&self, cells: &Cells) -> Option<Cells> {
        fn values<T: Copy + Default + PartialEq>(of: &Dictionary, cells: &[T]) -> Option<Vec<T>> {
            let first = of.first.iter().map(|row| cells.get(*row as usize).copied());
            let first = first.collect::<Option<Vec<T>>>()?;
            let alike = |(code, cell): (&u32, &T)| match *code {
                0 => *cell == T::default(),
                code => *cell == first[code as usize - 1],
            };
            let same = cells.len() == of.codes.len() && of.codes.iter().zip(cells).all(alike);
            same.then_some(first)
        }
        match cells {
            Cells::I64(v) => values(self, v).map(Cells::I64),
            Cells::U64(v) => values(self, v).map(Cells::U64),
            Cells::Field(v) => values(self, v).map(Cells::Field),
            // Two bytes a row cost one addition as they are.
            Cells::U16(_) | Cells::Bool(_) => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use ark_ff::UniformRand;

    #[test]
    fn rows_are_numbered_by_their_cells() {
        let mut rng = ark_std::test_rng();
        let values: Vec<Fr> = (0..3).map(|_| Fr::rand(&mut rng)).collect();
        let field = |rows: &[usize]| rows.iter().map(|k| values[*k]).collect::<Vec<Fr>>();
        let rows: Vec<usize> = (0..40).map(|i| [2, 0, 2, 1][i % 4]).collect();
        let dictionary = Dictionary::of(&field(&rows)).unwrap();
        assert_eq!(dictionary.codes[..4], [1, 2, 1, 3]);
        assert_eq!(
            dictionary.different(&field(&rows)),
            [values[2], values[0], values[1]]
        );
        let heads = Cells::U64(rows.iter().map(|k| *k as u64 + 7).collect());
        assert!(matches!(dictionary.values(&heads), Some(Cells::U64(v)) if v == [9, 7, 8]));
        let mut other: Vec<u64> = rows.iter().map(|k| *k as u64).collect();
        other[39] += 1;
        assert!(dictionary
            .values(&Cells::U64(other[..39].to_vec()))
            .is_none());
        assert!(dictionary.values(&Cells::U64(other)).is_none());
    }

    #[test]
    fn zeros_have_no_number() {
        let cells: Vec<Fr> = (0..40).map(|i| Fr::from(i % 4)).collect();
        let dictionary = Dictionary::of(&cells).unwrap();
        assert_eq!(
            (dictionary.len(), &dictionary.codes[..4]),
            (3, &[0, 1, 2, 3][..])
        );
        let of = |zero: u64| Cells::U64((0..40).map(|i| [zero, 5, 6, 7][i % 4]).collect());
        assert!(matches!(dictionary.values(&of(0)), Some(Cells::U64(v)) if v == [5, 6, 7]));
        assert!(dictionary.values(&of(1)).is_none());
    }

    #[test]
    fn cells_occur_several_times_or_there_is_none() {
        let of = |rows: usize, different: usize| {
            let cells = (0..rows).map(|i| Fr::from((i % different.max(1)) as u64 + 1));
            Dictionary::of(&cells.collect::<Vec<Fr>>()).map(|d| d.len())
        };
        assert_eq!(of(0, 0), Some(0));
        assert_eq!(of(100, 25), Some(25));
        assert_eq!(of(100, 26), None);
        for (different, found) in [(1, Some(1)), (SAMPLE / 2, Some(SAMPLE / 2)), (SAMPLE, None)] {
            assert_eq!(of(8 * SAMPLE, different), found, "{different}");
        }
        // Those of the sample are repeated, all others are not.
        let cells = (0..8 * SAMPLE).map(|i| Fr::from(if i < SAMPLE { i % 9 } else { i } as u64));
        assert!(Dictionary::of(&cells.collect::<Vec<Fr>>()).is_none());
    }
}
