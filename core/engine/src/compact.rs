//! Copies a caller's cells into the smallest form that holds them. Fewer bytes are allocated, and a repeated field
//! element is converted once.

use crate::column::Cells;
use crate::encoding::scalar_from_le_bytes;
use crate::error::{Result, argument};
use rayon::prelude::*;
use rustc_hash::FxHashMap;

/// Minimum average number of occurrences of a coded value.
const REPEATED: usize = 16;

impl Cells {
    /// Signed integers.
    pub fn of_i64(cells: &[i64]) -> Self {
        narrowed(cells, |x| x as u64).unwrap_or_else(|| Cells::I64(cells.to_vec()))
    }

    /// Unsigned integers.
    pub fn of_u64(cells: &[u64]) -> Self {
        narrowed(cells, |x| x).unwrap_or_else(|| Cells::U64(cells.to_vec()))
    }

    /// Little-endian field elements.
    ///
    /// # Errors
    /// [`crate::Error::Argument`] if one is not canonical.
    pub fn of_elements(rows: &[[u8; 32]]) -> Result<Self> {
        if let Some(cells) = coded(rows) {
            return Ok(cells);
        }
        let zeros = rayon::iter::repeat_n(Default::default(), rows.len());
        let mut cells: Vec<_> = zeros.with_min_len(1 << 14).collect();
        let numbered = cells.par_iter_mut().zip(rows).enumerate();
        numbered
            .with_min_len(1 << 12)
            .try_for_each(|(m, (cell, bytes))| {
                match scalar_from_le_bytes(bytes) {
                    Some(element) => *cell = element,
                    None => return argument(format!("row {m} is not a canonical field element")),
                }
                Ok(())
            })?;
        Ok(Cells::Field(cells))
    }

    /// The column that has these cells as its dictionary, and these indices into it as its rows.
    ///
    /// # Errors
    /// [`crate::Error::Argument`] if a code has no value.
    pub fn at_codes(self, codes: &[u16]) -> Result<Self> {
        fn decode<T: Copy>(values: &[T], codes: &[u16]) -> Vec<T> {
            codes
                .iter()
                .map(|code| values[usize::from(*code)])
                .collect()
        }
        if !codes.is_empty() && usize::from(codes.iter().fold(0, |a, b| *b.max(&a))) >= self.len() {
            return argument("a coded cell has no value");
        }
        Ok(match self {
            Cells::I64(values) => Cells::I64(decode(&values, codes)),
            Cells::U64(values) => Cells::U64(decode(&values, codes)),
            Cells::U16(values) => Cells::U16(decode(&values, codes)),
            Cells::Bool(values) => Cells::Bool(decode(&values, codes)),
            Cells::Field(values) => Cells::Coded {
                codes: codes.to_vec(),
                values,
            },
            Cells::Coded { codes: own, values } => Cells::Coded {
                codes: decode(&own, codes),
                values,
            },
        })
    }
}

/// `None` unless all cells fit in 16 bits.
fn narrowed<T: Copy>(cells: &[T], word: impl Fn(T) -> u64) -> Option<Cells> {
    // Blocks are tested with SIMD, and a wide column usually fails in the first.
    let fits = |block: &[T]| block.iter().fold(0, |all, x| all | word(*x)) >> u16::BITS == 0;
    let narrow = || Cells::U16(cells.iter().map(|x| word(*x) as u16).collect());
    cells.chunks(1 << 10).all(fits).then(narrow)
}

/// `None` unless the distinct values are few, and canonical.
fn coded(rows: &[[u8; 32]]) -> Option<Cells> {
    let most = (rows.len() / REPEATED).min(1 << u16::BITS);
    let mut known: FxHashMap<&[u8; 32], u16> = FxHashMap::default();
    let (mut codes, mut values) = (Vec::with_capacity(rows.len()), Vec::new());
    for row in rows {
        codes.push(match known.get(row) {
            Some(code) => *code,
            None if values.len() == most => return None,
            None => {
                let code = values.len() as u16;
                values.push(scalar_from_le_bytes(row)?);
                known.insert(row, code);
                code
            }
        });
    }
    Some(Cells::Coded { codes, values })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Column;
    use ark_ff::{AdditiveGroup, Field};
    use zkp_kernels::Fr;

    fn elements(cells: &Cells) -> Vec<Fr> {
        let mut found = vec![Fr::ZERO; cells.len()];
        cells.add_scaled(0..cells.len(), Fr::ONE, &mut found);
        found
    }

    fn bytes(number: u64) -> [u8; 32] {
        let mut bytes = [0; 32];
        bytes[..8].copy_from_slice(&number.to_le_bytes());
        bytes
    }

    #[test]
    fn integers_are_narrowed_only_if_all_fit() {
        for (last, narrow) in [
            (65_535, true),
            (65_536, false),
            (-1, false),
            (i64::MIN, false),
        ] {
            let numbers: Vec<i64> = (0..3000).chain([last]).collect();
            let cells = Cells::of_i64(&numbers);
            assert_eq!(matches!(cells, Cells::U16(_)), narrow);
            assert_eq!(elements(&cells), elements(&Cells::I64(numbers)));
        }
        assert!(matches!(Cells::of_u64(&[7, 1 << 63]), Cells::U64(_)));
        assert!(Cells::of_u64(&[7, 0]) == Cells::U16(vec![7, 0]));
    }

    #[test]
    fn elements_are_coded_only_if_they_repeat() {
        let limit = 1 << 16;
        for (rows, distinct, is_coded) in [
            (160, 10, true),
            (160, 11, false),
            (17 * limit, limit, true),
            (17 * limit, limit + 1, false),
        ] {
            let numbers: Vec<u64> = (0..rows).map(|i| i % distinct).collect();
            let encoded: Vec<_> = numbers.iter().copied().map(bytes).collect();
            let cells = Cells::of_elements(&encoded).unwrap();
            assert_eq!(matches!(cells, Cells::Coded { .. }), is_coded);
            assert!(elements(&cells) == elements(&Cells::U64(numbers)));
        }
    }

    #[test]
    fn invalid_cells_are_refused() {
        let mut rows = vec![bytes(1); 99];
        rows[70] = [255; 32];
        let error = Cells::of_elements(&rows).err().unwrap();
        assert!(error.to_string().contains("row 70 is not a canonical"));
        let (codes, values) = (vec![0, 1], vec![Fr::ONE]);
        assert!(Column::new(Cells::Coded { codes, values }).is_err());
    }
}
