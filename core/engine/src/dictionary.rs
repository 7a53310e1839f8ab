//! Dictionary encoding for committing to low-cardinality columns (specification: argument, section 3).
//!
//! Summing the bases of equal cells first costs one addition per row, instead of one per row and MSM window. Only the
//! distinct values then need full-size scalars. Several columns share that addition if their rows have few distinct
//! combinations.

use crate::column::{Cells, decoded};
use crate::parallel;
use ark_ff::AdditiveGroup;
use rustc_hash::FxHashMap;
use std::cmp::Reverse;
use std::hash::Hash;
use zkp_kernels::Fr;

/// Number of rows that are sampled before the full scan.
const SAMPLE: usize = 1 << 14;
/// Minimum average number of occurrences of a value.
const REPEATED: usize = 4;
/// The same for values of one or two MSM windows, and for combinations: there is only one addition per row to save.
const SHARED: usize = 16;
/// Columns shorter than this are not worth grouping.
const FEWEST: usize = 64;

/// A dictionary-encoded column, or combination of columns.
pub(crate) struct Dictionary {
    /// For each row, the index of its value plus one, or 0 if the value is zero.
    pub codes: Vec<u32>,
    /// The first row of each distinct non-zero value.
    first: Vec<u32>,
}

/// Columns whose cells one dictionary determines.
pub(crate) struct Group {
    pub dictionary: Dictionary,
    /// Their indices.
    pub columns: Vec<usize>,
}

/// Partitions the low-cardinality columns into few groups, by first-fit decreasing. Other columns are in none.
pub(crate) fn groups(columns: &[&Cells]) -> Vec<Group> {
    // The head of a hash precedes its tail, and is checked against the tail's codes faster than it is encoded.
    let is_head = |k: usize| {
        matches!(
            columns[k..],
            [Cells::U64(_), Cells::Field(_) | Cells::Coded { .. }, ..]
        )
    };
    let alone = |k: usize| Dictionary::of_cells(columns[k]).map(|d| Group::of(d, k));
    let with_head = |k: usize| {
        let (mut group, head) = (alone(k), k.checked_sub(1).filter(|k| is_head(*k)));
        match (&mut group, head) {
            (Some(group), Some(k)) if group.dictionary.determines(columns[k]) => {
                group.columns.insert(0, k)
            }
            _ => return [head.and_then(alone), group],
        }
        [None, group]
    };
    let others: Vec<usize> = (0..columns.len()).filter(|k| !is_head(*k)).collect();
    let pairs = parallel::map(others.len(), &|at| with_head(others[at]));
    let mut single: Vec<Group> = pairs.into_iter().flatten().flatten().collect();
    single.sort_by_key(|group| Reverse(group.dictionary.len()));
    let mut groups: Vec<Group> = Vec::new();
    for next in single {
        let with =
            |(at, group): (usize, &Group)| Some((at, group.dictionary.with(&next.dictionary)?));
        match groups.iter().enumerate().find_map(with) {
            Some((at, dictionary)) => {
                groups[at].dictionary = dictionary;
                groups[at].columns.extend(next.columns);
            }
            None => groups.push(next),
        }
    }
    // Alone, a column of one window costs one addition per row as it is.
    groups.retain(|group| group.columns.len() > 1 || columns[group.columns[0]].bits() > 16);
    groups
}

impl Group {
    fn of(dictionary: Dictionary, column: usize) -> Self {
        Group {
            dictionary,
            columns: vec![column],
        }
    }
}

impl Dictionary {
    /// `None` unless most values are repeated.
    pub fn of(cells: &[Fr]) -> Option<Self> {
        Self::repeated(
            cells,
            |cell| (*cell != Fr::ZERO).then_some(cell.0.0),
            REPEATED,
        )
    }

    /// The same for cells of any type.
    fn of_cells(cells: &Cells) -> Option<Self> {
        match cells {
            _ if cells.len() < FEWEST => None,
            Cells::I64(v) => Self::of_integers(v, |x| x as u64, cells.bits()),
            Cells::U64(v) => Self::of_integers(v, |x| x, cells.bits()),
            Cells::U16(v) => Self::of_integers(v, u64::from, cells.bits()),
            Cells::Bool(v) => Self::of_integers(v, u64::from, cells.bits()),
            Cells::Field(v) => Self::of(v),
            Cells::Coded { codes, values } => {
                let key = |code: &u16| Some(*code as usize).filter(|k| values[*k] != Fr::ZERO);
                Self::indexed(codes.iter().map(key), values.len())
            }
        }
    }

    /// The same for integers whose absolute values have that many bits.
    fn of_integers<T: Copy>(cells: &[T], word: impl Fn(T) -> u64, bits: u32) -> Option<Self> {
        let key = |cell: &T| Some(word(*cell)).filter(|word| *word != 0);
        if bits > 16 {
            return Self::repeated(cells, key, if bits > 32 { REPEATED } else { SHARED });
        }
        // One more bit tells the signs apart.
        let size = 2 << bits;
        let keys = cells
            .iter()
            .map(|cell| Some(key(cell)? as usize & (size - 1)));
        Self::indexed(keys, size)
    }

    /// `None` unless a value occurs that `often` on average. The `key` of zero is `None`.
    fn repeated<T, K: Eq + Hash>(
        cells: &[T],
        key: impl Fn(&T) -> Option<K> + Copy,
        often: usize,
    ) -> Option<Self> {
        let within = |cells: &[T], most: usize| {
            let mut numbers: FxHashMap<K, u32> = FxHashMap::default();
            Self::numbered(cells.iter().map(key), most, |key, next| {
                *numbers.entry(key).or_insert(next)
            })
        };
        if cells.len() > often * SAMPLE {
            // Of n / k cells that occur equally often, k s^2 / 2n among s are repeated ones.
            let repeated = often * SAMPLE * SAMPLE / (2 * cells.len());
            within(&cells[..SAMPLE], SAMPLE - repeated)?;
        }
        within(cells, cells.len() / often)
    }

    /// `None` if there are more than `most` distinct keys. `code` returns the code of a key, which is its second
    /// argument if the key is new.
    fn numbered<K>(
        keys: impl ExactSizeIterator<Item = Option<K>>,
        most: usize,
        mut code: impl FnMut(K, u32) -> u32,
    ) -> Option<Self> {
        let mut codes = Vec::with_capacity(keys.len());
        let mut first = Vec::new();
        for (row, key) in keys.enumerate() {
            let next = first.len() as u32 + 1;
            let code = key.map_or(0, |key| code(key, next));
            if code == next {
                if first.len() == most {
                    return None;
                }
                first.push(row as u32);
            }
            codes.push(code);
        }
        Some(Dictionary { codes, first })
    }

    /// The dictionary of the pairs of values. `None` if they are many.
    fn with(&self, other: &Self) -> Option<Self> {
        let (rows, width) = (self.codes.len(), other.len() + 1);
        // Correlated columns have fewer pairs than this.
        let possible = (self.len() + 1).checked_mul(width)?;
        if other.codes.len() != rows || possible > rows / REPEATED {
            return None;
        }
        let pair =
            |(a, b): (&u32, &u32)| Some(*a as usize * width + *b as usize).filter(|p| *p != 0);
        let pairs = self.codes.iter().zip(&other.codes).map(pair);
        Self::indexed(pairs, possible)
    }

    /// The dictionary of keys below `size`, found without hashing. `None` if they are many.
    fn indexed(keys: impl ExactSizeIterator<Item = Option<usize>>, size: usize) -> Option<Self> {
        let (most, mut numbers) = (keys.len() / SHARED, vec![0; size]);
        Self::numbered(keys, most, |key, next| {
            if numbers[key] == 0 {
                numbers[key] = next;
            }
            numbers[key]
        })
    }

    /// The number of distinct non-zero values.
    pub fn len(&self) -> usize {
        self.first.len()
    }

    /// The distinct values.
    pub fn different<T: Copy>(&self, cells: &[T]) -> Vec<T> {
        self.first.iter().map(|row| cells[*row as usize]).collect()
    }

    /// The value for each code of a column that it determines.
    pub fn values(&self, cells: &Cells) -> Cells {
        match cells {
            Cells::I64(v) => Cells::I64(self.different(v)),
            Cells::U64(v) => Cells::U64(self.different(v)),
            Cells::U16(v) => Cells::U16(self.different(v)),
            Cells::Bool(v) => Cells::Bool(self.different(v)),
            Cells::Field(v) => Cells::Field(self.different(v)),
            Cells::Coded { codes, values } => Cells::Field(decoded(&self.different(codes), values)),
        }
    }

    /// Whether rows with the same code have the same unsigned integer, which is zero for code 0.
    fn determines(&self, cells: &Cells) -> bool {
        let Cells::U64(cells) = cells else {
            return false;
        };
        if cells.len() != self.codes.len() {
            return false;
        }
        let values = [vec![0], self.different(cells)].concat();
        let mut rows = self.codes.iter().zip(cells);
        rows.all(|(code, cell)| *cell == values[*code as usize])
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
        assert!(matches!(dictionary.values(&heads), Cells::U64(v) if v == [9, 7, 8]));
        let mut other: Vec<u64> = rows.iter().map(|k| *k as u64).collect();
        assert!(dictionary.determines(&Cells::U64(other.clone())));
        other[39] += 1;
        assert!(!dictionary.determines(&Cells::U64(other[..39].to_vec())));
        assert!(!dictionary.determines(&Cells::U64(other)));
    }

    #[test]
    fn columns_share_a_group_while_their_combinations_are_few() {
        let rows = 4096;
        let column = |f: fn(u64) -> u64| Cells::U64((0..rows).map(f).collect());
        let cells = [
            column(|i| i),
            column(|i| i % 7),
            column(|i| (i % 101) << 40),
            Cells::Field((0..rows).map(|i| -Fr::from(i % 101)).collect()),
            column(|i| i % 11),
            column(|i| i % 2),
            column(|i| i % 199),
        ];
        let found = groups(&cells.each_ref());
        let found: Vec<_> = found
            .iter()
            .map(|g| (g.dictionary.len(), &g.columns[..]))
            .collect();
        assert_eq!(found, [(201, &[2, 3, 5][..]), (76, &[4, 1][..])]);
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
        assert!(dictionary.determines(&of(0)));
        assert!(!dictionary.determines(&of(1)));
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
